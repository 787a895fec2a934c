# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the files of a host for a support bundle. Secrets are removed here, so they never leave the host."""

from __future__ import annotations

import base64
import glob
import json
import os
import shutil
import zlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from ..._core.hypervisor import Hypervisor
from ..._core.units import KIB
from . import sources
from .scrub import remover, scrub
from .sources import MAX_FILE, Command, Files, Filter

MAX_HOST = 64 * KIB * KIB
_COMMAND_SECONDS, _SOS_SECONDS = 30, 300
_TIMED_OUT = (124, 137)
# These plugins describe the machine. Those for libvirt, the cluster, processes, and logs would collect secrets.
_SOS_PLUGINS = (
    "block,date,devicemapper,filesys,hardware,kernel,kvm,lvm2,md,memory,multipath,networking,numa,pci,processor"
)
# Of their files, only these are taken. The copies of /etc have the passwords of mounts and networks.
_SOS_FILES = "version.txt sos_commands/*/* proc/*info proc/*stat proc/diskstats proc/interrupts proc/net/bonding/*"
_SOS_KEYS = ("cryptsetup", "clevis")


class Collection:
    """The `files` of a host by name, and the `gaps`: what is missing or incomplete, and why."""

    def __init__(self, host: Hypervisor) -> None:
        self._host = host
        self._secrets = set(_libvirt_secrets())
        self._room = MAX_HOST
        self.files: dict[str, str] = {}
        self.gaps: list[str] = []

    def add_files(self, source: Files, root: str = "/", prefix: str = "") -> None:
        """Add the regular files that match the patterns of a source below a directory."""
        for pattern in source.patterns.split():
            for path in sorted(filter(os.path.isfile, glob.glob(os.path.join(glob.escape(root), pattern.lstrip("/"))))):
                name = prefix + os.path.relpath(path, root)
                try:
                    self._add(name, self._read(name, path, source.tail), source.filter)
                except OSError as error:
                    self.gaps.append(f"{name}: left out: {error.strerror}")
                except ValueError as error:
                    self.gaps.append(f"{name}: left out, because {error}")

    def _read(self, name: str, path: str, tail: int) -> str:
        size = os.path.getsize(path)
        if size > MAX_FILE and not tail:
            raise ValueError(f"it is larger than {MAX_FILE // KIB // KIB} MiB")
        with open(path, "rb") as file:
            if 0 < tail < size:
                file.seek(size - tail)
                # The beginning of this line could show that the rest is a secret.
                file.readline()
                self.gaps.append(f"{name}: only the last {tail // KIB} KiB")
            return file.read(MAX_FILE).decode(errors="replace")

    def add_command(self, command: Command) -> None:
        """Add the output of a command, if its program is installed."""
        words = command.words.split()
        if shutil.which(words[0], path=_search_path()):
            code, output, error = self._run(_COMMAND_SECONDS, words)
            self._add(command.name, output, command.filter)
            self._check(command.name, code, error)

    def add_sos(self, directory: str) -> None:
        """Add a part of the report of sos. It is written to a temporary directory in `directory`."""
        if not shutil.which("sos", path=_search_path()):
            self.gaps.append("sos: not installed; add sos (sosreport on Debian 12) to kvm_extra_packages, and run site")
            return
        with TemporaryDirectory(dir=directory) as temporary:
            # The configuration of the host could upload the report, or add plugins.
            options = f"--only-plugins={_SOS_PLUGINS} --config-file=/dev/null --plugin-timeout=60 --log-size=4"
            words = ["sos", "report", "--batch", "--build", "--no-report", "--no-env-vars", *options.split()]
            code, output, error = self._run(_SOS_SECONDS, [*words, f"--tmp-dir={temporary}"])
            self._check("sos", code, error or output)
            # After a timeout, the report is still in a subdirectory.
            for report in (*Path(temporary).glob("sosreport-*"), *Path(temporary).glob("sos.*/sosreport-*")):
                self.add_files(Files(_SOS_FILES, sources.plain, MAX_FILE), str(report), "sos/")
        self.files = {name: text for name, text in self.files.items() if not _is_sos_key(name)}

    def _run(self, seconds: int, words: list[str]) -> tuple[int, str, str]:
        return self._host.run_unchecked(["timeout", "--kill-after=5", str(seconds), *words])

    def _check(self, name: str, code: int, error: str) -> None:
        reason = scrub(error.strip().rpartition("\n")[2])[:200] or f"exit code {code}"
        self.gaps += [f"{name}: incomplete: {'no answer in time' if code in _TIMED_OUT else reason}"] if code else []

    def _add(self, name: str, text: str, text_filter: Filter) -> None:
        public = text_filter(text, self._secrets) if self._room > 0 else ""
        self._room -= len(public.encode())
        if self._room <= 0:
            self.gaps.append(f"{name}: left out, because the host has reached {MAX_HOST // KIB // KIB} MiB")
        else:
            self.files[name] = public

    def packed(self) -> str:
        """Return the files and the gaps as compressed JSON in Base64, without the secrets that any file has had."""
        remove = remover(self._secrets)
        content = {
            "files": {name: remove(text) for name, text in self.files.items()},
            "gaps": [*map(remove, self.gaps)],
        }
        return base64.b64encode(zlib.compress(json.dumps(content).encode())).decode()


def _is_sos_key(name: str) -> bool:
    return name.startswith("sos/") and name.rpartition("/")[2].startswith(_SOS_KEYS)


def _search_path() -> str:
    return f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin"


def _libvirt_secrets() -> Iterator[str]:
    for path in glob.glob(sources.LIBVIRT_SECRETS):
        with suppress(OSError, ValueError):
            encoded = Path(path).read_text(encoding="ascii").strip()
            yield encoded
            yield base64.b64decode(encoded).decode().strip()


def collect(host: Hypervisor, days: int, sos_directory: str | None) -> str:
    """Return the packed files of this machine. sos only runs with a directory for its temporary files."""
    collection = Collection(host)
    if os.geteuid() != 0:
        collection.gaps.append("most files: only root can read them; set ansible_become to true")
    for source in sources.DEFINITIONS:
        collection.add_files(source)
    for command in sources.commands(days, os.path.exists("/etc/kvmops-ha.json")):
        collection.add_command(command)
    if sos_directory:
        collection.add_sos(sos_directory)
    for source in sources.LOGS:
        collection.add_files(source)
    return collection.packed()
