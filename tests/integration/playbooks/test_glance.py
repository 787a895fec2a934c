# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from OpenStack Glance and from osinfo-db. Glance is a fake, and no installer is fetched."""

from __future__ import annotations

import json
import re

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.templates.images import (
    resolve_images,
    with_osinfo,
)

from tests.integration.playbooks.running import ROOT, play
from tests.integration.support.fixtures import HOST, assert_success
from tests.integration.support.marks import marked

__all__ = ["marked"]

PORT, TOKEN, UNIT, IMAGE = 8192, "gAAAAAB-t0ken", "it-glance", "/var/tmp/it-glance.qcow2"
SERVER = f"http://127.0.0.1:{PORT}"
EXAMPLE = re.search(r"```yaml\n(kvm_glance_url.*?)```", (ROOT / "docs/templates.md").read_text(), re.DOTALL)[1]


@pytest.fixture(scope="module")
def tokens_elsewhere(lab):
    """Run the fake. Provide a function that returns the token of each request to its second port."""
    lab.exec(HOST, "qemu-img", "create", "-fqcow2", IMAGE, "4M")
    program = (ROOT / "tests/integration/support/fake_glance.py").read_text()
    lab.exec(HOST, "tee", f"{IMAGE}.py", stdin=program)
    lab.exec(HOST, "systemd-run", "-q", "--unit", UNIT, "--collect", "python3", f"{IMAGE}.py", str(PORT), TOKEN, IMAGE)
    lab.exec(HOST, "timeout", "60", "bash", "-c", f"until (</dev/tcp/127.0.0.1/{PORT}) 2>&-; do sleep 0.1; done")
    read = f"import urllib.request as r; print(r.urlopen('http://127.0.0.1:{PORT + 1}/seen').read().decode())"
    yield lambda: json.loads(lab.exec(HOST, "python3", "-c", read))
    lab.exec(HOST, "sh", "-c", f"systemctl stop {UNIT}; rm {IMAGE} {IMAGE}.py")


@pytest.mark.parametrize("path", ["/image", "/image/", "/image/v2", "/image/v2/images"])
def test_all_pages_are_listed(run_module, tokens_elsewhere, path):
    result = assert_success(run_module(HOST, "kvm_image_info", glance={"url": SERVER + path, "token": f"{TOKEN}\n"}))
    assert {image["name"].removeprefix("glance:"): image["id"] for image in result["images"]} == {
        "Debian 13": "id-6",
        "damaged": "id-4",
        **{f"id-{number}": f"id-{number}" for number in (0, 2, 3, 5)},
    }
    assert not any(tokens_elsewhere())


@pytest.mark.parametrize(
    ("path", "token", "message"),
    [
        ("/image", "expired-t0ken", "set a token that has not expired"),
        ("/image", "two\nt0kens", "token has spaces"),
        ("/moved", TOKEN, "is not a list of images"),
        ("/dashboard", TOKEN, "is not a list of images"),
        ("/loop", TOKEN, "repeats its pages"),
    ],
)
def test_errors(run_module, tokens_elsewhere, path, token, message):
    result = run_module(HOST, "kvm_image_info", glance={"url": SERVER + path, "token": token})
    assert (message in result["msg"], "t0ken" in json.dumps(result), any(tokens_elsewhere())) == (True, False, False)


def test_playbook(marked, tokens_elsewhere, monkeypatch):
    def run(*entries):
        templates = [{**entry, "name": f"{marked.name}{n}", "pool": marked.pool} for n, entry in enumerate(entries)]
        variables = {"kvm_glance_url": f"{SERVER}/image", "kvm_templates": templates}
        result = play("templates", {**example, **variables}, "--limit", HOST, "-vvv", "--diff")
        assert TOKEN not in result.output + json.dumps(result.lines)
        return result

    monkeypatch.setenv("OS_TOKEN", TOKEN)
    example, before = yaml.safe_load(EXAMPLE), len(tokens_elsewhere())
    entries = [*example["kvm_templates"], {"image": "glance:id-0"}]
    first = run(*entries)
    assert (first.code, run(*entries).changed) == (0, {HOST: 0}), first.output
    found = marked.modules(HOST, "kvm_template_info", names=[f"{marked.name}0", f"{marked.name}1"])["templates"]
    assert [(template["version"], template["defaults"].get("firmware")) for template in found] == [
        ("20260301.021500", "efi"),
        ("20260101.000000", None),
    ]
    assert (len(tokens_elsewhere()) > before + 1, any(tokens_elsewhere())) == (True, False)
    assert marked.lab.exec(HOST, "grep", "-rl", TOKEN, marked.directory, check=False) == ""


def test_damaged_image_is_refused(marked, tokens_elsewhere):
    listed = marked.modules(HOST, "kvm_image_info", glance={"url": f"{SERVER}/image", "token": TOKEN})
    template = {"name": marked.name, "image": "glance:damaged"}
    (options,) = resolve_images([template], with_osinfo({}, listed["images"], TOKEN), marked.pool)
    result = marked.modules(HOST, "kvm_template", **options)
    assert (result["failed"], "has the checksum sha512:" in result["msg"]) == (True, True), result


@pytest.mark.debian12
def test_installer_of_osinfo_db(marked):
    """The host gets an operating system whose installer is on loopback, where nothing answers."""
    installers = {found["name"]: found["iso"] for found in marked.modules(HOST, "kvm_image_info")["installers"]}
    main = ("debian11", "fedora37", "almalinux9", "rocky9", "centos-stream9", "opensuse15.4", "ubuntu22.04")
    without_url = ["almalinux9"] if "bookworm" in marked.sh("cat", "/etc/os-release") else []
    assert [name for name in main if f"{name}-netinst" not in installers] == without_url
    assert "Fedora-Server-netinst" in installers["fedora37-netinst"]
    url, directory = "http://127.0.0.1:9/wonder-netinst.iso", "/etc/osinfo/os/wonder.example"
    system = f"<short-id>wonder1</short-id><name>Wonder</name><media arch='x86_64'><url>{url}</url></media>"
    xml = f"<libosinfo version='0.0.1'><os id='http://wonder.example/wonder/1'>{system}</os></libosinfo>"
    marked.lab.exec(HOST, "sh", "-c", f"mkdir -p {directory}; cat >{directory}/wonder-1.xml", stdin=xml)
    try:
        templates = [{"name": marked.name, "image": "wonder1-netinst", "pool": marked.pool}]
        assert url in " ".join(play("templates", {"kvm_templates": templates}, "--limit", HOST).failures())
    finally:
        marked.sh("rm", "-r", directory)
