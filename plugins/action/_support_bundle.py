# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _support_bundle. The files of the hosts go to a directory that Ansible deletes, not into results."""

from __future__ import annotations

import json
import os
import tempfile
import time
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError, ValidationError
from ..plugin_utils._actions.module_action import Result
from ..plugin_utils._engine import store
from ..plugin_utils._engine.play import Play
from ..plugin_utils._engine.results import failure
from ..plugin_utils._jobs import support_bundle
from ..plugin_utils._variables.declarations import versions

_MAX_DAYS = 365


class ActionModule(ActionBase):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Result:
        """Run a phase."""
        super().run(tmp, task_vars)
        self._play = Play(self._task, self._templar, task_vars)
        self._settings = self._play.settings(self._play.host)
        phase = {"begin": self._begin, "collect": self._collect, "pack": self._pack}[self._task.args["phase"]]
        try:
            return {"changed": False, **phase(task_vars)}
        except KvmError as error:
            return failure(error)
        except OSError as error:
            message = f"The bundle cannot be written to {error.filename or 'its file'}: {error.strerror}"
            return failure(KvmError(f"{message}; correct kvm_bundle_dest, or free space on the control node."))

    def _directory(self) -> Path:
        return Path(self._settings["bundle_dest"]).expanduser().absolute()

    def _options(self) -> Result:
        days = self._settings["bundle_days"]
        if not 1 <= days <= _MAX_DAYS:
            raise ValidationError(f"kvm_bundle_days {days} is out of range; set it to 1 to {_MAX_DAYS}.")
        return {"phase": "collect", "days": days, "sos": self._settings["bundle_sos"]}

    def _begin(self, _task_vars: Any) -> Result:
        """Find mistakes before the hosts do their work."""
        self._options()
        if not self._task.check_mode:
            self._directory().mkdir(0o700, parents=True, exist_ok=True)
            tempfile.TemporaryFile(dir=self._directory()).close()
        return {"staging": store.new_directory(), "directory": str(self._directory())}

    def _collect(self, task_vars: Any) -> Result:
        """A host whose module fails stays in the play, and the bundle has its error."""
        result = self._execute_module("kvmops.datacenter._support_bundle", self._options(), task_vars=task_vars)
        answer = {key: str(result[key]) for key in ("packed", "msg") if key in result}
        support_bundle.answer_of(Path(self._task.args["staging"]), self._play.host).write_text(json.dumps(answer))
        return {"ansible_facts": result.get("ansible_facts", {})}

    def _pack(self, task_vars: Any) -> Result:
        name, staging = time.strftime("kvmops-support-%Y%m%dT%H%M%SZ", time.gmtime()), Path(self._task.args["staging"])
        path = self._directory() / f"{name}.tar.gz"
        # The file has the mode 0600 from the start, and gets its name when it is complete.
        descriptor, partial = tempfile.mkstemp(dir=path.parent, prefix=name, suffix=".part")
        os.close(descriptor)
        try:
            manifest = support_bundle.write_archive(partial, name, staging, self._play.all, versions(task_vars))
            os.replace(partial, path)
        finally:
            Path(partial).unlink(missing_ok=True)
        return {"path": str(path), "lines": support_bundle.summary(path, manifest)}
