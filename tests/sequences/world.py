# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of a sequence and its hosts, and the ways in which steps act on them."""

import hashlib
import json
import shlex

from tests.sequences import oracle
from tests.sequences.model import Disk, KeptNames
from tests.sequences.on_host.images import SLOTS
from tests.sequences.oracle import require


class NotPossibleError(Exception):
    """A step has nothing to act on. It has changed nothing, and is left out."""


class HostError(Exception):
    """libvirt or a command has failed."""


class Picker:
    """Random choices of a step. A choice stays the same if other candidates disappear, which helps to shrink."""

    def __init__(self, seed):
        self._seed, self._count = seed, 0

    def _number(self, *key):
        return int.from_bytes(hashlib.sha256(repr((self._seed, self._count, key)).encode()).digest()[:6], "big")

    def one(self, candidates, key=str):
        self._count += 1
        found = min(candidates, key=lambda candidate: self._number(key(candidate)), default=NotPossibleError)
        if found is NotPossibleError:
            raise NotPossibleError
        return found

    def chance(self, probability):
        self._count += 1
        return self._number() < probability * (1 << 48)

    def marks(self):
        return tuple(self.one(range(200, 256)) for _ in range(SLOTS))


class Host:
    """A separate libvirtd. Its attributes are the methods of `on_host.server.Host`."""

    def __init__(self, private_host):
        self.name, self._private_host = private_host.name, private_host
        self.requests = 0

    def __getattr__(self, method):
        def request(*arguments):
            self.requests += 1
            answer = self._private_host.request(method, *arguments)
            if "error" in answer:
                raise HostError(f"{method} {arguments}: {answer['error']}")
            return answer["result"]

        return request


def _has_crashed(result):
    return result.get("msg", "").startswith("defect") or "Internal error in kvmops" in result.get("msg", "")


class World:
    """The state of one sequence."""

    def __init__(self, hosts, has_trash):
        self.hosts, self.has_trash = hosts, has_trash
        self.vms = {}
        # All disks whose content must exist, attached or not.
        self.disks = []
        # Marks of the templates by "name:version", and modification times of images that never change, by path.
        self.templates, self.bases = {}, {}
        # Templates keep their first label in the model. These are the present names by the first ones, and the labels
        # after which the volumes are named.
        self.template_names, self.template_stems = {}, {}
        # Files that may exist although nothing uses them.
        self.tolerated = set()
        # Names of VMs whose volumes were kept, which can take the names of new volumes.
        self.with_kept_volumes = KeptNames()
        # Hosts refuse to create a VM that was migrated away from them.
        self.migrated = set()
        # VMs that are never started, and have an image of another VM as their disk: its path and marks by name.
        self.borrowers = {}
        # What can be restored, by kind and name.
        self.trash = {}
        # Backups by UUID, and the stopped VMs that were left on a host when their data moved on, by UUID.
        self.histories, self.old_copies = {}, {}
        self.pick, self.fault, self.log, self.seen = Picker(0), None, [], {}
        self._observed = None
        self._writes = self._files = 0

    def vm(self, condition=lambda _vm: True, transient=False):
        """Return a random VM that meets a condition."""
        vms = (vm for vm in self.vms.values() if (vm.persistent or transient) and condition(vm))
        return self.pick.one(vms, key=lambda vm: vm.name)

    def names_in_use(self):
        return {*self.vms, *(copy.name for copy in self.old_copies.values())}

    def new_disk(self, vm, target, **properties):
        self.disks.append(Disk(vm, target, **properties))
        return self.disks[-1]

    def new_name(self, stem):
        self._files += 1
        return f"{stem}{self._files}"

    def detached(self):
        attached = {disk for vm in self.vms.values() for disk in vm.disks}
        return [disk for disk in self.disks if disk not in attached]

    def discard(self, disks, may_stay=False):
        """Stop checking disks. Their files must be deleted, unless they `may_stay`."""
        self.disks = [disk for disk in self.disks if disk not in disks]
        if may_stay:
            self.tolerated.update(path for disk in disks for path in disk.files)

    def allow_only_kills(self):
        """Give the task of this step enough space. In a full pool, the trash keeps nothing."""
        self.fault = None if self.is_full else self.fault

    @property
    def is_full(self):
        return bool(self.fault) and self.fault[0] == "space"

    def view(self, vm):
        """Return what was last seen of a VM."""
        return self.seen[vm.host]["vms"][vm.name]

    def is_stateless(self, vm):
        definitions = filter(None, (self.view(vm)["config"], self.view(vm)["live"]))
        return any(disk["transient"] for definition in definitions for disk in definition["disks"].values())

    def is_lent(self, vm):
        """Return whether another VM has one of its images as a disk."""
        files = oracle.files_of(self.view(vm))
        return any(path in files for path, _marks in self.borrowers.values())

    def observe(self):
        """Read the hosts, unless nothing has happened since the last time."""
        detached = self.detached()
        if self._observed != ([host.requests for host in self.hosts], detached):
            sources = {host: [disk.source for disk in detached if disk.host is host] for host in self.hosts}
            self.seen = {host: host.observe(sources[host]) for host in self.hosts}
            self._observed = ([host.requests for host in self.hosts], detached)

    def virsh(self, vm, command, *arguments):
        self.log.append(shlex.join(["virsh", command, vm.name, *arguments]))
        vm.host.virsh(command, vm.name, *arguments)

    def write(self, vm):
        """Let the guest write a new mark to each of its disks."""
        writes = []
        for target, disk in vm.live.items():
            seen = self.view(vm)["live"]["disks"][target]
            self._writes += 1
            slot, mark = self.pick.one(range(SLOTS)), self._writes % 199 + 1
            marks = list(disk.scratch or disk.marks)
            marks[slot] = mark
            setattr(disk, "scratch" if seen["transient"] else "marks", tuple(marks))
            writes.append((seen["alias"], slot, mark))
        vm.host.write(vm.name, writes)

    def task(self, host, module, options, may_refuse=False, may_fail=False, busy=None):
        """Run a module in check mode, and then for real. Return its result, or None if it has failed as allowed.

        `may_refuse` allows a failure that check mode predicts, and `may_fail` one that it cannot predict. The guest of
        the VM `busy` writes between an interrupted run and the next one.
        """
        place = f" on {host.name}" if len(self.hosts) > 1 else ""
        self.log.append(f"{module}{place} {json.dumps(oracle.essential(options))}")
        before = self._state()
        predicted = host.module(module, {**options, "_ansible_check_mode": True})
        require(self._state() == before, "check mode has changed something")
        if self.fault and not predicted.get("failed") and not may_fail:
            result = self._run_with_fault(host, module, options, busy)
        else:
            result = host.module(module, options)
            oracle.check_prediction(predicted, result, may_fail)
        if not result.get("failed"):
            return result
        self.log[-1] += f"\n      failed: {result['msg']}"
        require(not _has_crashed(result), "the module has crashed")
        require(may_refuse or may_fail, "an ordinary task was refused")
        require(not predicted.get("failed") or self._state() == before, "a refused task has changed something")
        return None

    def _run_with_fault(self, host, module, options, busy):
        kind, amount = self.fault
        if kind == "kill":
            result = host.module(module, options, amount)
            note = f"killed after change {amount} in libvirt"
        else:
            self.trash.clear()  # it gives way to disks
            for each in self.hosts:
                each.limit_space(amount)
            result = host.module(module, options)
            for each in self.hosts:
                each.limit_space(None)
            note = f"with {amount} free bytes: {result.get('msg', 'ok')}"
        require(not _has_crashed(result), "the module has crashed", note)
        if result and not result.get("failed"):
            self.log[-1] += f"\n      {note}" * (kind != "kill")
            return result
        self.log[-1] += f"\n      {note}; run again"
        if busy and busy.power == "running":
            self.observe()
            oracle.check_definition(busy, "live", self.view(busy))
            self.write(busy)
        result = host.module(module, options)
        require(not result.get("failed"), f"the next run does not repair it: {result.get('msg')}")
        return result

    def _state(self):
        self.observe()
        return [(seen["vms"], seen["files"], seen["trash"]) for seen in self.seen.values()]
