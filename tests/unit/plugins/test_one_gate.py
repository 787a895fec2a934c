# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the gate may delete, overwrite, shrink, or wipe images, volumes, firmware variables, and seeds.

This test searches the source of all plugins for destructive calls. They are allowed in the gate, inside
`with unused(...)`, and in the functions in `ALLOWED`, which never access the image of a VM.
"""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[3] / "plugins"
GATE = "module_utils/_storage/gate/gate.py"

# Destructive methods of libvirt volumes, pools, and domains, and of pathlib.Path.
METHODS = frozenset(
    {
        *("delete", "wipe", "wipePattern", "resize", "upload", "createXMLFrom", "build", "undefine", "undefineFlags"),
        *("blockResize", "blockCopy", "blockCommit", "blockPull", "backupBegin"),
        *("unlink", "rename", "truncate", "write_bytes", "write_text"),
    }
)
FUNCTIONS = {
    "os": frozenset({"replace", "rename", "renames", "remove", "unlink", "truncate", "ftruncate"}),
    "shutil": frozenset({"rmtree", "move", "copy", "copy2", "copyfile", "copytree"}),
}
QEMU_IMG = frozenset({"convert", "resize", "commit", "rebase", "create", "amend", "snapshot", "dd", "bitmap"})

# Calls that never access the image of a VM, as "file:function call", by reason.
ALLOWED: dict[str, set[str]] = {
    "files in temporary directories, and new files": {
        "module_utils/_failover/cib.py:edit_cib write_text",
        "module_utils/_storage/image/compression.py:_unzstd os.unlink",
        "module_utils/_storage/image/image_info.py:_decompressed os.truncate",
        "module_utils/_storage/image/image_info.py:_unpacked_disk os.unlink",
        "module_utils/_storage/image/qemu_img.py:convert qemu-img convert",
        "plugin_utils/_inventory/become.py:with_sudo open",
        "module_utils/_storage/image/qemu_img.py:flatten qemu-img convert",
        "module_utils/_storage/image/scratch_space.py:scratch_directory shutil.rmtree",
        "module_utils/_storage/image/scratch_space.py:write truncate",
        "module_utils/_storage/media/iso_image.py:iso_image write_text",
        "module_utils/_libvirt/streams.py:_private_file open",
        "module_utils/_libvirt/streams.py:download_file truncate",
        "module_utils/_template/installer.py:create_empty_image qemu-img create",
        "plugin_utils/_actions/atomic_download.py:_delete_partial os.unlink",
    },
    "a file on the control node that the user specified as the destination": {
        "action/_support_bundle.py:_pack os.replace",
        "action/_support_bundle.py:_pack unlink",
        "plugin_utils/_actions/atomic_download.py:commit os.replace",
        "plugin_utils/_actions/atomic_download.py:write write_bytes",
        "plugin_utils/_jobs/support_bundle.py:write_archive open",
        "plugin_utils/_jobs/registration/files.py:append_line open",
    },
    "the directory of the self-test, which only has the boot sector and the backups of its own VMs": {
        "module_utils/_host/selftest/leftovers.py:clean_up shutil.rmtree",
        "module_utils/_host/selftest/vm.py:_install qemu-img convert",
        "module_utils/_host/selftest/vm.py:_install write_bytes",
    },
    "the name of a VM": {"module_utils/_vm/changes/rename.py:apply rename"},
    "configuration of the host": {
        "module_utils/_host/setup/kernel.py:apply open",
        "module_utils/_system/files.py:apply os.replace",
        "module_utils/_system/files.py:apply os.unlink",
    },
    "temporary files of Ansible on the control node": {
        "action/_support_bundle.py:_collect write_text",
        "plugin_utils/_engine/store.py:clear unlink",
        "plugin_utils/_engine/store.py:put replace",
        "plugin_utils/_engine/store.py:put write_text",
    },
    "the temporary directory of Molecule": {
        "plugin_utils/_jobs/molecule/scenario.py:_begin_run replace",
        "plugin_utils/_jobs/molecule/scenario.py:_begin_run unlink",
        "plugin_utils/_jobs/molecule/scenario.py:_begin_run write_text",
        "plugin_utils/_jobs/molecule/scenario.py:_play write_text",
        "plugin_utils/_jobs/molecule/scenario.py:create shutil.rmtree",
        "plugin_utils/_jobs/molecule/scenario.py:create write_text",
        "plugin_utils/_jobs/molecule/scenario.py:destroy shutil.rmtree",
        "plugin_utils/_jobs/molecule/scenario.py:destroy unlink",
    },
    "files of the collection in /run": {
        "module_utils/_core/locks.py:lock_objects open",
        "module_utils/_host/monitoring/sampler.py:_replace os.replace",
        "module_utils/_host/monitoring/sampler.py:_replace write_text",
        "module_utils/_libvirt/vm_record.py:locked open",
    },
    "records of VMs on shared storage; modules restore state files from them inside `with unused(...)`": {
        "module_utils/_vm/recovery/setup.py:_leave unlink",
        "module_utils/_libvirt/record_store.py:forget unlink",
        "module_utils/_libvirt/record_store.py:forget_move unlink",
        "module_utils/_libvirt/record_store.py:locked open",
        "module_utils/_libvirt/record_store.py:unmark unlink",
        "module_utils/_libvirt/vm_record.py:mark open",
        "module_utils/_libvirt/vm_record.py:write_file open",
        "module_utils/_libvirt/vm_record.py:write_file os.replace",
    },
    "a temporary file that this run has created": {
        "module_utils/_core/progress.py:progress_in os.unlink",
    },
    "records of the collection in /var/lib": {
        "module_utils/_host/monitoring/database.py:write os.replace",
        "module_utils/_network/host/trial.py:confirm os.rename",
        "module_utils/_vm/current/migrated.py:forget_migrated os.unlink",
        "module_utils/_vm/current/migrated.py:record_migrated write_text",
    },
    "snapshots, whose images are removed separately, or are part of the images that the VM uses": {
        "module_utils/_vm/snapshot/changes.py:_delete delete",
    },
    "volumes that this run has created, uploads that the gate has checked, and growth": {
        "module_utils/_storage/gate/new_volumes.py:_undo_rounding resize",
        "module_utils/_storage/gate/new_volumes.py:back_up_into backupBegin",
        "module_utils/_storage/gate/new_volumes.py:conversion_into qemu-img convert",
        "module_utils/_storage/gate/new_volumes.py:copy_to_host upload",
        "module_utils/_storage/gate/new_volumes.py:create_volume createXMLFrom",
        "module_utils/_storage/gate/new_volumes.py:grow_volume blockResize",
        "module_utils/_storage/gate/new_volumes.py:grow_volume resize",
        "module_utils/_storage/gate/new_volumes.py:upload upload",
        "module_utils/_storage/gate/new_volumes.py:wipe_created wipe",
        "module_utils/_vm/backup/restore_changes.py:_convert qemu-img convert",
    },
    "the trash, into which only the gate moves images": {
        "module_utils/_storage/gate/trash_changes.py:_write open",
        "module_utils/_storage/gate/trash_changes.py:_write os.replace",
        "module_utils/_storage/gate/trash_changes.py:move_in os.rename",
        "module_utils/_storage/gate/trash_changes.py:move_out os.rename",
        "module_utils/_storage/gate/trash_changes.py:_remove_part shutil.rmtree",
    },
    "a file that is opened only to lock it, or to test its permissions": {
        "module_utils/_storage/contents/file_modes.py:_is_denied open",
        "module_utils/_storage/gate/gate_lock.py:image_lock open",
        "module_utils/_storage/usage/image_locks.py:_refuses_lock open",
    },
    "an archive or XML in memory": {
        "module_utils/_vm/devices/nic_traffic.py:_with_peak build",
        "module_utils/_vm/snapshot/state_archive.py:write_state open",
    },
    "definitions of pools, networks, filters, and snapshots, without data": {
        "module_utils/_vm/changes/rename.py:_rename_snapshots delete",
        "module_utils/_vm/migration/record.py:write_record delete",
        "module_utils/_libvirt/changes.py:apply undefine",
        "module_utils/_network/virtual/changes.py:apply undefine",
        "module_utils/_network/virtual/host_checks.py:_check_xml undefine",
        "module_utils/_network/security_group/changes.py:apply undefine",
    },
    "commands with arguments from callers, which are checked there": {
        "module_utils/_storage/image/qemu_img.py:_qemu_img qemu-img",
        "module_utils/_storage/blocks/measuring.py:qemu_img qemu-img",
    },
    "functions that are only called inside `with unused(...)`, or for a directory": {
        "module_utils/_storage/pool/changes.py:_build build",
        "module_utils/_storage/volume/wiping.py:overwrite open",
        "module_utils/_ha/watchdog/disks.py:plan_disks qemu-img create",
    },
    "backups, which only move inside `with unused_backups(...)`, and their markers, bitmaps, and scratch files": {
        "module_utils/_libvirt/backup_runs.py:forget_checkpoints delete",
        "module_utils/_storage/blocks/bitmaps.py:_change qemu-img bitmap",
        "module_utils/_vm/backup/disk_image.py:_create qemu-img create",
        "module_utils/_vm/backup/create.py:remove_abandoned unlink",
        "module_utils/_vm/backup/image_writer.py:_write os.ftruncate",
        "module_utils/_vm/backup/job.py:begin backupBegin",
        "module_utils/_vm/backup/job.py:remove_job os.truncate",
        "module_utils/_vm/backup/job.py:remove_job unlink",
        "module_utils/_vm/backup/store_changes.py:complete os.rename",
        "module_utils/_vm/backup/store_changes.py:discard_backup os.rename",
        "module_utils/_vm/backup/store_changes.py:replace_file os.replace",
        "module_utils/_vm/backup/store_changes.py:replace_file os.unlink",
        "module_utils/_vm/backup/store_changes.py:remove_history os.unlink",
        "module_utils/_vm/backup/store_changes.py:remove_partial shutil.rmtree",
        "module_utils/_vm/backup/store_changes.py:set_marks os.unlink",
        "module_utils/_vm/backup/store_changes.py:rename_history os.rename",
    },
    "a new file in memory": {"module_utils/_vm/importer/firmware.py:_beginning qemu-img dd"},
    "the hidden directory of an export; a former export only gets there inside `with unused(...)`": {
        "module_utils/_vm/export/changes.py:_copy qemu-img convert",
        "module_utils/_vm/export/store.py:_discard os.rename",
        "module_utils/_vm/export/store.py:_discard shutil.rmtree",
        "module_utils/_vm/export/store.py:complete os.rename",
        "module_utils/_vm/export/store.py:consumed os.unlink",
        "module_utils/_vm/export/store.py:locked open",
        "module_utils/_vm/export/store.py:remove_partial os.unlink",
    },
    "the lock of self-service, and the temporary files of a request": {
        "module_utils/_host/self_service/lease.py:_opened open",
        "module_utils/_host/self_service/lease.py:_write os.ftruncate",
        "plugin_utils/_jobs/self_service/phases.py:answer write_text",
    },
    "/dev/null": {"module_utils/_vm/backup/guard.py:_guard open"},
    "an option with the name of a method": {
        "module_utils/_storage/volume/plan.py:_plan_delete wipe",
    },
}


class DestructiveCallFinder(ast.NodeVisitor):
    """Find destructive calls that are not inside `with unused(...)`. `found` lists their function and name."""

    def __init__(self) -> None:
        self.function = ""
        self.guarded = False
        self.found: list[tuple[str, str]] = []

    def _add(self, call: str) -> None:
        if not self.guarded:
            self.found.append((self.function, call))

    def _visit_block(self, node: ast.AST, function: str, guarded: bool) -> None:
        before = self.function, self.guarded
        self.function, self.guarded = function, guarded
        self.generic_visit(node)
        self.function, self.guarded = before

    def visit_FunctionDef(self, node: ast.FunctionDef) -> None:
        # A function that is defined in the block may be called after it.
        self._visit_block(node, node.name, guarded=False)

    def visit_Lambda(self, node: ast.Lambda) -> None:
        self._visit_block(node, self.function, guarded=False)

    def visit_With(self, node: ast.With) -> None:
        calls = (item.context_expr for item in node.items)
        is_guard = any(isinstance(call, ast.Call) and _name(call.func) in ("unused", "committing") for call in calls)
        self._visit_block(node, self.function, self.guarded or is_guard)

    def visit_ImportFrom(self, node: ast.ImportFrom) -> None:
        for name in node.names:
            if name.name in FUNCTIONS.get(node.module or "", ()):
                self._add(f"{node.module}.{name.name}")

    def visit_Call(self, node: ast.Call) -> None:
        # Arguments can be called later, such as in partial(volume.delete, 0).
        for callee in (node.func, *node.args):
            if isinstance(callee, ast.Attribute) and _is_destructive(callee, node):
                self._add(ast.unparse(callee) if _is_function(callee) else callee.attr)
        if _name(node.func) == "open" and _overwrites(node):
            self._add("open")
        if _name(node.func).endswith("qemu_img"):
            self._check_command(node.args, anywhere=True)
        self.generic_visit(node)

    def visit_List(self, node: ast.List) -> None:
        self._check_command(node.elts)
        self.generic_visit(node)

    def _check_command(self, nodes: list[ast.expr], anywhere: bool = False) -> None:
        """Find destructive subcommands of qemu-img. They are the first argument, or follow the program name."""
        arguments = [node.value if isinstance(node, ast.Constant) else None for node in nodes]
        for previous, argument in zip([None, *arguments], arguments):
            if argument in QEMU_IMG and (anywhere or previous in (None, "qemu-img")):
                self._add(f"qemu-img {argument}")
            if argument is None and previous == "qemu-img":
                self._add("qemu-img")


def _name(node: ast.expr) -> str:
    return node.attr if isinstance(node, ast.Attribute) else getattr(node, "id", "")


def _is_function(node: ast.Attribute) -> bool:
    return isinstance(node.value, ast.Name) and node.attr in FUNCTIONS.get(node.value.id, ())


def _is_destructive(node: ast.Attribute, call: ast.Call) -> bool:
    # Path.replace() has one argument, str.replace() has two.
    renames = node.attr == "replace" and node is call.func and len(call.args) == 1
    return _is_function(node) or node.attr in METHODS or renames


def _overwrites(call: ast.Call) -> bool:
    """Return True if a call of open() can overwrite an existing file."""
    flags = {_name(node) for node in ast.walk(call) if isinstance(node, ast.Attribute)}
    if flags & {"O_WRONLY", "O_RDWR"}:
        return "O_EXCL" not in flags
    modes = [*call.args[1:2], *(keyword.value for keyword in call.keywords if keyword.arg == "mode")]
    return any(isinstance(mode, ast.Constant) and set("wa+") & set(str(mode.value)) for mode in modes)


def destructive_calls(source: str) -> list[tuple[str, str]]:
    finder = DestructiveCallFinder()
    finder.visit(ast.parse(source))
    return finder.found


def test_only_the_gate_contains_destructive_calls() -> None:
    files = {str(path.relative_to(PLUGINS)): path.read_text(encoding="utf-8") for path in PLUGINS.rglob("*.py")}
    assert destructive_calls(files.pop(GATE)), "the gate was moved"
    found = {f"{file}:{function} {call}" for file, text in files.items() for function, call in destructive_calls(text)}
    allowed = set().union(*ALLOWED.values())
    assert found - allowed == set(), (
        f"use {GATE} or `with unused(...)`; add the call to ALLOWED if it is not for images"
    )
    assert allowed - found == set(), "remove these calls from ALLOWED, because they no longer exist"


EXAMPLES = [
    ("volume.delete(0)", ["delete"]),
    ("partial(volume.delete, 0)", ["delete"]),
    ("host.volume(pool, name).wipe(0)", ["wipe"]),
    ("volume.wipePattern(0, 0)", ["wipePattern"]),
    ("volume.resize(1, 4)", ["resize"]),
    ("volume.upload(stream, 0, 1, 0)", ["upload"]),
    ("pool.createXMLFrom(xml, volume, 0)", ["createXMLFrom"]),
    ("pool.build(0)", ["build"]),
    ("domain.undefine()", ["undefine"]),
    ("domain.undefineFlags(4)", ["undefineFlags"]),
    ("domain.blockResize('vda', 1)", ["blockResize"]),
    ("domain.blockCopy('vda', xml, {}, 0)", ["blockCopy"]),
    ("domain.blockCommit('vda', None, None, 0)", ["blockCommit"]),
    ("domain.blockPull('vda', 0)", ["blockPull"]),
    ("os.replace(a, b)", ["os.replace"]),
    ("os.rename(a, b)", ["os.rename"]),
    ("os.remove(a)", ["os.remove"]),
    ("list(map(os.unlink, files))", ["os.unlink"]),
    ("os.truncate(a, 0)", ["os.truncate"]),
    ("from os import unlink", ["os.unlink"]),
    ("shutil.rmtree(a)", ["shutil.rmtree"]),
    ("shutil.move(a, b)", ["shutil.move"]),
    ("shutil.copyfile(a, b)", ["shutil.copyfile"]),
    ("Path(a).unlink()", ["unlink"]),
    ("Path(a).replace(b)", ["replace"]),
    ("open(a, 'wb')", ["open"]),
    ("open(a, mode='r+b')", ["open"]),
    ("os.open(a, os.O_RDWR)", ["open"]),
    *((f"host.run(['qemu-img', '{command}', a])", [f"qemu-img {command}"]) for command in sorted(QEMU_IMG)),
    ("host.run(['timeout', '9', 'qemu-img', 'resize', a])", ["qemu-img resize"]),
    ("host.run(['qemu-img', *arguments])", ["qemu-img"]),
    ("qemu_img(host, 'commit', 'qcow2', a)", ["qemu-img commit"]),
    ("with unused(host, [a]):\n    pass\nvolume.delete(0)", ["delete"]),
    ("with unused(host, [a]):\n    later = lambda: volume.delete(0)", ["delete"]),
    ("with attaching(host, a):\n    volume.delete(0)", ["delete"]),
    ("with unused(host, [a]) as use, other:\n    if a:\n        volume.delete(0)", []),
    ("'a'.replace('a', 'b'); words.remove(a); node.replace(old, new)", []),
    ("open(a); open(a, 'rb'); open(a, 'xb'); os.open(a, os.O_WRONLY | os.O_EXCL)", []),
    ("host.run(['qemu-img', 'info', a]); qemu_img(host, 'check', 'raw', a)", []),
    ("spec.resize and volume.download(stream, 0, 0, 0)", []),
]


@pytest.mark.parametrize(("source", "calls"), EXAMPLES)
def test_destructive_calls_are_found(source: str, calls: list[str]) -> None:
    body = "".join(f"    {line}\n" for line in source.splitlines())
    assert destructive_calls(f"def work():\n{body}") == [("work", call) for call in calls]
