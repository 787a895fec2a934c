# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys, certificates, and revocation lists as PEM texts. The program openssl creates and reads them."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterable, Sequence
from tempfile import TemporaryDirectory

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._system.names import normalized

# The organization in the subject distinguishes certificates of the collection from others.
ORGANIZATION = "kvmops.datacenter"
_DAY = 24 * 3600
# openssl ca is used, because openssl x509 cannot set the start of the validity before version 3.4.
_CONFIG = """[ca]
default_ca = authority
[authority]
database = @/index
serial = @/serial
new_certs_dir = @/
default_md = sha256
policy = policy
x509_extensions = extensions
[policy]
organizationName = supplied
commonName = supplied
[extensions]
subjectKeyIdentifier = hash
"""


def openssl(host: Hypervisor, *arguments: str, **files: str) -> str:
    """Run openssl, and return its output. "@/" stands for a temporary directory that contains `files`."""
    with TemporaryDirectory() as directory:
        for name, text in files.items():
            with open(os.path.join(directory, name), "x", encoding="utf-8", errors="replace") as file:
                file.write(text.replace("@/", f"{directory}/"))
        return host.run(["openssl", *(re.sub("^@/", f"{directory}/", argument) for argument in arguments)])


def inspect(host: Hypervisor, command: str, pem: str, *options: str) -> str:
    """Return properties of a certificate (x509), a request (req), or a revocation list (crl), or "" after an error."""
    try:
        return openssl(host, command, "-in", "@/pem", "-noout", *options, pem=pem).strip() if pem else ""
    except KvmError:
        return ""


def subject(name: str) -> list[str]:
    """Return the parts of the subject for a host. The common name is limited to 64 characters (RFC 5280)."""
    return [f"O={ORGANIZATION}", f"CN={name[:64]}"]


def new_key(host: Hypervisor) -> str:
    """Return a new private key."""
    return openssl(host, "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")


def new_request(host: Hypervisor, key_file: str) -> str:
    """Return a certificate signing request. The authority takes only the public key from it."""
    return openssl(host, "req", "-new", "-key", key_file, "-subj", f"/O={ORGANIZATION}")


def new_serial() -> str:
    """Return a random serial number as openssl prints it."""
    return f"10{os.urandom(15).hex().upper()}"


def issue(host: Hypervisor, options: Sequence[str], name: str, days: int, **files: str) -> str:
    """Return a certificate for the files `request`, `serial`, and `extensions`.

    It is valid since yesterday, because clocks of hosts can differ.
    """
    start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset * _DAY)) for offset in (-1, days))
    content = ["-in", "@/request", "-subj", "/" + "/".join(subject(name)), "-startdate", start, "-enddate", end]
    config = _CONFIG + files.pop("extensions")
    return openssl(
        host, "ca", "-batch", "-notext", "-config", "@/config", *options, *content, config=config, index="", **files
    )


def new_revocation_list(host: Hypervisor, options: Sequence[str], serials: Iterable[str], days: int) -> str:
    """Return a certificate revocation list (CRL)."""
    date = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() - _DAY))
    index = "".join(f"R\t{date}\t{date}\t{serial}\tunknown\t/CN={serial}\n" for serial in serials)
    validity = ["-crl_lastupdate", date, "-crldays", str(days)]
    return openssl(host, "ca", "-gencrl", "-config", "@/config", *options, *validity, config=_CONFIG, index=index)


def revoked_serials(host: Hypervisor, revocation_list: str) -> set[str]:
    """Return the serial numbers in a revocation list."""
    return set(re.findall(r"Serial Number: (\w+)", inspect(host, "crl", revocation_list, "-text")))


def expires(host: Hypervisor, certificate: str, days: int) -> bool:
    """Return True if a certificate expires within `days`, or is not a certificate."""
    return not inspect(host, "x509", certificate, "-serial", "-checkend", str(days * _DAY))


def alternative_names(host: Hypervisor, certificate: str) -> set[str]:
    """Return the names and addresses in a certificate."""
    text = inspect(host, "x509", certificate, "-ext", "subjectAltName")
    return set(map(normalized, re.findall(r"(?:DNS|IP Address):([^,\s]+)", text)))


def is_valid(host: Hypervisor, certificate: str, authority: str) -> bool:
    """Return True if a certificate was issued by an authority, and neither has expired."""
    only_file = ["-no-CApath", "-no-CAstore", "-CAfile", "@/authority"]
    try:
        openssl(host, "verify", *only_file, "@/certificate", authority=authority, certificate=certificate)
    except KvmError:
        return False
    return True


def certificates_in(text: str) -> list[str]:
    """Return the certificates in a text, without other content such as keys."""
    return [f"{pem}\n" for pem in re.findall(r"-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+", text)]
