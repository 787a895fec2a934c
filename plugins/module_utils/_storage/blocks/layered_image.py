# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images as the programs of QEMU open them, with each file and its format named, so that no header is followed."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_SECRET, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._libvirt.secret_reference import secret_key
from ..usage.identity import path_of


@dataclass(frozen=True)
class Layer:
    """An image of a backing chain. `secret` is the UUID or the usage of the secret that encrypts it.

    An image in Ceph has the options of QEMU as JSON in `server`, and the secret of its user in `login`.
    """

    path: str
    format: str
    secret: str = ""
    server: str = ""
    login: str = ""


def layer_of(host: Hypervisor, node: Any) -> Layer:
    """Return the image in the XML of a disk, or of one of its backing images."""
    image_format, login = node.xpath("string(driver/@type | format/@type)") or "raw", _secret_in(node, "auth")
    ceph = (json.dumps(_ceph_options(node, login)), login) if node.xpath("source[@protocol='rbd']") else ()
    return Layer(path_of(host, node), str(image_format), _secret_in(node, "encryption"), *ceph)


def _secret_in(node: Any, element: str) -> str:
    return str(node.xpath(f"string(({element} | source/{element})/secret/@*[name()='uuid' or name()='usage'])"))


def _ceph_options(node: Any, login: str) -> dict[str, Any]:
    """Return BlockdevOptionsRbd of https://www.qemu.org/docs/master/interop/qemu-qmp-ref.html."""
    pool, *namespace, image = node.xpath("string(source/@name)").split("/", 2)
    options = {
        "namespace": "".join(namespace),
        "server": [{"host": item.get("name"), "port": item.get("port", "0")} for item in node.iterfind("source/host")],
        "conf": node.xpath("string(source/config/@file)"),
        "snapshot": node.xpath("string(source/snapshot/@name)"),
        "user": node.xpath("string((auth | source/auth)/@username)"),
        **({"key-secret": key_id(login), "auth-client-required": ["cephx", "none"]} if login else {}),
    }
    return {"driver": "rbd", "pool": pool, "image": image, **{name: value for name, value in options.items() if value}}


def passphrase_of(host: Hypervisor, secret: str, is_login: bool = False) -> bytes:
    """Return the value of a libvirt secret. Raise KvmError if it is missing or private."""
    usage = libvirt.VIR_SECRET_USAGE_TYPE_CEPH if is_login else libvirt.VIR_SECRET_USAGE_TYPE_VOLUME
    label = f"the secret {secret} of {'a disk in Ceph' if is_login else 'an encrypted disk'}"

    def lookup(name: str) -> Any:
        if secret_key(name) == "uuid":
            return host.connection.secretLookupByUUIDString(name)
        return host.connection.secretLookupByUsage(usage, name)

    found = lookup_or_none(lookup, secret, NO_SECRET)
    if found is None:
        raise KvmError(f"{label} does not exist on this host; define it first.")
    try:
        return bytes(found.value())
    except libvirt.libvirtError as error:
        need = "the disk of a stopped VM is read" if is_login else "backups are encrypted"
        raise KvmError(
            f"{label} is private or has no value, and {need} with it; define it again with private='no', or exclude "
            "the disk."
        ) from error


def path_to(descriptor: int) -> str:
    """Return the path at which other programs of this user reach a file that this process has open."""
    return f"/proc/{os.getpid()}/fd/{descriptor}"


@contextmanager
def key_arguments(host: Hypervisor, layers: Sequence[Layer]) -> Iterator[list[str]]:
    """Provide the arguments with which a program gets the passphrases of images. These stay in memory."""
    with ExitStack() as files:
        arguments = []
        logins = [layer.login for layer in layers]
        for secret in filter(None, dict.fromkeys([*(layer.secret for layer in layers), *logins])):
            descriptor = os.memfd_create("key")
            files.callback(os.close, descriptor)
            os.write(descriptor, passphrase_of(host, secret, secret in logins))
            arguments += ["--object", f"secret,id={key_id(secret)},file={path_to(descriptor)}"]
        yield arguments


def key_id(secret: str) -> str:
    """Return the name by which the options of an image refer to its passphrase."""
    return f"key{secret.encode().hex()}"


def image_name(layers: Sequence[Layer], locking: bool = True) -> str:
    """Return the file name for QEMU of a chain, whose top is first. It ends with the last of `layers`."""
    options: dict[str, Any] | None = None
    for layer in reversed(layers):
        driver = "host_device" if layer.path.startswith("/dev/") and not os.path.isfile(layer.path) else "file"
        file = {"driver": driver, "filename": layer.path, **({} if locking else {"locking": "off"})}
        file = json.loads(layer.server) if layer.server else file
        key = {"key-secret": key_id(layer.secret)} if layer.secret else {}
        if layer.format == "qcow2":
            encrypt = {"encrypt": {"format": "luks", **key}} if key else {}
            options = {"driver": "qcow2", "file": file, "backing": options, **encrypt}
        else:
            backing = {"backing": options} if options else {}
            options = {"driver": "luks" if key else layer.format, "file": file, **key, **backing}
    return f"json:{json.dumps(options)}"
