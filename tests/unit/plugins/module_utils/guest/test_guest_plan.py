# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options, state, and plans of kvm_guest."""

from __future__ import annotations

import base64

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.plan import plan_changes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.spec import GuestSpec, guest_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.ssh_keys import parse_key
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.state import read_state

from tests.unit.options import run
from tests.unit.plugins.module_utils.guest.fake_agent import exited, fake_agent, libvirt_error

A, B = (
    "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0 " + byte * 32).decode() for byte in (b"a", b"b")
)
SECRET = "hunter2"


def spec(**options):
    defaults = {name: option.get("default") for name, option in guest_options().items()}
    return GuestSpec.from_params({**defaults, "timeout": 5, **options})


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"name": None}, "needs either name or names"),
        ({"names": ["b"]}, "needs either name or names"),
        ({"command": [f"login it's-{SECRET}"]}, "a quote that is not closed"),
        ({"command": []}, "command is empty"),
        ({"command": ["login", f"{SECRET}\0"]}, "contains a null"),
        ({"stdin": SECRET}, "stdin has no effect without command"),
        ({"command": ["login"], "creates": "relative"}, "not an absolute path"),
        ({"command": ["login"], "output_encoding": "oem850"}, "output_encoding 'oem850' is unknown"),
        ({"command": ["login"], "output_encoding": "hex"}, "output_encoding 'hex' is unknown"),
        ({"fsfreeze": "frozen", "command": ["login", SECRET]}, "fsfreeze cannot be combined with command"),
        ({"fsfreeze": "frozen", "thaw_after": 0}, "thaw_after 0 is out of range"),
        ({"set_password": {"user": "ann"}}, "needs either password or password_hash"),
        ({"set_password": {"user": "ann", "password": f"a\nroot:{SECRET}"}}, "contains a line break"),
        ({"set_password": {"user": "root:a\nann", "password": SECRET}}, "set_password.user"),
        ({"set_password": {"user": "ann", "password_hash": SECRET}}, "is not a hash"),
        ({"ssh_keys": {"user": "ann", "add": [f"{A}\n{B}"]}}, "entry 1 is not a public SSH key"),
        ({"ssh_keys": {"user": "ann", "add": [A, A[:-3]]}}, "entry 2 is not a public SSH key"),
        ({"ssh_keys": {"user": "ann", "add": [A], "remove": [f"{A} old"]}}, "is in add and in remove"),
    ],
)
def test_invalid_options_are_rejected_before_connecting(options, message):
    result = run("kvm_guest", **{"name": "web01", "uri": "nonsense:///", **options})
    assert message in result["msg"]
    assert SECRET not in str(result)


@pytest.mark.parametrize("line", [f"{A} ann@laptop", f" restrict {A}", f'command="echo \\" {B} x",no-pty\t{A} {B}'])
def test_options_and_comments_do_not_change_the_key(line):
    assert parse_key(line).fingerprint == parse_key(A).fingerprint != parse_key(B).fingerprint


@pytest.mark.parametrize("line", ["", f"# {A}", f" # {A}", "ssh-rsa" + A[11:], '"' * 10**5, "a" * 10**5], ids=len)
def test_line_without_a_key(line):
    assert parse_key(line) is None


@pytest.mark.parametrize(
    ("current", "add", "remove", "expected"),
    [
        ([A], [A], [B], []),
        ([B, 7, "other"], [A], [], [([A], [])]),
        ([A, f"{A} again", B], [], [A], [([], [A, f"{A} again"])]),
        ([A], [f"restrict {A}"], [], [([f"restrict {A}"], [A])]),
        (libvirt_error(1, "failed to read '/root/.ssh/authorized_keys': No such file or directory"), [], [A], []),
    ],
)
def test_keys(monkeypatch, current, add, remove, expected):
    answer = current if isinstance(current, Exception) else {"keys": current}
    agent, _requests = fake_agent(monkeypatch, {"guest-ssh-get-authorized-keys": answer})
    wanted = spec(ssh_keys={"user": "root", "add": add, "remove": remove})
    changes = plan_changes("web01", wanted, read_state(agent, wanted))
    assert [([key.line for key in it.added], [key.line for key in it.removed]) for it in changes] == expected


def test_keys_that_cannot_be_read_are_not_reported_as_removed(monkeypatch):
    with pytest.raises(KvmError, match="has refused guest-ssh-get-authorized-keys"):
        read_state(fake_agent(monkeypatch, {})[0], spec(ssh_keys={"user": "root", "add": [], "remove": [A]}))


def test_creates_in_a_windows_guest(monkeypatch):
    """Windows does not run in the lab."""
    wanted = spec(command=["setup.exe"], creates="C:\\it's; here")
    agent, requests = fake_agent(monkeypatch, exited("", exitcode=3))
    assert not read_state(agent, wanted).is_created
    script = base64.b64decode(requests[1]["arguments"]["arg"][-1]).decode("utf-16-le")
    assert base64.b64decode(script.split("'")[1]).decode() == "C:\\it's; here"
    with pytest.raises(KvmError, match="the test for 'creates' ended with code 1"):
        read_state(fake_agent(monkeypatch, exited("", exitcode=1))[0], wanted)
