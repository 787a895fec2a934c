# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake of the REST API of AWX. It stores objects, and has only the few rules of AWX on which awx_setup depends."""

from __future__ import annotations

import json
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

Object = dict[str, Any]


class FakeAwx(HTTPServer):
    """Server on a free port of the loopback interface. The ID of an object is its index in `objects`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.prefix = "/api/"
        self.objects: list[Object] = [{}]
        self._create("organizations", {"name": "Default"})
        self._create("credential_types", {"name": "Machine"})

    def add_users(self, *names: str) -> None:
        for name in names:
            self._create("users", {"username": name})

    def holders(self, obj: Object, role: str, kind: str) -> list[Object]:
        """Return the users or the teams that have a role of an object."""
        numbers = self.objects[obj["summary_fields"]["object_roles"][f"{role}_role"]["id"]].get(kind, [])
        return [self.objects[number] for number in numbers if self.objects[number]]

    def find(self, endpoint: str, **fields: str) -> list[Object]:
        """Return the objects of an endpoint that have these values."""
        fields = {
            key.removeprefix("or__"): value for key, value in fields.items() if key not in ("page_size", "or__id")
        }
        query = {"endpoint": endpoint.removeprefix("unified_"), **fields}
        return [obj for obj in self.objects if all(str(obj.get(key)) == value for key, value in query.items())]

    def respond(self, method: str, url: str, body: Object) -> tuple[int, Object]:
        """Return the status and the body of the response to a request."""
        parts = urlsplit(url)
        if not parts.path.startswith(f"{self.prefix}v2/"):
            return 404, {"detail": "Not found."}
        endpoint, *path = parts.path.removeprefix(f"{self.prefix}v2/").strip("/").split("/")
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
        self.objects.append({**body, **identity, **status})
        created = self.objects[-1]
        for role in {"teams": ["member_role"], "job_templates": ["execute_role"]}.get(endpoint, ()):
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
