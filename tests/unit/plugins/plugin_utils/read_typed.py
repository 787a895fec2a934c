# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print how a module reads the options in a YAML file. Each version of ansible-core runs this as a program."""

from __future__ import annotations

import json
import sys

import ansible.template
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultSecret
from ansible.template import Templar
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.as_typed import as_typed
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._ansible.typed_text import TypedText

SPEC = {**vm_arguments(), "version": {"type": "str"}}
TRUSTED = {"trusted_as_template": True} if hasattr(ansible.template, "trust_as_template") else {}


def main() -> None:
    results = []
    for file in sys.argv[1:]:
        loader = DataLoader()
        loader.set_vault_secrets([("default", VaultSecret(b"test"))])
        options = dict(loader.load_from_file(file, **TRUSTED))
        variables = {"app": options.pop("app", None)}
        if variables["app"]:
            options = Templar(loader, variables=variables).template(options)
        sent = json.dumps(TypedText(loader, {}).added_to(options))
        results.append(as_typed(SPEC, json.loads(sent)))
    print(json.dumps(results))


if __name__ == "__main__":
    main()
