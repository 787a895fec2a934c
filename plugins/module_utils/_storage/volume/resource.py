# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes as a resource for `converge`."""

from __future__ import annotations

from ..._core.errors import NotFoundError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan, Resource
from ..contents.state import read_volume
from ..usage.formats import confirmed_format
from .download import DownloadVolume
from .facts import read_facts
from .plan import plan_volume
from .plan_context import read_context
from .spec import VolumeSpec


def _plan(host: Hypervisor, spec: VolumeSpec) -> Plan:
    ref = spec.ref
    if spec.state == "absent" and host.pool(ref.pool) is None:
        return Plan(str(ref))
    current = read_volume(host, ref.pool, ref.name)
    current = confirmed_format(host, current, spec.format) if current else None
    try:
        return plan_volume(spec, current, read_context(host, spec, current))
    except NotFoundError as missing:
        host.assume(missing)
        return Plan(str(ref), [DownloadVolume(ref.pool, ref.name, 0, spec.download)] if spec.download else [])


VOLUME: Resource[VolumeSpec] = Resource(name=lambda spec: str(spec.ref), plan=_plan, facts=read_facts)
