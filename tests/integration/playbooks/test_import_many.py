# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the page about imports of many VMs."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from tests.integration.modules.test_import import REFUSED
from tests.integration.playbooks.running import ROOT, kill_command, run_command
from tests.integration.support import foreign
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.imports import NETWORKS, importer
from tools.pages import commands

__all__ = ["importer"]

PLAN, IMPORT, SOME = commands("import-many.md")
LIST = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/import-many.md").read_text(), re.DOTALL)[1]
HOSTS = ("h1", "h2")
# Writes 20 VMs with their own names, UUIDs, and MAC addresses, in all formats that need no virt-v2v.
WRITE = """
for number in range(20):
    MACS, UUID = (f"00:50:56:8a:{number:02x}:01", f"00:50:56:8a:{number:02x}:02"), f"{UUID[:-2]}{number:02x}"
    source_format = ("export_domain", "proxmox", "ovirt", "virtualbox")[number % 4]
    pack(source_format, Path(sys.argv[1], f"{number:02}"), f"{sys.argv[2]}{number:02}", 64, sys.argv[3:])
"""
# The fifth copy on the host never ends, and notes the process of its module.
HANGS = """#!/bin/sh
here=$(dirname "$(readlink -f "$0")")
[ "$1" = convert ] && echo >> "$here/copies" && [ "$(wc -l < "$here/copies")" = 5 ] || exec /usr/bin/qemu-img "$@"
echo $PPID > "$here/module"
exec sleep 86400
"""


@pytest.fixture
def share(importer, lab):
    """A directory that all hosts see. Two of them have a pool and a network with the name of the importer."""
    name, path = importer.name, f"/srv/shared/{importer.name}"
    for host in HOSTS:
        assert_success(importer.modules(host, "kvm_pool", name=name, target=f"/var/lib/libvirt/{name}"))
        assert_success(importer.modules(host, "kvm_network", name=name, mode="isolated"))
    yield path
    importer.sh(f"rm -rf {path}")
    for host in HOSTS:
        remove_all(lab.libvirt(host), name)


def run(command, code, **variables):
    result = run_command(command, {"kvm_import_networks": NETWORKS, **variables})
    assert result.code == code, result.output
    return result


def domains(lab, prefix):
    found = ((host, domain) for host in HOSTS for domain in lab.libvirt(host).listAllDomains())
    return sorted((domain.name(), host) for host, domain in found if domain.name().startswith(prefix))


def test_twenty_vms_with_a_kill_in_the_middle(importer, lab, share):
    vm, names = importer, [f"{importer.name}{number:02}" for number in range(20)]
    script = Path(foreign.__file__).read_text(encoding="utf-8").partition("if __name__")[0] + WRITE
    vm.sh('python3 - "$@"', share, vm.name, *vm.disks, stdin=script)
    command = IMPORT.replace("/mnt/export", share)
    variables = {"kvm_import_networks": {"*": vm.name}, "kvm_import_pool": vm.name}
    vm.install("qemu-img", HANGS)

    kill_command(command, variables, lambda: vm.sh("cat module || true"))
    vm.sh("kill -9 $(cat module) || true; rm /usr/local/bin/qemu-img")
    assert 3 <= len(domains(lab, vm.name)) < len(names)
    result = run(command, 0, **variables)

    assert "imported earlier" in result.output
    assert "clean up after an interrupted run" in result.output
    placed = domains(lab, vm.name)
    assert [name for name, _host in placed] == names
    assert {host for _name, host in placed} == set(HOSTS)
    vm.sh(f"cp root data {share}")
    imports = list(result.results("kvm_import"))
    assert sorted(found["entry"]["name"] for _host, found in imports) == names
    for host, found in imports:
        for original, copy in zip(("root", "data"), found["status"]["disks"].values(), strict=True):
            lab.exec(host, "qemu-img", "compare", "-f", "raw", "-F", "qcow2", f"{share}/{original}", copy)
    pools = [lab.libvirt(host).storagePoolLookupByName(vm.name) for host in HOSTS]
    assert sum(name.startswith(vm.name) for pool in pools for name in pool.listVolumes()) == 2 * len(names)


def test_failures_do_not_stop_the_others(importer, lab):
    """One source is refused in the plan, and the checksum of another fails during the copy."""
    vm = importer
    good, refused, damaged = vm.pack("export_domain"), vm.pack("proxmox"), vm.pack("vmware")
    vm.edit(refused, "cores: 2", "cores: many")
    vm.sh(f"cd vmware; {REFUSED['checksum'][1]}")
    listed = LIST.replace("/srv/import/web01.ova", damaged).replace("/srv/import/100.conf", refused)
    variables = yaml.safe_load(
        listed.replace("/mnt/export", f"{vm.directory}/export_domain").replace("shop", f"{vm.name}-2")
    )
    variables["kvm_import_host"] = "h1"

    result = run(PLAN.replace(" -e kvm_import_src=/mnt/export", ""), 2, **variables)
    assert re.search(rf"{vm.name} +h1 +\S+MiB +import", result.output)
    assert f"{vm.name} does not get: snapshot before" in result.output
    assert vm.volumes() == []

    result = run(IMPORT.replace(" -e kvm_import_src=/mnt/export", ""), 2, **variables)
    assert domains(lab, vm.name) == [(vm.name, "h1")]
    problems = " ".join(result.failures()[-1])
    assert "must be a number" in problems
    assert "does not match its checksum" in problems
    assert f"{vm.name}: define VM" in result.output

    vm.domain.rename(f"{vm.name}-renamed")
    result = run(SOME.replace("/mnt/export", good).replace("web*,db01", vm.name), 0)
    assert not any(result.changed.values())
