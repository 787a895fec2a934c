# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests of new hosts, the decisions about them, and the snippets."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.registration.request import (
    fingerprint,
    parse_request,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.registration import approval, invitations
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.registration.approval import Inventory, Machine
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.registration.snippets import snippets

from tests.unit.plugins.module_utils.vm.real_cloud_init import cloud_config_of, cloudinit

KEY, OTHER, OLD = (f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{letter * 43}" for letter in "ABC")
TAKEN = Inventory(
    ["all", "Berlin"],
    [Machine("kvm1.example.org", "192.0.2.1", OLD, ["198.51.100.1", "first"]), Machine("web01")],
)


def text(name="new", key=KEY):
    return f"format=1\nname={name}\nkey={key}\n"


def entry(name="new", key=KEY, address="192.0.2.9", number=1):
    stored = json.dumps({"format": 1, "address": address, "text": text(name, key)})
    return stored_entry(stored, number)


def stored_entry(content, number=1):
    answer = {"invitations": {f"inv-{number:08}": {"seconds": 9, "request": content}}}
    return invitations.read_entries({"kvm1": answer})[0]


@pytest.mark.parametrize(
    "name", ["", "-o", "a b", "a..b", "a.", "../a", "a[1:9]", "a:22", "10.0.0.1", "0x7f", "{{a}}", "\u212a", "a" * 64]
)
def test_invalid_names(name):
    with pytest.raises(ValidationError, match="name is invalid"):
        parse_request(text(name))


@pytest.mark.parametrize(
    "content", ["", "{}", text() + "name=b\n", text() + "ansible_host=a\n", text() + "\n", text(key=f"{KEY} comment")]
)
def test_malformed_requests(content):
    with pytest.raises(ValidationError):
        parse_request(content)


def test_facts_are_short_and_printable():
    request = parse_request(text("KVM4.Example.org") + f"cpu=a\x1b\r\u202eb\nserial={'x' * 999}\nproduct=\n")
    assert request == ("kvm4.example.org", KEY, {"cpu": r"a\x1b\r\u202eb", "serial": "x" * 200})


@pytest.mark.parametrize(
    "content", ["", "[]", "[" * 30000, '{"address": 1}', json.dumps({"format": 1, "address": "a", "text": text()})]
)
def test_damaged_file_is_a_used_invitation(content):
    assert "damaged" in stored_entry(content).line


@pytest.mark.parametrize(
    ("values", "reason"),
    [
        *(({"name": name}, "name belongs to a group") for name in ("all", "berlin", "localhost.localdomain")),
        *(({"name": name}, "name belongs to the host") for name in ("kvm1", "first", "web01", "web01.example.org")),
        *(({"address": each}, "belongs to the host") for each in ("192.0.2.1", "198.51.100.1", "::ffff:192.0.2.1")),
        *(({"address": each}, "set kvm_approve_address") for each in ("127.0.0.1", "fe80::1%eth0")),
        ({"key": OLD}, "has this key"),
    ],
)
def test_request_takes_nothing_from_others(values, reason):
    found = entry(**values)
    with pytest.raises(ValidationError, match=reason):
        approval.approvals([found], TAKEN, [found.fingerprint])


@pytest.mark.parametrize(
    ("second", "reason"),
    [({"address": "192.0.2.8"}, "several hosts"), ({"key": OTHER, "address": "192.0.2.8"}, "belongs to the host new")],
)
def test_requests_take_nothing_from_each_other(second, reason):
    entries = [entry(), entry(**second, number=2)]
    with pytest.raises(ValidationError, match=reason):
        approval.approvals(entries, TAKEN, [each.fingerprint for each in entries])


def test_host_that_has_registered_twice_is_approved_once():
    entries = [entry("kvm1.example.com", number=number) for number in (1, 2)]
    (found,) = approval.approvals(entries, TAKEN, [fingerprint(KEY)])
    assert found == (Machine("kvm1.example.com", "192.0.2.9", KEY), entries, False)


def test_spellings_of_a_fingerprint():
    own = fingerprint(KEY)
    assert approval.fingerprints("v", [own, own[7:], f"sha256:{own[7:]}="]) == [own]
    with pytest.raises(ValidationError, match="no fingerprint"):
        approval.fingerprints("v", [own[:-1]])


@pytest.mark.parametrize("name", ["no", "null", "1e3"])
def test_name_stays_text_in_the_inventory(name):
    assert list(yaml.safe_load(approval.inventory_text(Machine(name, "a", KEY), "g", ""))["g"]["hosts"]) == [name]


def test_revocation_does_not_pass_over_a_silent_receiver():
    with pytest.raises(ValidationError, match="kvm2 did not answer"):
        invitations.to_revoke([], ["inv-00000001"], ["kvm2"])
    unused = stored_entry(None, 2)
    assert invitations.to_revoke([entry(), unused], ["all"], [])[0] == [unused]


@pytest.mark.parametrize("user", ["root", "ops"])
def test_cloud_init_accepts_its_file(user):
    files = snippets("first\nsecond\n", "192.0.2.1", 22, [KEY], user, [OTHER, OLD])
    config, schema = cloud_config_of(files["cloud-init.yml"]), cloudinit("config.schema")
    assert schema.validate_cloudconfig_schema(config, schema.get_schema(), strict=True) is not False
    assert files["command.sh"].partition("\n")[2] in config["runcmd"][0]
    with pytest.raises(schema.SchemaValidationError):
        schema.validate_cloudconfig_schema({**config, "runcmd": 1}, schema.get_schema(), strict=True)
