# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NoCloud seed: a small disk image with the configuration that cloud-init applies at the first boot.

The volume label is cidata, and the files are meta-data, user-data, vendor-data, and network-config. Dictionaries are
written as JSON, a subset of YAML that all parsers read in the same way.

Source: https://cloudinit.readthedocs.io/en/latest/reference/datasources/nocloud.html.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.options import option
from ..._core.text import check_document, to_yaml
from ..._storage.media.iso_image import iso_image
from .hostname import hostname_for
from .seed_documents import (
    Document,
    check_words,
    read_network_config,
    read_user_data,
    user_data_file,
    with_cloud_config,
)

_USERS: dict[str, Any] = {
    "name": option("Login name.", required=True),
    "ssh_authorized_keys": option(
        "SSH public keys that can log in as this user.", "list", elements="str", no_log=False
    ),
    "groups": option("Supplementary groups of the user.", "list", elements="str"),
    "sudo": option(
        "Sudo rule of the user, or a list of rules, in the syntax of sudoers, such as V(ALL=(ALL\\) NOPASSWD:ALL).",
        "raw",
    ),
    "shell": option("Login shell. If not set, the default of the image is used."),
    "hashed_password": option(
        "Password hash, as created by C(mkpasswd --method=yescrypt). If not set, the user cannot log in with a "
        "password.\n"
        "The value is not shown in plans, diffs, or results.",
        no_log=True,
    ),
}

_WRITE_FILES: dict[str, Any] = {
    "path": option("Path of the file in the guest.", required=True),
    "content": option("Content of the file. If not set, the file is empty."),
    "owner": option("Owner and group of the file, such as V(www-data:www-data). If not set, root."),
    "permissions": option(
        "File mode as a quoted octal number, such as V('0600'). If not set, the default of the image is used."
    ),
    "encoding": option(
        "Encoding of O(cloud_init.write_files[].content). If not set, plain text.", choices=["b64", "gzip", "gz+b64"]
    ),
    "append": option("Append to an existing file instead of replacing it.", "bool"),
    "defer": option("Write the file after users are created and packages are installed.", "bool"),
}

# The suboptions of O(cloud_init), in Ansible's documentation format.
CLOUD_INIT: dict[str, Any] = {
    "enabled": option("Attach a cloud-init seed to the VM.", "bool", default=True),
    "hostname": option("Host name. If not set, the name of the VM, with V(-) in place of invalid characters."),
    "instance_id": option(
        "ID by which cloud-init recognizes the instance. The default is the UUID of the VM.\n"
        "cloud-init applies users, keys, addresses, packages, files, and commands only at the first boot of an "
        "instance. To apply changes to a guest that has booted before, set another value, such as V(2), and restart "
        "the VM. cloud-init then applies everything again, and creates new SSH host keys."
    ),
    "ssh_authorized_keys": option(
        "SSH public keys that can log in as the default user of the image.", "list", elements="str", no_log=False
    ),
    "users": option(
        "Users to create. The default user of the image is created as well, unless O(cloud_init.user_data) contains "
        "C(users).",
        "list",
        elements="dict",
        options=_USERS,
    ),
    "packages": option("Packages to install.", "list", elements="str"),
    "package_update": option("Update the package index of the guest.", "bool"),
    "write_files": option(
        "Files to write. They are not shown in plans, diffs, or results.",
        "list",
        elements="dict",
        options=_WRITE_FILES,
        no_log=True,
    ),
    "runcmd": option(
        "Commands to run once, at the end of the first boot. Each is a shell command or a list of arguments. A "
        "string instead of the list is one command.",
        "list",
        elements="raw",
        no_log=True,
    ),
    "timezone": option("Time zone, such as V(Europe/Berlin)."),
    "locale": option("Locale, such as V(de_DE.UTF-8)."),
    "user_data": option(
        "Additional cloud-config as a dictionary, or the text of a file in any format of cloud-init, such as a script "
        "or a MIME archive. Set passwords only as hashes, except for Cloudbase-Init in Windows.\n"
        "A dictionary is merged with the options above. Lists are concatenated, with the entries of the options last. "
        "Other keys cannot be set in both places.\n"
        "Text is written to the seed unchanged. If options above are set too, both become parts of a MIME archive. "
        "cloud-init then concatenates the lists, and takes other keys from the text.\n"
        "The value is not shown in plans, diffs, or results.",
        "raw",
        no_log=True,
    ),
    "vendor_data": option(
        "Vendor data, in the formats of O(cloud_init.user_data). In the guest, user data takes precedence.\n"
        "The value is not shown in plans, diffs, or results.",
        "raw",
        no_log=True,
    ),
    "network_config": option(
        "Network configuration in cloud-init's format, as a dictionary or as the text of a file.\n"
        "If not set, it is generated from the addresses in O(nics). Without these, the image configures its network by "
        "default.\n"
        "The value is not shown in plans, diffs, or results.",
        "raw",
        no_log=True,
    ),
}

# Options with the same name as their cloud-config key: lists and single values.
_LISTS = ("ssh_authorized_keys", "packages")
_VALUES = ("package_update", "timezone", "locale")

# cloud-config keys of a user, by option. Source:
# https://cloudinit.readthedocs.io/en/latest/reference/modules.html#users-and-groups.
_USER_KEYS = {
    "name": "name",
    "ssh_authorized_keys": "ssh_authorized_keys",
    "groups": "groups",
    "sudo": "sudo",
    "shell": "shell",
    "hashed_password": "hashed_passwd",
}
# Format of all password hashes except DES. Source: crypt(5).
_HASH = re.compile(r"\$[0-9A-Za-z]+\$[^\s:$]*\$[^\s:]+")
_INSTANCE_ID = re.compile(r"""^\s*["']?instance-id["']?\s*:\s*["']?([^"'\s,]+)""", re.MULTILINE)
_FILE_MODE = re.compile(r"0[0-7]{3,4}")


@dataclass(frozen=True)
class CloudInit:
    """Configuration of cloud-init for one guest.

    `user_data` is complete, including secrets. All documents are in cloud-init's formats.
    """

    enabled: bool = True
    hostname: str | None = None
    instance_id: str | None = None
    user_data: Document = field(default_factory=dict, repr=False)
    network_config: Document | None = None
    vendor_data: Document = field(default_factory=dict, repr=False)
    # They are also part of `user_data`.
    ssh_keys: tuple[str, ...] = ()

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> CloudInit:
        """Return the configuration for the suboptions; raise ValidationError if they contradict each other."""
        options = {key: value for key, value in params.items() if value is not None}
        network = options.get("network_config", "")
        return cls(
            enabled=options.get("enabled", True),
            hostname=options.get("hostname"),
            instance_id=options.get("instance_id"),
            user_data=_user_data(options),
            network_config=None if network == "" else read_network_config(network),
            vendor_data=read_user_data("vendor_data", options.get("vendor_data", {})),
            ssh_keys=tuple(options.get("ssh_authorized_keys", ())),
        )


def _user_data(options: Mapping[str, Any]) -> Document:
    """Return `user_data` together with the other options."""
    document = read_user_data("user_data", options.get("user_data", {}))
    config = _cloud_config(options, {} if isinstance(document, str) else dict(document))
    check_document("cloud_init", config)
    if isinstance(document, str):
        return with_cloud_config(document, config) if config else document
    return config


def _cloud_config(options: Mapping[str, Any], user_data: dict[str, Any]) -> dict[str, Any]:
    """Return a cloud-config merged with the options."""
    lists = {key: options[key] for key in _LISTS if options.get(key)}
    lists["write_files"] = [_file(item) for item in options.get("write_files", ())]
    lists["runcmd"] = [_command(item) for item in options.get("runcmd", ())]
    lists["users"] = [_user(item) for item in options.get("users", ())]
    if lists["users"] and user_data.get("users") is None:
        lists["users"].insert(0, "default")
    for key, entries in lists.items():
        if entries:
            user_data[key] = [*_existing_list(key, user_data), *entries]
    for key in ("hostname", *_VALUES):
        if key in options and key in user_data:
            raise _duplicate_key(key)
    return {**user_data, **{key: options[key] for key in _VALUES if key in options}}


def _duplicate_key(key: str) -> ValidationError:
    return ValidationError(f"cloud_init: {key} and user_data.{key} are mutually exclusive.")


def _existing_list(key: str, user_data: Mapping[str, Any]) -> list[Any]:
    entries = user_data.get(key)
    if entries is not None and not isinstance(entries, list):
        raise ValidationError(f"cloud_init: user_data.{key} must be a list if {key} is set, too.")
    return entries or []


def _user(params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the cloud-config entry of a user. Password login is enabled if a password hash is set."""
    user = {key: params[option] for option, key in _USER_KEYS.items() if params.get(option)}
    rules = user.get("sudo", [])
    if not all(isinstance(rule, str) for rule in (rules if isinstance(rules, list) else [rules])):
        raise ValidationError(
            f"cloud_init: sudo of user '{user['name']}' is not a rule or a list of rules; use text such as "
            "'ALL=(ALL) NOPASSWD:ALL'."
        )
    if "hashed_passwd" in user:
        if not _HASH.fullmatch(user["hashed_passwd"]):
            raise ValidationError(
                f"cloud_init: hashed_password of user '{user['name']}' must be a hash that starts with '$'; create one "
                "with mkpasswd."
            )
        user["lock_passwd"] = False
    return user


def _file(params: Mapping[str, Any]) -> dict[str, Any]:
    options = {key: value for key, value in params.items() if value is not None}
    mode = options.get("permissions", "0600")
    if not _FILE_MODE.fullmatch(mode):
        # YAML 1.1 reads 0644 without quotes as the number 420.
        raise ValidationError(
            f"cloud_init: permissions {mode} of {options['path']} must be an octal number with a leading 0, in quotes, "
            "such as '0644'."
        )
    return options


def _command(item: Any) -> Any:
    arguments = item if isinstance(item, list) else [item]
    check_words("runcmd", arguments)
    if not arguments or not all(isinstance(argument, (str, int, float)) for argument in arguments):
        raise ValidationError(
            "cloud_init: each entry of runcmd must be a string or a non-empty list of strings; if a command "
            "contains ': ', put it in quotes."
        )
    return [str(argument) for argument in arguments] if isinstance(item, list) else str(item)


def seed_files(config: CloudInit, vm_name: str, uuid: str, network: Mapping[str, Any] | None = None) -> dict[str, str]:
    """Return the files of the seed by name. `network` is the network configuration if `config` has none.

    The default instance ID is the UUID of the VM. It does not change with the content, so a guest that has booted
    before keeps its users and keys.
    """
    instance_id = config.instance_id or uuid
    files = {
        "meta-data": to_yaml({"instance-id": instance_id, "local-hostname": config.hostname or hostname_for(vm_name)}),
        "user-data": user_data_file(config.user_data),
    }
    if config.vendor_data:
        files["vendor-data"] = user_data_file(config.vendor_data)
    network_config = network if config.network_config is None else config.network_config
    if network_config is not None:
        files["network-config"] = network_config if isinstance(network_config, str) else to_yaml(network_config)
    return files


def instance_id_of(meta_data: str) -> str | None:
    """Return the instance ID in a meta-data file: JSON, or YAML written by another program."""
    match = _INSTANCE_ID.search(meta_data)
    return match and match[1]


def seed_image(host: Hypervisor, files: Mapping[str, str]) -> bytes:
    """Return an ISO 9660 image with the label cidata; raise KvmError if the host has no tool to create it."""
    return iso_image(host, "cidata", files, "the cloud-init seed")
