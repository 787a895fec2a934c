# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kinds of findings, with their texts in English. A text can use {object}, {host}, and parameters."""

from __future__ import annotations

from typing import NamedTuple

SEVERITIES = CRITICAL, WARNING, INFO = "critical", "warning", "info"
# The type of each parameter that is no text: a list of names, bytes, a percentage, or a number.
PARAMETERS = {
    **dict.fromkeys(("vms", "hosts", "names"), "names"),
    **dict.fromkeys(("size", "free"), "bytes"),
    "percent": "percent",
    **dict.fromkeys(("count", "days"), "number"),
}


class Kind(NamedTuple):
    """`severity` is the usual one. A finding can have a higher one."""

    severity: str
    object_type: str
    message: str
    cure: str


_RECOVER = "Check the host. If it is lost, run the playbook recover."
_RETURN = "End it with the playbook evacuate, and kvm_maintenance_state=active."
_SPACE = "Delete data, empty the trash, or enlarge the pool."
KINDS = {
    "host_silent": Kind(CRITICAL, "host", "No answer. VMs last seen there: {vms}.", _RECOVER),
    "host_silent_unknown": Kind(CRITICAL, "host", "No answer. No record shows which VMs it has.", _RECOVER),
    "host_silent_empty": Kind(CRITICAL, "host", "No answer. It had no VMs when it was last seen.", _RECOVER),
    "host_no_libvirt": Kind(
        CRITICAL, "host", "Its libvirt does not answer. Its VMs may still run.", "Start or restart libvirt on the host."
    ),
    "host_returning": Kind(WARNING, "host", "Not all of its VMs have returned after its maintenance.", _RETURN),
    "host_maintenance": Kind(WARNING, "host", "In maintenance ({reason}).", _RETURN),
    "host_off": Kind(INFO, "host", "Switched off on purpose.", "To switch it on, run the playbook power."),
    "host_closed": Kind(WARNING, "host", "Is on, but takes no VMs.", "Run the playbook power, provision, or balance."),
    "host_reboot": Kind(WARNING, "host", "Needs a reboot.", "Run the playbook upgrade."),
    "host_emulation": Kind(
        WARNING, "host", "Has no KVM, so its VMs are emulated and slow.", "Enable virtualization in the firmware."
    ),
    "certificate_expiring": Kind(
        WARNING, "host", "Its TLS certificate expires. Days left: {days}.", "Run the playbook onboard."
    ),
    "certificate_expired": Kind(CRITICAL, "host", "Its TLS certificate has expired.", "Run the playbook onboard."),
    "console_certificate": Kind(
        WARNING,
        "host",
        "The certificate of its web console expires. Days left: {days}.",
        "Run the playbook site. If the certificate is your own, renew it first.",
    ),
    "monitoring_stale": Kind(
        WARNING, "host", "Takes no samples.", "Check 'systemctl status kvmops-sample' and its timer."
    ),
    "source_failed": Kind(
        WARNING, "host", "The report lacks {source}: {error}", "Correct this, and run the report again."
    ),
    "ha_no_quorum": Kind(
        CRITICAL, "cluster", "No quorum on {hosts}.", "Check 'pcs status', and bring the missing hosts back."
    ),
    "ha_no_spare_vote": Kind(
        WARNING, "cluster", "Loses its quorum if one more host fails.", "Bring the missing hosts back, or add a host."
    ),
    "ha_unavailable": Kind(CRITICAL, "host", "Pacemaker does not answer: {error}", "Run the playbook ha."),
    "ha_node_offline": Kind(CRITICAL, "host", "Is offline in Pacemaker.", "Check 'pcs status' on the host."),
    "ha_maintenance": Kind(
        WARNING,
        "cluster",
        "Pacemaker is in maintenance mode, and restarts no VM.",
        "Run 'pcs property set maintenance-mode=false'.",
    ),
    "ha_failure": Kind(
        WARNING,
        "cluster",
        "The action {action} of {resource} has failed on {host}: {reason}",
        "Remove the cause, and run 'pcs resource cleanup'.",
    ),
    "ha_vm_failed": Kind(
        CRITICAL,
        "vm",
        "Should run, but Pacemaker cannot start it: {reason}",
        "Remove the cause, and run 'pcs resource cleanup'.",
    ),
    "ha_no_reserve": Kind(
        WARNING, "host", "After its loss, no host has room for {vms}.", "Add a host, or stop or shrink VMs."
    ),
    "vm_crashed": Kind(CRITICAL, "vm", "Has crashed.", "Read its log in /var/log/libvirt/qemu, and start it again."),
    "vm_io_error": Kind(
        CRITICAL, "vm", "Is paused by an I/O error.", "Free or repair its storage, and then resume the VM."
    ),
    "vm_watchdog": Kind(CRITICAL, "vm", "Is paused by its watchdog.", "Check the guest, and restart the VM."),
    "vm_disk_missing": Kind(
        CRITICAL, "vm", "Has disks whose files do not exist: {names}.", "Mount their storage, or bring the files back."
    ),
    "vm_duplicate": Kind(
        WARNING,
        "vm",
        "Exists on several hosts: {hosts}.",
        "Keep the one with the data, and rename or undefine the others.",
    ),
    "vm_restart": Kind(
        WARNING, "vm", "Has changes that need a restart: {names}.", "Restart it with the playbook power."
    ),
    "vm_interrupted": Kind(
        WARNING, "vm", "Has an operation that is not complete: {names}.", "If it no longer runs, run its task again."
    ),
    "vm_agent_silent": Kind(WARNING, "vm", "Its guest agent does not answer.", "Check whether the guest hangs."),
    "vm_emulation": Kind(WARNING, "vm", "Is emulated, although its host has KVM.", "Change its domain type to kvm."),
    "cpu_mismatch": Kind(
        WARNING,
        "host",
        "Has VMs that cannot be migrated to {hosts}: {vms}. Missing CPU features: {names}.",
        "Set kvm_cpu_model to baseline for new VMs. Give these ones a common CPU with the option cpu.",
    ),
    "backup_missing": Kind(
        WARNING,
        "host",
        "Has VMs without a good backup: {vms}.",
        "Add them to kvm_backup_policies, or read 'journalctl -t kvmops-backup'.",
    ),
    "backup_old": Kind(
        WARNING, "vm", "Age of its last good backup in days: {days}.", "Read 'journalctl -t kvmops-backup' on its host."
    ),
    "snapshots_old": Kind(
        INFO,
        "vm",
        "Has old snapshots: {names}. Age of the oldest in days: {days}.",
        "Delete them with the playbook snapshot.",
    ),
    "template_outdated": Kind(
        INFO,
        "template",
        "Is replaced by {latest}, but still used by {vms}.",
        "Create these VMs again from the new version.",
    ),
    "pool_full": Kind(WARNING, "pool", "Is {percent} full, and has {free} free.", _SPACE),
    "pool_filling": Kind(WARNING, "pool", "Fills up, and has {free} free. Days until it is full: {days}.", _SPACE),
    "pool_inactive": Kind(
        WARNING, "pool", "Is not active.", "Run the playbook storage, or 'virsh pool-start' if it is in no inventory."
    ),
    "volumes_unused": Kind(
        INFO,
        "pool",
        "Has {size} in volumes that no VM uses: {names}.",
        "Delete those that you no longer need with kvm_volume.",
    ),
    "trash": Kind(
        INFO,
        "pool",
        "Has {size} in the trash: {names}.",
        "The playbook undelete restores VMs. The module kvm_trash restores volumes, and empties the trash.",
    ),
    "quota_near": Kind(WARNING, "quota", "Uses {percent} of its limit of {resource}.", "Delete VMs, or raise it."),
}
