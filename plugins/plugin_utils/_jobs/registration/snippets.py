# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a new host runs: one script, at once or as a service of its first boot."""

from __future__ import annotations

import base64
import gzip
import shlex
from collections.abc import Sequence
from pathlib import Path
from textwrap import indent

_NAME = "kvmops-register"
_SCRIPT, _UNIT = f"/etc/{_NAME}", f"/etc/systemd/system/{_NAME}.service"
# An installer has neither the final network nor, on some systems, the host keys. cloud-init replaces these keys.
_SERVICE = f"""[Unit]
Description=Register this host with its datacenter
Wants=network-online.target
After=network-online.target ssh.service sshd.service cloud-config.service
[Service]
ExecStart=/bin/sh -c 'sh {_SCRIPT} && systemctl disable {_NAME} && rm {_SCRIPT} {_UNIT}'
RestartForceExitStatus=75
RestartSec=15
StandardOutput=journal+console
[Install]
WantedBy=multi-user.target
"""


def framed(name: str, text: str) -> str:
    """Return a file for the output, from which users copy it."""
    return f"===== {name} =====\n{text}===== end of {name} ====="


def snippets(
    token: str, address: str, port: int, receiver_keys: Sequence[str], user: str, keys: Sequence[str]
) -> dict[str, str]:
    """Return the command, and the files for cloud-init, preseed, and kickstart, by their names."""
    values = {"RECEIVER": address, "PORT": str(port), "RECEIVER_KEYS": "\n".join(receiver_keys)}
    values |= {"LOGIN": user, "KEYS": "\n".join(keys), "TOKEN": token.strip()}
    lines = Path(__file__).with_name("register.sh").read_text(encoding="utf-8").splitlines(keepends=True)
    script = "".join(f"{name}={shlex.quote(value)}\n" for name, value in values.items())
    script += "".join(line for line in lines if not line.startswith("#"))
    install = (
        f"install -m 600 /dev/null {_SCRIPT}\ncat >{_SCRIPT} <<'KVMOPS'\n{script}KVMOPS\n"
        f"cat >{_UNIT} <<'KVMOPS'\n{_SERVICE}KVMOPS\nsystemctl enable {_NAME}\n"
    )
    # A value of a preseed file is one line.
    packed = base64.b64encode(gzip.compress(install.encode(), mtime=0)).decode()
    return {
        "command.sh": f"sh <<'KVMOPS'\n{script}KVMOPS\n",
        "cloud-init.yml": (
            "#cloud-config\n"
            + ("disable_root: false\n" if user == "root" else "")
            + "runcmd:\n  - |\n"
            + indent(f"{install}systemctl start --no-block {_NAME}\n", "    ")
        ),
        "preseed.cfg": (
            f"d-i pkgsel/include string openssh-server python3{'' if user == 'root' else ' sudo'}\n"
            f"d-i preseed/late_command string in-target sh -c 'echo {packed} | base64 -d | gunzip | sh -e'\n"
        ),
        "kickstart.cfg": f"%post --erroronfail\nset -e\n{install}%end\n",
    }
