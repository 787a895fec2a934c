# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a host as root: tries all operations with one process for each user, and prints what libvirt allowed.

The argument is JSON with `users`, `vms`, `pool`, `network`, and the cells to `skip`. Every VM runs before and after.
"""

import json
import multiprocessing
import os
import pwd
import socket
import sys
import xml.etree.ElementTree as ET

import libvirt
import libvirt_qemu

URI, NOWHERE = "qemu:///system", "/nonexistent/file"
NEW_VM = "<domain type='qemu'><name>t-access-new</name><memory>16384</memory><os><type>hvm</type></os>{}</domain>"
BROKEN = f"<devices><disk type='file'><source file='{NOWHERE}'/><target dev='vda'/></disk></devices>"
BINDING = (
    "<filterbinding><owner><name>x</name><uuid>11111111-1111-1111-1111-111111111111</uuid></owner>"
    "<portdev name='t-access-none'/><mac address='52:54:00:00:00:01'/><filterref filter='none'/></filterbinding>"
)
REFUSALS = (libvirt.VIR_ERR_ACCESS_DENIED, libvirt.VIR_ERR_AUTH_UNAVAILABLE, libvirt.VIR_ERR_AUTH_FAILED)


def streamed(vm, call):
    stream = vm.connect().newStream()
    call(stream)
    stream.abort()


def redefine(vm, xml):
    vm.undefine()
    vm.connect().defineXML(xml)


def start(vm):
    """A VM that could not be stopped still runs, which libvirt only says to those who may start it."""
    try:
        vm.create()
    except libvirt.libvirtError as error:
        if error.get_error_code() != libvirt.VIR_ERR_OPERATION_INVALID or not vm.isActive():
            raise


ON_VM = {
    "state": lambda vm, _xml: vm.state(),
    "read XML": lambda vm, _xml: vm.XMLDesc(),
    "statistics": lambda vm, _xml: vm.memoryStats(),
    "read passwords": lambda vm, _xml: vm.XMLDesc(libvirt.VIR_DOMAIN_XML_SECURE),
    "screenshot": lambda vm, _xml: streamed(vm, lambda stream: vm.screenshot(stream, 0)),
    "display": lambda vm, _xml: os.close(vm.openGraphicsFD(0)),
    "serial console": lambda vm, _xml: streamed(vm, lambda stream: vm.openConsole(None, stream, 1)),
    "send key": lambda vm, _xml: vm.sendKey(0, 0, [1], 1),
    "reset": lambda vm, _xml: vm.reset(),
    "reboot": lambda vm, _xml: vm.reboot(libvirt.VIR_DOMAIN_REBOOT_ACPI_POWER_BTN),
    "shut down": lambda vm, _xml: vm.shutdownFlags(libvirt.VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN),
    "stop": lambda vm, _xml: vm.destroy(),
    "start": lambda vm, _xml: start(vm),
    "pause": lambda vm, _xml: (vm.suspend(), vm.resume()),
    "edit": lambda vm, xml: vm.connect().defineXML(xml),
    "undefine": redefine,
    "set metadata": lambda vm, _xml: vm.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, None, None, "urn:none"),
    "autostart": lambda vm, _xml: vm.setAutostart(0),
    "read memory": lambda vm, _xml: vm.memoryPeek(0, 1, libvirt.VIR_MEMORY_PHYSICAL),
}
# These have arguments with which they fail after the check of the permission, so that they change nothing.
FAILING_ON_VM = {
    "attach device": lambda vm, _xml: vm.attachDevice("<none/>"),
    "resize": lambda vm, _xml: vm.setVcpus(4096),
    "rename": lambda vm, _xml: vm.rename("t-access-renamed"),
    "snapshot": lambda vm, _xml: vm.snapshotCreateXML("<none/>"),
    "dump to file": lambda vm, _xml: vm.coreDump(NOWHERE, libvirt.VIR_DUMP_LIVE),
    "migrate": lambda vm, _xml: vm.migrateToURI(f"qemu+unix:///system?socket={NOWHERE}", libvirt.VIR_MIGRATE_PEER2PEER),
    "agent command": lambda vm, _xml: libvirt_qemu.qemuAgentCommand(vm, "{}", 1, 0),
}


def on_host(order):
    def pool(c):
        return c.storagePoolLookupByName(order["pool"])

    def download(c):
        volume = pool(c).storageVolLookupByName(os.path.basename(order["disk"]))
        stream = c.newStream()
        volume.download(stream, 0, 1)
        stream.abort()

    volume = "<volume><name>t-access-new</name><capacity>512</capacity></volume>"
    new_pool = f"<pool type='dir'><name>t-access-new</name><target><path>{NOWHERE}</path></target></pool>"
    return {
        "read host": lambda c: c.getInfo(),
        "define VM": lambda c: c.defineXML(NEW_VM.format("")).undefine(),
        "define network": lambda c: c.networkDefineXML("<network><name>t-access-new</name></network>").undefine(),
        "list ports": lambda c: c.networkLookupByName(order["network"]).listAllPorts(),
        "define filter": lambda c: c.nwfilterDefineXML("<filter name='t-access-new'/>").undefine(),
        "define pool": lambda c: c.storagePoolDefineXML(new_pool).undefine(),
        "list volumes": lambda c: pool(c).listAllVolumes(),
        "create volume": lambda c: pool(c).createXML(volume).delete(),
        "download disk": download,
        "define secret": lambda c: c.secretDefineXML("<secret ephemeral='yes'/>").undefine(),
    }


FAILING_ON_HOST = {
    "run transient VM": lambda c: c.createXML(NEW_VM.format(BROKEN)),
    "bind filter": lambda c: c.nwfilterBindingCreateXML(BINDING),
}


def attempt(call, may_fail=False):
    """Return True if a call is allowed, False if it is refused, and otherwise its error."""
    try:
        call()
    except libvirt.libvirtError as error:
        return False if error.get_error_code() in REFUSALS else may_fail or str(error)
    except (PermissionError, ConnectionRefusedError):
        return False
    return True


def cells(user, order):
    """Yield the object, the operation, and its result. Without a connection or a lookup, nothing else can be tried."""
    opened = []

    def connection():
        if not opened:
            opened.append(libvirt.open(URI))
        return opened[0]

    for name, call in {**on_host(order), **FAILING_ON_HOST}.items():
        yield "host", name, attempt(lambda call=call: call(connection()), name in FAILING_ON_HOST)
    yield "host", "read disk file", attempt(lambda: os.close(os.open(order["disk"], os.O_RDONLY)))
    yield "host", "display port", attempt(lambda: socket.create_connection(("127.0.0.1", order["port"])).close())
    listed = []
    attempt(lambda: listed.extend(vm.name() for vm in libvirt.openReadOnly(URI).listAllDomains()))
    for vm, xml in order["vms"].items():
        yield vm, "list", vm in listed
        for name, call in {**ON_VM, **FAILING_ON_VM}.items():
            if [user, vm, name] not in order["skip"]:
                found = attempt(lambda c=call, v=vm, x=xml: c(connection().lookupByName(v), x), name in FAILING_ON_VM)
                yield vm, name, found


def forked(function, *arguments):
    """Return the result of a function in a process of its own."""
    with multiprocessing.get_context("fork").Pool(1) as pool:
        return pool.apply(function, arguments)


def as_root(order):
    connection = libvirt.open(URI)
    vms = {name: connection.lookupByName(name) for name in order["vms"]}
    live = ET.fromstring(next(iter(vms.values())).XMLDesc())
    source = live.find("devices/disk/source")
    pool = connection.storagePoolLookupByName(order["pool"])
    return {
        **order,
        "vms": {name: vm.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE) for name, vm in vms.items()},
        "port": int(live.find("devices/graphics").get("port")),
        "disk": source.get("file") or pool.storageVolLookupByName(source.get("volume")).path(),
    }


def as_user(user, order):
    account = pwd.getpwnam(user)
    os.initgroups(user, account.pw_gid)
    os.setgid(account.pw_gid)
    os.setuid(account.pw_uid)
    return list(cells(user, order))


def main():
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    order = json.loads(sys.argv[1])
    # A VM that has started again can have another port.
    table = {user: forked(as_user, user, forked(as_root, order)) for user in order["users"]}
    print(json.dumps(table))


if __name__ == "__main__":
    main()
