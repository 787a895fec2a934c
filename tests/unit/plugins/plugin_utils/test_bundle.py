# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The support bundle: its filters, its limits, and the names in its archive."""

from __future__ import annotations

import base64
import json
import tarfile
import zlib
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.support import collect, documents, logs
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.support.scrub import remover, scrub
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.support.sources import Command, Files, plain
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import support_bundle

OWN = "<domain><metadata><k:vm xmlns:k='urn:kvmops:datacenter:1'>{}</k:vm></metadata></domain>"


def entry(program, priority, message):
    values = {"SYSLOG_IDENTIFIER": program, "PRIORITY": str(priority), "MESSAGE": message}
    return json.dumps({**values, "__REALTIME_TIMESTAMP": "0"})


@pytest.mark.parametrize(
    ("text_filter", "text"),
    [
        (plain, 'PASSWORD = "a b Zq7"'),
        (plain, '{\\"passwd\\": \\"Zq7\\"}'),
        (plain, "ipmitool -U admin -P Zq7 power status"),
        (plain, "fence_x --password Zq7"),
        (plain, "mount -o user=a,pass=Zq7"),
        (plain, "rbd:pool/a:key=Zq7:mon_host=b"),
        (plain, "net.ipv4.tcp_fastopen_key = Zq7"),
        (plain, "https://a:b@Zq7@example.org/"),
        (plain, "https://example.org/a?b=Zq7"),
        (plain, "netroot=iscsi:a:Zq7@192.0.2.1"),
        (plain, "Authorization: Bearer Zq7"),
        (plain, "root:$6$salt$Zq7"),
        (plain, f"AQ{'Zq7' * 12}=="),
        (plain, 'cannot parse {"execute":"guest-exec","a":"Zq7"}'),
        (documents.settings, 'a = 1 # was Zq7\nvnc_password = "Zq7"'),
        (documents.json_document, '{"a": [{"token": "Zq7", "url": "http://Zq7@a"}]}'),
        (documents.xml_document, "<domain><!-- Zq7 --><graphics passwd='&apos;Zq7'/></domain>"),
        (documents.xml_document, OWN.format("<k:snapshot>&lt;a b='Zq7'/></k:snapshot><k:part>Zq7</k:part>")),
        (documents.xml_document, OWN.format("<k:installation command_line='Zq7'/><k:entry name='a' value='Zq7'/>")),
        (documents.xml_document, "<instance_attributes><nvpair name='other' value='Zq7'/></instance_attributes>"),
        (documents.xml_document, "<cib><a op-digest='Zq7'/><recipient value='Zq7'/></cib>"),
        (logs.qemu_log, "A=Zq7 \\\n-append 'a Zq7\nZq7' \\\n-device a,password=Zq7 \\"),
        (logs.cluster_log, "info: ++ <nvpair id='a' value='Zq7'/>\ninfo: + /cib/a:  @value=Zq7\ndebug: Zq7"),
        (logs.libvirt_log, "2027-01-01 00:00:00.000+0000: 1: debug : a: Zq7\nZq7"),
        (logs.cluster_log, "notice: Transition 6 aborted by a doing modify other=a Zq7: Configuration change"),
        (logs.journal, entry("pacemaker-fenced", 4, "stderr: [ Ignoring unknown option 'other=Zq7' ]")),
        (logs.journal, entry("libvirtd", 6, "Zq7")),
        (logs.journal, entry("libvirtd", 3, "invalid XML\nZq7")),
        (logs.journal, entry("kvmops-hook-a", 6, "Zq7")),
    ],
)
def test_secret_is_removed(text_filter, text):
    assert "Zq7" not in text_filter(text, set())


@pytest.mark.parametrize(
    "text",
    [
        "[TOTEM ] Token has not been received in 2250 ms",
        "    token: 3000",
        "/var/lib/libvirt/images/Production/Windows2022Datacenter.qcow2",
        "keymap = de",
        "Speculative Store Bypass: Vulnerable",
    ],
)
def test_other_text_is_kept(text):
    assert scrub(text) == text


def test_control_characters_are_escaped():
    assert scrub("a\x1b[2J\udcff\tb") == "a\\x1b[2J\\udcff\tb"


def test_known_secrets_are_removed_in_each_form():
    assert remover(["a b&cd", "on"])("a b&cd YSBiJmNk a%20b%26cd a b&amp;cd on") == "(hidden) " * 4 + "on"


def test_limits_and_errors_are_gaps(tmp_path, monkeypatch):
    monkeypatch.setattr(collect, "MAX_HOST", 3000)
    monkeypatch.setattr(collect, "_libvirt_secrets", list)
    for name, text in {"a.xml": "<a", "a.log": f"password={'x ' * 1024}\nend\n", "b.log": "x\n" * 2000}.items():
        (tmp_path / name).write_text(text)
    collection = collect.Collection(SimpleNamespace(run_unchecked=lambda _words: (124, "part", "")))
    collection.add_command(Command("slow", "sleep", plain))
    for source in (Files("*.xml", documents.xml_document), Files("a.log", plain, 1024), Files("b.log", plain)):
        collection.add_files(source, str(tmp_path))
    files, gaps = support_bundle.unpack(collection.packed())
    assert files == {"slow": "part", "a.log": "end\n"}
    assert [gap.partition(":")[0] for gap in gaps] == ["slow", "a.xml", "a.log", "b.log"]


def test_names_from_hosts_stay_in_their_directory(tmp_path):
    content = {"files": dict.fromkeys(["../../a", "/b", "c\\..\\\n"], ""), "gaps": []}
    answers = {"h/1": base64.b64encode(zlib.compress(json.dumps(content).encode())).decode(), "h2": "damaged"}
    for host, packed in answers.items():
        support_bundle.answer_of(tmp_path, host).write_text(json.dumps({"packed": packed}))
    manifest = support_bundle.write_archive(str(tmp_path / "a.tar.gz"), "r", tmp_path, [*answers, "h3"], {})
    with tarfile.open(tmp_path / "a.tar.gz") as archive:
        names = [name.removeprefix("r/hosts/h%2F1/") for name in archive.getnames()]
    assert names == ["_../_../a", "_/b", "c%5C..%5C%0A", "r/manifest.json"]
    assert (list(manifest["gaps"]), manifest["silent"], manifest["has_report"]) == (["h2"], ["h3"], False)
