# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Molecule runs the role of its page, outside of the checkout. test_single_host.py does so on the local machine."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, ROOT, play, run_command
from tests.integration.support.control_node import install
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.scenarios import write_role
from tools.pages import commands

_, ON_A_CLUSTER, LIST, DELETE_OLD = commands("molecule.md")
PREFIX = "t-molecule-"
TINY = {"name": f"{PREFIX}client", "template": TEMPLATE, "memory": "128MiB", "groups": ["others"]}
# Molecule passes these arguments to all playbooks.
CREATE = "converge -- --tags other --limit others"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI"


@pytest.fixture(scope="module")
def collections(tmp_path_factory):
    return install(tmp_path_factory.mktemp("installed"))


@pytest.fixture
def molecule(collections, name_prefix, tmp_path):
    def run(role, action, code=0, inventory=INVENTORY):
        variable, *command = shlex.split(ON_A_CLUSTER.replace(" test", f" {action}"))
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(collections), "NO_COLOR": "1"}
        environment.update({variable.partition("=")[0]: str(inventory), "ANSIBLE_HOME": str(tmp_path / "home")})
        done = subprocess.run(command, cwd=role, env=environment, input="", capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return " ".join((done.stdout + done.stderr).split())

    return run


def names(lab):
    return sorted(domain.name() for domain in lab.libvirt("h1").listAllDomains() if domain.name().startswith(PREFIX))


def files(lab):
    """Return the files of instances in the pool, and in its trash."""
    return lab.exec("h1", "find", "/var/lib/libvirt/images", "-name", f"{PREFIX}*-??????????[.-]*").split()


def test_role_in_a_debian_guest(lab, run_module, molecule, tmp_path):
    subprocess.run([ROOT / "tests/lab/lab", "build", "debian"], check=True)
    image = {"name": f"{PREFIX}debian", "src": "/var/cache/kvmops-lab/guests/debian.qcow2"}
    assert_success(run_module("h1", "kvm_template", **image))
    web = {"name": f"{PREFIX}web", "template": image["name"], "timeout": 3600}
    output = molecule(write_role(tmp_path / "motd", web, TINY), "test")
    assert f"changed: [{PREFIX}web]" in output
    assert f"ok: [{PREFIX}client]" in output
    assert (names(lab), files(lab)) == ([], [])


def test_two_scenarios_at_once_and_a_dead_host(lab, molecule, tmp_path):
    inventory = yaml.safe_load(INVENTORY.read_text())
    inventory["kvm_hosts"]["hosts"]["h3"]["ansible_port"] = 1
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    first, second = (write_role(tmp_path / name, TINY) for name in ("first", "second"))
    assert "no host of kvm_hosts" in molecule(first, "create", 2, first / "molecule/default/molecule.yml")
    with ThreadPoolExecutor() as executor:
        outputs = list(executor.map(lambda role: molecule(role, CREATE, 0, tmp_path / "hosts.yml"), (first, second)))
    assert "h3: it is unreachable" in outputs[0]
    vms = [re.search(rf"{PREFIX}client-\w+", output)[0] for output in outputs]
    assert names(lab) == sorted(vms)
    assert len(files(lab)) == 4

    # Molecule gives this checkout the temporary directory of the first.
    assert "has the instances of" in molecule(write_role(tmp_path / "other" / "first", TINY), "destroy", 2)
    assert "Not read: h3" in molecule(first, "destroy")
    assert (names(lab), len(files(lab))) == (vms[1:], 2)
    molecule(second, "verify")
    inventory["kvm_hosts"]["hosts"]["h1"].update(ansible_port=1)
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    assert "h1 did not answer, and still has instances" in molecule(second, "destroy", 2)


def test_instances_of_a_lost_run(lab, run_module, name_prefix):
    """One gets a disk of somebody else, and one a new name. Another VM has their labels, but not their fleet."""
    bare = {"memory": "32MiB", "nics": [], "wait_for": "none", "host": "h1"}
    instances = [{"name": f"{PREFIX}{name}", "disks": [{"size": "1MiB"}], **bare} for name in "abc"]
    request = {"kvm_molecule_instances": instances, "kvm_molecule_public_key": KEY, "kvm_molecule_scenario": "ci:/x"}
    assert play("molecule_create", request).failures() == []
    assert set(play("molecule_create", request).changed.values()) == {0}
    old = {"molecule_created": "2020-01-01T00:00:00+00:00"}
    own, borrower, third = names(lab)
    assert_success(run_module("h1", "kvm_vm", name=f"{PREFIX}copy", disks=[], metadata=old, tags=["molecule"]))

    assert re.search(rf"{own} +h1 +{own[-10:]} +\d+ min +ci:/x", run_command(LIST, {}).output)
    assert set(run_command(DELETE_OLD, {}).changed.values()) == {0}
    for name in (own, borrower, third):
        assert_success(run_module("h1", "kvm_vm", name=name, metadata=old))
    data = f"/var/lib/libvirt/images/{borrower}-results.raw"
    script = f"truncate -s 1M {data}; virsh attach-disk {borrower} {data} vdx --config; virsh destroy {third}"
    lab.exec("h1", "sh", "-ec", f"{script}; virsh domrename {third} {PREFIX}kept")
    run = run_command(DELETE_OLD, {})
    assert f"{PREFIX}kept on h1 is kept, because it was renamed" in run.output
    assert names(lab) == [f"{PREFIX}copy", f"{PREFIX}kept"]
    assert data in files(lab)
    assert [file for file in files(lab) if own in file] == []
