# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_console. It adds the commands for the control node, and saves the files there."""

from __future__ import annotations

import base64
import hashlib
import os
from typing import Any

from ..module_utils._core.errors import KvmError, ValidationError
from ..plugin_utils._actions.atomic_download import AtomicDownload
from ..plugin_utils._actions.module_action import ModuleAction, Result
from ..plugin_utils._jobs.console.access import Route, access_to, lines_of, ssh_arguments


class ActionModule(ModuleAction):
    # Ansible would store the links in a file on the host.
    _supports_async = False

    def execute(self, task_vars: Any) -> Result:
        """Run the module, and complete each of its consoles."""
        result = super().execute(task_vars)
        if "consoles" not in result:
            return result
        route = self._route(result.pop("_uri"))
        images = [console.pop("_png", "") for console in result["consoles"]]
        result["consoles"] = [{**console, **access_to(console, route)} for console in result["consoles"]]
        try:
            for console, image in zip(result["consoles"], images) if self._task.args.get("dest") else ():
                self._save(result, console, "viewer_file", "vv", console.get("viewer", "").encode())
                self._save(result, console, "screenshot", "png", base64.b64decode(image))
        except KvmError as error:
            result.update(failed=True, msg=f"{result.get('msg', '')} {error}".strip())
        host = task_vars["inventory_hostname"]
        return {**result, "lines": [line for console in result["consoles"] for line in lines_of(console, host)]}

    def _route(self, uri: str) -> Route:
        """Return the settings of the connection as options of ssh."""
        connection, become = self._connection, bool(self._connection.become)
        if connection.transport.rpartition(".")[2] == "local":
            return Route(uri, become=become)

        def option(name: str) -> str:
            return str(connection.get_option(name) or "") if connection.has_option(name) else ""

        flags = {"-l": option("remote_user"), "-p": option("port"), "-i": option("private_key_file")}
        arguments = ssh_arguments(map(option, ("ssh_args", "ssh_common_args", "ssh_extra_args")))
        options = [*arguments, *(word for pair in flags.items() if pair[1] for word in pair)]
        return Route(uri, option("host") or self._play_context.remote_addr, options, become)

    def _save(self, result: Result, console: dict[str, Any], key: str, extension: str, content: bytes) -> None:
        """Write a file if its content differs, and add it to the console and to the changes."""
        if not content:
            return
        directory, name = self._loader.path_dwim(str(self._task.args["dest"])), console["name"]
        download = AtomicDownload(os.path.join(directory, f"{name.replace('/', '_')}.{extension}"))
        before, digest = download.existing_file().get("sha256"), hashlib.sha256(content).hexdigest()
        if before != digest:
            if not self._task.check_mode:
                _write(download, content)
            result["changed"] = True
            result["plan"].append({"name": name, "summary": f"write {download.path}", "when": "now"})
            if "diff" in result:
                result["diff"].append({"before": {download.path: before}, "after": {download.path: digest}})
        console[key] = download.path


def _write(download: AtomicDownload, content: bytes) -> None:
    try:
        os.makedirs(os.path.dirname(download.path), 0o700, exist_ok=True)
        download.write(content)
    except OSError as error:
        raise ValidationError(
            f"dest {download.path} cannot be written ({error.strerror}); correct dest, or its permissions."
        ) from error
