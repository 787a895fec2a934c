# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries with clone_of and renamed_from follow the VM that they name."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.fleet import plan_fleet
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.references import resolve

from tests.unit.plugins.plugin_utils.cluster.test_fleet import RESTARTS, fleet, placement, purged, rollout

CLONE, RENAME = {"name": "new", "clone_of": "b"}, {"name": "new", "renamed_from": "b"}
WITHOUT_H2 = {"hosts": ("h1", "h3")}
MAINTENANCE = {"states": {"h2": {"maintenance": {"state": "maintenance"}}}}


@pytest.mark.parametrize(
    ("vms", "values", "expected", "note"),
    [
        ([CLONE], {}, {"h2": "new"}, ""),
        ([RENAME], {}, {"h2": "new"}, ""),
        ([{**RENAME, "host": "h1"}], {}, {"h2": "new"}, ""),
        ([RENAME], {"select": "on_h2"}, {"h2": "new"}, ""),
        ([RENAME], {"hosts": ("h1", "h2")}, {"h2": "new"}, ""),
        ([{"name": "new"}], {"defaults": {"clone_of": "b"}}, {"h2": "new"}, ""),
        ([{"name": "a", "clone_of": "gone"}, {"name": "x", "renamed_from": "b"}], {}, {"h1": "a", "h3": "x"}, ""),
        ([{"name": "new", "clone_of": "gone", "state": "absent"}], {}, {"h3": "new"}, ""),
        ([{"name": "b", "renamed_from": "first"}, {"name": "first"}], {}, {"h2": "b first"}, ""),
        ([{**CLONE, "host": "h1"}], WITHOUT_H2, {}, "its source 'b' may be on h2"),
        ([{**RENAME, "host": "h1"}], WITHOUT_H2, {}, "its former name 'b' may be on h2"),
        ([{"name": "first"}, {"name": "new", "clone_of": "first"}], {}, {"h3": "first"}, "does not exist yet"),
        ([CLONE], MAINTENANCE, {}, "in maintenance: new"),
        ([RENAME], MAINTENANCE, {}, "in maintenance: new"),
    ],
)
def test_placement(vms, values, expected, note):
    plan = plan_fleet(fleet(vms, **values))
    assert {host: names for host, names in placement(plan).items() if names} == expected
    assert [note in text for text in plan.notes if " goes to " not in text] == ([True] if note else [])


@pytest.mark.parametrize(
    ("vms", "message"),
    [
        ([{"name": "new", "clone_of": "typo"}], "neither does 'typo'; correct clone_of"),
        ([{"name": "new", "renamed_from": "typo"}], "neither does 'typo'; correct renamed_from"),
        ([{**CLONE, "host": "h1"}], "its source 'b' is on h2"),
        ([RENAME, {"name": "b"}], "also in another entry"),
        ([RENAME, {**RENAME, "name": "other"}], "also in another entry"),
    ],
)
def test_refusals(vms, message):
    with pytest.raises(ValidationError, match=message):
        plan_fleet(fleet(vms))


@pytest.mark.parametrize("entry", [RENAME, {**RENAME, "state": "absent"}, {**RENAME, "name": "x"}])
def test_former_name_is_not_purged(entry):
    vms = [entry, *({"name": name} for name in ("a", "7", "8"))]
    assert purged(plan_fleet(fleet(vms, name="ours", purge=True))) == {"h1": [], "h2": ["old"], "h3": []}


def test_temporary_copy_neither_renames_nor_needs_the_source():
    specs = [{"name": "a", "renamed_from": "first", "clone_of": "gone"}, {"name": "b"}, {"name": 7}]
    (copy,) = rollout(specs, RESTARTS, batch_size="1", surge=1).parts["h1"]["surge"]
    assert [resolve(copy, specs, [])[option] for option in ("renamed_from", "clone_of")] == ["", "a"]
