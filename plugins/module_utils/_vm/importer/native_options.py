# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options in an export that a new VM may get. They name no file, device, port, or secret of the host.

Only listed options are kept, so a new option of kvm_vm is dropped until it is added here.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from .model import Options

Drop = Callable[[str], None]

# These only affect the guest and its resources.
_WHOLE = (
    "title description tags arch machine vcpus vcpus_max cpu memory memory_min memory_max memory_hotplug_max "
    "memory_slots memory_backing iothreads memtune blkiotune firmware secure_boot boot smbios features pm clock "
    "stateless on_poweroff on_reboot on_crash on_lockfailure controllers sounds guest_agent balloon watchdog "
    "panics iommu"
)
_CHARACTER = "name type channel clipboard mouse port target_type target_model target_name iobase bus boot_order"
_SUBOPTIONS = {
    "disks": "name bus target boot_order cache io discard detect_zeroes error_policy rerror_policy copy_on_read "
    "iothread queues rotation_rate serial wwn vendor product logical_block_size physical_block_size readonly transient "
    "iotune",
    "nics": "name network bridge portgroup virtualport model link vlan bandwidth filter security_groups "
    "allowed_addresses isolated mtu boot_order driver queues rx_queue_size tx_queue_size host_offloads guest_offloads "
    "coalesce mac",
    "cdroms": "name bus target boot_order serial",
    "floppies": "name target boot_order readonly",
    "graphics": "type listen connected keymap share_policy power_control default_mode channels image_compression "
    "jpeg_compression zlib_compression playback_compression streaming mouse clipboard file_transfer",
    "videos": "name model driver vram ram vram64 vgamem heads primary accel2d resolution virtio",
    "inputs": "name type bus model virtio",
    "audios": "id type timer_period",
    "rngs": "name model backend device rate virtio",
    "tpm": "enabled model backend version persistent_state pcr_banks",
    "vsock": "enabled model",
    "memory_modules": "name model size node block requested access discard page_size",
    "cputune": "shares period quota global_period global_quota emulator_period emulator_quota iothread_period "
    "iothread_quota",
    **dict.fromkeys(("serials", "consoles", "channels", "redirdevs"), _CHARACTER),
}
_INTERNAL = ("pty", "null", "vc", "spicevmc", "spiceport", "qemu-vdagent")
# A device with another value for one of these suboptions is dropped.
_KINDS: Mapping[str, Mapping[str, tuple[str, ...]]] = {
    **{option: {"type": _INTERNAL} for option in ("serials", "consoles", "redirdevs")},
    "channels": {"type": (*_INTERNAL, "unix")},
    "graphics": {"type": ("vnc", "spice")},
    "inputs": {"type": ("mouse", "tablet", "keyboard")},
    "audios": {"type": ("none", "spice")},
    "rngs": {"backend": ("random", "builtin"), "device": ("/dev/random", "/dev/urandom")},
    "tpm": {"backend": ("emulator",)},
}
# The console has lost its password, so only the host may reach it.
_LOCAL = ({"type": "none"}, {"type": "socket"}, {"type": "address"})
_LOOPBACK = tuple({"type": "address", "address": address} for address in ("127.0.0.1", "::1"))
# Keys of the option `metadata` that make a VM a member of a desktop pool, or a temporary copy.
_MEMBERSHIPS = ("vm_pool", "surge_of")


def portable_options(options: Mapping[str, Any], drop: Drop) -> Options:
    """Return the options that are kept. Call `drop` with the name of each other one that has a value.

    The host decides the domain type.
    """
    kept: Options = {}
    for name, value in options.items():
        if name in _WHOLE.split():
            kept[name] = value
        elif name == "metadata" and isinstance(value, dict):
            kept[name] = _only(name, value, [key for key in value if key not in _MEMBERSHIPS], drop)
        elif name in _SUBOPTIONS and isinstance(value, list):
            devices = (_device(name, f"{name}[{index}]", entry, drop) for index, entry in enumerate(value))
            kept[name] = [device for device in devices if device is not None]
        elif name in _SUBOPTIONS and isinstance(value, dict):
            device = _device(name, name, value, drop)
            kept.update({} if device is None else {name: device})
        elif value and name != "domain_type":
            drop(name)
    return kept


def _device(option: str, label: str, values: Any, drop: Drop) -> Options | None:
    kinds = _KINDS.get(option, {}).items()
    if not isinstance(values, dict) or any(values.get(key) not in (None, *allowed) for key, allowed in kinds):
        drop(label)
        return None
    is_local = values.get("listen") in (*_LOCAL, *_LOOPBACK)
    return _only(label, values, [key for key in _SUBOPTIONS[option].split() if key != "listen" or is_local], drop)


def _only(label: str, values: Options, keys: list[str], drop: Drop) -> Options:
    allowed = set(keys)
    for key in (key for key, value in values.items() if key not in allowed and value and value not in ("auto", -1)):
        drop(f"{label}.{key}")
    return {key: value for key, value in values.items() if key in allowed}
