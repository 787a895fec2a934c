# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands for a running lab: status, power, networks, and shared storage."""

from __future__ import annotations

import json

from tests.lab_lifecycle.second_lab import SecondLab, wait_until


def test_status_of_a_healthy_lab(running_lab: SecondLab) -> None:
    status = json.loads(running_lab.run("status", "--json"))
    assert [host["name"] for host in status["hosts"]] == ["h1", "h2", "h3"]
    assert {(host["power"], host["libvirt"], host["shared"], host["bmc"]) for host in status["hosts"]} == {
        ("on", True, True, True)
    }


def test_up_does_not_restart_running_hosts(running_lab: SecondLab) -> None:
    before = [running_lab.boot_id(host) for host in ("h1", "h2", "h3")]
    running_lab.run("up")
    assert [running_lab.boot_id(host) for host in ("h1", "h2", "h3")] == before


def test_new_hosts_are_reachable_and_have_no_libvirt_objects(running_lab: SecondLab) -> None:
    for host in ("h1", "h2", "h3"):
        assert running_lab.run("ssh", host, "hostname -f").strip() == f"{host}.lab"
        assert running_lab.execute(host, "virsh", "--quiet", "pool-list", "--all") == ""
        assert running_lab.execute(host, "virsh", "--quiet", "net-list", "--all") == ""
        assert running_lab.execute(host, "systemctl", "is-system-running") == "running"
        assert running_lab.execute(host, "python3", "-c", "import libvirt, lxml; print('ok')") == "ok"


def test_hosts_have_libvirt_connections_to_each_other(running_lab: SecondLab) -> None:
    assert running_lab.execute("h1", "virsh", "--connect", "qemu+ssh://root@h2.lab/system", "hostname") == "h2.lab"
    uuids = {
        running_lab.execute(host, "virsh", "capabilities").partition("<uuid>")[2][:36] for host in ("h1", "h2", "h3")
    }
    assert len(uuids) == 3


def test_exit_code_of_a_command_is_returned(running_lab: SecondLab) -> None:
    assert running_lab.call("exec", "h1", "sh", "-c", "exit 7").returncode == 7
    assert running_lab.call("ssh", "h1", "exit 8").returncode == 8


def test_shared_storage_is_mounted_on_all_hosts(running_lab: SecondLab) -> None:
    running_lab.execute("h1", "sh", "-c", "echo seen >/srv/shared/seen")
    for host in ("h2", "h3"):
        assert running_lab.execute(host, "cat", "/srv/shared/seen") == "seen"
        assert running_lab.execute(host, "findmnt", "-no", "FSTYPE", "/srv/shared") == "fuse.glusterfs"


def test_power_failure_keeps_the_disk_of_a_host(running_lab: SecondLab) -> None:
    before = running_lab.boot_id("h3")
    running_lab.execute("h3", "touch", "/root/mark")
    running_lab.run("kill", "h3")
    assert running_lab.call("status").returncode == 3
    assert "The host h3 is off" in running_lab.call("exec", "h3", "true").stderr
    running_lab.execute("h1", "sh", "-c", "echo meanwhile >/srv/shared/meanwhile")
    running_lab.run("start", "h3")
    assert running_lab.boot_id("h3") != before
    assert running_lab.execute("h3", "cat", "/root/mark", "/srv/shared/meanwhile") == "meanwhile"


def test_shared_storage_after_simultaneous_reboots(running_lab: SecondLab) -> None:
    before = {host: running_lab.boot_id(host) for host in ("h1", "h2", "h3")}
    for host in before:
        running_lab.execute(host, "systemctl", "reboot")

    def rebooted() -> bool:
        return all(
            running_lab.succeeds(host, "mountpoint", "--quiet", "/srv/shared")
            and running_lab.boot_id(host) != before[host]
            for host in before
        )

    assert wait_until(rebooted)


def test_partition_of_one_or_both_networks(running_lab: SecondLab) -> None:
    ping = ("ping", "-c1", "-W1")
    running_lab.run("partition", "h2", "--link", "storage")
    assert not running_lab.succeeds("h1", *ping, "h2-storage")
    assert running_lab.succeeds("h1", *ping, "h2")
    running_lab.run("partition", "h2")
    assert not running_lab.succeeds("h1", *ping, "h2")
    assert running_lab.succeeds("h1", *ping, "h3")
    assert running_lab.call("status").returncode == 3
    running_lab.run("heal", "h2")
    assert running_lab.succeeds("h1", *ping, "h2")
    assert running_lab.succeeds("h1", *ping, "h2-storage")


def test_fencing_through_the_bmc(running_lab: SecondLab) -> None:
    before = running_lab.boot_id("h2")
    assert "Status: ON" in running_lab.fence("status", 2, by="h1")
    assert "Powered OFF" in running_lab.fence("off", 2, by="h1")
    assert running_lab.call("exec", "h2", "true").returncode == 1
    assert "Status: OFF" in running_lab.fence("status", 2, by="h3")
    assert "Powered ON" in running_lab.fence("on", 2, by="h1")
    running_lab.run("start", "h2")
    assert running_lab.boot_id("h2") != before


def test_mac_address_of_the_control_node_is_stable(running_lab: SecondLab) -> None:
    neighbor_command = ("sh", "-c", "ping -c1 -W1 10.77.0.1 >/dev/null; ip neighbour show 10.77.0.1")
    for stopped_host, observer in (("h1", "h2"), ("h2", "h3"), ("h3", "h1")):
        running_lab.run("kill", stopped_host)
        assert "lladdr 02:77:00:00:00:01" in running_lab.execute(observer, *neighbor_command)
        running_lab.run("start", stopped_host)
        assert "lladdr 02:77:00:00:00:01" in running_lab.execute(observer, *neighbor_command)


def test_status_after_poweroff_by_the_host(running_lab: SecondLab) -> None:
    running_lab.execute("h3", "systemctl", "poweroff")
    assert wait_until(lambda: "Status: OFF" in running_lab.fence("status", 3, by="h1"))
    running_lab.run("up")
    assert running_lab.execute("h3", "systemctl", "is-active", "libvirtd.socket") == "active"


def test_stop_shuts_down_services(running_lab: SecondLab) -> None:
    stop_command = "--property=ExecStop=/usr/bin/touch /root/goodbye"
    running_lab.execute("h2", "systemd-run", "--remain-after-exit", stop_command, "/usr/bin/true")
    running_lab.run("stop", "h2")
    assert "The host h2 is off" in running_lab.call("exec", "h2", "true").stderr
    running_lab.run("start", "h2")
    assert running_lab.succeeds("h2", "test", "-e", "/root/goodbye")


def test_reset_recreates_disks(running_lab: SecondLab) -> None:
    running_lab.execute("h1", "touch", "/root/mark", "/srv/shared/mark")
    running_lab.run("reset")
    assert not running_lab.succeeds("h1", "test", "-e", "/root/mark")
    assert running_lab.execute("h1", "ls", "/srv/shared") == ""


def test_down_with_keep_preserves_disks(running_lab: SecondLab) -> None:
    running_lab.execute("h1", "touch", "/root/mark", "/srv/shared/mark")
    running_lab.run("down", "--keep")
    assert running_lab.call("status").returncode == 3
    running_lab.run("up")
    assert running_lab.execute("h1", "ls", "/root/mark", "/srv/shared") == "/root/mark\n\n/srv/shared:\nmark"
