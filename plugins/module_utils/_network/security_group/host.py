# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of a host without which security groups have no effect."""

from __future__ import annotations

import os
import shutil

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._libvirt.filters import COMBINATION, SYSCTLS, filters_bridges, plan_filter
from ..._system.commands import RunCommands, activated, find_hooks
from ..._system.files import changed_file, managed_file
from ..._system.machine import require_system
from .definition import base_filter

_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
_MODULES = "/etc/modules-load.d/kvmops-security-groups.conf"
_SETTINGS = "/etc/sysctl.d/zz-kvmops-security-groups.conf"
_HOOK = "/etc/libvirt/hooks/qemu.d/kvmops-security-groups"
# libvirt runs it with the domain XML as input, before a VM starts, is restored, or arrives from another host.
_SCRIPT = f"""#!/bin/sh
# Managed by kvmops.datacenter. Changes are overwritten.
[ "$2" = prepare ] || exit 0
PATH={_PATH}
problem=
# libvirt forwards all packets that a filter allows, even out of an isolated network. Limit this to bridged packets.
rule='libvirt-in-post -m physdev ! --physdev-is-bridged -j RETURN'
for program in iptables ip6tables; do
    $program -w -C $rule 2>/dev/null && continue
    $program -w -N libvirt-in-post 2>/dev/null
    $program -w -I $rule || problem="$program failed"
done
for setting in {" ".join(SYSCTLS)}; do
    grep -qsx 1 /proc/sys/$setting || problem="the sysctl $setting is not 1"
done
[ -n "$problem" ] || exit 0
if [ -z "$1" ] || grep -qF "<filterref filter='{COMBINATION}"; then
    echo "security groups would have no effect, because $problem; run kvm_security_group on this host" >&2
    exit 1
fi
"""


def plan_host(host: Hypervisor) -> list[Change]:
    """Return the changes that prepare a host. Raise ValidationError if it cannot filter bridged traffic.

    The base filter comes last, so a host that has it is prepared.
    """
    require_system(host)
    missing = [name for name in ("ebtables", "iptables", "ip6tables") if not shutil.which(name, path=_PATH)]
    load = [] if os.path.exists(f"/proc/sys/{SYSCTLS[0]}") else [["modprobe", "br_netfilter"]]
    if load and host.run_unchecked([*load[0], "--dry-run"])[0]:
        missing.append(f"the kernel module br_netfilter (in RHEL 10, kernel-modules-extra-{os.uname().release})")
    if missing:
        raise ValidationError(f"Security groups require {', '.join(missing)}; install the packages on this host.")
    files = [
        *managed_file(_MODULES, ["br_netfilter"]),
        *managed_file(_SETTINGS, [f"{name} = 1" for name in SYSCTLS]),
        *changed_file(_HOOK, _SCRIPT, mode=0o755),
    ]
    commands = [*load, ["sysctl", "--load", _SETTINGS], [_HOOK, "", "prepare"], *find_hooks(host)]
    activation = RunCommands("enable the packet filter for bridges", commands)
    return [*activated("security-groups", files, activation, not filters_bridges()), *plan_filter(host, base_filter())]
