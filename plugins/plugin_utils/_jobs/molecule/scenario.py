# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks molecule_create and molecule_destroy as Molecule runs them.

Each runs itself again with the inventory of the hosts. If that were a part of the inventory of Molecule, a play for
`all` would apply the role under test to the hosts.
"""

from __future__ import annotations

import getpass
import json
import os
import shlex
import shutil
import socket
import subprocess
import time
from collections.abc import Collection
from pathlib import Path
from typing import Any

import yaml

from ....module_utils._core.errors import KvmError, ValidationError
from ....module_utils._core.facts import Facts
from ..._engine.plan import Report
from ..._engine.store import new_directory
from ..._inventory.ssh_jump import control_path
from ..._variables.declarations import ROOT
from .instances import USER, read_instances, run_id

_FORMAT = 1
_LOCAL = ROOT / "playbooks" / "files" / "molecule" / "local.yml"
# Each instance has a new host key.
_SSH = ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "IdentitiesOnly=yes"]
# Guests of different hosts can have the same address.
_SSH += ["-o", "ControlPath=none"]
_WAIT = "sudo -n cloud-init status --wait || cloud-init status --wait; true"
# The exit codes of ansible-playbook if no task has failed, without and with unreachable hosts.
_COMPLETE = (0, 4)


class _NoHostError(KvmError):
    """The playbook has reached no host."""


class Scenario:
    """The scenario that the environment names. Its run is recorded in the temporary directory of Molecule."""

    def __init__(self) -> None:
        self._temporary = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])
        self._directory = self._temporary / "kvmops"
        self._key = self._directory / "id_ed25519"
        self._record = self._directory / "run.json"
        self._inventory = Path(os.environ["MOLECULE_INVENTORY_FILE"]).with_name("kvmops.json")
        self._instance_config = Path(os.environ["MOLECULE_INSTANCE_CONFIG"])
        self.lines: list[str] = []
        self.warnings: list[str] = []

    def create(self, hosts: Collection[str]) -> bool:
        """Create the platforms that are among the `hosts` of Molecule, and return whether anything has changed."""
        platforms = yaml.safe_load(Path(os.environ["MOLECULE_FILE"]).read_bytes()).get("platforms") or []
        instances = read_instances([entry for entry in platforms if str(entry["name"]) in hosts])
        earlier = self._read_run()
        run = earlier or self._begin_run()
        variables = {
            "kvm_molecule_instances": yaml.safe_dump(instances),
            "kvm_molecule_public_key": run["key"],
            "kvm_molecule_scenario": f"{getpass.getuser()}@{socket.gethostname()}:{run['scenario']}",
        }
        try:
            result = self._play("molecule_create", run, variables)
        except _NoHostError:
            # Nothing was created, and the next attempt may have another inventory.
            if not earlier:
                shutil.rmtree(self._directory)
            raise
        found = result["data"].get("molecule_instances", {})
        logins = [self._login(instance, found.get(str(instance["name"]), {})) for instance in instances]
        self._instance_config.write_text(json.dumps(logins), encoding="utf-8")
        inventory = {login["instance"]: _host_variables(login) for login in logins}
        self._inventory.write_text(json.dumps({"all": {"hosts": inventory}}), encoding="utf-8")
        for instance, login in zip(instances, logins):
            _wait(login, int(instance.get("timeout") or 600))
        return _has_changed(result)

    def destroy(self) -> bool:
        """Delete the instances of the run, if there is one, and return whether anything has changed."""
        run = self._read_run()
        if run is None:
            return False
        result = self._play("molecule_destroy", run, {"kvm_molecule_run": run_id(run["key"])})
        logins = json.loads(self._instance_config.read_bytes()) if self._instance_config.exists() else []
        for host in (login["host"] for login in logins):
            if result["hosts"].get(host, {}).get("unreachable"):
                raise KvmError(
                    f"{host} did not answer, and still has instances; run `molecule destroy` again when it does. To "
                    "go on without that, run `molecule reset`, and later the playbook molecule_destroy."
                )
        self._inventory.unlink(missing_ok=True)
        self._instance_config.unlink(missing_ok=True)
        shutil.rmtree(self._directory)
        return _has_changed(result)

    def _read_run(self) -> Facts | None:
        if not self._record.exists():
            return None
        run: Facts = json.loads(self._record.read_bytes())
        if run["format"] > _FORMAT:
            raise ValidationError(f"{self._record} is from a newer version of the collection; update it.")
        # Molecule only uses the last part of the path of a project for the name of its temporary directory.
        if run["scenario"] != os.environ["MOLECULE_SCENARIO_DIRECTORY"] and Path(run["scenario"]).exists():
            raise ValidationError(
                f"{self._temporary} has the instances of {run['scenario']}; destroy them there, or set "
                "MOLECULE_EPHEMERAL_DIRECTORY to another directory."
            )
        return run

    def _begin_run(self) -> Facts:
        """Record the key and the hosts before any VM exists, so that `destroy` finds them after a killed run."""
        inventory = Path(os.environ.get("KVMOPS_INVENTORY") or _LOCAL).expanduser()
        inventory = Path(os.environ["MOLECULE_PROJECT_DIRECTORY"], inventory)
        if not inventory.exists():
            raise ValidationError(
                f"KVMOPS_INVENTORY: {inventory} does not exist; set it to the inventory of the hosts."
            )
        self._directory.mkdir(mode=0o700, exist_ok=True)
        self._key.unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", USER, "-f", self._key], check=True)
        run = {
            "format": _FORMAT,
            "scenario": os.environ["MOLECULE_SCENARIO_DIRECTORY"],
            "inventory": str(inventory),
            "limit": os.environ.get("KVMOPS_LIMIT", ""),
            "key": self._key.with_suffix(".pub").read_text(encoding="utf-8").strip(),
        }
        partial = self._record.with_suffix(".new")
        partial.write_text(json.dumps(run), encoding="utf-8")
        partial.replace(self._record)
        return run

    def _play(self, playbook: str, run: Facts, variables: dict[str, str]) -> Facts:
        """Run a playbook on the hosts, and return the document of the callback `summary`. Dead hosts are no error."""
        file = Path(new_directory(), "variables.yml")
        # With the tag on a text itself, ansible-core 2.21 would read an ID of digits as a number.
        file.write_text(f"!unsafe {json.dumps(variables, ensure_ascii=False)}", encoding="utf-8")
        command = ["ansible-playbook", f"kvmops.datacenter.{playbook}", "-i", run["inventory"], "-e", f"@{file}"]
        limit = run["limit"] or os.environ.get("KVMOPS_LIMIT")
        command += ["--limit", limit] if limit else []
        environment = {**os.environ, "ANSIBLE_STDOUT_CALLBACK": "kvmops.datacenter.summary", "KVMOPS_JSON": "true"}
        environment.update(MOLECULE_FILE="", ANSIBLE_FORCE_COLOR="false", ANSIBLE_VERBOSITY="0")
        process = subprocess.run(command, env=environment, input="", capture_output=True, text=True, check=False)
        try:
            # Other callbacks can print their lines before and after it.
            result: Facts = json.JSONDecoder().raw_decode(process.stdout[f"\n{process.stdout}".index("\n{\n") :])[0]
        except ValueError:
            # A playbook that was killed may have created VMs.
            kind = _NoHostError if process.returncode == 1 else KvmError
            raise kind(f"{shlex.join(command[:4])} has failed: {process.stderr.strip()}") from None
        errors = [": ".join(filter(None, (error["host"], error["message"]))) for error in result["errors"]]
        counts = result["hosts"].values()
        if process.returncode not in _COMPLETE or any(host["failures"] for host in counts):
            raise KvmError("\n".join(errors) or process.stderr.strip())
        if all(host["unreachable"] for host in counts):
            raise _NoHostError("\n".join([f"{run['inventory']}: no host of kvm_hosts has answered.", *errors]))
        # ansible-core 2.18 wraps them.
        warnings = [" ".join(text.split()) for text in process.stderr.split("[WARNING]: ")[1:]]
        self.lines += result["messages"]
        self.warnings += [*errors, *warnings]
        return result

    def _login(self, instance: Facts, vm: Facts) -> dict[str, Any]:
        """Return the entry of an instance for the default driver of Molecule. Its `login` can use all keys."""
        if not vm.get("address"):
            raise Report([f"Instance '{instance['name']}' has no address; check its NICs and its host.", *self.lines])
        user = str(instance.get("user") or USER)
        arguments = [*_SSH, *shlex.split(vm["jump"]), "-i", str(self._key), "-l", user, vm["address"]]
        login = {"instance": str(instance["name"]), "user": user, "port": 22, "identity_file": str(self._key)}
        return {**vm, **login, "ssh_arguments": shlex.join(arguments)}


def _has_changed(result: Facts) -> bool:
    return any(host["changed"] for host in result["hosts"].values())


def _host_variables(login: Facts) -> dict[str, str]:
    """Return what the inventory of Molecule has no place for."""
    variables = {f"ansible_{program}_extra_args": login["jump"] for program in ("ssh", "sftp", "scp") if login["jump"]}
    return {**variables, "ansible_control_path": control_path(login["vm"])}


def _wait(login: Facts, seconds: int) -> None:
    """Wait until the key is accepted, and cloud-init has ended, which would hold the lock of the package manager."""
    options = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "LogLevel=ERROR"]
    command = ["ssh", *options, *shlex.split(login["ssh_arguments"]), _WAIT]
    deadline, problem = time.monotonic() + seconds, "cloud-init has not ended"
    while (left := deadline - time.monotonic()) > 0:
        try:
            process = subprocess.run(command, input="", capture_output=True, text=True, timeout=left, check=False)
        except subprocess.TimeoutExpired:
            break
        if process.returncode == 0:
            return
        problem = " ".join(process.stderr.split())
        time.sleep(1)
    raise KvmError(
        f"Instance '{login['instance']}' on {login['host']} was not ready for {login['user']} after {seconds} s "
        f"({problem}); check that its template has cloud-init and an SSH server, or raise its 'timeout'."
    )
