# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks invite and approve. tests/onboarding/test_registration.py has the bare host and the refusals."""

from __future__ import annotations

import pytest
import yaml

from tests.integration.support.registration import REMOVE_RECEIVER, Project, texts

pytestmark = [pytest.mark.quick, pytest.mark.oldest]


def test_host_registers_and_is_approved(lab, tmp_path):
    project = Project(tmp_path)
    try:
        command = texts(project.play("invite").output)["command.sh"]
        fingerprint = lab.exec("h2", "sh", stdin=command).splitlines()[-1].split()[1]
        project.play("approve", kvm_approve_fingerprints=fingerprint, kvm_approve_name="new")
        hosts = yaml.safe_load((project.inventory / "registered_new.yml").read_text())["kvm_hosts"]["hosts"]
        assert hosts["new"]["ansible_host"] == "10.77.0.12"
        assert lab.exec("h2", "cat", "/etc/ssh/ssh_host_ed25519_key.pub").split()[1] in hosts["new"]["ansible_ssh_args"]
    finally:
        lab.exec("h1", "sh", "-c", REMOVE_RECEIVER)
