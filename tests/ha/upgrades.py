# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/host-updates.md, and guests that write while they run."""

from __future__ import annotations

import shlex
from contextlib import contextmanager

import yaml

from tests.ha.support import eventually
from tests.ha.witness import Writer, fencings
from tests.onboarding.support import examples
from tools.pages import commands

CHECK, UPGRADE, SELECTED = commands("host-updates.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")
(HEALED,) = map(yaml.safe_load, examples("host-updates.md"))
VARIABLES = {**HEALED, "kvm_upgrade_timeout": 400}


def run(cluster, command, code=0, **variables):
    playbook, *options = shlex.split(command)
    result = cluster.play(playbook, {**VARIABLES, **variables}, *options, code=code)
    print(result.output)
    return result


def text(result):
    return " ".join(result.output.split())


@contextmanager
def writing(cluster, *hosts):
    """Run a writer on each host. It must end there, without a restart, a lost record, or a second writer."""
    writers = [Writer(cluster, f"upgrade-{host}", host) for host in hosts]
    try:
        before = [eventually(lambda writer=writer: writer.sector(1)).split() for writer in writers]
        fenced = [fencings(cluster, host) for host in cluster.hosts]
        yield writers
        for writer, host, (boot, count) in zip(writers, hosts, before):
            writer.check()
            now = writer.sector(1).split()
            assert (writer.host, now[0], int(now[1]) > int(count)) == (host, boot, True)
        assert all(fencings(cluster, host) <= old for host, old in zip(cluster.hosts, fenced))
        assert (cluster.failures(), cluster.status().xpath("nodes/node[@standby='true']")) == ([], [])
    finally:
        cluster.delete(*(writer.name for writer in writers))
