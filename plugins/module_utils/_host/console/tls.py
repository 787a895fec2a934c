# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate of the web console: one of the user, or one from the authority of the cluster for a key of its own.

The key of the host is not used, because it gives access to libvirt on the other hosts.
"""

from __future__ import annotations

import hashlib
import re
import ssl
from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.files import changed_file, read_text
from ..._system.names import host_names, normalized
from ..._vm.console.settings import CONFIGURATION, read_settings
from ..trust.certificates import authority_facts
from ..trust.openssl import certificates_in, expires, new_key, new_request

KEY, CERTIFICATE = f"{CONFIGURATION}/key.pem", f"{CONFIGURATION}/certificate.pem"
# Other characters have a meaning in a unit of systemd.
_PATH = re.compile(r"/[\w./+@*-]+", re.ASCII)


def check_own_files(host: Hypervisor, certificate: str, key: str) -> Iterator[str]:
    """Yield warnings. Raise ValidationError unless the files of the user are a certificate and its key."""
    if not (_PATH.fullmatch(certificate) and _PATH.fullmatch(key)):
        raise ValidationError(
            "Web console: certificate and key must be absolute paths on the host, without spaces; set both or neither."
        )
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(certificate, key, password="")
    except OSError as error:
        problem = "are not a PEM certificate and its unencrypted key" if isinstance(error, ssl.SSLError) else None
        raise ValidationError(
            f"Web console: {certificate} and {key} {problem or f'cannot be read ({error.strerror})'}; copy both to "
            "the host, or correct the paths."
        ) from error
    if expires(host, "".join(certificates_in(read_text(certificate))), 0):
        yield f"Web console: {certificate} has expired; renew it."


def plan_key(host: Hypervisor) -> Iterator[Change]:
    """Yield the change that creates the key. Only root can read it, and systemd passes it to the service."""
    yield from changed_file(KEY, read_text(KEY) or new_key(host), mode=0o600)


def identity(host: Hypervisor, name: str, address: str) -> dict[str, Any]:
    """Return the input for the phase sign of kvm_host_trust."""
    own, *chain = certificates_in(read_text(CERTIFICATE)) or [""]
    return {
        "name": name,
        "service": "web console",
        "names": list(dict.fromkeys([normalized(address), *host_names([name])])),
        "request": new_request(host, KEY) if read_text(KEY) else "",
        "certificate": own,
        "revocation_list": "",
        **(authority_facts() or {"authority": "".join(chain), "generation": read_settings().get("generation", 0)}),
    }


def certificate_text(params: Mapping[str, Any]) -> str:
    """Return the certificate with those of its issuers. Without a result of the authority, the current one is kept."""
    signed = params["signed"]
    return signed["certificate"] + signed["authority"] if signed else read_text(params["certificate"] or CERTIFICATE)


def fingerprint(certificate: str) -> str:
    """Return a digest with which a later run detects that the user has renewed a certificate."""
    return hashlib.sha256("".join(certificates_in(certificate)).encode()).hexdigest()
