# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate of a host. libvirt and QEMU use it as client and as server.

The paths are the defaults of libvirt, so that no settings must be changed. AppArmor does not allow QEMU to read
/etc/pki/libvirt-migrate.
"""

from __future__ import annotations

import grp
import os
import pwd
from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.commands import RunCommands, activated, read_units
from ..._system.distributions import host_family
from ..._system.files import changed_file, deleted_files, read_text
from ..._system.settings import setting
from .openssl import ORGANIZATION, certificates_in, expires, inspect, is_valid, new_key, new_request

PKI, SETTINGS = "/etc/pki", "/etc/libvirt"
_LOCATIONS = {
    **dict.fromkeys(("libvirtd.conf", "virtproxyd.conf"), ("key_file", "cert_file", "ca_file", "crl_file")),
    "qemu.conf": ("default_tls_x509_cert_dir", "migrate_tls_x509_cert_dir"),
}
# The copies of each file. The first one is read, and written first.
_FILES = {
    "key": "qemu/server-key.pem qemu/client-key.pem libvirt/private/serverkey.pem libvirt/private/clientkey.pem",
    "certificate": "qemu/server-cert.pem qemu/client-cert.pem libvirt/servercert.pem libvirt/clientcert.pem",
    "authority": "qemu/ca-cert.pem CA/cacert.pem",
    "revocation_list": "qemu/ca-crl.pem CA/cacrl.pem",
    # Also marks all these files as those of the collection. It is 0 until the first certificate is installed.
    "generation": "qemu/kvmops-generation",
}


def _paths(content: str) -> list[str]:
    return [f"{PKI}/{name}" for name in _FILES[content].split()]


def _read(content: str) -> str:
    return read_text(_paths(content)[0])


def _write(content: str, text: str) -> list[Change]:
    paths = _paths(content)
    return [change for path in paths for change in changed_file(path, text)] if text else deleted_files(*paths)


def qemu_group(requested: str | None) -> int:
    """Return the ID of the group of QEMU. libvirt is not asked, because it does not start with incomplete files."""
    name = requested or (setting(read_text(f"{SETTINGS}/qemu.conf"), "group") or "").strip("\"'")
    if name.lstrip("+").isdecimal():
        return int(name)
    try:
        return grp.getgrnam(name).gr_gid if name else pwd.getpwnam(host_family().qemu_user).pw_gid
    except KeyError as error:
        raise ValidationError(f"The group of QEMU does not exist ({error}); install libvirt, or create it.") from error


def foreign_files(host: Hypervisor) -> list[str]:
    """Return the existing keys and certificates that were not created by this collection."""
    subjects = {pem: inspect(host, "x509", pem, "-subject") for pem in set(map(read_text, _paths("certificate")))}
    if not (_read("generation") or any(ORGANIZATION in subject for subject in subjects.values())):
        return [path for content in _FILES for path in _paths(content) if read_text(path)]
    return [path for path in _paths("certificate") if ORGANIZATION not in (subjects[read_text(path)] or ORGANIZATION)]


def _other_locations() -> Iterator[str]:
    """Yield the settings with which libvirt or QEMU would use other files than those of the collection."""
    own = {"", f"{PKI}/qemu", *(path for content in _FILES for path in _paths(content))}
    for file, names in _LOCATIONS.items():
        text = read_text(f"{SETTINGS}/{file}")
        yield from (f"{name} in {file}" for name in names if (setting(text, name) or "").strip("\"'") not in own)
    yield from filter(os.path.exists, [f"{PKI}/libvirt-migrate"])


def ownership_problems(host: Hypervisor) -> Iterator[str]:
    """Yield a message if the host has certificates of the user."""
    foreign = [*foreign_files(host), *_other_locations()]
    if foreign:
        yield (
            f"The host has TLS files of another authority ({', '.join(foreign)}); set kvm_migration_certificates to "
            "false to use them, or remove them."
        )


def plan_key(host: Hypervisor, group: int) -> Iterator[Change]:
    """Yield the changes that create the key, which only root and QEMU can read."""
    for problem in ownership_problems(host):
        raise ValidationError(problem)
    yield from _write("generation", _read("generation") or "0\n")
    key = _read("key") or new_key(host)
    for path in _paths("key"):
        yield from changed_file(path, key, mode=0o640, group=group)


def authority_facts() -> dict[str, Any]:
    """Return the authority of the collection that the host trusts, and its generation. Empty if it trusts none."""
    generation = int(_read("generation") or 0)
    return {"authority": _read("authority"), "generation": generation} if generation else {}


def certificate_facts(host: Hypervisor) -> dict[str, Any]:
    """Return the public files, and a certificate signing request if the key exists."""
    return {
        **{content: _read(content) for content in ("certificate", "authority", "revocation_list")},
        "generation": int(_read("generation") or 0),
        "request": new_request(host, _paths("key")[0]) if _read("key") else "",
    }


def plan_certificate(
    host: Hypervisor, files: Mapping[str, str], generation: int, rotation: str | None
) -> Iterator[Change]:
    """Yield the changes that install a result of the phase sign, or the part for one step of a rotation."""
    old = [pem for pem in certificates_in(_read("authority")) if rotation and pem not in files["authority"]]
    trusted = "".join(pem for pem in old if not expires(host, pem, 0)) + files["authority"]
    yield from _write("authority", trusted)
    # libvirt does not reload an expired certificate, and no host accepts it.
    if rotation != "authority" or not is_valid(host, _read("certificate"), trusted):
        yield from _write("certificate", files["certificate"])
    if not rotation:
        yield from _write("revocation_list", files["revocation_list"])
        yield from _write("generation", f"{generation}\n")


def reloaded(host: Hypervisor, changes: list[Change]) -> list[Change]:
    """Return changes of files, followed by their reload in libvirt. QEMU reads them for each migration."""
    for daemon in ("libvirtd", "virtproxyd"):
        if read_units(host, f"{daemon}-tls.socket")[0].is_active:
            command = ["virt-admin", "--connect", f"{daemon}:///system", "server-update-tls", daemon]
            has_failed = host.run_unchecked(["systemctl", "is-failed", daemon])[0] == 0
            reload = RunCommands(f"reload the certificates of {daemon}", [] if has_failed else [command])
            return activated("certificates", changes, reload)
    return changes


def plan_removal(host: Hypervisor) -> list[Change]:
    """Return the changes that delete the key and the certificates, if they are those of the collection."""
    return [] if foreign_files(host) else deleted_files(*(path for content in _FILES for path in _paths(content)))
