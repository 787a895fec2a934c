# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd units of the web console. systemd owns both sockets, so neither program needs access to a network."""

from __future__ import annotations

from ..._vm.console.settings import NAME, PROGRAMS, RUNTIME, SOCKET

_BROKER = f"{NAME}-broker"
SOCKETS, SERVICES = (f"{_BROKER}.socket", SOCKET), (f"{_BROKER}.service", f"{NAME}.service")
USER_FILE = f"/etc/sysusers.d/{NAME}.conf"
_PYTHON = "/usr/bin/python3 -BEs"
_INSTALL = ("[Install]", "WantedBy=sockets.target")
_SANDBOX = (
    "CapabilityBoundingSet=",
    "NoNewPrivileges=yes",
    "PrivateNetwork=yes",
    "RestrictAddressFamilies=AF_UNIX",
    "ProtectSystem=strict",
    "ProtectProc=invisible",
    *(f"Protect{name}=yes" for name in ("Home", "Clock", "ControlGroups", "Hostname")),
    *(f"ProtectKernel{name}=yes" for name in ("Logs", "Modules", "Tunables")),
    *(f"Private{name}=yes" for name in ("Devices", "IPC", "Tmp")),
    *(f"Restrict{name}=yes" for name in ("Namespaces", "Realtime", "SUIDSGID")),
    "LockPersonality=yes",
    "MemoryDenyWriteExecute=yes",
    "SystemCallArchitectures=native",
    "SystemCallFilter=@system-service",
    "SystemCallErrorNumber=EPERM",
    "UMask=0077",
    "MemoryMax=512M",
    "TasksMax=1024",
)


def unit_file(name: str) -> str:
    return f"/etc/systemd/system/{name}"


def unit_files(port: int, certificate: str, key: str) -> dict[str, list[str]]:
    """Return the lines of the units and of their user, by path."""
    broker, proxy = "Description=Links of the web console for VMs", "Description=Web console for VMs"
    units = {
        SOCKETS[0]: [
            *("[Unit]", broker, "[Socket]", f"ListenSequentialPacket={RUNTIME}/broker"),
            *(f"SocketGroup={NAME}", "SocketMode=0660", "RemoveOnStop=yes", *_INSTALL),
        ],
        SERVICES[0]: [
            *("[Unit]", broker, f"Requires={SOCKETS[0]}", "[Service]"),
            *(f"ExecStart={_PYTHON} {PROGRAMS}/broker.py {RUNTIME}/links", f"ReadWritePaths={RUNTIME}", *_SANDBOX),
        ],
        SOCKETS[1]: [
            *("[Unit]", proxy, "[Socket]", f"ListenStream={port}", "BindIPv6Only=both", "KeepAlive=yes", *_INSTALL),
        ],
        SERVICES[1]: [
            *("[Unit]", proxy, f"Requires={SOCKETS[1]}", "[Service]"),
            *(f"ExecStart={_PYTHON} {PROGRAMS}/proxy.py {RUNTIME}/broker", f"User={NAME}"),
            *(f"LoadCredential=certificate:{certificate}", f"LoadCredential=key:{key}"),
            # websockify imports NumPy, which would start a thread for each CPU.
            *("Environment=OPENBLAS_NUM_THREADS=1", "InaccessiblePaths=-/run/libvirt", *_SANDBOX),
        ],
    }
    return {USER_FILE: [f'u {NAME} - "Web console for VMs"'], **{unit_file(name): units[name] for name in units}}
