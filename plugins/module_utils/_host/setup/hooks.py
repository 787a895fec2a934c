# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scripts of the user that run when VMs start, stop, and migrate. Source: https://libvirt.org/hooks.html.

libvirt waits for a hook without a limit, uses its output as the XML of a migration, and kills a running VM if a hook
fails at the start of the daemon. It therefore calls only one hook of ours, which calls the scripts.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.names import check_unique
from ..._core.plan import Change
from ..._core.text import HIDDEN
from ..._system.commands import RunCommands, activated, find_hooks
from ..._system.distributions import is_older
from ..._system.files import WriteFile, changed_file, deleted_files

HOOK = "/etc/libvirt/hooks/qemu.d/kvmops-user"
SCRIPTS = "/etc/libvirt/hooks/kvmops-user-scripts"
# For each event, the pattern of libvirt's operation and its last argument.
_EVENTS = {
    "before_start": "prepare.*",
    "after_start": "started.*",
    "after_stop": "release.*",
    "before_migration": "migrate.*",
    "after_migration": "release.migrated",
}
# Since this version, libvirt passes the reason why a VM has stopped.
_REASONS = "10.5"
_MAX_SECONDS = 3600
# The search path of services.
_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,63}")
_RUN = r"""#!/bin/sh
# Managed by kvmops.datacenter, format 1. Changes are overwritten.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
vm=$1 reason=$4 xml=
trap 'rm -f "$xml"' EXIT

# run NAME EVENT SECONDS. The script gets no pipe of libvirt, which a process in the background would keep open.
run() {
    [ -n "$xml" ] || { xml=$(mktemp -p /run) && cat >"$xml"; }
    timeout --kill-after=2 "$3" systemd-cat --identifier="kvmops-hook-$1" \
        "SCRIPTS/$1" "$vm" "$2" "$reason" <"$xml" >/dev/null 2>&1
    status=$?
    case $status in
    0) return ;;
    124 | 137) problem="did not end within $3 s" ;;
    *) problem="ended with status $status" ;;
    esac
    echo "$vm: $2 $problem" | timeout -s KILL 2 systemd-cat --identifier="kvmops-hook-$1" --priority=err 2>/dev/null
    case $2 in before_*)
        echo "hook $1 ($2) $problem; see journalctl -t kvmops-hook-$1" >&2
        exit 1
    esac
}

"""


class _WriteScript(WriteFile):
    """Scripts often contain tokens, so diffs do not show them."""

    def _displayed(self, text: str) -> str:
        return HIDDEN if text == self.before else f"{HIDDEN} (new)"


def _problems(hook: Mapping[str, Any]) -> Iterator[str]:
    if not _NAME.fullmatch(hook["name"]):
        yield "the name is invalid; use up to 64 letters, digits, dots, hyphens, and underscores."
    if "before_stop" in hook["events"]:
        yield "libvirt has no event before a VM stops; use after_stop, or a service in the guest."
    if not hook["events"] or set(hook["events"]) - set(_EVENTS):
        yield f"events is empty or has an unknown entry; choose from {', '.join(_EVENTS)}."
    if not 1 <= hook["timeout"] <= _MAX_SECONDS:
        yield f"timeout {hook['timeout']} is out of range; set 1 to {_MAX_SECONDS} seconds."
    # A script that cannot run would keep all VMs from starting.
    interpreter = re.match(r"#![ \t]*(?:/\S*/env[ \t]+(?:-S[ \t]+)?(?=\w)|(?=/))(\S+)", _text(hook))
    if not interpreter:
        yield "script does not begin with #! and the path of an interpreter; set the text of a script, not its path."
    elif not shutil.which(interpreter[1], path=_PATH):
        yield f"the interpreter {interpreter[1]} does not exist on this host; install it, or correct the first line."


def _text(hook: Mapping[str, Any]) -> str:
    """Return the script without what editors on Windows add."""
    return str(hook["script"]).removeprefix("\ufeff").replace("\r\n", "\n").rstrip("\n") + "\n"


def hook_text(hooks: Sequence[Mapping[str, Any]]) -> str:
    """Return the hook of libvirt that runs the scripts. Raise ValidationError if one is invalid."""
    check_unique("Hook", [hook["name"] for hook in hooks])
    errors = [f"Hook {hook['name'][:64]!r}: {problem}" for hook in hooks if (problem := next(_problems(hook), ""))]
    if errors:
        raise ValidationError(" ".join(errors))
    calls = [
        f'case "$2.$4" in {pattern}) run {hook["name"]} {event} {hook["timeout"]} ;; esac\n'
        for event, pattern in _EVENTS.items()
        for hook in hooks
        if event in hook["events"]
    ]
    return "".join([_RUN.replace("SCRIPTS", SCRIPTS), *calls, "exit 0\n"])


def plan_hooks(host: Hypervisor, hooks: Sequence[Mapping[str, Any]] | None, warnings: list[str]) -> Iterator[Change]:
    """Yield the changes that leave exactly these scripts. A script exists as long as the hook calls it."""
    if hooks is None:
        return
    text = hook_text(hooks)
    scripts = {f"{SCRIPTS}/{hook['name']}": _text(hook) for hook in hooks}
    for path, script in scripts.items():
        yield from (_WriteScript(**vars(change)) for change in changed_file(path, script, mode=0o700))
    if hooks:
        reload = RunCommands("reload libvirt, so that it finds the hook", find_hooks(host))
        yield from activated("hooks", changed_file(HOOK, text, mode=0o755), reload)
    present = sorted(str(path) for path in Path(SCRIPTS).glob("*") if path.is_file())
    yield from deleted_files(*([] if hooks else [HOOK]), *(path for path in present if path not in scripts))
    late = [hook["name"] for hook in hooks if "after_migration" in hook["events"]]
    if late and is_older(host.run(["virsh", "--version"]), _REASONS):
        warnings.append(
            f"hook {', '.join(late)}: after_migration needs libvirt {_REASONS}, and never occurs on this host; use "
            "after_stop, which also follows a migration."
        )
