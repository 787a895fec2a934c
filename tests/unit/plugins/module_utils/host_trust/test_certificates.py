# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates of hosts and their authority, created with openssl in a temporary directory."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change, Outcome
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.trust import certificates, openssl, phases

NAMES = ["h1", "h1.example.org", "10.0.1.11", "2001:db8::11"]


def run(command: list[str]) -> tuple[int, str, str]:
    process = subprocess.run(command, capture_output=True, text=True, check=False)
    return process.returncode, process.stdout, process.stderr


HOST = Hypervisor(None, "qemu:///system", run)


@pytest.fixture(autouse=True)
def _directories(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The files of the host are in pki, and those of the authority in ca."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(certificates, "PKI", f"{tmp_path}/pki")
    monkeypatch.setattr(certificates, "SETTINGS", str(tmp_path))


def apply(changes: Iterable[Change]) -> None:
    for change in list(changes):
        change.apply(HOST)


def onboard(names: list[str] = NAMES, **options: Any) -> Outcome:
    """Run all phases for the certificate of h1, and return the outcome of the phase sign."""
    apply(certificates.plan_key(HOST, os.getgid()))
    hosts = [{"name": "h1", "names": names, **certificates.certificate_facts(HOST)}]
    params = {name: option.get("default") for name, option in phases.trust_options().items()}
    params.update({"phase": "sign", "name": "ca", "ca_directory": os.path.abspath("ca"), "hosts": hosts, **options})
    outcome = phases.run_phase(HOST, params, dry_run=False)
    assert outcome.error is None
    for files in outcome.facts["certificates"].values():
        apply(certificates.plan_certificate(HOST, files, params["generation"], None))
    return outcome


def self_signed(certificate: str, key: str, *options: str) -> None:
    Path(certificate).parent.mkdir(parents=True, exist_ok=True)
    new_key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key]
    HOST.run(["openssl", "req", "-x509", *new_key, "-subj", "/O=Example/CN=CA", "-out", certificate, *options])


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"renew_days": 366}, "the current one expires in less than 366 days"),
        ({"names": NAMES[1:]}, "its names or addresses have changed"),
        ({"names": [*NAMES, "10.0.2.11"]}, "its names or addresses have changed"),
        ({"generation": 2}, "the authority has changed"),
        ({"revoke": ["h1"]}, "the current one is revoked"),
    ],
)
def test_renewal(options: dict[str, Any], reason: str) -> None:
    assert (onboard().changed, onboard().changed) == (True, False)
    outcome = onboard(**options)
    assert outcome.plan.changes[-1].summary == f"issue a certificate for h1 ({reason})"
    assert outcome.facts["rotation"] == ("generation" in options)


def test_replaced_key() -> None:
    onboard()
    Path("pki/qemu/server-key.pem").unlink()
    assert onboard().plan.changes[0].summary.endswith("(its key has changed)")


def test_lost_authority_is_only_replaced_on_request() -> None:
    onboard()
    shutil.rmtree("ca")
    assert "set kvm_ca_generation to 2 to replace" in onboard().plan.warnings[0]
    needs: list[dict[str, Any]] = [{"renew_days": 366}, {"revoke": ["h2"]}]
    for options in needs:
        with pytest.raises(ValidationError, match="does not contain the certificate authority of h1"):
            onboard(**options)
    assert not Path("ca").exists()
    assert onboard(generation=2).changed


def test_hosts_do_not_return_to_an_earlier_authority() -> None:
    onboard()
    onboard(generation=2)
    assert onboard().facts["certificates"] == {}


def test_rotation_needs_all_hosts() -> None:
    onboard()
    with pytest.raises(ValidationError, match="needs all hosts, also h2"):
        onboard(generation=2, cluster=["h1", "h2"])
    assert not Path("ca/2").exists()


def test_old_copy_of_the_authority_keeps_revocations() -> None:
    onboard()
    shutil.copytree("ca", "copy")
    onboard(revoke=["h1"])
    onboard(ca_directory=os.path.abspath("copy"))
    assert len(openssl.revoked_serials(HOST, Path("pki/CA/cacrl.pem").read_text())) == 1


@pytest.mark.parametrize(
    ("key", "usage", "message"),
    [
        ("ca/1/other.pem", "keyCertSign,cRLSign", "ca-key.pem is missing, encrypted, or not the key"),
        ("ca/1/ca-key.pem", "keyCertSign", "it needs CA:TRUE, keyCertSign, and cRLSign"),
    ],
)
def test_unusable_authority_of_the_user(key: str, usage: str, message: str) -> None:
    self_signed("ca/1/ca-cert.pem", key, "-addext", f"keyUsage={usage}")
    with pytest.raises(ValidationError, match=message):
        onboard()


def test_warning_before_the_authority_expires() -> None:
    self_signed("ca/1/ca-cert.pem", "ca/1/ca-key.pem", "-days", "30")
    assert "expires in less than 365 days" in onboard().plan.warnings[0]


@pytest.mark.parametrize(("is_onboarded", "file"), [(False, "CA/cacert.pem"), (True, "libvirt/servercert.pem")])
def test_certificates_of_the_user_are_kept(is_onboarded: bool, file: str) -> None:
    if is_onboarded:
        onboard()
    self_signed(f"pki/{file}", "key")
    with pytest.raises(ValidationError, match=f"TLS files of another authority .*/pki/{file}"):
        onboard()
    assert certificates.plan_removal(HOST) == []


def test_certificates_in_other_locations_are_detected() -> None:
    Path("libvirtd.conf").write_text(f'cert_file = "/srv/host.pem"\nca_file = "{certificates.PKI}/CA/cacert.pem"\n')
    with pytest.raises(ValidationError, match=r"\(cert_file in libvirtd.conf\)"):
        onboard()


def test_deleted_directory_is_restored() -> None:
    onboard()
    shutil.rmtree("pki/qemu")
    assert (onboard().changed, onboard().changed) == (True, False)


def test_names_cannot_add_extensions() -> None:
    with pytest.raises(ValidationError, match="is not a host name"):
        onboard(["h1\nbasicConstraints = CA:TRUE"])


def test_only_qemu_and_root_can_read_the_keys() -> None:
    onboard()
    keys = [path for path in Path().rglob("*.pem") if "PRIVATE" in path.read_text()]
    assert {(path.parts[0], path.stat().st_mode & 0o777) for path in keys} == {("ca", 0o600), ("pki", 0o640)}
    changes = certificates.plan_key(HOST, os.getgid() + 1)
    assert {change.difference[1:] for change in changes} == {("(hidden)", "(hidden)")}
