# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart VMs with libvirt alone, and print the seconds from the last running QEMU to the last answer of an agent."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import libvirt
import libvirt_qemu


def start(domain):
    domain.create()
    started = time.monotonic()
    while time.monotonic() < started + 300:
        with suppress(libvirt.libvirtError):
            libvirt_qemu.qemuAgentCommand(domain, '{"execute": "guest-ping"}', 1, 0)
            return started, time.monotonic()
        time.sleep(0.1)
    raise TimeoutError(domain.name())


def main(names):
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    domains = list(map(libvirt.open("qemu:///system").lookupByName, names))
    for domain in domains:
        domain.destroy()
    with ThreadPoolExecutor() as pool:
        started, answered = zip(*pool.map(start, domains), strict=True)
    print(max(answered) - max(started))


if __name__ == "__main__":
    main(sys.argv[1:])
