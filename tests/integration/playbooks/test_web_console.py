# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role web_console in site: installation, changes, refusals, and removal."""

from __future__ import annotations

import pytest

from tests.integration.playbooks.running import run_command
from tests.integration.support.consoles import INSTALL, install, request, uninstall
from tests.integration.support.fixtures import assert_success

OWN = {"kvm_console_certificate": "/root/t-console.pem", "kvm_console_key": "/root/t-console.key"}
FINGERPRINT = "openssl x509 -noout -fingerprint"


@pytest.fixture(autouse=True)
def removed(lab, run_module):
    yield
    uninstall(run_module, "h1")
    lab.exec("h1", "rm", "-f", *OWN.values())


def plans(run):
    return [line["summary"] for _host, result in run.results("_web_console") for line in result["plan"]]


def files(lab):
    found = lab.exec("h1", "find", "/etc", "/usr/local", "-path", "*kvmops-console*", "!", "-type", "d")
    return found.split()


def new_certificate(lab):
    certificate, key = OWN.values()
    request = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=h1 -out {certificate} -keyout {key}"
    return lab.exec("h1", "sh", "-c", f"{request} && {FINGERPRINT} -in {certificate}")


def served_certificate(lab, port=6080):
    return lab.exec("h2", "sh", "-c", f"openssl s_client -connect h1:{port} </dev/null | {FINGERPRINT}")


def test_site_has_no_task_of_the_role_unless_it_is_enabled():
    run = run_command(f"{INSTALL} --limit h1", {})
    assert (run.code, "web_console" in run.output) == (0, False)


def test_install_renew_and_remove(lab, run_module):
    checked = install("h1", "--check", "--diff")
    assert files(lab) == []
    assert plans(install("h1")) == plans(checked)
    assert "PRIVATE KEY" not in checked.output
    assert install("h1").changed == {"h1": 0}

    first = served_certificate(lab)
    install("h1", kvm_certificate_days=400, kvm_renew_days=380)
    assert served_certificate(lab) != first

    install("h1", kvm_web_console=False)
    assert (files(lab), request(lab, "h2", "/")[0]) == ([], 0)
    assert "kvmops_console" not in lab.exec("h1", "nft", "list", "tables")
    assert not assert_success(run_module("h1", "_web_console", name="h1", state="absent"))["changed"]


def test_own_certificate_port_and_clients(lab):
    first = new_certificate(lab)
    install("h1", **OWN)
    assert served_certificate(lab) == first

    variables = {**OWN, "kvm_console_port": 443, "kvm_management_addresses": ["10.77.0.12"]}
    install("h1", **variables)
    assert [request(lab, client, "/", address="h1:443")[0] for client in ("h2", "h3")] == [200, 0]
    assert request(lab, "h2", "/")[0] == 0

    renewed = new_certificate(lab)
    install("h1", **variables)
    assert served_certificate(lab, 443) == renewed != first


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({"kvm_console_port": 22, "kvm_console_clients": ["10.77.0.0/24"]}, "port 22 is in use"),
        ({"kvm_console_clients": ["office"]}, "write addresses like"),
        ({"kvm_web_console": "maybe"}, "kvm_web_console"),
    ],
)
def test_bad_settings_change_nothing(lab, variables, message):
    assert message in install("h1", code=2, **variables).failures()[0]
    assert files(lab) == []


@pytest.mark.parametrize(
    ("path", "message"), [("/root/t-missing", "cannot be read"), ("/etc/hostname", "are not a PEM certificate")]
)
def test_bad_certificate_changes_nothing(lab, run_module, path, message):
    result = run_module("h1", "_web_console", name="h1", state="present", certificate=path, key=path)
    assert (result["failed"], files(lab)) == (True, [])
    assert message in result["msg"]
