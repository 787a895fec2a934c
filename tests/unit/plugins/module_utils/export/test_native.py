# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reader of exports takes each spelling of export.json, and refuses wrong values without a traceback."""

import json
from contextlib import ExitStack, suppress

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.files import Folder
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.native import read_native

MANIFEST = {
    **dict.fromkeys(("uuid", "created", "consistency", "fingerprint", "os"), ""),
    "format": 1,
    "type": "qcow2",
    "kind": "template",
    "name": "debian:13",
    "options": {"description": "ü", "disks": [{"name": "root"}], "nics": [{"network": "lan"}], "owner": "ann"},
    "disks": [{"name": "root", "file": "vda.qcow2", "capacity": 1, "format": "raw", "pool": "fast"}],
    "files": {"vda.qcow2": {"size": 1, "sha256": "0"}},
    "omitted": [],
}


def read(directory, content):
    (directory / "vda.qcow2").write_text("x")
    (directory / "export.json").write_bytes(content)
    with ExitStack() as stack:
        return read_native(Folder(str(directory), stack), "export.json")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_format_1(tmp_path, encoding):
    vm = read(tmp_path, json.dumps(MANIFEST, indent=1, ensure_ascii=False).replace("\n", "\r\n").encode(encoding))
    assert (vm.name, vm.options, vm.dropped, vm.nics[0].network) == ("debian", {"description": "ü"}, ["owner"], "lan")
    assert vm.disks[0].options == {"name": "root", "format": "raw"}


@pytest.mark.parametrize("value", [None, 1, "../x", [], [1], [{"boot_order": []}], {"type": []}])
def test_wrong_values_are_refused_or_dropped(tmp_path, value):
    options = ({"options": {**MANIFEST["options"], key: value}} for key in ("disks", "nics", "serials", "tpm"))
    for change in (*({key: value} for key in MANIFEST), *options):
        with suppress(ValidationError):
            vm = read(tmp_path, json.dumps({**MANIFEST, **change}).encode())
            assert "../x" not in json.dumps([vm.options, vm.disks[0].options])


def test_later_format(tmp_path):
    with pytest.raises(ValidationError, match="needs a later version"):
        read(tmp_path, b'{"format": 2}')


def test_unknown_kind(tmp_path):
    with pytest.raises(ValidationError, match="its kind is not"):
        read(tmp_path, json.dumps({**MANIFEST, "kind": "VM"}).encode())


def test_template_gets_the_settings_of_its_system(tmp_path):
    vm = read(tmp_path, json.dumps({**MANIFEST, "os": "win11"}).encode())
    assert (vm.options["os"], vm.disks[0].options["bus"], vm.nics[0].options["model"]) == ("win11", "virtio", "virtio")
