# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The expiry of the TLS certificate with which a host migrates VMs."""

from __future__ import annotations

import os
import time

from .._core.hypervisor import Hypervisor

# In the order in which libvirt looks for them.
DIRECTORIES = ("/etc/pki/libvirt-migrate", "/etc/pki/qemu")


def certificate_days(host: Hypervisor) -> int | None:
    """Return the whole days until the certificate or that of its authority expires, or None if it is unknown."""
    for directory in DIRECTORIES if host.is_local else ():
        if os.path.exists(f"{directory}/server-cert.pem"):
            days = [days_left(host, f"{directory}/{name}-cert.pem") for name in ("server", "ca")]
            return None if None in days else min(day for day in days if day is not None)
    return None


def days_left(host: Hypervisor, path: str) -> int | None:
    """Return the whole days until the certificate in a file expires, or None if it cannot be read."""
    # With env, a missing program is an exit code, and does not end the module.
    code, output, _error = host.run_unchecked(["env", "openssl", "x509", "-in", path, "-noout", "-enddate"])
    if code:
        return None
    # Unlike time.strptime, this does not depend on the locale.
    from ssl import cert_time_to_seconds

    try:
        end = cert_time_to_seconds(output.strip().removeprefix("notAfter="))
    except ValueError:
        return None
    return int((end - time.time()) // (24 * 3600))
