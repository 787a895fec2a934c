# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Input for cloud-init as people write it. The seeds are read with the code of cloud-init."""

from __future__ import annotations

import json
import re
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.as_typed import VALUE, as_typed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.text import to_json, to_yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.ignition import ignition_text
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.install_config import HOSTNAME
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed.cloud_init import CloudInit, seed_files
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed.hostname import hostname_for
from hypothesis import example, given
from hypothesis import strategies as st

from tests.unit.plugins.module_utils.any_input import VALUES, nested, result_or_refusal
from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    make_plan,
    spec,
    state,
    volume,
    written_payloads,
)
from tests.unit.plugins.module_utils.vm.real_cloud_init import cloud_config_of, cloudinit, parts_of, text_of

CONFIG = "#cloud-config\n# Grüße 🚀\nruncmd: [first]\ntimezone: UTC"
SCRIPT = "#!/bin/sh\nA=b\n"
MIME = (
    'Content-Type: multipart/mixed; boundary="b"\nMIME-Version: 1.0\n\n'
    f"--b\nContent-Type: text/x-shellscript\n\n{SCRIPT}\n"
    "--b\nContent-Type: text/cloud-config\n\nruncmd: [first]\n--b--\n"
)


def seed(vm: str = "web01", **options: Any) -> dict[str, str]:
    """Return the files for the options of cloud_init."""
    arguments, errors = as_typed(vm_arguments(), {"cloud_init": options})
    assert errors == []
    return seed_files(spec(**arguments).cloud_init, vm, "id")


@pytest.mark.parametrize("text", ["Hello 🚀", "𠮷 ä", "\\🚀\\\\🚀", "\\ud83d\\ude80"])
def test_characters_above_ffff(text: str) -> None:
    files = seed(
        write_files=[{"path": "/etc/motd", "content": text}],
        vendor_data={"final_message": text},
        network_config={"wifis": {text: {}}},
        instance_id=text,
    )
    load = cloudinit("util").load_yaml
    content = cloud_config_of(files["user-data"])["write_files"][0]["content"]
    assert cloudinit("config.cc_write_files").extract_contents(content, ["text/plain"]).encode() == text.encode()
    assert cloud_config_of(files["vendor-data"]) == {"final_message": text}
    assert load(files["network-config"].encode()) == {"wifis": {text: {}}}
    assert load(files["meta-data"].encode())["instance-id"] == text
    assert json.loads(ignition_text({"ignition": {"version": text}})) == {"ignition": {"version": text}}


@given(st.text())
@example("Grüße €\u2028\x85\uffff")
def test_seeds_only_change_for_characters_above_ffff(text: str) -> None:
    assert cloudinit("util").load_yaml(to_yaml({"a": text}).encode()) == {"a": text}
    assert (to_yaml({"a": text}) == to_json({"a": text})) == (max(text, default="") <= "\uffff")


@pytest.mark.parametrize(
    ("runcmd", "output"),
    [("echo adm,sudo ops", "adm,sudo ops\n"), ([["echo", {VALUE: 493, "text": "0755"}, 2]], "0755 2\n")],
)
def test_commands(runcmd: Any, output: str) -> None:
    script = cloudinit("util").shellify(cloud_config_of(seed(runcmd=runcmd)["user-data"])["runcmd"])
    assert subprocess.check_output(["sh", "-c", script], text=True) == output


@pytest.mark.parametrize("sudo", ["ALL=(ALL) /bin/a,/bin/b", ["ALL=(ALL) /bin/a,/bin/b", "ALL=(ALL) /bin/c"]])
def test_sudo(sudo: Any) -> None:
    assert cloud_config_of(seed(users=[{"name": "ann", "sudo": sudo}])["user-data"])["users"][1]["sudo"] == sudo


FORMATS = [
    (CONFIG, ["text/cloud-config"]),
    ("\r\n#cloud-config\r\na: b\r\n", ["text/cloud-config"]),
    (SCRIPT, ["text/x-shellscript"]),
    ("#cloud-boothook\necho", ["text/cloud-boothook"]),
    ("#part-handler\npass", ["text/part-handler"]),
    ("## template: jinja\n#cloud-config\nfqdn: {{ v1.local_hostname }}", ["text/jinja2"]),
    ("#cloud-config-archive\n- {type: text/x-shellscript, content: '#!/bin/sh'}", ["text/x-shellscript"]),
    ("#cloud-config-jsonp\n[]", ["text/cloud-config-jsonp"]),
    ("#include\n# no URLs", []),
    (MIME, ["text/x-shellscript", "text/cloud-config"]),
]


@pytest.mark.parametrize(("text", "types"), FORMATS)
def test_text_is_written_unchanged(text: str, types: list[str]) -> None:
    files = seed(user_data=text, vendor_data=f"\ufeff{text}")
    assert files["user-data"] == files["vendor-data"] == text
    assert [part.get_content_type() for part in parts_of(text)] == types


@pytest.mark.parametrize(("text", "types"), FORMATS)
def test_text_together_with_options(text: str, types: list[str]) -> None:
    parts = parts_of(seed(user_data=text, packages=["vim"])["user-data"])
    assert [part.get_content_type() for part in parts] == [*types, "text/cloud-config"]
    assert [text_of(part) for part in parts[:-1]] == [text_of(part) for part in parts_of(text)]


@pytest.mark.parametrize("text", [CONFIG, MIME])
def test_cloud_init_appends_the_options_to_the_text(text: str) -> None:
    config = cloud_config_of(seed(user_data=text, runcmd=["🚀"], timezone="UTC")["user-data"])
    assert config == {"runcmd": ["first", "🚀"], "timezone": "UTC"}


@pytest.mark.parametrize("text", ['{"timezone": "UTC"}', "{'timezone': 'UTC'}", "timezone=UTC"])
def test_text_that_ansible_reads_as_a_dictionary(text: str) -> None:
    assert seed(user_data=text, network_config=text) == seed(
        user_data={"timezone": "UTC"}, network_config={"timezone": "UTC"}
    )


MAC = "52:54:00:12:34:56"


@pytest.mark.parametrize(
    "config",
    [
        f"# macaddress: {MAC}\nversion: 2\nethernets:\n  lan: {{match: {{macaddress: '{MAC}'}}}}",
        f"version: 1\nconfig: [{{type: physical, name: lan, mac_address: '{MAC}'}}]",
        {"version": 2, "ethernets": {"lan": {"match": {"macaddress": {VALUE: 41135085296, "text": MAC}}}}},
    ],
)
def test_network_config(config: Any) -> None:
    text = seed(network_config=config)["network-config"]
    assert text == config or not isinstance(config, str)
    network = cloudinit("net.network_state").parse_net_config_data(cloudinit("util").load_yaml(text))
    assert [interface["mac_address"] for interface in network.iter_interfaces()] == [MAC]


REFUSED: list[tuple[dict[str, Any], str]] = [
    ({"user_data": "password: s3cret"}, "user_data has no header"),
    ({"vendor_data": "files/s3cret"}, "vendor_data has no header"),
    ({"user_data": "\x1f\udc8b s3cret"}, "user_data contains binary data"),
    ({"user_data": ["s3cret"]}, "user_data is neither a dictionary nor text"),
    ({"user_data": "#!" + "s" * 2**24}, "user_data is larger than 16 MiB"),
    ({"write_files": [{"path": "/a", "content": "s" * 2**24}]}, "cloud_init is larger than 16 MiB"),
    ({"user_data": nested(65)}, "user_data has more than 64 levels"),
    ({"user_data": json.dumps(nested(65))}, "user_data has more than 64 levels"),
    ({"user_data": '{"a":' * 100_000}, "user_data has no header"),
    ({"network_config": "files/network"}, "set the content of the file, not its name"),
    ({"network_config": f"version: 2\nmacaddress: {MAC}"}, "line 2 of network_config as a number; put it in quotes"),
    ({"runcmd": [["yes", True]]}, "was read as a boolean; put it in quotes"),
    ({"user_data": {"bootcmd": [["echo", False]]}}, "was read as a boolean; put it in quotes"),
    ({"users": [{"name": "ann", "sudo": True}]}, "sudo of user 'ann' is not a rule"),
]


@pytest.mark.parametrize(("options", "message"), REFUSED, ids=[message for _options, message in REFUSED])
def test_refusal(options: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message) as error:
        spec(cloud_init=options)
    assert "s3cret" not in str(error.value)


TEXTS = st.builds(
    str.__add__,
    st.sampled_from(["", "{", "a=", "#!", "#cloud-config\n", "\ufeff", "MIME-Version: 1.0\n", "macaddress: "]),
    st.text(st.characters(exclude_categories=[])),
)


@given(st.sampled_from(["user_data", "vendor_data", "network_config"]), TEXTS | VALUES, st.booleans())
def test_any_document_is_written_or_refused(option: str, value: Any, has_options: bool) -> None:
    before = repr(value)
    config = result_or_refusal(CloudInit.from_params, {option: value, "packages": ["vim"] if has_options else None})
    assert repr(value) == before
    assert config is None or all(text.encode() for text in seed_files(config, "web01", "id").values())


HOSTNAMES = [
    ("Ubuntu Server 18.04", "Ubuntu-Server-18-04", "Ubuntu-Server-18-04"),
    ("Büro (Müller)", "Buro-Muller", "Buro-Muller"),
    ("web_01.example.com", "web-01.example.com", "web-01"),
    ("x" * 70, "x" * 63, "x" * 63),
    ("日本", "vm-c7b7cdcc", "vm-c7b7cdcc"),
    ("Web01.example.com", "Web01.example.com", "Web01"),
]


@pytest.mark.parametrize(("vm", "name", "short_name"), HOSTNAMES)
def test_host_name(vm: str, name: str, short_name: str, tmp_path: Path) -> None:
    source = cloudinit("sources.DataSourceNoCloud").DataSourceNoCloud(
        {}, None, cloudinit("helpers").Paths({"cloud_dir": str(tmp_path)})
    )
    source.metadata = cloudinit("util").load_yaml(seed(vm)["meta-data"])
    assert (source.metadata["local-hostname"], source.get_hostname().hostname) == (name, short_name)


@given(st.text(min_size=1, max_size=200))
def test_any_name_gives_a_valid_host_name(vm: str) -> None:
    assert re.fullmatch(HOSTNAME, hostname_for(vm))


@pytest.mark.parametrize(("vm", "is_rewritten"), [("web_01", False), ("web 01", True)])
def test_existing_seed_with_the_name_of_the_vm(vm: str, is_rewritten: bool) -> None:
    path = f"/pool/{vm}-seed.iso"
    current = replace(state(f"<disk><source file='{path}'/><target dev='vdz'/><alias name='ua-seed'/></disk>"), name=vm)
    files = seed_files(CloudInit(hostname=vm), vm, current.config.findtext("uuid"))
    context = FakePlanContext(volumes=(volume(f"{vm}-seed.iso", image_format="raw"),), contents={path: files})
    assert bool(written_payloads(make_plan(current, context, name=vm, cloud_init={}))) == is_rewritten
