# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/single-host.md on a bare host, which runs Ansible itself, as a user with sudo and without SSH host keys.

The lab has no internet. A catalog therefore replaces the cloud image with the tiny guest on the web server of the lab.
"""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import sysconfig
from importlib import metadata
from pathlib import Path

from packaging.requirements import Requirement

from tests.integration.playbooks.running import ROOT
from tests.integration.support.scenarios import write_role
from tests.onboarding import programs
from tests.onboarding.support import bare_lab, shell
from tools.bootstrap import OLDEST_VENV
from tools.pages import commands

HOST, HOME, CHECKOUT = "h1", "/home/anna", "/opt/checkout"
PREPARE = """useradd --create-home anna; echo anna:sesame | chpasswd; echo 'anna ALL=(root) ALL' > /etc/sudoers.d/anna
for name in playbook galaxy config; do
    printf '#!/bin/sh\\nPYTHONPATH=/opt/ansible exec python3 -m ansible %s "$@"\\n' $name > /usr/local/bin/ansible-$name
    chmod +x /usr/local/bin/ansible-$name
done
printf '#!/bin/sh\\nPYTHONPATH=/opt/ansible:/opt/molecule exec python3 -m molecule "$@"\\n' > /usr/local/bin/molecule
printf '#!/bin/sh\\nPYTHONPATH=/opt/ansible exec python3 -m ansible adhoc "$@"\\n' > /usr/local/bin/ansible
chmod +x /usr/local/bin/*
mkdir /opt/catalog
echo 'debian13: {url: "http://10.77.0.1:3142/guests/tiny.qcow2", os: debian13}' > /opt/catalog/a.yml
mv /etc/ssh/ssh_host_* /root"""
FOR_THE_LAB = {"kvm_allow_emulation": True, "kvm_image_catalog": ["/opt/catalog"]}


def run(command: str, code: int = 0) -> str:
    """Run a command as the user, and type the password."""
    script = command.replace("PATH_OF_THE_CHECKOUT", CHECKOUT)
    login = [ROOT / "tests/lab/lab", "exec", HOST, "setsid", "--wait", "runuser", "--login", "anna", "-c", script]
    done = subprocess.run(login, input="sesame\n", capture_output=True, text=True, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return " ".join(f"{done.stdout} {done.stderr}".split())


def files_of(package: str) -> set[str]:
    """Return the entries in site-packages of a package and its dependencies, except for Ansible."""
    found = {file.parts[0] for file in metadata.files(package)} - {"..", "__pycache__"}
    for needed in map(Requirement, metadata.requires(package) or ()):
        if needed.name != "ansible-core" and (needed.marker is None or needed.marker.evaluate({"extra": ""})):
            found |= files_of(needed.name)
    return found


def run_molecule(lab, directory: Path) -> None:
    """The tiny guest has neither Python nor sudo, so the scenario writes the file of the role as root."""
    programs.copy(lab, HOST, Path(sysconfig.get_path("purelib")), sorted(files_of("molecule")), "/opt/molecule")
    role = write_role(directory / "motd", {"user": "root", "memory": "128MiB"})
    play = {"hosts": "all", "gather_facts": False}
    task = {"raw": "echo Welcome to web > /etc/motd", "changed_when": False}
    (role / "molecule/default/converge.yml").write_text(json.dumps([{**play, "tasks": [task]}]))
    programs.copy(lab, HOST, directory, ["motd"], HOME)
    shell(lab, HOST, f"chown -R anna {HOME}/motd")
    on_this_machine, _, _, _ = commands("molecule.md")
    output = run(f"cd motd; echo sesame > password; ANSIBLE_BECOME_PASSWORD_FILE=$PWD/password {on_this_machine}")
    assert re.search(r"web web-\w+ localhost 192\.168\.122\.", output)
    assert shell(lab, HOST, "virsh list --all --name").split() == ["vm01"]


def test_one_command_from_a_bare_machine_to_a_login(tmp_path: Path) -> None:
    lab = bare_lab(1)
    (packages,) = OLDEST_VENV.glob("lib/*/site-packages")
    libraries = ["ansible", "jinja2", "markupsafe", "packaging", "resolvelib", "yaml"]
    records = [path.name for path in packages.glob("*.dist-info")]
    programs.copy(lab, HOST, packages, [*libraries, *records], "/opt/ansible")
    content = ["README.md", "LICENSE", "galaxy.yml", "inventories", "meta", "playbooks", "plugins", "roles"]
    programs.copy(lab, HOST, ROOT, content, CHECKOUT)
    shell(lab, HOST, PREPARE)
    install, copy, site, login = commands("single-host.md")
    site += f" -e {shlex.quote(json.dumps(FOR_THE_LAB))}"
    run(install)
    run(copy)
    assert "create one with ssh-keygen" in run(site, 2)
    run(f"ssh-keygen -t ed25519 -N '' -f {HOME}/.ssh/id_ed25519")
    assert "libvirt-daemon-system" in run(f"{site} --check")
    assert "libvirt" not in run("dpkg-query --show")
    (address,) = re.findall(r"vm01: define VM .*; on localhost at (192\.168\.122\.\d+)", run(site))
    inside = run(f"{login.replace('ADDRESS', address)} -o StrictHostKeyChecking=no 'echo $(whoami) on $(hostname)'")
    assert "admin on vm01" in inside
    assert "changed=0" in run(site)
    assert not re.search(r":(16514|9100|9177)\b", run("ss -ltn"))
    run_molecule(lab, tmp_path)
