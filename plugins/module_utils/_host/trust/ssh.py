# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""SSH access between hosts for libvirt: a key of root that can only connect to libvirt, and the host keys.

Entries end with a marker and the inventory name of their host. Entries of hosts that do not take part in a run are
kept.
"""

from __future__ import annotations

import glob
import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.files import changed_file, current_access, deleted_files, read_text

_HOME = os.path.expanduser("~root/.ssh")
KEY, AUTHORIZED_KEYS = f"{_HOME}/id_kvm_migration", f"{_HOME}/authorized_keys"
KNOWN_HOSTS = "/etc/ssh/kvm_known_hosts"
CONFIG = "/etc/ssh/ssh_config.d/kvm-migration.conf"
_HOST_KEYS = "/etc/ssh/ssh_host_*_key.pub"
_MARKER = " kvm-migration:"
# Replaces the command of the client. If a migration fails with virt-ssh-helper of libvirt 9.0, libvirt often reports an
# I/O error instead of the reason. It is only used if nc cannot connect to this socket, or does not support -q.
_COMMAND = "nc -q0 -U /run/libvirt/libvirt-sock 2>/dev/null || virt-ssh-helper qemu:///system"

# With an IdentityFile, ssh does not use the default keys. They come first, so that root can still log in with them.
_KEYS = ("id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk", os.path.basename(KEY))
_IDENTITY_FILES = "".join(f"    IdentityFile ~/.ssh/{key}\n" for key in _KEYS)
_CONFIG = f"""# Created by the role kvmops.datacenter.host_onboarding.
Match localuser root host {{hosts}}
{_IDENTITY_FILES}    GlobalKnownHostsFile /etc/ssh/ssh_known_hosts /etc/ssh/ssh_known_hosts2 {KNOWN_HOSTS}
"""

# The public data of a host: name, names, addresses, ssh_key, and host_keys.
Identity = Mapping[str, Any]


@dataclass(frozen=True)
class CreateKey(Change):
    """Create the SSH key of root for migrations."""

    @property
    def summary(self) -> str:
        return f"create {KEY}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return KEY, None, "ed25519"

    def apply(self, host: Hypervisor) -> None:
        # ssh-keygen does not overwrite the empty file of an interrupted run.
        for change in deleted_files(KEY):
            change.apply(host)
        os.makedirs(_HOME, 0o700, exist_ok=True)
        host.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", KEY])


def plan_key() -> Iterator[Change]:
    """Yield a change if the key does not exist."""
    if not read_text(KEY):
        yield CreateKey()


def public_key(host: Hypervisor) -> str:
    """Return the public key, or "" if it does not exist."""
    return " ".join(host.run(["ssh-keygen", "-y", "-f", KEY]).split()[:2]) if read_text(KEY) else ""


def host_keys() -> list[str]:
    """Return the public keys of the SSH server on this host."""
    keys = [" ".join(read_text(path).split()[:2]) for path in sorted(glob.glob(_HOST_KEYS))]
    if not keys:
        raise KvmError(f"The SSH server has no host keys in {_HOST_KEYS}; create them with ssh-keygen -A.")
    return keys


def authorized_keys(peers: Iterable[Identity], cluster: Sequence[str]) -> str:
    """Return the desired content of authorized_keys."""
    return _merge(read_text(AUTHORIZED_KEYS), cluster, {peer["name"]: [_authorized_key(peer)] for peer in peers})


def allowed_addresses(authorized: str) -> list[str]:
    """Return the addresses of the other hosts in authorized_keys, also of those that do not take part in this run."""
    entries = (line for line in authorized.splitlines() if _MARKER in line)
    return [address for entry in entries for address in entry.split('"')[1].split(",")]


def plan_access(authorized: str, peers: Iterable[Identity], cluster: Sequence[str]) -> Iterator[Change]:
    """Yield the changes that allow libvirt connections between this host and its peers, in both directions."""
    yield from _plan_authorized(authorized)
    known = _merge(read_text(KNOWN_HOSTS), cluster, {peer["name"]: _known_hosts(peer) for peer in peers})
    yield from changed_file(KNOWN_HOSTS, known)
    hosts = dict.fromkeys(line.split()[0] for line in known.splitlines())
    yield from changed_file(CONFIG, _CONFIG.format(hosts=",".join(hosts)) if hosts else "")


def plan_removal() -> Iterator[Change]:
    """Yield the changes that delete the key of this host, and all entries of other hosts."""
    yield from deleted_files(KEY, f"{KEY}.pub", KNOWN_HOSTS, CONFIG)
    yield from _plan_authorized(authorized_keys([], []))


def _plan_authorized(text: str) -> Iterator[Change]:
    access = current_access(AUTHORIZED_KEYS, 0o600)
    return changed_file(AUTHORIZED_KEYS, text, directory_mode=0o700, marker=_MARKER, **access)


def _authorized_key(identity: Identity) -> str:
    """Return the entry for authorized_keys. The key can only be used for libvirt, and from the host's addresses."""
    sources = ",".join(identity["addresses"])
    return f'restrict,from="{sources}",command="{_COMMAND}" {identity["ssh_key"] or "(new key)"}'


def _known_hosts(identity: Identity) -> list[str]:
    return [f"{','.join(identity['names'])} {key}" for key in identity["host_keys"]]


def _merge(text: str, cluster: Sequence[str], entries: Mapping[str, list[str]]) -> str:
    """Replace the entries of hosts in a file. Delete those of hosts that are no longer in the cluster."""
    lines = text.splitlines()
    current = [line for line in lines if _MARKER in line]
    kept = {host: [line for line in current if line.endswith(_MARKER + host)] for host in cluster}
    new = {host: [entry + _MARKER + host for entry in host_entries] for host, host_entries in entries.items()}
    desired = [line for host in cluster for line in {**kept, **new}[host]]
    if desired == current:
        return text
    return "".join(f"{line}\n" for line in [*(line for line in lines if _MARKER not in line), *desired])
