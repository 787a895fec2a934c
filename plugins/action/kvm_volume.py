# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_volume. It transfers files between control node and host if their content differs."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils._core.errors import KvmError
from ..module_utils._storage.image.image_ref import ImageRef
from ..module_utils._storage.volume.spec import read_image
from ..plugin_utils._actions.atomic_download import AtomicDownload
from ..plugin_utils._actions.transfer import TransferAction
from ..plugin_utils._actions.transfer_progress import file_size, report_progress


class ActionModule(TransferAction):
    _module = "kvmops.datacenter.kvm_volume"
    _list_option = "volumes"

    def _label(self, options: dict[str, Any]) -> str:
        return f"Volume '{options.get('pool')}/{options.get('name')}'"

    def _local_image(self, options: dict[str, Any]) -> ImageRef | None:
        remote = boolean(options.get("remote_src", False), strict=False)
        if not options.get("src") or options.get("dest") or remote or options.get("state") == "absent":
            return None
        file = self._find_src(options, "copy the file to the host and set remote_src: true, or remove async")
        return read_image(options, file, "src")

    def _run_with_files(
        self, arguments: dict[str, Any], objects: Sequence[dict[str, Any]], task_vars: Any
    ) -> dict[str, Any]:
        """Run the module, which copies volumes to files if they differ from the local files, and fetch these files."""
        downloads = {}
        writers: dict[str, str] = {}
        for index, options in enumerate(objects):
            if options.get("dest") and options.get("state") != "absent":
                with self._named_errors(options):
                    self._check_not_async("dest", "remove async")
                    dest = str(options["dest"])
                    # path_dwim removes the slash that marks a directory.
                    path = self._loader.path_dwim(dest) + ("/" if dest.endswith(("/", "/.")) else "")
                    download = AtomicDownload.to(path, str(options.get("name")))
                    download.reserve(writers, self._label(options))
                    local = {**download.existing_file(), "path": self._transit_path(index)}
                options.update(dest=download.path, _local=local)
                downloads[local["path"]] = options, download
        result = super()._run_with_files(arguments, objects, task_vars)
        for path, staged in result.pop("_staged", {}).items():
            options, download = downloads[path]
            try:
                with self._named_errors(options):
                    self._fetch(path, download, staged, task_vars)
            except KvmError as error:
                # The file is unchanged, but other volumes may have changed.
                changed = result["changed"] and len(objects) > 1
                result.update(failed=True, changed=changed, msg=f"{result.get('msg', '')} {error}".strip())
        return {**result, "dest": arguments["dest"]} if arguments.get("dest") and not result.get("failed") else result

    def _fetch(self, path: str, download: AtomicDownload, staged: dict[str, Any], task_vars: Any) -> None:
        report = self._progress_display(download.path, task_vars)
        with download.partial_file() as partial_path:
            with report_progress(partial(file_size, partial_path), int(staged["size"]), report):
                self._connection.fetch_file(path, partial_path)
            download.commit(str(staged["sha256"]))
