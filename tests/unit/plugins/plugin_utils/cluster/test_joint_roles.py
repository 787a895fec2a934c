# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which roles refuse plays whose hosts do not run together."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.planner import load_planner
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.play import Play
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.site import PARTS

from tests.unit.plugins.plugin_utils.cluster.pictures import settings_of

POOL = {"name": "a", "target": "/srv/a"}


@pytest.mark.parametrize(
    ("planner", "values", "expected"),
    [
        ("storage", {"pools": [{**POOL, "shared": True}]}, True),
        ("storage", {"pools": [POOL]}, False),
        ("templates", {}, False),
        ("vms", {}, True),
    ],
)
@pytest.mark.parametrize("strategy", ["linear", "free"])
def test_hosts_must_run_together(planner, values, expected, strategy, monkeypatch):
    """The strategy linear has batches of one host."""
    module, hosts = load_planner(PARTS[planner]), ["h1", "h2"]
    task = SimpleNamespace(get_play=lambda: SimpleNamespace(strategy=strategy))
    variables = {"inventory_hostname": "h1", "ansible_play_hosts_all": hosts, "ansible_play_hosts": hosts}
    play = Play(task, None, {**variables, "ansible_play_batch": hosts if strategy == "free" else ["h1"]})
    monkeypatch.setattr(play, "settings", lambda _host, _module: settings_of(module.role, **values))
    refusal = pytest.raises(ValidationError, match=f"The role {module.role} plans for all hosts")
    with refusal if expected else nullcontext():
        play.check_together(module)
