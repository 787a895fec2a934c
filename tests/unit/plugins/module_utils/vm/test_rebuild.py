# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans that replace the root disk of a VM with a clone of another template."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError

from tests.unit.plugins.module_utils.vm.fake_context import (
    TINY,
    FakePlanContext,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)
from tests.unit.plugins.module_utils.vm.sample_xml import ROOT

NEW = replace(TINY, version="2", path="/pool/tiny+2.template.qcow2")
MADE_FROM_1 = "<k:template name='tiny' version='1'/>"
PREVIOUS = "<k:previous template='tiny:2' volume='default/web01-old.qcow2'/>"
VOLUMES = (volume("root"), volume("web01-old.qcow2"))
CREATED = "volume web01-root-tiny-2.qcow2"
REPLACED = "replace the root disk (template tiny:1 -> tiny:2)"


def plan(elements: str = MADE_FROM_1, power: str = "stopped", **params: Any) -> list[str]:
    """Return the plan for a VM with this metadata. Version 2 of its template exists."""
    context = FakePlanContext(templates=(TINY, NEW), volumes=VOLUMES, formats={VOLUMES[1].path: "qcow2"})
    current = state(ROOT, metadata(elements), power)
    return summaries(make_plan(current, context, **{"template": "tiny", "rebuild": True, **params}))


@pytest.mark.parametrize(
    ("elements", "params", "expected"),
    [
        (MADE_FROM_1, {}, ["record new volumes", CREATED, REPLACED]),
        (MADE_FROM_1, {"template": "tiny:1"}, []),
        (MADE_FROM_1, {"rebuild": False}, []),
        (MADE_FROM_1, {"template": "tiny:1", "keep_previous": False}, []),
        ("", {}, []),
        (MADE_FROM_1 + PREVIOUS, {}, [REPLACED]),
        (MADE_FROM_1 + PREVIOUS, {"keep_previous": False}, [REPLACED, "delete volume root", "forget"]),
        (
            MADE_FROM_1 + PREVIOUS.replace("tiny:2", "tiny:0"),
            {},
            ["record new volumes", CREATED, REPLACED, "delete volume web01-old.qcow2"],
        ),
        (
            MADE_FROM_1 + PREVIOUS,
            {"template": "tiny:1", "keep_previous": False},
            ["delete volume web01-old.qcow2", "forget the root disk of template tiny:2"],
        ),
    ],
)
def test_plan_of_a_stopped_vm(elements: str, params: dict[str, Any], expected: list[str]) -> None:
    lines = plan(elements, **params)
    assert len(lines) == len(expected), lines
    assert all(text in line for text, line in zip(expected, lines)), lines


@pytest.mark.parametrize(
    ("power", "params", "last"),
    [
        ("running", {"apply": "restart"}, ["shut down", REPLACED, "start"]),
        ("running", {"apply": "restart", "state": "running"}, ["shut down", REPLACED, "start"]),
        ("paused", {"apply": "restart", "force": True}, ["power off", REPLACED, "start paused"]),
        ("running", {"state": "restarted"}, ["shut down", REPLACED, "start"]),
        ("running", {"state": "stopped"}, ["shut down", REPLACED]),
    ],
)
def test_running_vm_is_stopped_and_started_again(power: str, params: dict[str, Any], last: list[str]) -> None:
    """It is stopped after the new disk was created."""
    lines = plan(power=power, **params)
    assert CREATED in lines[1]
    assert lines[2:] == last


def test_running_vm_is_not_stopped_without_permission() -> None:
    context = FakePlanContext(templates=(TINY, NEW), volumes=VOLUMES)
    result = make_plan(state(ROOT, metadata(MADE_FROM_1), "running"), context, template="tiny", rebuild=True)
    assert result.changes == []
    assert result.restart_required == ["template is tiny:1 and will be tiny:2"]


def test_saved_memory_needs_the_current_disk() -> None:
    with pytest.raises(ValidationError, match="cannot be rebuilt, because it has saved memory"):
        plan(power="saved")


@pytest.mark.parametrize("root", [{"size": "2GiB"}, {"pool": "fast"}])
def test_options_of_the_root_disk_apply_to_the_new_one(root: dict[str, str]) -> None:
    lines = plan(disks=[{"name": "root", **root}])
    assert next(iter(root.values())) in lines[1]
    assert REPLACED in lines
