# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of docs/awx.md. The playbook uses the real collection awx.awx, but a fake of the API, and no AWX."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import threading
from collections.abc import Iterator
from pathlib import Path

import jsonschema
import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import inventory_options

from tests.integration.support.job_templates import JOB_TEMPLATES, survey_variables
from tests.unit.awx.fake_awx import FakeAwx
from tools.bootstrap import OLDEST_VENV
from tools.link import ROOT, link_collection
from tools.pages import commands

PAGE = (ROOT / "docs" / "awx.md").read_text()
BUILD, CREATE, SETUP, EXPORT = commands("awx.md")
SUPPORT = ROOT / "tests" / "integration" / "support"
KEY = "text instead of a private key\n"
# Two clusters without desktop pools.
HOSTS = {
    "h1": {"kvm_vms": [{"name": "web"}, {"name": "db", "state": "stopped"}], "kvm_templates": [{"name": "debian"}]},
    "h2": {"kvm_vms": [{"name": "mail"}, {"name": "old", "state": "absent"}], "kvm_templates": [{"name": "debian"}]},
}
NEWEST, OLDEST = Path(sys.executable).parent, OLDEST_VENV / "bin"
GUEST = "<domain type='test'><name>{}</name><title>{}</title><memory>1024</memory><os><type>hvm</type></os></domain>"
# Values that awx_setup must leave as a sync has stored them.
STORED = {
    "text": "{{ missing }} \N{PENGUIN}",
    "raw": {"__ansible_unsafe": "{{ 1 }}"},
    "secret": {"__ansible_vault": "1"},
}


def run(command: str, directory: Path, code: int = 0, **variables: str) -> str:
    """Run a command in a directory, which is also the home directory, and return its output."""
    program, *arguments = (word.replace("PATH_OF_THE_CHECKOUT", str(ROOT)) for word in command.split())
    process = subprocess.run(
        [Path(sys.executable).parent / program, *arguments],
        cwd=directory,
        env={**os.environ, "HOME": str(directory), "ANSIBLE_PIPELINING": "1", **variables},
        input="",
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == code, process.stdout + process.stderr
    return process.stdout


def set_up(
    awx: FakeAwx, home: Path, programs: str = "", options: str = "", patch: bool = True, **variables: str
) -> str:
    """Run the playbook. As on the lab hosts, the archives and the bytecode of modules are only created once."""
    cache = (SUPPORT / "usercustomize.py").read_text()
    (home / "sitecustomize.py").write_text(f"{cache}FOLDER = '{home}/bytecode'\n")
    return run(
        f"{programs}{SETUP} -vvv {options}",
        home,
        CONTROLLER_HOST=f"http://127.0.0.1:{awx.server_port}",
        CONTROLLER_OAUTH_TOKEN="fake-token",
        no_proxy="127.0.0.1",
        # Otherwise, each request loads all CA certificates, even without TLS.
        CONTROLLER_VERIFY_SSL="false",
        SSL_CERT_FILE=os.devnull,
        ANSIBLE_CALLBACK_PLUGINS=str(SUPPORT / "callback"),
        ANSIBLE_CALLBACKS_ENABLED="kvm_preload" if patch else "default",
        KVM_ARCHIVES=str(home / "archives"),
        PYTHONPATH=str(home),
        **variables,
    )


@pytest.fixture
def awx() -> Iterator[FakeAwx]:
    with FakeAwx() as server:
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.fixture
def home(tmp_path: Path) -> Path:
    """Directory with an SSH key, and with the files of a job in `runner`: the inventory and the collection."""
    inventory = tmp_path / "runner" / "project" / "inventory"
    (inventory / "group_vars").mkdir(parents=True)
    (tmp_path / "INVENTORY").symlink_to(inventory)
    (tmp_path / "runner" / "requirements_collections").symlink_to(link_collection())
    variables = yaml.safe_load(PAGE.split("```yaml\n")[1].partition("```")[0])
    (inventory / "group_vars" / "all.yml").write_text(yaml.safe_dump(variables | dict.fromkeys(STORED, "")))
    (inventory / "hosts.yml").write_text(
        yaml.safe_dump({"all": {"vars": {"inline": 1}}, "kvm_hosts": {"hosts": HOSTS}})
    )
    guests = "".join(GUEST.format(name, "{{ 6 * 7 }}") for name in ("web", "{{6+36}}"))
    (tmp_path / "node.xml").write_text(f"<node>{guests}</node>")
    plugin = {"plugin": "kvmops.datacenter.kvm", "hypervisors": [{"name": "h1", "uri": f"test://{tmp_path}/node.xml"}]}
    groups = {"keyed_groups": [{"key": "kvm_title", "parent_group": "{{ kvm_state }}"}]}
    (inventory / "vms.kvm.yml").write_text(yaml.safe_dump(plugin | groups))
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh" / "id_awx").write_text(KEY)
    return tmp_path


def test_every_playbook_has_a_job_template() -> None:
    assert set(JOB_TEMPLATES) == {file.stem for file in ROOT.glob("playbooks/*.yml")} - {
        "awx_setup",
        "self_service_setup",
    }


def test_surveys_set_variables_of_the_playbooks() -> None:
    asked = {variable for template in JOB_TEMPLATES.values() for variable in template["survey"]}
    assert asked - set(inventory_options()) == set()


def test_jobs_of_workflow_and_schedules_need_no_answers_and_use_the_inventory() -> None:
    names = ("provision", "wait", "configure", "site", "assign")
    assert {key for name in names for key in survey_variables(name, {})} == {"kvm_allow_reboot", "kvm_assign_number"}


def test_setup_requires_the_key(home: Path) -> None:
    assert "a readable kvm_awx_ssh_key_file" in run(f"{SETUP} -e kvm_awx_ssh_key_file=missing", home, code=2)


def test_setup_creates_all_objects(awx: FakeAwx, home: Path) -> None:
    """Runs are slow, so this one also covers the API of Automation Platform and the oldest ansible-core."""
    awx.prefix = "/api/controller/"
    awx.add_inventory(json.dumps({**STORED, "inline": 1, "kvm_purge": True, "ansible_python_interpreter": "python2"}))
    prefix = dict([EXPORT.removeprefix("export ").split("=")])
    # The collection awx.awx is not in the environment of the oldest ansible-core.
    collections = os.pathsep.join([os.environ["ANSIBLE_COLLECTIONS_PATH"], sysconfig.get_path("purelib")])
    assert KEY.strip() not in set_up(awx, home, f"{OLDEST_VENV}/bin/", ANSIBLE_COLLECTIONS_PATH=collections, **prefix)
    assert_job_templates(awx)
    assert_choices(awx)
    assert_inventory_source(awx)
    assert_workflow_and_schedules(awx)
    assert_removed_variables(awx)
    assert_sync(awx, home)
    assert_host_keys(awx, home)


def assert_job_templates(awx: FakeAwx) -> None:
    schema = yaml.safe_load(Path(__file__).with_name("survey_schema.yml").read_text())
    (credential,) = awx.find("credentials", name="kvm machine")
    for name, data in JOB_TEMPLATES.items():
        (template,) = awx.find("job_templates", playbook=f"kvmops.datacenter.{name}", survey_enabled="True")
        assert template["credentials"] == [credential["id"]]
        assert template["ask_limit_on_launch"] is not data.get("delegated", False)
        jsonschema.validate(template["survey_spec"], schema)
        assert [question["variable"] for question in template["survey_spec"]["spec"]] == list(data["survey"])


def assert_choices(awx: FakeAwx) -> None:
    specs = [template["survey_spec"]["spec"] for template in awx.find("job_templates")]
    questions = {question["variable"]: question for spec in specs for question in spec}
    assert questions["kvm_retire_host"]["choices"] == ["h1", "h2"]
    assert questions["kvm_migrate_vms"]["choices"] == ["db", "mail", "web"]
    assert questions["kvm_only_templates"]["choices"] == ["debian"]
    assert questions["kvm_assign_pool"]["type"] == "text"


def assert_inventory_source(awx: FakeAwx) -> None:
    (source,) = awx.find("inventory_sources", source="scm", source_path="inventory", update_on_launch="True")
    credential = awx.objects[source["credential"]]
    assert credential["inputs"] == {"ssh_key_data": KEY}
    assert awx.objects[credential["credential_type"]]["injectors"] == {
        "file": {"template": "{{ ssh_key_data }}"},
        "env": {"KVM_INVENTORY_KEY_FILE": "{{ tower.filename }}"},
    }


def assert_workflow_and_schedules(awx: FakeAwx) -> None:
    nodes, schedules = awx.find("workflow_job_template_nodes"), awx.find("schedules")
    jobs = {obj["id"]: awx.objects[obj["unified_job_template"]]["name"] for obj in nodes + schedules}
    links = [(jobs[node["id"]], jobs[after]) for node in nodes for after in node.get("success_nodes", [])]
    assert links == [("kvm provision", "kvm wait"), ("kvm wait", "kvm configure")]
    scheduled = {jobs[obj["id"]]: (obj.get("job_type", "run"), obj.get("enabled", True)) for obj in schedules}
    assert scheduled == {"kvm site": ("check", True), "kvm assign": ("run", False)}


def assert_removed_variables(awx: FakeAwx) -> None:
    (inventory,) = awx.find("inventories")
    variables = json.loads(inventory["variables"])
    assert not {"kvm_purge", "ansible_python_interpreter"} & set(variables)
    assert {name: variables[name] for name in (*STORED, "inline")} == {**STORED, "inline": 1}


def assert_sync(awx: FakeAwx, home: Path) -> None:
    process = awx.sync(home / "runner", NEWEST)
    assert "web" in awx.imported.get("kvm_guests", {}).get("hosts", ()), process.stderr
    (home / "runner" / "requirements_collections").unlink()
    assert awx.sync(home / "runner", NEWEST).returncode != 0


def assert_host_keys(awx: FakeAwx, home: Path) -> None:
    """A script stands for ssh, which uses the first value of an option, and whose default is to ask."""
    ssh = home / "ssh"
    ssh.write_text('#!/bin/sh\necho "$*" >> "$0.log"\nexit 255\n')
    ssh.chmod(0o700)
    awx.job(home / "runner", NEWEST, "h1,web", "-m", "raw", "-a", "true", "-e", f"ansible_ssh_executable={ssh}")
    calls = re.findall(r"StrictHostKeyChecking=(\w+).* (h1|address-unknown)", (home / "ssh.log").read_text())
    assert sorted(calls) == [("no", "address-unknown"), ("yes", "h1")]


@pytest.mark.parametrize("programs", [OLDEST, NEWEST], ids=["oldest", "newest"])
def test_jobs_get_the_guests_and_do_not_template_their_text(awx: FakeAwx, home: Path, programs: Path) -> None:
    (home / "runner" / ".ansible").mkdir()
    (home / "runner" / "requirements_collections").rename(home / "runner" / ".ansible" / "collections")
    awx.add_inventory()
    awx.sync(home / "runner", programs)
    message = "msg='{{ inventory_hostname }} {{ kvm_name }} {{ kvm_title }}'"
    output = awx.job(home / "runner", programs, "kvm_guests", "-m", "debug", "-a", message).stdout
    assert sorted(re.findall(r'"msg": "(.*)"', output)) == ["_{6+36}} {{6+36}} {{ 6 * 7 }}", "web web {{ 6 * 7 }}"]


def test_execution_environment_has_the_packages_of_a_control_node(tmp_path: Path) -> None:
    shutil.copy(ROOT / "docs" / "examples" / "execution-environment.yml", tmp_path)
    (tmp_path / "known_hosts").touch()
    run(BUILD, tmp_path)
    run(CREATE, tmp_path)
    # The build of the image runs the same steps.
    context = tmp_path / "context" / "_build"
    run("ansible-galaxy collection install --force --offline -r requirements.yml -p installed", context)
    run("python scripts/introspect.py introspect --write-pip=pip --write-bindep=bindep installed", context)
    libraries = re.findall(r"^[\w-]+", (context / "pip").read_text(), re.MULTILINE)
    assert libraries == ["libvirt-python", "lxml", "pillow", "plotly"]
    packages = re.findall(r"^(\S+) \[(?!compile).*platform:rpm", (context / "bindep").read_text(), re.MULTILINE)
    assert packages == ["libvirt-libs", "openssh-clients", "openssl"]
