# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the parts of a host at the same time. A part that fails or hangs does not affect the others."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, connect, libvirt_errors
from ..._vm.guest.parallel import run_parallel

Source = Callable[[Hypervisor], Any]
# Other tools and later releases can store what this one does not expect.
_UNEXPECTED = (OSError, ValueError, LookupError, TypeError, AttributeError, SyntaxError)


class Sources:
    """`values` and `errors` have the result of each source by its name, which users see."""

    def __init__(self, machine: Hypervisor) -> None:
        self._machine = machine
        self.values: dict[str, Any] = {}
        self.errors: dict[str, str] = {}

    def read(self, sources: Mapping[str, Source], seconds: float) -> None:
        """Add some sources. Each has its own connection, because libvirt serves only five calls of one at a time."""
        calls = {name: partial(self._read, name, source) for name, source in sources.items()}
        results = run_parallel(seconds, calls, len(calls))
        for name in sources:
            if name in results:
                self.values.update(results[name])
            else:
                self.errors[name] = f"No answer within {seconds:g} s."

    def _read(self, name: str, source: Source) -> dict[str, Any]:
        found = {}
        with self.optional(name), connect(self._machine.uri, self._machine.run_unchecked) as host:
            found[name] = source(host)
        return found

    @contextmanager
    def optional(self, name: str) -> Iterator[None]:
        """Record it if the block fails."""
        try:
            with libvirt_errors(f"Read {name}"):
                yield
        except KvmError as error:
            self.errors[name] = str(error)
        except _UNEXPECTED as error:
            self.errors[name] = f"{type(error).__name__}: {error}."
