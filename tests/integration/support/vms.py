# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM on a lab host: managed with kvm_vm, and inspected with libvirt."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import pytest
from lxml import etree

from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules


def plan(result: dict[str, Any]) -> list[str]:
    """Return the summaries of a plan."""
    return [line["summary"] for line in assert_success(result)["plan"]]


@dataclass(frozen=True)
class Vm:
    """A VM, which may not exist yet."""

    lab: Lab
    modules: Modules
    host: str
    name: str

    def ensure(self, check: bool = False, diff: bool = False, **options: Any) -> dict[str, Any]:
        """Run kvm_vm successfully, and return its result."""
        return assert_success(self.modules(self.host, "kvm_vm", check=check, diff=diff, name=self.name, **options))

    def expect_error(self, **options: Any) -> str:
        """Run kvm_vm, which must fail, and return its error message."""
        result = self.modules(self.host, "kvm_vm", name=self.name, **options)
        assert result["failed"], result
        assert "exception" not in result, result
        return str(result["msg"])

    def ensure_idempotent(self, **options: Any) -> dict[str, Any]:
        """Run kvm_vm in check mode, for real, and again. Check that both plans match, and that the last run changes
        nothing.
        """
        check_result = self.ensure(check=True, **options)
        result = self.ensure(**options)
        assert plan(result) == plan(check_result)
        assert result["changed"] == check_result["changed"] == bool(result["plan"])
        second_run = self.ensure(**options)
        assert plan(second_run) == []
        assert not second_run["changed"]
        return result

    @property
    def domain(self) -> Any:
        """The virDomain of the VM."""
        return self.lab.domain(self.host, self.name)

    @property
    def xml(self) -> str:
        """XML of the configuration."""
        return self.lab.domain_xml(self.host, self.name)

    @property
    def config(self) -> Any:
        """Parsed XML of the configuration."""
        return etree.fromstring(self.xml)

    @property
    def live(self) -> Any:
        """Parsed XML of the running VM."""
        return etree.fromstring(self.domain.XMLDesc(0))

    def clone(self, name: str) -> Vm:
        """Define a copy as virt-clone does: with the same metadata, and another name and UUID. It has no disks."""
        config = self.config
        config.find("name").text = name
        for node in config.xpath("uuid | devices/disk | devices/interface/mac"):
            node.getparent().remove(node)
        self.lab.libvirt(self.host).defineXML(etree.tostring(config, encoding="unicode"))
        return Vm(self.lab, self.modules, self.host, name)

    def volumes(self) -> list[str]:
        """Return the volumes whose names begin with the name of the VM, as pool/name."""
        return [
            volume for volume in self.lab.names(self.host)["volumes"] if volume.partition("/")[2].startswith(self.name)
        ]


def canonical(xml: str) -> str:
    """Return XML in canonical form, without insignificant differences."""
    return str(etree.canonicalize(xml, strip_text=True))


@pytest.fixture
def vm(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> Vm:
    """A VM that does not exist before and after the test."""
    return Vm(lab, run_module, prepared_host, f"{name_prefix}a")
