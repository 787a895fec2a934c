# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Command line interface of the lab."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable, Sequence

from kvmlab import guests, hosts, image, keys, vm_hosts
from kvmlab import lab as labs
from kvmlab.errors import LabError
from kvmlab.network import KINDS
from kvmlab.run import Progress
from kvmlab.settings import Lab

NOT_UP = 3
INTERRUPTED = 130
EPILOG = """Exit codes: 0 success, 1 error, 2 invalid arguments, 3 problem found by status, 130 interrupted.
exec and ssh return the exit code of the command.
Environment: KVMOPS_LAB_NAME (name of the lab), KVMOPS_LAB_CACHE (directory for images),
KVMOPS_LAB_RELEASE (Debian 12 or 13 on the hosts; 12,13 gives h1 the first, and all other hosts the second)."""
Subcommand = Callable[[Lab, argparse.Namespace], int]


def _up(lab: Lab, options: argparse.Namespace) -> int:
    log = Progress()
    with labs.changing(lab, log):
        labs.up(lab, options.hosts, log, options.bare)
        if options.vm:
            vm_hosts.up(options.vm, log)
    return 0


def _down(lab: Lab, options: argparse.Namespace) -> int:
    log = Progress()
    with labs.changing(lab, log):
        vm_hosts.down(log)
        labs.down(lab, options.keep, log)
    return 0


def _reset(lab: Lab, options: argparse.Namespace) -> int:
    log = Progress()
    with labs.changing(lab, log):
        labs.reset(lab, log)
    return 0


def _clean(lab: Lab, options: argparse.Namespace) -> int:
    log = Progress()
    with labs.changing(lab, log):
        labs.clean(lab, log)
    return 0


def _status(lab: Lab, options: argparse.Namespace) -> int:
    statuses = labs.states(lab)
    if options.json:
        print(labs.as_json(lab, statuses, vm_hosts.status()))
    elif not statuses:
        print("The lab is down.")
    else:
        print(f"{'HOST':<6}{'POWER':<7}{'ADDRESS':<13}{'LIBVIRT':<9}{'SHARED':<8}{'BMC':<5}PARTITION")
    for status in [] if options.json else statuses:
        flags = ["yes" if flag else "no" for flag in (status.libvirt, status.shared, status.bmc)]
        print(f"{status.name:<6}{status.power:<7}{status.address:<13}{flags[0]:<9}{flags[1]:<8}{flags[2]:<5}"
              f"{', '.join(status.partition) or '-'}")  # fmt: skip
    for name, state in ({} if options.json else vm_hosts.status()).items():
        print(f"{name:<6}{'on' if state == 'running' else 'off':<7}{keys.addresses(lab)[name]}")
    return 0 if statuses and all(status.ready for status in statuses) else NOT_UP


def _exec(lab: Lab, options: argparse.Namespace) -> int:
    argv = hosts.inside(labs.member(lab, options.host), options.command)
    os.execvp(argv[0], argv)


def _ssh(lab: Lab, options: argparse.Namespace) -> int:
    if options.host not in keys.addresses(lab):
        labs.member(lab, options.host)
    os.execv(lab.ssh, [str(lab.ssh), options.host, *options.command])


def _kill(lab: Lab, options: argparse.Namespace) -> int:
    hosts.cut_power(labs.member(lab, options.host))
    return 0


def _stop(lab: Lab, options: argparse.Namespace) -> int:
    hosts.switch_off(labs.member(lab, options.host))
    return 0


def _start(lab: Lab, options: argparse.Namespace) -> int:
    host = labs.member(lab, options.host)
    hosts.switch_on(host)
    failed = hosts.wait_until_booted(host)
    if failed:
        print(f"{host.name} has started. Failed units: {failed}", file=sys.stderr)
    return 0


def _partition(lab: Lab, options: argparse.Namespace) -> int:
    labs.partition(labs.member(lab, options.host), [options.link] if options.link else list(KINDS))
    return 0


def _heal(lab: Lab, options: argparse.Namespace) -> int:
    labs.heal(labs.member(lab, options.host))
    return 0


def _build(lab: Lab, options: argparse.Namespace) -> int:
    log = Progress()
    lab.cache.mkdir(parents=True, exist_ok=True)
    if options.image == "root":
        with labs.changing(lab, log):
            image.ensure(lab, lab.releases[0], log)
    else:
        guests.ensure(lab.cache, [options.image], log)
    return 0


def parser() -> argparse.ArgumentParser:
    """Return the argument parser."""
    top = argparse.ArgumentParser(prog="lab", description="A datacenter of KVM hosts on this machine.", epilog=EPILOG,
                                  formatter_class=argparse.RawDescriptionHelpFormatter)  # fmt: skip
    subparsers = top.add_subparsers(dest="subcommand", required=True, metavar="COMMAND")

    def add(name: str, run: Subcommand, text: str, host: bool = False) -> argparse.ArgumentParser:
        subparser = subparsers.add_parser(name, help=text, description=f"{text[0].upper()}{text[1:]}.")
        subparser.set_defaults(run=run)
        if host:
            subparser.add_argument("host", metavar="HOST")
        return subparser

    command = add("up", _up, "start the lab, or add hosts to it")
    command.add_argument("-n", "--hosts", type=int, metavar="N",
                         help="number of hosts (default: the existing number, or 3)")  # fmt: skip
    command.add_argument("--bare", action="store_true", help="create hosts without libvirt and QEMU")
    command.add_argument("--vm", type=int, nargs="?", const=1, metavar="N",
                         help="also start N VM hosts with their own kernel (default: 1)")  # fmt: skip
    command = add("down", _down, "stop the lab, and delete the disks of the hosts")
    command.add_argument("--keep", action="store_true", help="keep the disks of the hosts")
    command = add("status", _status, "show the state of the hosts")
    command.add_argument("--json", action="store_true")
    add("reset", _reset, "restart all hosts with empty disks")
    command = add("exec", _exec, "run a command on a host, without using its network", host=True)
    command.add_argument("command", nargs=argparse.REMAINDER, metavar="COMMAND")
    command = add("ssh", _ssh, "connect to a host over SSH, or run a command there", host=True)
    command.add_argument("command", nargs=argparse.REMAINDER, metavar="COMMAND")
    add("start", _start, "start a host, and wait until it has booted", host=True)
    add("stop", _stop, "shut down a host", host=True)
    add("kill", _kill, "simulate a power failure of a host", host=True)
    command = add("partition", _partition, "disconnect a running host from its networks", host=True)
    command.add_argument("--link", choices=list(KINDS), help="disconnect only this network (default: all)")
    add("heal", _heal, "connect a host to its networks again", host=True)
    add("clean", _clean, "delete images, keys, and logs (the lab must be stopped)")
    command = add("build", _build, "build the image 'root', or that of a guest")
    command.add_argument("image", metavar="NAME", choices=["root", *guests.GUESTS])
    return top


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command, and return the exit code."""
    options = parser().parse_args(arguments)
    try:
        if os.geteuid() != 0:
            raise LabError("The lab uses namespaces and mounts that only root can reach. Run it with sudo.")
        return options.run(Lab.from_environment(os.environ), options)
    except LabError as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1
    except OSError as error:
        print(f"lab: {error.strerror or error}: {error.filename or 'unknown file'}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("lab: interrupted. Run 'lab up' to continue, or 'lab down' to clean up.", file=sys.stderr)
        return INTERRUPTED
