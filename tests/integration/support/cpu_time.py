# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake clock for the tests that create encrypted images.

QEMU measures the CPU time of its key derivation, and chooses as many rounds as take two seconds. If the first
measurement is shorter than a tick of the kernel, QEMU 7.2 fails with "Unable to get accurate CPU usage".
"""

from __future__ import annotations

import base64
import subprocess

import pytest

from tests.integration.support.fixtures import HOST

_LIBRARY, _PRELOAD = "/usr/local/lib/cpu-time.so", "/etc/ld.so.preload"
_SOURCE = """
#define _GNU_SOURCE
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int getrusage(__rusage_who_t who, struct rusage *usage) {
    struct timespec now;
    int code = syscall(SYS_getrusage, who, usage);
    if (code == 0 && who == RUSAGE_THREAD && clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now) == 0) {
        long long microseconds = 20 * (now.tv_sec * 1000000LL + now.tv_nsec / 1000);
        usage->ru_utime = (struct timeval){microseconds / 1000000, microseconds % 1000000};
    }
    return code;
}
"""


@pytest.fixture
def fake_cpu_time(lab, tmp_path):
    """New processes of the host read the CPU time of their threads without ticks, and 20 times as fast."""
    built = tmp_path / "cpu-time.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-x", "c", "-o", built, "-"], input=_SOURCE.encode(), check=True)
    install = f"base64 -d | install /dev/stdin {_LIBRARY}; echo {_LIBRARY} >{_PRELOAD}"
    lab.exec(HOST, "sh", "-ec", install, stdin=base64.b64encode(built.read_bytes()).decode())
    yield
    lab.exec(HOST, "rm", _PRELOAD, _LIBRARY)
