# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Vars plugin for the option --become of pytest."""

from __future__ import annotations

import os
from typing import Any

from ansible.plugins.vars import BaseVarsPlugin

DOCUMENTATION = r"""
name: kvm_become
short_description: Log in to the hosts as an unprivileged user
description:
  - Sets the user in the environment variable E(KVMOPS_TEST_USER), and C(ansible_become), for the group C(kvm_hosts) of
    any inventory. Extra variables would also apply to guests and to the control node.
"""


class VarsModule(BaseVarsPlugin):
    def get_vars(self, loader: Any, path: str, entities: list[Any]) -> dict[str, Any]:
        login = {"ansible_user": os.environ["KVMOPS_TEST_USER"], "ansible_become": True}
        return login if any(entity.name == "kvm_hosts" for entity in entities) else {}
