# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""usage: kvm-request ACTION [NAME] [OPTION=VALUE]...

list                              show your VMs
start VM
stop VM [force=true]              force powers the VM off if it does not shut down
restart VM [force=true]
console VM                        get a link for the browser
take POOL                         borrow a desktop
return VM                         give it back, and discard what you have written
create VM template=NAME ssh_key="$(cat ~/.ssh/id_ed25519.pub)"
          [vcpus=2] [memory=4GiB] [disk=40GiB] [network=NAME] [pool=NAME]
resize VM [vcpus=2] [memory=4GiB] [disk=40GiB]
snapshot VM snapshot=NAME
restore VM snapshot=NAME          discard all changes since the snapshot
delete_snapshot VM snapshot=NAME
delete VM                         delete the VM with its disks
"""

from __future__ import annotations

import fcntl
import json
import os
import signal
import stat
import subprocess
import sys
import syslog
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SETTINGS, LOCKS, SUDO = Path("/etc/kvm-request.json"), Path("/run/kvm-request"), "/usr/bin/sudo"
FORMAT = 1
# The playbook refuses such requests, but an environment variable cannot be of any length.
MAX_WORDS, MAX_LENGTH = 17, 4200
ENVIRONMENT = {
    "HOME": "/root",
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "LC_ALL": "C.UTF-8",
    "ANSIBLE_PIPELINING": "true",
    "ANSIBLE_FORKS": "20",
}


def unsafe_paths(settings: dict[str, Any]) -> Iterator[Path]:
    """Yield what others than root can change of the inventory, and of the paths to Ansible and to the collection."""
    inventory = [file for source in map(Path, settings["inventory"]) for file in (source, *source.glob("**/*"))]
    # The variables of an inventory file are next to it.
    folders = [Path(source).with_name(name) for source in settings["inventory"] for name in ("group_vars", "host_vars")]
    variables = [file for folder in folders for file in (folder, *folder.glob("**/*"))]
    named = [SETTINGS, *map(Path, settings["trusted"]), *inventory, *variables]
    paths = {part for path in named for form in (path, path.resolve()) for part in (form, *form.parents)}
    for path in sorted(filter(Path.exists, paths)):
        status = path.stat()
        writable = stat.S_IWOTH | (stat.S_IWGRP if status.st_gid else 0)
        # In a directory such as /tmp, others can add files, but cannot replace those of root.
        is_guarded = status.st_mode & stat.S_ISVTX and path not in {*named, *(folder.parent for folder in folders)}
        if status.st_uid or (status.st_mode & writable and not is_guarded):
            yield path


def run_playbook(settings: dict[str, Any], uid: int, words: list[str]) -> dict[str, Any]:
    """Return the answer of the playbook. Nothing of the caller reaches it but the ID and the words."""
    with tempfile.TemporaryDirectory(dir=LOCKS) as directory:
        answer = Path(directory, "answer")
        request = json.dumps([word[:MAX_LENGTH] for word in words[:MAX_WORDS]], ensure_ascii=False)
        own = {"SUDO_UID": str(uid), "KVMOPS_REQUEST": request, "KVMOPS_ANSWER": str(answer)}
        sources = [f"--inventory={source}" for source in settings["inventory"]]
        process = subprocess.run(
            [settings["python"], "-m", "ansible", "playbook", *sources, "kvmops.datacenter.self_service"],
            cwd="/",
            env={**ENVIRONMENT, **settings["environment"], **own},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            check=False,
        )
        if answer.exists():
            return dict(json.loads(answer.read_bytes()))
        return failure(uid, words, process.stdout.decode(errors="replace")[-3000:])


def failure(uid: int, words: list[str], detail: str) -> dict[str, Any]:
    """Return the answer for a request that the playbook has not answered."""
    entry = {"uid": uid, **dict(zip(("action", "vm"), (word[:80] for word in words)))}
    lines = ["kvm-request: the request has failed; ask an administrator to read the log of this machine."]
    return {"is_done": False, "lines": lines, "entry": {**entry, "result": "failed", "detail": detail}}


def send(uid: int, words: list[str]) -> dict[str, Any]:
    """Return the answer to a request. Those of one user run one after the other."""
    LOCKS.mkdir(mode=0o700, exist_ok=True)
    with (LOCKS / str(uid)).open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        # A request that has begun is completed, so that it releases the hosts, and is logged.
        for number in (signal.SIGINT, signal.SIGHUP, signal.SIGQUIT, signal.SIGTERM, signal.SIGTSTP):
            signal.signal(number, lambda _number, _frame: None)
        settings = json.loads(SETTINGS.read_bytes())
        if settings["format"] != FORMAT:
            return failure(uid, words, f"{SETTINGS}: the format is unknown; run self_service_setup.")
        for path in unsafe_paths(settings):
            return failure(uid, words, f"{path}: others than root can change it; correct its owner and its mode.")
        return run_playbook(settings, uid, words)


def main() -> int:
    """Send the request through sudo, and print the answer. The exit status is 1 if it is refused or fails."""
    words = sys.argv[1:]
    if words in ([], ["-h"], ["--help"], ["help"]):
        print(__doc__, end="")
        return 0
    if os.geteuid():
        os.execv(SUDO, [SUDO, "--", os.path.abspath(__file__), *words])
    os.umask(0o077)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    uid = int(os.environ.get("SUDO_UID", "0"))
    if words == ["--verify"] and not uid:
        paths = ", ".join(map(str, unsafe_paths(json.loads(SETTINGS.read_bytes()))))
        sys.exit(f"{paths}: others than root can change this, and become root; correct owner and mode." if paths else 0)
    try:
        answer = send(uid, words)
    except (OSError, ValueError, KeyError) as error:
        answer = failure(uid, words, repr(error))
    syslog.openlog("kvm-request", 0, syslog.LOG_AUTHPRIV)
    syslog.syslog(syslog.LOG_NOTICE, json.dumps(answer["entry"]))
    print("\n".join(answer["lines"]), file=sys.stdout if answer["is_done"] else sys.stderr)
    return 0 if answer["is_done"] else 1


if __name__ == "__main__":
    sys.exit(main())
