# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role monitoring on the hosts of the lab: its samples, its history, and VMs that cause events."""

from __future__ import annotations

import base64
import re
import time
from contextlib import contextmanager
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.host_histories import merge_history

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import DIRTY, assert_success

HOSTS = ("h1", "h2")
PREFIX = "t-monitoring-"
STATE, TEXTFILE = "/var/lib/kvmops-monitoring", "/run/kvmops-monitoring/kvmops.prom"
_IMAGES = f"/var/tmp/{PREFIX}"
_DOMAIN = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>{memory}</memory>
<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>{devices}</devices></domain>"""


@contextmanager
def monitoring(lab, run_module, *hosts):
    """Run the services with an empty history."""
    try:
        for host in hosts:
            assert_success(run_module(host, "_monitoring", name=host, state="present"))
        yield
    finally:
        for host in hosts:
            uninstall(lab, run_module, host)


def uninstall(lab, run_module, host):
    assert_success(run_module(host, "_monitoring", name=host, state="absent"))
    lab.exec(host, "rm", "-rf", STATE)


@pytest.fixture
def monitored(lab, run_module):
    """Two hosts that take a sample only when the test asks for one."""
    with monitoring(lab, run_module, *HOSTS):
        for host in HOSTS:
            lab.exec(host, "systemctl", "stop", "kvmops-sample.timer")
            for name in ("hello.img", "watchdog.img", "dirty.img"):
                image = base64.b64encode(Path(DIRTY).with_name(name).read_bytes()).decode()
                lab.exec(
                    host, "sh", "-c", f"base64 -d >{_IMAGES}{name}; truncate --size=1M {_IMAGES}{name}", stdin=image
                )
            wait_until(lambda host=host: "states" in sql(lab, host, "SELECT name FROM notes"))
        yield
    for host in HOSTS:
        remove_all(lab.libvirt(host), PREFIX)
        lab.exec(host, "sh", "-c", f"rm {_IMAGES}*.img")


def wait_until(condition, seconds=180):
    """Return the first true result."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition was not met"
        time.sleep(0.5)
    return result


def sql(lab, host, statement):
    script = "import sqlite3, sys; print(sqlite3.connect(sys.argv[1], timeout=60).execute(sys.argv[2]).fetchall())"
    return lab.exec(host, "python3", "-c", script, f"{STATE}/history.db", statement)


def gauges(text, **labels):
    """Return the values of the gauges that have these labels, by their name without the prefix."""
    wanted = [f'{name}="{value}"' for name, value in labels.items()]
    found = re.findall(r"^kvmops_(\w+)\{(.*)\} (\S+)$", text, re.MULTILINE)
    return {name: float(value) for name, pairs, value in found if all(pair in pairs for pair in wanted)}


def sample(lab, host, check=True):
    """Take a sample, and return the file of the node exporter."""
    lab.exec(host, "systemctl", "start", "kvmops-sample", check=check)
    return lab.exec(host, "cat", TEXTFILE)


def history(run_module, hosts=HOSTS):
    """Return the merged history. Its period `hour` has the last 60 minutes."""
    options = {"periods": [{"name": "hour", "span": 3600, "step": 60}], "end": int(time.time())}
    return merge_history({host: assert_success(run_module(host, "_history", **options))["history"] for host in hosts})


def events(run_module, host, vm):
    """Return the events of a VM as "kind event", the oldest first."""
    found = history(run_module, [host])["events"]
    return [f"{event['kind']} {event['event']}" for event in reversed(found) if event["vm"] == vm]


def define(lab, name, image="hello.img", devices="", host="h1", memory=16):
    """Define a VM that boots one of the small guests from a disk that all hosts have."""
    source = (
        f"<driver name='qemu' type='raw'/><source file='{_IMAGES}{image}'><seclabel model='dac' relabel='no'/></source>"
    )
    disk = f"<disk type='file'>{source}<target dev='vda' bus='virtio'/><readonly/></disk>"
    return lab.libvirt(host).defineXML(_DOMAIN.format(name=PREFIX + name, memory=memory, devices=disk + devices))


def with_watchdog(lab, name):
    """Define a VM that its watchdog pauses."""
    return define(
        lab, name, "watchdog.img", "<watchdog model='ib700' action='pause'/><video><model type='vga'/></video>"
    )


def kill_qemu(lab, host, name):
    lab.exec(host, "kill", "-KILL", lab.exec(host, "cat", f"/run/libvirt/qemu/{name}.pid").strip())
