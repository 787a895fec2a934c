# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Exceptions. Their messages name the object, the problem, and the solution."""

from __future__ import annotations

from collections.abc import Mapping


class KvmError(Exception):
    """Base class of all errors that are reported to the user."""

    # True if the object was modified before the error occurred. Reported as `changed`.
    changed = False


class ValidationError(KvmError):
    """The input is invalid or would cause damage. Nothing was changed."""

    # The errors of a list of objects, by name.
    errors: Mapping[str, str] = {}


class NotFoundError(ValidationError):
    """A named object does not exist on this host."""


class ConflictError(KvmError):
    """Another run changed the same object. Read its state again."""


class PartlyAppliedError(KvmError):
    """A change has failed after it has modified its object."""


class WaitTimeoutError(KvmError):
    """An operation did not complete in time. The task can be run again."""


class ElsewhereError(ValidationError):
    """A VM is on another host, which has not answered."""


class DamagedError(KvmError):
    """A backup cannot be used. The message is the reason, without a solution."""
