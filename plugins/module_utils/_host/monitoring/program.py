# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program of both services: `sample MAX_SIZE`, and `listen MAX_SIZE`."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from .listener import listen
from .sampler import sample


def main(arguments: Sequence[str], _run: object) -> int:
    """Return the exit code."""
    services = {"sample": sample, "listen": listen}
    if len(arguments) != 2 or arguments[0] not in services or not arguments[1].isdecimal():
        sys.stderr.write("systemd runs this program; to take a sample, run 'systemctl start kvmops-sample'.\n")
        return 2
    return services[arguments[0]](int(arguments[1]))
