# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text stays text on its way through the files of adopt.

The host is the test driver of libvirt. tests/onboarding adopts real hosts.
"""

from __future__ import annotations

import json
import subprocess
import sys
from xml.sax.saxutils import escape

import pytest

NAMES = ["007", "no", "1.10", "null", "2027-01-31", "{{ 6 * 7 }}", "{% if", "a{#b", "it's: #ä", "[1]"]
DOMAIN = """<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'>
<test:runstate>5</test:runstate><name>{0}</name><uuid>00000000-0000-0000-0000-{1:012}</uuid><title>{0}</title>
<memory>65536</memory><os><type>hvm</type></os><devices><interface type='network'><source network='{0}'/>
<mac address='52:54:00:12:34:{1:02}'/></interface></devices></domain>
<network><name>{0}</name><bridge name='virbr{1}'/></network>
<pool type='dir'><name>{0}</name><target><path>/pools/{0}</path></target></pool>"""


@pytest.mark.oldest
def test_names_stay_text(tmp_path):
    objects = "".join(DOMAIN.format(escape(name, {"'": "&apos;"}), n) for n, name in enumerate(NAMES, 1))
    (tmp_path / "node.xml").write_text(f"<node>{objects}</node>")
    host = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    host |= {"kvm_uri": f"test://{tmp_path}/node.xml", "ansible_pipelining": True}
    (tmp_path / "hosts.json").write_text(json.dumps({"kvm_hosts": {"hosts": {"h1": host}}}))

    def run(*arguments):
        command = ["ansible-playbook", "-i", "hosts.json", *arguments]
        done = subprocess.run(command, cwd=tmp_path, input="", capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    assert "because" not in run("kvmops.datacenter.adopt")
    assert (tmp_path / "adopted/h1.yml").read_text().count("uuid: ") == len(NAMES)
    assert "changed=0" in run("-i", "adopted", "kvmops.datacenter.site")
    assert "changed=0" in run("-i", "adopted", "kvmops.datacenter.adopt")
