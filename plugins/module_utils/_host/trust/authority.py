# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate authority of a cluster: a directory with its key, its certificate, and the issued certificates."""

from __future__ import annotations

import glob
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.files import WriteFile, read_text
from ..._system.names import is_address
from .openssl import certificates_in, issue, new_key, new_request, new_revocation_list, new_serial

# Also the validity of revocation lists. With an expired list, all connections would fail.
_DAYS = 20 * 365
_AUTHORITY_EXTENSIONS = """basicConstraints = critical,CA:TRUE,pathlen:0
keyUsage = critical,keyCertSign,cRLSign
"""
# QEMU uses one certificate as server and client, and requires both key usages.
_HOST_EXTENSIONS = """basicConstraints = critical,CA:FALSE
keyUsage = critical,digitalSignature,keyEncipherment
extendedKeyUsage = serverAuth,clientAuth
authorityKeyIdentifier = keyid,issuer
"""
# The key of a web server must not give access to libvirt, which accepts clients by their usage and their subject.
_SERVICE_EXTENSIONS = """basicConstraints = critical,CA:FALSE
keyUsage = critical,digitalSignature
extendedKeyUsage = critical,serverAuth
authorityKeyIdentifier = keyid,issuer
"""


@dataclass(frozen=True)
class Authority:
    """The files of an authority."""

    directory: str

    @property
    def key_file(self) -> str:
        return f"{self.directory}/ca-key.pem"

    @property
    def certificate_file(self) -> str:
        return f"{self.directory}/ca-cert.pem"

    @property
    def revocation_file(self) -> str:
        return f"{self.directory}/ca-crl.pem"

    @property
    def signing_options(self) -> list[str]:
        return ["-keyfile", self.key_file, "-passin", "pass:", "-cert", self.certificate_file]

    def chain(self) -> list[str]:
        """Return the certificate of the authority, followed by those of its issuers. Empty if it does not exist."""
        return certificates_in(read_text(self.certificate_file))

    def issued_file(self, name: str, serial: str) -> str:
        return f"{self.directory}/issued/{name}/{serial}.pem"

    def serials_of(self, name: str) -> set[str]:
        """Return the serial numbers of all certificates that were issued for a host."""
        paths = glob.glob(glob.escape(f"{self.directory}/issued/{name}") + "/*.pem")
        return {os.path.basename(path).removesuffix(".pem") for path in paths}


@dataclass(frozen=True)
class CreateAuthority(Change):
    """Create a self-signed authority. An existing key is kept."""

    authority: Authority

    @property
    def summary(self) -> str:
        return f"create a certificate authority in {self.authority.directory}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "certificate authority", None, self.authority.directory

    def apply(self, host: Hypervisor) -> None:
        key, serial = self.authority.key_file, new_serial()
        if not read_text(key):
            WriteFile(key, "", new_key(host), mode=0o600, directory_mode=0o700).apply(host)
        files = {"request": new_request(host, key), "serial": serial, "extensions": _AUTHORITY_EXTENSIONS}
        # The name is unique, because hosts trust two authorities during a rotation.
        certificate = issue(host, ["-keyfile", key, "-selfsign"], f"Cluster CA {serial[-12:]}", _DAYS, **files)
        WriteFile(self.authority.certificate_file, "", certificate).apply(host)


@dataclass(frozen=True)
class IssueCertificate(Change):
    """Sign the request of a host, or of the `service` of a host that the identity names.

    The authority keeps a copy, so that it can be revoked without the host.
    """

    authority: Authority
    identity: Mapping[str, Any]
    days: int
    reason: str
    serial: str

    @property
    def subject(self) -> str:
        return " of ".join(filter(None, [self.identity.get("service"), self.identity["name"]]))

    @property
    def summary(self) -> str:
        return f"issue a certificate for {self.subject} ({self.reason})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"certificate of {self.subject}", None, list(self.identity["names"])

    @property
    def path(self) -> str:
        return self.authority.issued_file(self.identity["name"], self.serial)

    def apply(self, host: Hypervisor) -> None:
        names = ",".join(f"{'IP' if is_address(name) else 'DNS'}:{name}" for name in self.identity["names"])
        usage = _SERVICE_EXTENSIONS if self.identity.get("service") else _HOST_EXTENSIONS
        extensions = f"{usage}subjectAltName = {names}\n"
        files = {"request": self.identity["request"], "serial": self.serial, "extensions": extensions}
        certificate = issue(host, self.authority.signing_options, self.subject, self.days, **files)
        WriteFile(self.path, "", certificate).apply(host)


@dataclass(frozen=True)
class RevokeCertificates(Change):
    """Replace the revocation list with one for other serial numbers."""

    authority: Authority
    before: Sequence[str]
    after: Sequence[str]

    @property
    def summary(self) -> str:
        return "update the list of revoked certificates"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "revoked certificates", list(self.before), list(self.after)

    def apply(self, host: Hypervisor) -> None:
        text = new_revocation_list(host, self.authority.signing_options, self.after, _DAYS)
        WriteFile(self.authority.revocation_file, "", text).apply(host)
