# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulated power controllers (BMCs), one per host. IPMI clients such as fence_ipmilan connect to 10.77.0.1."""

from __future__ import annotations

import os
import secrets
import shlex
import subprocess
import sys
from pathlib import Path

from kvmlab import network
from kvmlab.cgroups import Group
from kvmlab.errors import LabError
from kvmlab.hosts import PACKAGE, power_group, program_environment
from kvmlab.run import wait_for
from kvmlab.settings import Host, Lab

USER = "admin"


def password(lab: Lab) -> str:
    """Return the password of all BMCs of the lab, and create it if necessary. ipmi_sim allows up to 15 characters."""
    if not lab.bmc_password.exists():
        temporary = lab.bmc_password.with_suffix(".making")
        temporary.touch(mode=0o600)
        temporary.write_text(secrets.token_hex(6))
        temporary.rename(lab.bmc_password)
    return lab.bmc_password.read_text().strip()


def simulator_config(host: Host, chassis: Path, secret: str) -> str:
    """Return the configuration of ipmi_sim for the BMC of a host."""
    allowed = "\n".join(f"    allowed_auths_{level} none md2 md5 straight" for level in
                        ("callback", "user", "operator", "admin"))  # fmt: skip
    return f"""name "{host.name}"
set_working_mc 0x20
  startlan 1
    addr {host.lab.controller_address} {host.bmc_port}
    priv_limit admin
{allowed}
    guid {host.uuid.replace("-", "")}
  endlan
  chassis_control "{chassis}"
  user 1 true "" "test" user 10 none md2 md5 straight
  user 2 true "{USER}" "{secret}" admin 10 none md2 md5 straight
"""


EMULATION = """mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
mc_enable 0x20
"""


def chassis_script(host: Host) -> str:
    """Return the script that ipmi_sim runs to read and change the power state of the host.

    It reads the state itself, because a fence agent asks several times, and Python would delay each answer.
    """
    processes = shlex.quote(str(power_group(host).directories[0] / "cgroup.procs"))
    get_power = f"if read -r _pid 2>/dev/null <{processes}; then echo power:1; else echo power:0; fi; exit"
    settings = {"PYTHONPATH": str(PACKAGE), "KVMOPS_LAB_NAME": host.lab.name, "KVMOPS_LAB_CACHE": str(host.lab.cache)}
    argv = ["env", *(f"{key}={value}" for key, value in settings.items()), sys.executable, "-m", "kvmlab.chassis"]
    return f'#!/bin/sh\nif [ "$*" = "get power" ]; then {get_power}; fi\nexec {shlex.join([*argv, host.name])} "$@"\n'


def group(host: Host) -> Group:
    return Group(host.lab, f"{host.name}-bmc")


def is_running(host: Host) -> bool:
    return bool(group(host).members())


def ensure(host: Host) -> None:
    """Start the BMC of a host if it is not running."""
    if is_running(host):
        return
    directory = host.lab.run / "bmc" / host.name
    directory.mkdir(parents=True, exist_ok=True)
    directory.chmod(0o700)
    (directory / "chassis").write_text(chassis_script(host))
    (directory / "chassis").chmod(0o700)
    (directory / "emulation").write_text(EMULATION)
    (directory / "config").write_text(simulator_config(host, directory / "chassis", password(host.lab)))
    log = host.lab.state / "log" / f"{host.name}.bmc"
    command = ["nsenter", f"--net={network.NETNS / host.lab.namespace}", "ipmi_sim", "-n", "-c", directory / "config",
               "-f", directory / "emulation", "-s", directory / "state"]  # fmt: skip
    (directory / "state").mkdir(exist_ok=True)
    with log.open("w") as out:
        subprocess.Popen(
            group(host).command_in_group(command), cwd="/", env=program_environment(),
            stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True,
        )  # fmt: skip
    if not wait_for(lambda: is_listening(host), 10, poll=0.05):
        raise LabError(f"The power controller of {host.name} does not start. See {log}.")


def is_listening(host: Host) -> bool:
    """Return whether the BMC listens on its UDP port."""
    for pid in group(host).members():
        table = Path("/proc", str(pid), "net/udp")
        if os.path.exists(table) and f":{host.bmc_port:04X} " in table.read_text():
            return True
    return False


def stop(host: Host) -> None:
    """Stop the BMC of a host."""
    group(host).kill()
    group(host).remove()
