# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake of AWX 24.6.1: its REST API, the sync of an inventory, and jobs. It only has the rules on which we depend."""

from __future__ import annotations

import json
import subprocess
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

Object = dict[str, Any]
COLLECTIONS = "/runner/requirements_collections:~/.ansible/collections:/usr/share/ansible/collections"


class FakeAwx(HTTPServer):
    """Server on a free port of the loopback interface. The ID of an object is its index in `objects`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.prefix = "/api/"
        self.objects: list[Object] = [{}]
        self.imported: Object = {}
        self._create("organizations", {"name": "Default"})
        self._create("credential_types", {"name": "Machine"})

    def add_users(self, *names: str) -> None:
        for name in names:
            self._create("users", {"username": name})

    def add_inventory(self, variables: str = "") -> None:
        (organization,) = self.find("organizations")
        fields = {"name": "kvm", "organization": organization["id"], "variables": variables}
        inventory = self._create("inventories", fields)[1]
        self._create("inventory_sources", {"name": "kvm hosts and guests", "inventory": inventory["id"]})

    def sync(self, runner: Path, programs: Path) -> subprocess.CompletedProcess[str]:
        """Import the inventory from `runner`, which stands for /runner. `programs` is the directory of Ansible."""
        (inventory,), (source,) = self.find("inventories"), self.find("inventory_sources")
        environment = {
            **json.loads(source.get("source_vars", "{}")),
            # ansible-core 2.19 and newer ignore the plural.
            "ANSIBLE_COLLECTIONS_PATHS": COLLECTIONS,
            "ANSIBLE_INVENTORY_UNPARSED_FAILED": "True",
        }
        process = _run(runner, [programs / "ansible-inventory", "--list", "--export", "-i", "inventory"], environment)
        if process.returncode == 0:
            self.imported = json.loads(process.stdout)
            for group in self.imported.values():
                if not all(isinstance(name, str) for name in (*group.get("hosts", ()), *group.get("children", ()))):
                    raise TypeError("the name of a host or group is not a string")
            self.imported["_meta"].pop("profile", None)
            # Even with overwrite_vars, a sync removes no variable of the group all.
            variables = json.loads(inventory["variables"] or "{}") | self.imported["all"].pop("vars", {})
            inventory["variables"] = json.dumps(variables)
        return process

    def job(self, runner: Path, programs: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run the program ansible with the imported inventory, which a job gets as a script."""
        (inventory,) = self.find("inventories")
        content = {**self.imported, "all": {**self.imported["all"], "vars": json.loads(inventory["variables"])}}
        script = runner / "hosts"
        script.write_text(f"#!/bin/sh\ncat <<'END'\n{json.dumps(content)}\nEND\n")
        script.chmod(0o700)
        return _run(runner, [programs / "ansible", "-i", script, *arguments], {})

    def holders(self, obj: Object, role: str, kind: str) -> list[Object]:
        """Return the users or the teams that have a role of an object."""
        numbers = self.objects[obj["summary_fields"]["object_roles"][f"{role}_role"]["id"]].get(kind, [])
        return [self.objects[number] for number in numbers if self.objects[number]]

    def find(self, endpoint: str, **fields: str) -> list[Object]:
        """Return the objects of an endpoint that have these values."""
        fields = {
            key.removeprefix("or__"): value for key, value in fields.items() if key not in ("page_size", "or__id")
        }
        if "organization__name" in fields:
            (organization,) = self.find("organizations", name=fields.pop("organization__name"))
            fields["organization"] = str(organization["id"])
        query = {"endpoint": endpoint.removeprefix("unified_"), **fields}
        return [obj for obj in self.objects if all(str(obj.get(key)) == value for key, value in query.items())]

    def respond(self, method: str, url: str, body: Object) -> tuple[int, Object]:
        """Return the status and the body of the response to a request."""
        parts = urlsplit(url)
        if not parts.path.startswith(f"{self.prefix}v2/"):
            return 404, {"detail": "Not found."}
        endpoint, *path = parts.path.removeprefix(f"{self.prefix}v2/").strip("/").split("/")
        if endpoint == "inventories" and body:
            body["kind"] = body.get("kind") or ""
        if not path and method == "GET":
            return 200, _page(self.find(endpoint, **dict(parse_qsl(parts.query))))
        if not path:
            return self._create(endpoint, body)
        obj = self.objects[int(path[0])]
        if method == "DELETE":
            obj.clear()
            return 204, {}
        if len(path) > 1:
            return self._related(obj, path[1], body)
        obj.update(body)
        return 200, _without_secrets(obj)

    def _create(self, endpoint: str, body: Object) -> tuple[int, Object]:
        # The projects have no files.
        if endpoint == "job_templates" and not self.objects[body["project"]].get("allow_override"):
            return 400, {"playbook": ["not a file of the project"]}
        url = f"/api/v2/{endpoint}/{len(self.objects)}/"
        identity = {"id": len(self.objects), "endpoint": endpoint, "type": endpoint[:-1], "url": url}
        status = {"related": {"survey_spec": f"{url}survey_spec/"}, "summary_fields": {}, "scm_revision": ""}
        defaults = {"kind": "", "variables": ""} if endpoint == "inventories" else {}
        self.objects.append({**defaults, **body, **identity, **status})
        created = self.objects[-1]
        if endpoint in ("teams", "job_templates", "workflow_job_templates"):
            role = "member_role" if endpoint == "teams" else "execute_role"
            created["summary_fields"]["object_roles"] = {role: self._create("roles", {})[1]}
        return 201, _without_secrets(created)

    def _related(self, obj: Object, name: str, body: Object) -> tuple[int, Object]:
        if (obj["type"], name) == ("team", "users"):
            return 200, _page(self.holders(obj, "member", "users"))
        if name == "survey_spec":
            obj.setdefault(name, {}).update(body)
            return 200, obj[name]
        if body.get("disassociate"):
            obj[name].remove(body["id"])
            return 204, {}
        if body:
            obj.setdefault(name, []).append(body["id"])
            return 204, {}
        return 200, _page([self.objects[number] for number in obj.get(name, []) if self.objects[number]])


def _run(runner: Path, command: list[str | Path], variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    """Run a command in the project, with the environment that AWX gives to all jobs."""
    environment = {name: value.replace("/runner", str(runner)) for name, value in variables.items()}
    environment |= {"ANSIBLE_HOST_KEY_CHECKING": "False", "HOME": str(runner), "PATH": "/bin", "LC_ALL": "C.UTF-8"}
    return subprocess.run(
        command, cwd=runner / "project", env=environment, input="", capture_output=True, text=True, check=False
    )


def _page(objects: list[Object]) -> Object:
    return {"count": len(objects), "next": None, "results": [_without_secrets(obj) for obj in objects]}


def _without_secrets(obj: Object) -> Object:
    return {**obj, "inputs": dict.fromkeys(obj["inputs"], "$encrypted$")} if obj["type"] == "credential" else obj


class _Handler(BaseHTTPRequestHandler):
    server: FakeAwx

    def _respond(self) -> None:
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = self.server.respond(self.command, self.path, json.loads(request or "{}"))
        self.send_response_only(status)
        self.end_headers()
        if body:
            self.wfile.write(json.dumps(body).replace("/api/", self.server.prefix).encode())

    do_GET = do_POST = do_PATCH = do_DELETE = _respond
