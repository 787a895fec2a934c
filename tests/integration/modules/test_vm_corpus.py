# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs of other tools, defined with libvirt: they are read without errors, not changed without options, and updated in
one place.

The code of the module runs in the test process with a connection to a lab host, because there are hundreds of VMs. They
use the domain type `qemu`, because the lab has no KVM. VMs with machine types that QEMU does not support are skipped.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import libvirt
import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Outcome
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import read_current_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import converge_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from lxml import etree

from tests.integration.support.cleaning import remove_domain
from tests.integration.support.lab import Lab
from tests.unit.plugins.module_utils.domain_xml.corpus.builder import Case
from tests.unit.plugins.module_utils.domain_xml.corpus.cases import corpus

NAME = "t-corpus"
CASES = [case for case in corpus() if case.name.partition("/")[0] in ("guest", "tool", "cloud")]
OPTIONS = ArgumentSpecValidator(vm_arguments())
SECURE_INACTIVE = libvirt.VIR_DOMAIN_XML_SECURE | libvirt.VIR_DOMAIN_XML_INACTIVE


def adapted_xml(case: Case) -> str:
    """Return the XML of a case with the name of the test VM, for an emulated machine."""
    tree = etree.fromstring(case.xml)
    tree.set("type", "qemu")
    tree.find("name").text = NAME
    for emulator in tree.findall("devices/emulator"):
        emulator.getparent().remove(emulator)
    for os_type in tree.iterfind("os/type"):
        for family, version in (("pc", "pc-i440fx-"), ("q35", "pc-q35-")):
            if os_type.get("machine", "").startswith(version):
                os_type.set("machine", family)
    for cpu in tree.iterfind("cpu[@mode='host-passthrough']"):
        cpu.set("mode", "maximum")
    return etree.tostring(tree, encoding="unicode")


@pytest.fixture(scope="module")
def connection(lab: Lab, prepared_host: str) -> Any:
    """A libvirt connection to a lab host."""
    return lab.libvirt(prepared_host)


@pytest.fixture(scope="module")
def supported_xml(connection: Any) -> dict[str, str]:
    """XML of the cases that libvirt accepts, by name."""

    def is_supported(xml: str) -> bool:
        try:
            connection.defineXML(xml).undefineFlags(libvirt.VIR_DOMAIN_UNDEFINE_NVRAM)
        except libvirt.libvirtError:
            return False
        return True

    return {case.name: xml for case in CASES for xml in [adapted_xml(case)] if is_supported(xml)}


@pytest.fixture
def domain(request: pytest.FixtureRequest, connection: Any, supported_xml: dict[str, str]) -> Iterator[Any]:
    """The domain of a case, or None if it is not supported. It is defined twice, because libvirt sorts devices when its
    own XML is defined again.
    """
    xml = supported_xml.get(request.param)
    if xml is None:
        yield None
        return
    defined = connection.defineXML(xml)
    defined = connection.defineXML(defined.XMLDesc(SECURE_INACTIVE))
    yield defined
    remove_domain(defined)


def converge(connection: Any, dry_run: bool, **options: Any) -> Outcome:
    """Run the module code for the VM, and return the outcome."""
    host = Hypervisor(connection, "lab")
    validation = OPTIONS.validate({"name": NAME, **options})
    assert validation.error_messages == []
    (outcome,) = converge_vms(host, [VmSpec.from_params(validation.validated_parameters)], dry_run)
    assert outcome.error is None
    return outcome


def summaries(outcome: Outcome) -> list[str]:
    """Return the summaries of a plan."""
    return [line["summary"] for line in outcome.plan.lines()]


def test_most_cases_are_supported(supported_xml: dict[str, str]) -> None:
    assert len(supported_xml) >= 0.9 * len(CASES)


@pytest.mark.parametrize("domain", [case.name for case in CASES], indirect=True)
def test_read_reuse_facts_and_update(connection: Any, domain: Any) -> None:
    # test_most_cases_are_supported limits the number of these.
    if domain is None:
        return
    before = domain.XMLDesc(SECURE_INACTIVE)
    assert summaries(converge(connection, dry_run=False)) == []
    facts = read_current_facts(Hypervisor(connection, "lab"), NAME)
    del facts["status"]
    assert summaries(converge(connection, dry_run=True, **facts)) == []
    assert domain.XMLDesc(SECURE_INACTIVE) == before
    converge(connection, dry_run=False, title="another title")
    after = etree.fromstring(domain.XMLDesc(SECURE_INACTIVE))
    assert after.findtext("title") == "another title"
    original = etree.fromstring(before).find("title")
    if original is None:
        after.remove(after.find("title"))
    else:
        after.find("title").text = original.text
    assert etree.canonicalize(after, strip_text=True) == etree.canonicalize(before, strip_text=True)
