# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries for the other hosts in the SSH configuration, and their names."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.trust import ssh
from ansible_collections.kvmops.datacenter.plugins.module_utils._system import names

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject


def identity(number: int, key: str = "ssh-ed25519 KEY") -> dict[str, Any]:
    """Return the public data of a host."""
    name, address = f"h{number}", f"10.0.1.1{number}"
    return {
        "name": name,
        "names": [name, address],
        "addresses": [address],
        "ssh_key": f"{key}{number}",
        "host_keys": ["ssh-rsa HOST"],
    }


def authorized(number: int, key: str = "ssh-ed25519 KEY") -> str:
    command = "nc -q0 -U /run/libvirt/libvirt-sock 2>/dev/null || virt-ssh-helper qemu:///system"
    options = f'restrict,from="10.0.1.1{number}",command="{command}"'
    return f"{options} {key}{number} kvm-migration:h{number}\n"


ADMIN = "ssh-ed25519 ADMIN admin@example.org\n"
AUTHORIZED_KEYS = [
    ("", [2, 3], ["h2", "h3"], authorized(2) + authorized(3)),
    (ADMIN, [2], ["h2"], ADMIN + authorized(2)),
    # entries of hosts that do not take part are kept, those of removed hosts are deleted
    (ADMIN + authorized(3) + authorized(4), [2], ["h2", "h3"], ADMIN + authorized(2) + authorized(3)),
    (authorized(2, "ssh-rsa OLD"), [2], ["h2"], authorized(2)),
    (authorized(2) + ADMIN, [2], ["h2"], authorized(2) + ADMIN),
    (ADMIN + authorized(2), [], [], ADMIN),
    # the name of a host is the end of another one
    (authorized(2).replace(":h2", ":big-h2"), [], ["h2"], ""),
]


@pytest.mark.parametrize(("text", "peers", "cluster", "expected"), AUTHORIZED_KEYS)
def test_authorized_keys(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str, peers: list[int], cluster: list[str], expected: str
) -> None:
    monkeypatch.setattr(ssh, "AUTHORIZED_KEYS", str(tmp_path / "keys"))
    Path(ssh.AUTHORIZED_KEYS).write_text(text)
    assert ssh.authorized_keys([identity(number) for number in peers], cluster) == expected


def test_access_to_other_hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("AUTHORIZED_KEYS", "KNOWN_HOSTS", "CONFIG"):
        monkeypatch.setattr(ssh, name, str(tmp_path / name))
    keys = Path(ssh.AUTHORIZED_KEYS)
    keys.write_text(ADMIN)
    keys.chmod(0o640)
    hypervisor = Hypervisor(FakeLibvirtObject(), "qemu:///system")

    def changes(*numbers: int) -> dict[str, Any]:
        """Apply the changes for a run with some of the hosts h2 and h3, and return their values after it."""
        peers = [identity(number) for number in numbers]
        plan = list(ssh.plan_access(ssh.authorized_keys(peers, ["h2", "h3"]), peers, ["h2", "h3"]))
        for change in plan:
            change.apply(hypervisor)
        return {Path(name).name: after for name, _before, after in (change.difference for change in plan)}

    first = changes(2)
    assert first["AUTHORIZED_KEYS"] == [authorized(2).strip()]
    assert first["KNOWN_HOSTS"] == ["h2,10.0.1.12 ssh-rsa HOST kvm-migration:h2"]
    assert first["CONFIG"][1] == "Match localuser root host h2,10.0.1.12"
    assert changes(2) == {}
    assert changes(3)["CONFIG"][1] == "Match localuser root host h2,10.0.1.12,h3,10.0.1.13"
    assert changes(2, 3) == {}
    assert keys.read_text() == ADMIN + authorized(2) + authorized(3)
    assert keys.stat().st_mode & 0o777 == 0o640
    assert ssh.allowed_addresses(keys.read_text()) == ["10.0.1.12", "10.0.1.13"]


def test_names_of_the_host(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(names, "hostname", lambda: "h1.example.org")
    inventory = ["h1", "", "127.0.1.1", "localhost", "10.0.1.11", "h1", "2001:DB8:0::11"]
    assert names.host_names(inventory) == ["h1", "10.0.1.11", "2001:db8::11", "h1.example.org"]
    with pytest.raises(ValidationError, match=r"^'h1\",command=' is not a host name or an IP address; correct it"):
        names.host_names(['h1",command='])


def test_addresses_of_the_host() -> None:
    assert names.host_addresses(["192.0.2.11", "2001:db8::11"], []) == ["192.0.2.11", "2001:db8::11"]
    assert names.host_addresses(["h1.invalid"], []) == []
    with pytest.raises(
        KvmError, match=r"^h1\.invalid: the names of this host and of the other hosts cannot be resolved"
    ):
        names.host_addresses(["h1.invalid"], ["h2.invalid"])
