# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook drift on real hosts. The tests build on each other."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ha.support import Cluster
from tests.onboarding.datacenter import HOSTS, new_datacenter, run_command
from tests.onboarding.support import commands, examples

TEXT, AS_JSON = commands("drift.md")
FUNCTIONS = """
edit() { virsh dumpxml --inactive --security-info $1 | sed "$2" | virsh define /dev/stdin; }
new() { echo "<domain type='qemu'><name>$1</name><memory>32768</memory><os><type>hvm</type></os></domain>"; }
"""
# Host, command, and the difference: object, host, type, option, expected value, actual value.
SEEDS: list[tuple[str, str, str]] = [
    ("h1", "edit sized 's/>32768</>65536</'", "vm sized|h1|changed|memory|32MiB|64MiB"),
    ("h1", "edit sized 's/>1<.vcpu/>2<\\/vcpu/'", "vm sized|h1|changed|vcpus|1|2"),
    ("h1", "virsh desc sized '{{ 1 + 1 }}'", "vm sized|h1|changed|description|First|{{ 1 + 1 }}"),
    ("h1", "edit sized 's/crash>destroy/crash>restart/'", "vm sized|h1|changed|on_crash|destroy|restart"),
    ("h1", "virsh autostart sized", "vm sized|h1|changed|autostart|false|true"),
    ("h1", "edit devices s/writeback/none/", "vm devices|h1|changed|disk root cache|writeback|none"),
    ("h1", "edit devices s/front/back/", "vm devices|h1|changed|NIC eth0 network|front|back"),
    (
        "h1",
        "edit devices \"s/model type='virtio'/model type='e1000'/\"",
        "vm devices|h1|changed|NIC eth0 model|virtio|e1000",
    ),
    ("h1", "edit devices s/reset/pause/", "vm devices|h1|changed|watchdog action|reset|pause"),
    (
        "h1",
        "virsh detach-interface bare network --config",
        "vm bare|h1|changed|NIC eth0|network front, model virtio, mac 52:54:00:8a:19:22|None",
    ),
    (
        "h1",
        "virsh attach-interface tagged network back --config --alias ua-more",
        "vm tagged|h1|changed|NIC more|None|attached",
    ),
    ("h1", "edit secret s/Expec1ed/Ac7ual/", "vm secret|h1|changed|graphics vnc password|(hidden)|(hidden)"),
    ("h1", "edit tagged 's/>web</>db</'", "vm tagged|h1|changed|tags|web|db"),
    ("h1", "virsh destroy halted", "vm halted|h1|changed|state|running|stopped"),
    ("h1", "virsh suspend paused", "vm paused|h1|changed|state|running|paused"),
    ("h1", "virsh start started", "vm started|h1|changed|state|stopped|running"),
    (
        "h1",
        "virsh destroy pending; edit pending s/49152/40960/; virsh start pending; edit pending s/40960/49152/",
        "vm pending|h1|restart|memory|48MiB|40MiB",
    ),
    ("h1", "virsh undefine deleted", "vm deleted||missing|state|present|None"),
    (
        "h1",
        "virsh dumpxml moved | virsh -c qemu+ssh://h2/system define /dev/stdin; virsh undefine moved",
        "vm moved|h2|misplaced|host|h1|h2",
    ),
    (
        "h1",
        "virsh dumpxml copied | virsh -c qemu+ssh://h2/system define /dev/stdin",
        "vm copied||misplaced|host|h1|h1, h2",
    ),
    ("h2", "new appliance-1 | virsh define /dev/stdin", "vm appliance-1|h2|unlisted|state|None|stopped"),
    ("h2", "new retired | virsh define /dev/stdin", "vm retired|h2|changed|state|None|stopped"),
    ("h2", "virsh net-destroy back", "network back|h2|changed|state|active|inactive"),
    ("h1", "virsh net-autostart front --disable", "network front|h1|changed|autostart|true|false"),
    ("h2", "virsh net-destroy spare; virsh net-undefine spare", "network spare|h2|missing|state|present|None"),
    (
        "h1",
        "virsh net-update back delete ip-dhcp-host \"<host ip='192.168.11.5'/>\" --live --config",
        "network back|h1|changed|DHCP host 52:54:00:00:00:11|DHCP host 52:54:00:00:00:11 192.168.11.5|None",
    ),
    (
        "h1",
        "echo '<network><name>default</name></network>' | virsh net-define /dev/stdin",
        "network default|h1|unlisted|state|None|present",
    ),
    ("h1", "virsh pool-destroy idle", "pool idle|h1|changed|state|active|inactive"),
    ("h2", "virsh pool-autostart local --disable", "pool local|h2|changed|autostart|true|false"),
    ("h2", "virsh pool-destroy extra; virsh pool-undefine extra", "pool extra|h2|missing|state|present|None"),
    ("h2", "virsh pool-define-as scratch dir --target /var/tmp/scratch", "pool scratch|h2|unlisted|state|None|present"),
    ("h1", "virsh nwfilter-undefine kvmops-group.admin", "security_group admin|h1|missing|state|present|None"),
    ("h1", "rm /srv/shared/base+*; virsh pool-refresh shared", "template base:1|h1|missing|state|present|None"),
    (
        "h1",
        "sed -i 's/^max_clients = 4000/max_clients = 30/' /etc/libvirt/libvirtd.conf",
        "host h1|h1|changed|/etc/libvirt/libvirtd.conf: max_clients|4000|30",
    ),
    (
        "h2",
        "sed -i /^max_backups/d /etc/libvirt/virtlogd.conf",
        "host h2|h2|changed|/etc/libvirt/virtlogd.conf: max_backups|5|None",
    ),
    (
        "h2",
        "sed -i s/^SHUTDOWN_TIMEOUT=100/SHUTDOWN_TIMEOUT=1/ /etc/default/libvirt-guests",
        "host h2|h2|changed|/etc/default/libvirt-guests: SHUTDOWN_TIMEOUT|100|1",
    ),
    (
        "h1",
        "echo true Other-S3cret >> $(grep -rl Hook-S3cret /etc/libvirt/hooks)",
        "host h1|h1|changed|/etc/libvirt/hooks/kvmops-user-scripts/audit|(hidden) (new)|(hidden)",
    ),
    (
        "h2",
        "systemctl disable --now kvmops-console.socket",
        "host h2|h2|changed|start the web console at https://h2:6080/|done|pending",
    ),
    ("h1", "systemctl stop kvmops-sample.timer", "host h1|h1|changed|start kvmops-sample.timer|done|pending"),
    (
        "h1",
        "crm_attribute --name placement-strategy --update minimal",
        "cluster Pacemaker|h1|changed|property placement-strategy|balanced|minimal",
    ),
]
# Logs, the files of running programs, and the status of Pacemaker change by themselves.
STATE = """
find /etc /root/.ssh /usr/local /var/lib/kvmops-datacenter /var/lib/local /var/lib/dpkg /var/lib/apt \\
  /srv/shared -printf '%p %m %s %T@\\n' | sort
virsh list --all; virsh net-list --all; virsh pool-list --all; cibadmin --query --scope configuration
systemctl show --property=ActiveState,MainPID libvirtd virtlogd corosync pacemaker kvmops-console.socket
"""


@pytest.fixture(scope="module")
def datacenter(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    return new_datacenter(tmp_path_factory.mktemp("drift"))


def drift(datacenter: Cluster, file: Path, code: int, **variables: Any) -> tuple[dict[str, Any], str]:
    run = run_command(datacenter, AS_JSON.replace("drift.json", str(file)), variables, code)
    return json.loads(file.read_text()), run.output


def rows(differences: list[dict[str, Any]]) -> list[str]:
    keys = ("host", "type", "option", "expected", "actual")
    return sorted("|".join([f"{row['kind']} {row['name']}", *(str(row[key]) for key in keys)]) for row in differences)


def test_no_drift_after_site(datacenter: Cluster) -> None:
    run = run_command(datacenter, TEXT, {})
    assert "No drift on h1, h2." in run.output
    assert run.changed == dict.fromkeys(HOSTS, 0)


def test_vms_differ_from_their_own_definitions(datacenter: Cluster, tmp_path: Path) -> None:
    """The inventory sets neither the option, nor the file of the disk."""
    file = datacenter.shell("h1", "virsh domblklist shrunk | grep -o '/var.*'").strip()
    datacenter.shell("h1", f"virsh setvcpus halted 2 --maximum --config; mv {file} /var/tmp/away")
    result, _output = drift(datacenter, tmp_path / "drift.json", 2)
    datacenter.shell("h1", f"virsh setvcpus halted 1 --maximum --config; mv /var/tmp/away {file}")
    found = {(row["name"], row["type"]) for row in result["differences"]}
    assert found == {("halted", "restart"), ("shrunk", "missing")}, result


def test_finds_each_difference_and_changes_nothing(datacenter: Cluster, tmp_path: Path) -> None:
    for host, command, _difference in SEEDS:
        datacenter.shell(host, FUNCTIONS + command)
    before = [datacenter.shell(host, STATE) for host in HOSTS]
    result, output = drift(datacenter, tmp_path / "drift.json", 2)
    assert rows(result["differences"]) == sorted(difference for _host, _command, difference in SEEDS)
    assert (result["status"], result["unknown"]) == ("drift", [])
    assert "Drift: 40 differences from the inventory." in output
    assert [datacenter.shell(host, STATE) for host in HOSTS] == before
    assert [text for text in ("Expec1ed", "Ac7ual", "S3cret") if text in output + json.dumps(result)] == []


def test_refusals_hide_nothing_else(datacenter: Cluster, tmp_path: Path) -> None:
    """h1 refuses to shrink a disk, and h2 refuses its settings. A package is missing, and is not installed."""
    datacenter.shell("h1", "virsh vol-resize $(virsh domblklist shrunk | grep -o '/var.*') 8M")
    wrong = "{{ {'max_file': 1} if inventory_hostname == 'h2' else {} }}"
    settings = {**datacenter.variables["kvm_libvirt_settings"], "qemu": wrong}
    variables = {"kvm_extra_packages": ["ufw"], "kvm_libvirt_settings": settings}
    before = [datacenter.shell(host, STATE) for host in HOSTS]
    (accepted,) = map(yaml.safe_load, examples("drift.md"))
    result, _output = drift(datacenter, tmp_path / "drift.json", 2, **variables, **accepted)
    assert [datacenter.shell(host, STATE) for host in HOSTS] == before
    assert result["status"] == "incomplete"
    assert [(row["host"], row["name"]) for row in result["unknown"]] == [("h1", "vm shrunk"), ("h2", "onboarding")]
    assert [row["name"] for row in result["accepted"]] == ["default", "appliance-1"]
    packages = {f"host {host}|{host}|changed|packages|ufw|None" for host in HOSTS}
    seeded = {difference for _host, _command, difference in SEEDS if not difference.startswith("host h2|h2|changed|/")}
    assert set(rows(result["differences"] + result["accepted"])) == seeded | packages


def test_silent_host(datacenter: Cluster, tmp_path: Path) -> None:
    datacenter.shell("h2", "systemctl stop ssh.service; systemctl stop ssh.socket || true")
    result, output = drift(datacenter, tmp_path / "drift.json", 4, ansible_control_path="none")
    assert "Not compared on h2: did not answer" in output
    assert result["status"] == "incomplete"
    on_first = {difference for _host, _command, difference in SEEDS if difference.split("|")[1] == "h1"}
    assert {row for row in rows(result["differences"]) if "|h1|" in row[: row.index("|") + 4]} == on_first
