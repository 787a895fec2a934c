# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planners of the playbook import."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.imports.check import check_imports
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.imports.hosts import plan_hosts
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.imports.sources import entries_of

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, OFFER, cluster, settings_of, vm

MAC = "52:54:00:00:00:01"
GIB = 2**30


def found(name, **more):
    """Return a VM in a directory as the module _import_sources does."""
    path = f"/in/{name}.ova"
    identity = {"name": name, "uuid": f"u-{name}", "fingerprint": f"f-{name}", "exists": True, "is_listed": False}
    identity["missing_pools"] = []
    return {"src": path, "location": path, **identity, "needs": {"memory": "8GiB", "vcpus": 1}, **more}


def rows(seen, vms=None, imported=None, **settings):
    """Return the host or the problem of each VM. `seen` has the VMs that each host that answers finds."""
    facts = {
        host: {
            "listings": [{"entry": 0, "options": {}, "is_found": bool(own), "vms": own}],
            "imported": (imported or {}).get(host, []),
        }
        for host, own in seen.items()
    }
    present = {host: (vms or {}).get(host, []) for host in seen}
    plan = plan_hosts(cluster("kvm", present, facts=facts, **{"import_src": "/in", **settings}))
    return [row["problem"] or (row["host"], row["name"], row["is_imported"]) for row in plan.joint["rows"]]


def everywhere(*vms):
    return dict.fromkeys(MEMBERS, vms)


def test_vms_are_spread_over_the_hosts_that_see_them():
    vms = [found(f"web{number}") for number in range(4)]
    assert sorted(row[0] for row in rows({"h1": vms, "h2": vms, "h3": []})) == ["h1", "h1", "h2", "h2"]


def test_vm_that_fits_nowhere_does_not_stop_the_others():
    large = found("large", needs={"memory": "1TiB", "vcpus": 1})
    refused, placed = rows(everywhere(large, found("web")), policy={"overbook": False})
    assert "VM 'large' fits on no host" in refused
    assert placed[1] == "web"


def test_dead_host_may_have_the_vms_of_an_earlier_run():
    seen = {"h1": [found("web")], "h2": []}
    with pytest.raises(ValidationError, match=r"kvm_import_host is missing, and .* h3, which was not read"):
        rows(seen)
    assert rows(seen, import_host="h1") == [("h1", "web", False)]


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        ({"name": "web", "uuid": "other", "fingerprint": "f-web"}, ("h3", "web", True)),
        ({"name": "renamed", "uuid": "u-web", "fingerprint": "f-web"}, ("h3", "renamed", True)),
        ({"name": "clone", "uuid": "other", "fingerprint": "f-web"}, ("h1", "web", False)),
        ({"name": "web", "uuid": "u-web", "fingerprint": "older", "location": "/in/web.ova"}, ("h1", "web", False)),
    ],
)
def test_earlier_import_is_found_on_any_host(record, expected):
    seen = {"h1": [found("web", is_listed=True)], "h2": [], "h3": []}
    assert rows(seen, imported={"h3": [record]}, import_host="h1") == [expected]


def test_vm_of_a_directory_is_not_imported_again_under_its_own_name():
    record = {"name": "shop", "uuid": "other", "fingerprint": "f-web"}
    assert rows(everywhere(found("web")), imported={"h2": [record]}) == [("h2", "shop", True)]


def test_interrupted_import_continues_on_its_host():
    vms = {"h3": [vm("web", "stopped", incomplete=True), vm("busy", memory="30GiB")]}
    assert rows(everywhere(found("web")), vms) == [("h3", "web", False)]
    assert "interrupted on h3" in rows({"h1": [found("web")], "h2": [], "h3": []}, vms, import_host="h1")[0]


def test_vm_only_goes_to_a_host_with_its_pool():
    lacking = found("web", missing_pools=["fast"])
    assert rows({"h1": [lacking], "h2": [lacking], "h3": [found("web")]}) == [("h3", "web", False)]
    assert "pool fast is missing" in rows(everywhere(lacking))[0]


@pytest.mark.parametrize(
    ("same", "problem"), [({"name": "web"}, "name web"), ({"uuid": "u-web"}, "UUID"), ({"macs": [MAC]}, "MAC address")]
)
def test_only_the_first_of_two_equal_sources_is_imported(same, problem):
    first, second = rows(everywhere(found("web", macs=[MAC]), {**found("copy"), **same}))
    assert first[1] == "web"
    assert f"/in/web.ova also has its {problem}" in second


def test_one_path_with_different_files():
    (row,) = rows({"h1": [found("web")], "h2": [found("web", fingerprint="other")], "h3": []})
    assert "not the same on h1, h2" in row


def test_selection_and_templates():
    seen = everywhere(found("web1"), found("db"), found("base", is_template=True))
    assert [row[1] for row in rows(seen)] == ["web1", "db"]
    assert [row[1] for row in rows(seen, import_select="web*, base")] == ["web1", "base"]
    with pytest.raises(ValidationError, match="kvm_import_select: nothing matches 'mail'"):
        rows(seen, import_select="mail")


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"import_src": [{"src": "/a", "poool": "x"}]}, "did you mean 'pool'"),
        ({"import_src": [{"name": "web"}]}, "src"),
        ({"import_src": ["/a", "/b"], "import_name": "web"}, "kvm_import_name is set for several sources"),
        ({"import_src": [{"src": "esx://h", "password": "pa55"}]}, "set kvm_import_password instead"),
        ({"import_src": "esx://root:pa55@h"}, "set kvm_import_password instead"),
    ],
)
def test_invalid_entries(settings, message):
    with pytest.raises(ValidationError, match=message) as error:
        entries_of(settings_of("kvm", **settings))
    assert "pa55" not in str(error.value)


def preview(name, **more):
    entry = {"name": name, "uuid": f"u-{name}", "nics": [{"mac": MAC}]}
    space = [{"pool": "nfs", "needed": 6 * GIB, "free": 10 * GIB}]
    return {"entry": entry, "space": space, "dropped": ["usb"], "options": {}, "usage": [{"name": name}], **more}


def checked(previews, others=(), shared=True, **settings):
    """Return the parts of the hosts. Each in `previews` imports one VM, and h3 has the `others`."""
    own = {host: {str(index): previews[host]} for index, host in enumerate(previews)}
    listed = [{"name": "", "location": f"/{host}", "host": host, "is_imported": False, "problem": ""} for host in own]
    picture = cluster(
        "kvm",
        {"h1": [], "h2": [], "h3": list(others)},
        states={host: {"placement": {**OFFER, "pools": [{"name": "nfs", "shared": shared}]}} for host in MEMBERS},
        results={host: {"previews": {"previews": own.get(host, {})}} for host in MEMBERS},
        step={"rows": listed, "host": "h1"},
        **settings,
    )
    return check_imports(picture).parts


@pytest.mark.parametrize("shared", [True, False])
def test_space_of_a_shared_pool_is_counted_once(shared):
    parts = checked({"h1": preview("web"), "h2": preview("db")}, shared=shared)
    assert [len(parts[host]["sources"]) for host in MEMBERS] == [1, 0 if shared else 1, 0]
    assert ("the VMs before it leave 4" in " ".join(parts["h1"]["problems"])) == shared
    assert "web does not get: usb" in parts["h1"]["lines"]


def test_error_of_the_module_names_the_variable():
    message = "this host does not have the networks of the source; map them in networks: {vmbr0: NAME}."
    with pytest.raises(ValidationError, match="map them in kvm_import_networks: "):
        checked({"h1": {"failed": True, "msg": message}})


@pytest.mark.parametrize(
    ("other", "message"),
    [
        (vm("web", uuid="u-other"), "VM 'web' exists on h3"),
        (vm("other", uuid="u-other", nics=[{"mac": MAC}]), f"VM 'other' on h3 has {MAC} of the source"),
        (vm("other", uuid="u-web"), "VM 'other' on h3 has u-web of the source"),
    ],
)
def test_identity_is_unique_on_all_hosts(other, message):
    with pytest.raises(ValidationError, match=message):
        checked({"h1": preview("web")}, [other])


@pytest.mark.parametrize("usage", [[], [{"name": "web"}]])
def test_quotas_only_apply_to_vms_with_a_project_or_an_owner(usage):
    parts = checked({"h1": preview("web", usage=usage)}, quotas=[{"project": "shop", "vcpus": 1}])
    assert parts["h2"]["counts"] == bool(usage)
