# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send each access of this process to a path of a host to the same path below a temporary directory.

The functions of Python are replaced instead of the constants of the collection, so a new path needs no entry here. An
audit hook fails a test that reaches such a path in another way. Child processes and C libraries see the real files.
/proc is not redirected, because tests of processes need it.
"""

from __future__ import annotations

import builtins
import functools
import glob
import io
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

_OF_A_HOST = re.compile(r"/(boot|etc|mnt|run|srv|sys|var)(/|$)|/usr/local/lib/kvmops|/dev/kvm$")
_OF_THE_TESTS = tuple(
    f"{folder}/" for folder in (Path(__file__).parents[2], sys.prefix, sys.base_prefix, tempfile.gettempdir())
)
# Users other than root have their lock files here.
_LOCKS = f"{tempfile.gettempdir()}/kvmops-datacenter-"
_EMPTY_HOST = ("etc", "run", "var/lib", tempfile.gettempdir().lstrip("/"))
_WITH_ONE_PATH = (
    "access chmod chown getxattr listdir lstat mkdir mkfifo open readlink remove removexattr rmdir scandir setxattr "
    "stat statvfs unlink utime"
)
_AUDITED = frozenset(
    ("open", "os.listdir", "os.scandir", "os.mkdir", "os.remove", "os.rename", "os.truncate", "sqlite3.connect")
)
_redirections: list[HostFiles] = []


def _is_of_a_host(path: Any) -> bool:
    if not isinstance(path, (str, bytes, os.PathLike)):
        return False
    text = os.fsdecode(path)
    if text.startswith(_LOCKS):
        return True
    return bool(_OF_A_HOST.match(text)) and not any(f"{text}/".startswith(own) for own in _OF_THE_TESTS)


def _guard(event: str, arguments: tuple[Any, ...]) -> None:
    if event in _AUDITED and _redirections and _is_of_a_host(arguments[0]):
        pytest.fail(f"{event} has reached {arguments[0]} of this machine; redirect the function in {__file__}.")


sys.addaudithook(_guard)


class HostFiles:
    """The files of a host, which are kept in `root`."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._is_used = True

    def empty(self) -> None:
        """Leave only the directories that each machine has."""
        if self._is_used:
            shutil.rmtree(self.root)
            for folder in _EMPTY_HOST:
                (self.root / folder).mkdir(parents=True, exist_ok=True)
            self._is_used = False

    @contextmanager
    def redirected(self) -> Iterator[None]:
        """Replace the functions that take paths, for the duration of the block."""
        with pytest.MonkeyPatch.context() as patch:
            for module in (builtins, io):
                patch.setattr(module, "open", self._redirect(module.open, slice(1)))
            for name in _WITH_ONE_PATH.split():
                patch.setattr(os, name, self._redirect(getattr(os, name), slice(1)))
            for name in ("link", "rename", "replace"):
                patch.setattr(os, name, self._redirect(getattr(os, name), slice(2)))
            patch.setattr(os, "symlink", self._redirect(os.symlink, slice(1, 2)))
            # shutil looks its functions up in these sets.
            for name in ("supports_dir_fd", "supports_fd", "supports_follow_symlinks"):
                patch.setattr(os, name, {getattr(os, function.__name__) for function in getattr(os, name)})
            # Path.glob of Python 3.13 keeps its own references.
            if sys.version_info[:2] == (3, 13):
                for name in ("lstat", "scandir"):
                    patch.setattr(vars(glob)["_StringGlobber"], name, staticmethod(getattr(os, name)))
            _redirections.append(self)
            try:
                yield
            finally:
                _redirections.pop()

    def _redirect(self, function: Callable[..., Any], paths: slice) -> Callable[..., Any]:
        @functools.wraps(function)
        def redirected(*arguments: Any, **options: Any) -> Any:
            changed = list(arguments)
            changed[paths] = map(self._place, arguments[paths])
            return function(*changed, **options)

        return redirected

    def _place(self, path: Any) -> Any:
        if not _is_of_a_host(path):
            return path
        self._is_used = True
        place = f"{self.root}{os.fsdecode(path)}"
        return os.fsencode(place) if isinstance(path, bytes) else place
