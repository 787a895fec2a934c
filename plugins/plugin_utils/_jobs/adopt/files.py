# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the playbook adopt writes. Each is an inventory in YAML, whose first line shows if it was edited."""

from __future__ import annotations

import hashlib
import json
import re
import stat
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

import yaml

from ....module_utils._core.errors import ValidationError

# Each host has its own list of VMs, so that it can be written while other hosts are down.
VMS = "adopted_vms_"
_HEADER = "# Written by kvmops.datacenter.adopt, format 1, checksum {}. If you edit this file, it is kept.\n"
_JINJA = re.compile(r"\{[{%#]|^#jinja2:")


class _Dumper(yaml.SafeDumper):
    """Writes text so that Ansible does not evaluate it."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        del indentless
        super().increase_indent(flow, False)

    def represent_str(self, data: str) -> yaml.ScalarNode:
        return self.represent_scalar("!unsafe", data, "'") if _JINJA.search(data) else super().represent_str(data)


_Dumper.add_representer(str, _Dumper.represent_str)


def vms_variable(host: str) -> str:
    """Return the name of the variable with the VMs of a host. Different hosts get different names."""
    return VMS + re.sub(
        r"[^A-Za-z0-9]", lambda found: {".": "_", "-": "__"}.get(found[0], f"_x{ord(found[0]):x}"), host
    )


def host_text(group: str, host: str, variables: dict[str, Any], vms: list[dict[str, Any]]) -> str:
    """Return the file of a host. Its VMs are a variable of the group, because they can move to other hosts."""
    return _signed(yaml_text({group: {"hosts": {host: variables}, "vars": {vms_variable(host): vms}}}))


def yaml_text(variables: dict[str, Any]) -> str:
    """Return variables as YAML in which Ansible evaluates nothing."""
    # The types that Ansible derives from str and dict cannot be dumped.
    plain = json.loads(json.dumps(variables))
    return str(
        yaml.dump(plain, Dumper=_Dumper, sort_keys=False, default_flow_style=None, allow_unicode=True, width=160)
    )


def group_text(group: str, hosts: list[str]) -> str:
    """Return the file that joins the lists of the hosts."""
    # Without `mandatory`, a missing file would make kvm_vms undefined, and no VM would be managed.
    total = "{{ " + " + ".join(f"{vms_variable(host)} | mandatory" for host in hosts) + " }}"
    return _signed(yaml.safe_dump({str(group): {"vars": {"kvm_vms": total}}}, width=160))


def _signed(text: str) -> str:
    return f"{_HEADER.format(hashlib.sha256(text.encode()).hexdigest()[:12])}{text}"


@dataclass(frozen=True)
class File:
    """A file of the inventory before the run. `text` is None if it does not exist."""

    path: Path
    text: str | None = None
    mode: int = 0o644

    @classmethod
    def read(cls, directory: Path, name: str) -> File:
        """Return the file of a host or group. Raise ValidationError if it cannot be read."""
        path = directory / f"{quote(name, safe='')}.yml"
        try:
            # Git and editors on Windows change the ends of lines, and add a byte order mark.
            return cls(path, path.read_text("utf-8-sig", "replace"), stat.S_IMODE(path.stat().st_mode))
        except FileNotFoundError:
            return cls(path)
        except OSError as error:
            raise ValidationError(
                f"{path} cannot be read ({error.strerror}); set kvm_adopt_dest to a directory of your own."
            ) from None

    @property
    def is_edited(self) -> bool:
        return self.text is not None and self.text != _signed(self.text.partition("\n")[2])

    def began_as(self, text: str) -> bool:
        """Return whether the file had this text when it was written."""
        return (self.text or "").startswith(text.partition("\n")[0])

    def vm_names(self, group: str, host: str) -> set[str] | None:
        """Return the VMs in the file of a host, or None if it has no such list."""
        try:
            # This loader reads all values as text, and ignores tags such as !vault.
            inventory = yaml.load(self.text or "", yaml.BaseLoader)
            return {vm["name"] for vm in inventory[group]["vars"][vms_variable(host)]}
        except yaml.YAMLError as error:
            line = getattr(getattr(error, "problem_mark", None), "line", 0) + 1
            raise ValidationError(
                f"{self.path}: line {line} is not valid YAML; correct it, or move the file away."
            ) from None
        except (KeyError, TypeError):
            return None
