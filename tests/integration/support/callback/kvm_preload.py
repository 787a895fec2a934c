# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Callback plugin that saves CPU time: it saves the archives of modules, and loads Jinja plugins once for each run."""

from __future__ import annotations

import gc
import hashlib
import marshal
import os
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from ansible import constants
from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import filter_loader, test_loader
from ansible.release import __version__

try:
    from ansible._internal._templating._jinja_bits import AnsibleEnvironment, _TemplateCompileContext
except ImportError:
    # ansible-core 2.18 escapes backslashes before it compiles a template.
    from ansible.template import AnsibleEnvironment

    _TemplateCompileContext = None

DOCUMENTATION = r"""
name: kvm_preload
type: notification
short_description: Less CPU time for each run
description:
  - Ansible creates the archive of a module again in each run. With this plugin, all runs use the archives in the
    directory that the environment variable E(KVM_ARCHIVES) names.
  - Ansible loads the Jinja plugins again for each task on each host, in a new process. This plugin loads them in the
    main process, from which the new processes inherit them.
  - Ansible compiles a template each time that it is used. This plugin saves the bytecode in the same directory.
"""

_ESCAPED = SimpleNamespace(escape_backslashes=False)


def save_templates(directory: Path) -> None:
    """Compile each template only once. Templates with their own Jinja settings are not saved."""
    environment_class: Any = AnsibleEnvironment
    compile_template = environment_class.compile

    def load_or_compile(environment: Any, source: Any, *arguments: Any, **options: Any) -> Any:
        context = _TemplateCompileContext.current(optional=True) if _TemplateCompileContext else _ESCAPED
        if arguments or options or environment.overlayed or not context:
            return compile_template(environment, source, *arguments, **options)
        file = directory / hashlib.sha256(repr((source, context.escape_backslashes)).encode()).hexdigest()
        if not file.exists():
            partial = file.with_suffix(f".{os.getpid()}")
            partial.write_bytes(marshal.dumps(compile_template(environment, source)))
            partial.rename(file)
        return marshal.loads(file.read_bytes())

    environment_class.compile = load_or_compile


class CallbackModule(CallbackBase):
    """Prepares the main process of Ansible."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "kvm_preload"
    CALLBACK_NEEDS_ENABLED = True

    def v2_playbook_on_start(self, playbook: Any) -> None:
        # An installed collection has its own archives, because they contain its files.
        collections = hashlib.sha256(str(constants.config.get_config_value("COLLECTIONS_PATHS")).encode()).hexdigest()
        archives = Path(os.environ["KVM_ARCHIVES"], __version__, collections)
        archives.mkdir(parents=True, exist_ok=True)
        Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache").symlink_to(archives)
        save_templates(archives)
        for loader in (filter_loader, test_loader):
            loader.get("ansible.builtin.defined")
        # Otherwise, the garbage collector of each new process copies the memory of the main process.
        gc.freeze()
