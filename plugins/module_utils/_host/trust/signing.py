# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phase sign: compare the certificates of all hosts with the authority, on the machine that has it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan
from ..._system.files import read_text
from ..._system.names import validate_names
from .authority import Authority, CreateAuthority, IssueCertificate, RevokeCertificates
from .openssl import (
    alternative_names,
    certificates_in,
    expires,
    inspect,
    is_valid,
    new_serial,
    revoked_serials,
)

Params = Mapping[str, Any]
Identity = Mapping[str, Any]


def _authority(params: Params) -> Authority:
    return Authority(f"{params['ca_directory']}/{params['generation']}")


def plan_signing(host: Hypervisor, params: Params, warnings: list[str]) -> Iterator[Change]:
    """Yield the changes of the authority. A missing authority is replaced only if the generation was increased."""
    authority = _authority(params)
    _validate(params)
    if _hosts_of_other_authority(params):
        warnings.append(_check_without_authority(host, params))
        return
    absent = ", ".join(sorted(set(params["cluster"]) - {identity["name"] for identity in params["hosts"]}))
    if absent and _is_rotation(params):
        raise ValidationError(
            f"A change of the authority needs all hosts, also {absent}; remove --limit, or retire failed hosts."
        )
    if read_text(authority.certificate_file):
        warnings += _check_authority(host, authority, params["valid_days"])
    else:
        warnings += [f"The certificate authority is new; also run onboard for {absent}."] * bool(absent)
        yield CreateAuthority(authority)
    before = revoked_serials(host, read_text(authority.revocation_file))
    # The lists of the hosts are included, so that an old copy of the directory does not make certificates valid again.
    lists = {identity["revocation_list"] for identity in params["hosts"]}
    revoked = before.union(*map(authority.serials_of, params["revoke"]), *(revoked_serials(host, crl) for crl in lists))
    if revoked != before:
        yield RevokeCertificates(authority, sorted(before), sorted(revoked))
    for identity in params["hosts"]:
        reason = renewal_reason(host, identity, "".join(authority.chain()), params["renew_days"], revoked)
        if reason:
            yield IssueCertificate(authority, identity, params["valid_days"], reason, new_serial())


def signed_certificates(_host: Hypervisor, params: Params, plan: Plan) -> dict[str, Any]:
    """Return the input of the phase trust. In check mode, placeholders stand for files that do not exist yet."""
    if _hosts_of_other_authority(params):
        return {"rotation": False, "certificates": {}}
    authority = _authority(params)
    issued = {
        change.identity["name"]: read_text(change.path) or "(new certificate)\n"
        for change in plan.changes
        if isinstance(change, IssueCertificate)
    }
    is_pending = any(isinstance(change, RevokeCertificates) for change in plan.changes[plan.done :])
    common = {
        "authority": "".join(authority.chain()) or "(new authority)\n",
        "revocation_list": "(new list)\n" if is_pending else read_text(authority.revocation_file),
    }
    current = {identity["name"]: identity["certificate"] for identity in params["hosts"]}
    certificates = {name: {**common, "certificate": pem} for name, pem in {**current, **issued}.items()}
    return {"rotation": _is_rotation(params), "certificates": certificates}


def renewal_reason(host: Hypervisor, identity: Identity, chain: str, days: int, revoked: Collection[str] = ()) -> str:
    """Return why a host needs a new certificate, or "" if it does not."""
    certificate = identity["certificate"]
    if not certificate:
        return "it has none"
    if expires(host, certificate, days):
        return f"the current one expires in less than {days} days"
    if alternative_names(host, certificate) != set(identity["names"]):
        return "its names or addresses have changed"
    if inspect(host, "x509", certificate, "-pubkey") != inspect(host, "req", identity["request"], "-pubkey"):
        return "its key has changed"
    if not is_valid(host, certificate, chain):
        return "the authority has changed"
    is_revoked = inspect(host, "x509", certificate, "-serial").removeprefix("serial=") in revoked
    return "the current one is revoked" if is_revoked else ""


def _validate(params: Params) -> None:
    if not (params["ca_directory"] or "").startswith("/"):
        raise ValidationError("ca_directory must be an absolute path; use a value such as /srv/kvm-ca or ~/kvm-ca.")
    for identity in params["hosts"]:
        if "request" not in identity:
            raise ValidationError("hosts must be results of the phase prepare; enable certificates for all hosts.")
        validate_names([identity["name"], *identity["names"]])
    validate_names(params["revoke"])


def _hosts_of_other_authority(params: Params) -> list[str]:
    """Return the hosts that trust only another authority of the same or a later generation."""
    own = set(_authority(params).chain()[:1])
    return [
        identity["name"]
        for identity in params["hosts"]
        if identity["authority"]
        and identity["generation"] >= params["generation"]
        and not own.intersection(certificates_in(identity["authority"]))
    ]


def _is_rotation(params: Params) -> bool:
    chain = set(_authority(params).chain())
    return any(set(certificates_in(identity["authority"])) - chain for identity in params["hosts"])


def _check_without_authority(host: Hypervisor, params: Params) -> str:
    """Return a warning. Raise ValidationError if the authority is needed now."""
    hosts = params["hosts"]
    latest = max(identity["generation"] for identity in hosts)
    message = (
        f"{_authority(params).directory} does not contain the certificate authority of "
        f"{', '.join(_hosts_of_other_authority(params))} (generation {latest}). Correct kvm_ca_host, "
        f"kvm_ca_directory, or kvm_ca_generation. If it is lost, set kvm_ca_generation to {latest + 1} to replace it."
    )
    if params["revoke"] or any(
        renewal_reason(host, each, hosts[0]["authority"], params["renew_days"]) for each in hosts
    ):
        raise ValidationError(message)
    return message


def _check_authority(host: Hypervisor, authority: Authority, days: int) -> Iterator[str]:
    """Yield warnings. Raise ValidationError if libvirt and QEMU would reject certificates of the authority."""
    chain, path = "".join(authority.chain()), authority.certificate_file
    usage = inspect(host, "x509", chain, "-ext", "basicConstraints,keyUsage")
    if not is_valid(host, chain, chain):
        raise ValidationError(f"{path} has expired, or lacks the certificates of its issuers; replace or complete it.")
    if "CA:TRUE" not in usage or ("Key Usage" in usage and "Certificate Sign, CRL Sign" not in usage):
        raise ValidationError(f"{path} cannot sign certificates and CRLs; it needs CA:TRUE, keyCertSign, and cRLSign.")
    key = host.run_unchecked(["openssl", "pkey", "-in", authority.key_file, "-passin", "pass:", "-pubout"])[1]
    if key.strip() != inspect(host, "x509", chain, "-pubkey"):
        raise ValidationError(f"{authority.key_file} is missing, encrypted, or not the key of {path}; replace it.")
    if expires(host, chain, days):
        yield f"{path} expires in less than {days} days; increase kvm_ca_generation to replace the authority."
