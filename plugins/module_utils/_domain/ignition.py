# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ignition configuration, passed to the guest through the firmware configuration device of QEMU (fw_cfg).

Sources: https://coreos.github.io/ignition/supported-platforms/ (QEMU: the entry opt/com.coreos/config),
https://libvirt.org/formatdomain.html#smbios-system-information (sysinfo of type fwcfg).
"""

from __future__ import annotations

import json
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.options import option
from .._core.text import check_document, to_json
from .._xml.fields import PropertyChange
from .._xml.xml import Path, remove_all
from .live_methods import REQUIRES_RESTART

TITLE = "ignition configuration"
# Name of the payload, beside the cloud-init seed.
IGNITION = "ignition"

_NAME = "opt/com.coreos/config"
_ENTRY = f"sysinfo[@type='fwcfg']/entry[@name='{_NAME}']"

OPTION: dict[str, Any] = option(
    "Ignition configuration as a dictionary or JSON text, for Fedora CoreOS, Flatcar, and other systems that read it "
    "at the first boot from the firmware configuration device of QEMU. An empty value removes it.\n"
    "The configuration is stored in a volume of the VM's pool, which must be a file-based pool. The volume is updated "
    "when the configuration changes and deleted with the VM. A running VM must be stopped and started to apply a "
    "change.\n"
    "Plans, diffs, and results do not show the content. A VM that has an Ignition configuration and is created from a "
    "template gets no cloud-init seed unless O(cloud_init) is set.",
    "raw",
    no_log=True,
)


def ignition_text(value: Any) -> str:
    """Return the configuration as JSON text, or "" if it is empty.

    Raise ValidationError if it is not an Ignition configuration. The message does not contain the configuration.
    """
    if not value:
        return ""
    config = _parse_json(value) if isinstance(value, str) else value
    if not isinstance(config, dict) or "variant" in config:
        raise ValidationError(
            "ignition: not an Ignition configuration; use butane to convert a Butane configuration to JSON."
        )
    if not isinstance(config.get("ignition"), dict) or not isinstance(config["ignition"].get("version"), str):
        raise ValidationError("ignition: ignition.version is required; use the output of butane, which includes it.")
    check_document("ignition", config)
    return to_json(config)


def _parse_json(text: str) -> Any:
    try:
        return json.loads(text.lstrip("\ufeff"))
    except (ValueError, RecursionError) as error:
        line = getattr(error, "lineno", 1)
        raise ValidationError(
            f"ignition: not valid JSON (line {line}); use butane to convert a Butane configuration to JSON."
        ) from error


def ignition_volume(vm: str) -> str:
    """Return the name of the volume with the configuration of a VM."""
    return f"{vm}-{IGNITION}.ign"


def ignition_path(domain: Any) -> str:
    """Return the path of the Ignition configuration in the domain XML, or ""."""
    return str(domain.xpath(f"string({_ENTRY}/@file)"))


def edit_ignition(domain: Any, path: str | None) -> list[PropertyChange]:
    """Set the path of the Ignition configuration and return the changes. "" removes it, None leaves it unchanged."""
    current = ignition_path(domain)
    if path is None or path == current:
        return []
    remove_all(domain, _ENTRY)
    if path:
        sysinfo = Path("sysinfo[@type='fwcfg']").make(domain)
        etree.SubElement(sysinfo, "entry", {"name": _NAME, "file": path})
    remove_all(domain, "sysinfo[@type='fwcfg'][not(*)]")
    before, after = (name.rpartition("/")[2] or None for name in (current, path))
    return [PropertyChange(TITLE, before, after, field_def=REQUIRES_RESTART)]
