# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the pool for the records of VMs, and install the hook of libvirt that uses them."""

from __future__ import annotations

import json
import os
import secrets
import shlex
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Plan, Resource
from ..._failover.records import keep_records, with_store
from ..._libvirt.record_store import LOCAL_INDEX, RECORDS, SETTINGS, Store, read_settings, read_store
from ..._storage.contents.trash import directory_of
from ..._storage.pool.spec import PoolSpec
from ..._storage.usage.image_names import read_mounts, shared_name
from ..._system.commands import find_hooks
from ..._system.files import changed_file

HOOK = "/etc/libvirt/hooks/qemu.d/kvmops-records"
_HOOK = r"""#!/bin/sh
# Managed by kvmops.datacenter. Refuses to start a VM that the playbook recover has moved to another host.
[ "$2" = prepare ] || [ "$2" = migrate ] || exit 0
uuid=$(sed -n 's:^  <uuid>\(.*\)</uuid>$:\1:p')
if [ "$2" = migrate ]; then
    # If another program migrates the VM, its record still names the old host.
    timeout -s KILL 10 sh -c '[ -e "$1.json" ] && echo "$2" >"$1.moved"' sh {directory}/"$uuid" {node}
    exit 0
fi
timeout -s KILL 10 sh -c '[ -e "$1/obsolete.$2/$3" ] && exit 3; [ -e "$1/host.$2" ]' sh {directory} {node} "$uuid"
case $? in
0) exit 0 ;;
3) echo "this VM was recovered on another host; run the playbook provision" >&2 ;;
*)
    grep -qsF "$uuid" {index} || exit 0
    echo "this VM may have been recovered on another host; make" {directory} "available" >&2
    ;;
esac
exit 1
"""


def records_option() -> dict[str, Any]:
    """Return the argument spec with which the role storage asks kvm_pool for a store."""
    options = {
        "host": {"type": "str", "required": True},
        "pools": {"type": "list", "elements": "str", "required": True},
    }
    return {"_records": {"type": "dict", "options": options}}


def hook_text(store: Store) -> str:
    return _HOOK.format(directory=shlex.quote(store.directory), node=shlex.quote(store.node), index=LOCAL_INDEX)


@dataclass(frozen=True)
class UseStore(Change):
    """Write the `files` that make this host keep its records in a store, and delete them from the `former` one."""

    store: Store
    former: Store | None
    files: Sequence[Change]

    @property
    def summary(self) -> str:
        return f"keep the records of the VMs of {self.store.node} in {self.store.directory}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "records", self.former and self.former.directory, self.store.directory

    def apply(self, host: Hypervisor) -> None:
        try:
            os.makedirs(self.store.directory, 0o700, exist_ok=True)
            if self.former:
                with_store(host, _leave)
            for change in self.files:
                change.apply(host)
        except OSError as error:
            raise KvmError(f"{error.filename} cannot be written ({error.strerror}); run the task as root.") from error
        # Without systemd, libvirt finds the hook at its next start, which is early enough for old definitions.
        with suppress(KvmError):
            for command in find_hooks(host):
                host.run(command)
        keep_records(host)


def _leave(store: Store) -> None:
    with store.locked():
        for uuid in store.index(store.node)["vms"]:
            if (record := store.read(uuid)) and store.has_written(record):
                store.forget(uuid)
        store.index_file(store.node).unlink(missing_ok=True)


def _candidates(host: Hypervisor, node: str, specs: Sequence[PoolSpec]) -> Iterator[Store]:
    """Yield a store for each pool that is, or will be, a directory on shared storage to which this user can write."""
    known = read_settings(host)
    installation = known.installation if known else secrets.token_hex(16)
    for spec in specs:
        pool = host.pool(spec.name)
        is_new = pool is None and spec.new_type.name in ("dir", "fs", "netfs")
        directory = (spec.target.get("target") if is_new else pool and directory_of(host, pool)) or ""
        if directory and (spec.pool_type == "netfs" or shared_name(f"{directory}/{RECORDS}", read_mounts())):
            yield Store(node, spec.name, os.path.join(os.path.normpath(directory), RECORDS), installation)


def _plan(host: Hypervisor, store: Store, plan: Plan) -> None:
    former = read_store(host)
    former = None if former == store else former
    domains = host.connection.listAllDomains() if former else []
    if former and with_store(host, lambda old: any(old.is_obsolete(domain.UUIDString()) for domain in domains)):
        plan.warnings.append("the records of VMs are moved here after the playbook provision has removed old VMs.")
        return
    settings = json.dumps(asdict(store), indent=2) + "\n"
    files = [*changed_file(HOOK, hook_text(store), mode=0o755), *changed_file(SETTINGS, settings)]
    if files or not store.index_file(store.node).exists():
        plan.changes.append(UseStore(store, former, files))


def with_store_setup(
    host: Hypervisor, resource: Resource[PoolSpec], specs: Sequence[PoolSpec], option: Mapping[str, Any] | None
) -> Resource[PoolSpec]:
    """Return a resource for pools that keeps the records in one of `option["pools"]`: the one that has them already."""
    if not (option and host.is_local) or "/session" in host.uri or os.geteuid():
        return resource
    stores = list(_candidates(host, option["host"], [spec for spec in specs if spec.name in option["pools"]]))
    store = min(stores, key=lambda candidate: not os.path.isdir(candidate.directory), default=None)

    def plan(_host: Hypervisor, spec: PoolSpec) -> Plan:
        found = resource.plan(host, spec)
        if store and spec.name == store.pool:
            _plan(host, store, found)
        return found

    return replace(resource, plan=plan)
