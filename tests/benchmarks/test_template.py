# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time to import a 2 GiB template on three hosts, and to clone it, in relation to qemu-img."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.benchmarks.support import Table, ad_hoc, seconds_of
from tests.benchmarks.test_compare import CODE_DIR, code_archive, run
from tests.benchmarks.test_fleet import HERE
from tests.integration.support.lab import HOSTS, Lab

POOL, PATH = "bench-image", "/var/lib/libvirt/bench-image"
TEMPLATE = "bench-image"
SERVER, PORT, FOLDER = "h1", 8098, "/var/tmp/bench-web"
UNIT = "bench-web"
COPY = "/var/lib/libvirt/bench-copy.qcow2"
SIZE = 2 * 2**30
RUNS = 8

# A boot sector, followed by random data that cannot be compressed.
CREATE_IMAGE = f"""
mkdir -p {FOLDER} && cd {FOLDER}
head -c {SIZE} /dev/urandom > disk.raw
printf '\\125\\252' | dd of=disk.raw bs=1 seek=510 conv=notrunc status=none
qemu-img convert -f raw -O qcow2 disk.raw disk.qcow2 && rm disk.raw
"""
LISTENING = f"until (</dev/tcp/{SERVER}/{PORT}) 2>/dev/null; do sleep 0.1; done"


def template(host: str, **options: Any) -> None:
    ad_hoc(host, "kvmops.datacenter.kvm_template", name=TEMPLATE, pool=POOL, **options)


@pytest.fixture
def image_url(lab: Lab) -> Iterator[str]:
    """URL of the image on one of the hosts."""
    lab.exec(SERVER, "bash", "-ec", CREATE_IMAGE)
    serve = ["python3", "-m", "http.server", "-d", FOLDER, "-b", SERVER, str(PORT)]
    lab.exec(SERVER, "systemd-run", "-q", "--unit", UNIT, "--collect", *serve)
    lab.exec(SERVER, "timeout", "10", "bash", "-c", LISTENING)
    yield f"http://{SERVER}:{PORT}/disk.qcow2"
    lab.exec(SERVER, "systemctl", "stop", UNIT)
    lab.exec(SERVER, "rm", "-r", FOLDER)


@pytest.fixture
def pools(lab: Lab) -> Iterator[str]:
    """A pool on each host. Returns the host pattern."""
    hosts = ",".join(HOSTS)
    ad_hoc(hosts, "kvmops.datacenter.kvm_pool", name=POOL, target=PATH)
    yield hosts
    ad_hoc(hosts, "kvmops.datacenter.kvm_pool", name=POOL, state="absent")
    for host in HOSTS:
        lab.exec(host, "rm", "-rf", PATH)


def test_import_and_clone(lab: Lab, image_url: str, pools: str, table: Table) -> None:
    """A linked clone takes less than 0.2 s on the host. A full clone has at least 0.9 times the speed of qemu-img."""
    checksum = f"sha256:{lab.exec(SERVER, 'sha256sum', f'{FOLDER}/disk.qcow2').split()[0]}"
    seconds = seconds_of(lambda: template(pools, url=image_url, checksum=checksum))
    table.add(f"kvm_template: {SIZE // 2**30} GiB from a URL on {len(HOSTS)} hosts, each into its own pool", seconds)

    image = lab.libvirt(SERVER).storagePoolLookupByName(POOL).storageVolLookupByName(f"{TEMPLATE}+1.template.qcow2")
    defaults = {"template": TEMPLATE, "pool": POOL, "memory": "32MiB", "cloud_init": {"enabled": False}}
    times = clone_times(lab, defaults, image.path(), "full", "linked")
    # Use the fastest run of each method, because other processes may also use the disk.
    copy, full, linked = (min(times[method]) for method in ("alone", "full", "linked"))
    table.add("a VM with a linked clone of it, on its host", linked, f"{linked:.3f} s (target 0.2)")
    table.add("qemu-img convert: the same image", copy)
    table.add("a VM with a full clone of it, on its host", full, f"{copy / full:.2f} x the speed (target 0.9)")
    template(pools, state="absent")


def clone_times(
    lab: Lab, defaults: dict[str, Any], image: str, *modes: str, turns: int = RUNS, cache: str = "unsafe"
) -> dict[str, list[float]]:
    """Return the durations of clones and copies on the host in seconds. They run in turns."""
    params = {"defaults": defaults, "image": image, "target": COPY, "turns": turns, "modes": modes, "cache": cache}
    run(lab, SERVER, "mkdir", "-p", CODE_DIR)
    run(lab, SERVER, "tar", "-xzf", "-", "-C", CODE_DIR, stdin=code_archive())
    script = (HERE / "clone_work.py").read_text(encoding="utf-8")
    command = ("env", f"PYTHONPATH={CODE_DIR}", "/usr/bin/python3", "-c", script)
    times: dict[str, list[float]] = json.loads(run(lab, SERVER, *command, stdin=json.dumps(params).encode()))
    run(lab, SERVER, "rm", "-rf", CODE_DIR)
    return times
