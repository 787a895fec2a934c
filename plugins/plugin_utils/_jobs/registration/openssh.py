# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OpenSSH client of the control node: how it reaches a host, its own keys, and the keys that it trusts."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from collections.abc import Callable, Iterable
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from ....module_utils._core.errors import KvmError
from ....module_utils._host.registration.request import KEY

PUBLIC_KEY = re.compile(r"\b(?:ssh|ecdsa|sk)-[\w@.-]+ AAAA[A-Za-z0-9+/]+={0,2}", re.ASCII)
# ssh uses the first value of an option, and Ansible puts ssh_args first. Without a file, this also works in AWX.
_PIN = (
    "-o 'KnownHostsCommand=/bin/echo %H {}' -o UserKnownHostsFile=/dev/null -o GlobalKnownHostsFile=/dev/null "
    "-o StrictHostKeyChecking=yes"
)
_PINNED = re.compile(f"({KEY})".join(map(re.escape, _PIN.split("{}"))))


def _run(*command: str, check: bool = False) -> str:
    try:
        done = subprocess.run(command, input="", capture_output=True, text=True, errors="replace", check=False)
    except OSError as error:
        raise KvmError(f"{command[0]}: {error.strerror}; install the OpenSSH client on the control node.") from error
    if check and done.returncode:
        raise KvmError(f"{command[0]} has failed on the control node: {done.stderr.strip()}")
    return done.stdout


def _read(files: Iterable[str]) -> str:
    return "\n".join(Path(file).read_text("utf-8", "replace") for file in files if os.path.isfile(file))


def new_token(directory: str) -> tuple[str, str]:
    """Return a new private key, and its public key."""
    with TemporaryDirectory(dir=directory) as folder:
        _run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", f"{folder}/token", check=True)
        return _read([f"{folder}/token"]), _read([f"{folder}/token.pub"]).strip()


class Client:
    """ssh as Ansible runs it for a host. `option` returns an option of the connection plugin ssh."""

    def __init__(self, option: Callable[[str], Any], host: str = "") -> None:
        self._option, self.host = option, host or str(option("host"))
        arguments = str(option("ssh_args") or "")
        self.pinned_key: str = next(iter(_PINNED.findall(arguments)), "")
        self._arguments = _PINNED.sub("", arguments).strip()

    def to(self, host: str) -> Client:
        """Return the client with the same options for another host."""
        return Client(self._option, host)

    def pinning(self, key: str) -> str:
        """Return the value of ansible_ssh_args with which ssh accepts only this host key."""
        return f"{_PIN.format(key)} {self._arguments}".strip()

    @cached_property
    def _config(self) -> str:
        texts = [self._arguments, *(str(self._option(name) or "") for name in ("ssh_common_args", "ssh_extra_args"))]
        options = {"-p": "port", "-l": "remote_user"}
        given = [word for flag, name in options.items() if self._option(name) for word in (flag, self._option(name))]
        words = [self._option("ssh_executable"), "-G", *given, *shlex.split(" ".join(texts)), "--", self.host]
        return _run(*map(str, words), check=True)

    def _values(self, name: str) -> list[str]:
        return re.findall(rf"^{name} (.*)", self._config, re.MULTILINE)

    def setting(self, name: str) -> str:
        """Return the effective value of an option of ssh_config, such as hostname, or ""."""
        return next(iter(self._values(name)), "")

    def own_keys(self) -> list[str]:
        """Return the public keys with which the control node logs in."""
        named = self._option("private_key_file")
        files = [os.path.expanduser(file) for file in ([str(named)] if named else self._values("identityfile"))]
        texts = [_read([f"{file}.pub"]) or _run("ssh-keygen", "-y", "-P", "", "-f", file) for file in files]
        # AWX has the key of its credential in an agent.
        if not any(texts) or not (named or self.setting("identitiesonly") == "yes"):
            texts.append(_run("ssh-add", "-L"))
        return list(dict.fromkeys(key for key in PUBLIC_KEY.findall("\n".join(texts)) if "-cert-" not in key))

    @property
    def known_as(self) -> str:
        """Return the name under which ssh looks for the host key."""
        name, port = self.setting("hostname"), self.setting("port")
        return self.setting("hostkeyalias") or (name if port == "22" else f"[{name}]:{port}")

    def _files(self, option: str) -> list[str]:
        return [os.path.expanduser(file) for file in self.setting(option).split() if file not in ("none", os.devnull)]

    @property
    def known_hosts(self) -> str:
        """Return the file to which ssh adds host keys, or ""."""
        return next(iter(self._files("userknownhostsfile")), "")

    def known_keys(self) -> dict[str, str]:
        """Return the keys of the host in all files of known hosts, each with its file."""
        files = filter(os.path.isfile, [*self._files("userknownhostsfile"), *self._files("globalknownhostsfile")])
        lines = [
            (line, file) for file in files for line in _run("ssh-keygen", "-F", self.known_as, "-f", file).split("\n")
        ]
        return {key: file for line, file in lines if not line.startswith("@") for key in PUBLIC_KEY.findall(line)}
