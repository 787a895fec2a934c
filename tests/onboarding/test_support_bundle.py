# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook support_bundle with the real sos, on hosts where each kind of secret is planted."""

from __future__ import annotations

import base64
import json
import re
import stat
import tarfile
from pathlib import Path

import pytest

from tests.ha.support import Cluster, eventually, fence_device
from tests.onboarding.datacenter import HOSTS, new_datacenter, run_command
from tests.onboarding.support import commands

(COLLECT,) = commands("support-bundle.md")
# Each planted secret starts with this. A password of VNC has at most eight characters.
MARK = "Zq7"
DOMAIN = """<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
<name>planted</name><memory unit='MiB'>32</memory><description>root / Zq7description</description>
<metadata><x:tool xmlns:x='urn:other' login='Zq7metadata'>Zq7metadatatext</x:tool></metadata>
<sysinfo type='smbios'><oemStrings><entry>Zq7smbios</entry></oemStrings></sysinfo>
<sysinfo type='fwcfg'><entry name='opt/org.example/a'>Zq7fwcfg</entry></sysinfo>
<os><type>hvm</type><smbios mode='sysinfo'/></os>
<devices><graphics type='vnc' passwd='Zq7snap'/>
<disk type='file'><driver type='qcow2'/><source file='/var/lib/local/planted'/><target dev='vda'/></disk></devices>
<qemu:commandline><qemu:arg value='-object'/><qemu:arg value='secret,id=own,data=Zq7argument'/>
<qemu:env name='LOGIN' value='Zq7environment'/></qemu:commandline></domain>"""
REMOTE = """<domain type='qemu'><name>remote</name><memory unit='MiB'>32</memory>
<os><type>hvm</type><kernel>/none</kernel><cmdline>rootpw Zq7kernel</cmdline></os>
<devices><graphics type='spice' passwd='Zq7spice'/><disk type='network' device='cdrom'>
<source protocol='https' name='a.iso' query='sig=Zq7query'><host name='h1'/>
<cookies><cookie name='id'>Zq7cookie</cookie></cookies></source><target dev='hda'/></disk></devices></domain>"""
PLANT = f"""
qemu-img create -q -f qcow2 /var/lib/local/planted 1M
virt-admin daemon-log-outputs 1:file:/var/log/libvirt/libvirtd.log\\ 1:journald
virt-admin daemon-log-filters '1:qemu.qemu_monitor 1:qemu.qemu_agent 1:libvirt.domain 1:libvirt-qemu 4:*'
echo "{DOMAIN}" | virsh define /dev/stdin
echo "{REMOTE}" | virsh define /dev/stdin
virsh snapshot-create-as planted first Zq7snapshottext
password() {{
  virsh dumpxml --inactive --security-info $1 | sed "s/passwd='[^']*'/passwd='$2'/" | virsh define /dev/stdin
}}
password planted Zq7live; virsh start planted; password planted Zq7conf
password secret Zq7saved; virsh start secret; virsh managedsave secret; password secret Zq7next
virsh qemu-agent-command planted '{{"execute":"guest-exec","arguments":{{"path":"Zq7agent"}}}}' || true
virsh qemu-monitor-command planted '{{"execute":"set_password","arguments":{{"protocol":"vnc","password":"Zq7qmp"}}}}'
virsh set-user-password planted root Zq7guestuser || true
virt-admin daemon-log-filters ''; virt-admin daemon-log-outputs ''
for usage in "ceph'><name>Ceph</name" "iscsi'><target>Chap</target"; do
  echo "<secret><usage type='$usage></usage></secret>" | virsh secret-define /dev/stdin
done
for uuid in $(virsh -q secret-list | cut -c2-37); do
  printf Zq7libvirt | virsh secret-set-value $uuid --file /dev/stdin --plain
done
printf 'vnc_password = "Zq7qemu"\\n# spice_password = "Zq7comment"\\n' >> /etc/libvirt/qemu.conf
printf '[credentials-a]\\npassword=Zq7auth\\n' > /etc/libvirt/auth.conf
mkdir -p /var/lib/pcsd /etc/iscsi /etc/ceph /etc/network
echo '{{"token": "Zq7pcsd"}}' > /var/lib/pcsd/known-hosts
echo 'node.session.auth.password = Zq7chap' >> /etc/iscsi/iscsid.conf
echo 'key = Zq7keyring' > /etc/ceph/keyring
echo 'wpa-psk Zq7wireless' > /etc/network/interfaces.old
echo '//h1/a /mnt cifs noauto,pass=Zq7fstab' >> /etc/fstab
crm_resource --resource kvmops-fence-h2-1 --set-parameter snmp_user --parameter-value Zq7oldparameter
crm_resource --resource kvmops-fence-h2-1 --set-parameter snmp_user --parameter-value Zq7parameter
crm_resource --resource kvmops-fence-h2-1 --delete-parameter snmp_user
systemd-run --wait --unit=kvmops-planted sh -c 'cat /root/planted'
"""
# What a service of the collection could print.
MESSAGES = "get https://ada:Zq7url@h1/a?sig=Zq7signature failed\nunlabeled Zq7libvirt WnE3bGlidmlydA==\nvisible\n"
KEYS = (
    "cat /root/.ssh/id_kvm_migration /etc/ssh/ssh_host_*_key $(grep -rl 'PRIVATE KEY' /etc/pki /etc/kvmops-console);"
    "base64 /etc/corosync/authkey"
)
FILES = "find /tmp /var/tmp /root /etc /var/lib/kvmops-datacenter -type f -o -name '*sos*' | sort"


@pytest.fixture(scope="module")
def datacenter(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """sos is only installed on h1."""
    datacenter = new_datacenter(tmp_path_factory.mktemp("bundle"))
    datacenter.shell("h1", "apt-get update; apt-get install -qy sos || apt-get install -qy sosreport")
    return datacenter


def plant(datacenter: Cluster) -> list[str]:
    """Plant the secrets, and return those that do not start with the mark."""
    datacenter.lab.exec("h1", "tee", "/root/planted", stdin=MESSAGES)
    datacenter.shell("h1", PLANT)
    cloud_init = {"user_data": "#cloud-config\npassword: Zq7userdata\n"}
    options = {"memory": "32MiB", "pool": "local", "disks": [], "nics": [], "metadata": {"login": "Zq7own"}}
    datacenter.run("h1", "kvm_vm", name="seeded", cloud_init=cloud_init, description="Zq7journal", **options)
    links = datacenter.play("console", {"kvm_select": "planted"}).output
    eventually(lambda: datacenter.shell("h1", "grep Zq7parameter /var/log/pacemaker/pacemaker.log", check=False))
    authority = "".join(file.read_text() for file in Path(datacenter.variables["kvm_ca_directory"]).rglob("*key.pem"))
    # The first lines of all keys are the same.
    keys = re.findall(r"(?<=[^-]\n)[\w+/]{60,}", authority + datacenter.shell("h1", KEYS))
    (token,) = set(re.findall(r"https://h1:6080/\S*#([\w-]+)", links))
    return [*keys, token, fence_device("h1")["secrets"]["password"], "Hook-S3cret"]


def unpacked(directory: Path) -> dict[str, bytes]:
    """Return the files of the only archive. All are text, so none is another archive."""
    (path,) = directory.iterdir()
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    with tarfile.open(path) as archive:
        files = {member.name.partition("/")[2]: archive.extractfile(member).read() for member in archive}
    assert [name for name, data in files.items() if b"\0" in data or data.decode().encode() != data] == []
    return files


def forms(secret: str) -> list[bytes]:
    """Return a secret, and its Base64 at each offset in a longer text."""
    shifted = (base64.b64encode(b"x" * shift + secret.encode())[4 if shift else 0 : -4] for shift in range(3))
    return [secret.encode(), *(form for form in shifted if len(form) >= 8)]


def test_has_everything_but_secrets(datacenter: Cluster, tmp_path: Path) -> None:
    planted = sorted({*re.findall(rf"{MARK}\w+", Path(__file__).read_text())})
    secrets = [MARK, "QEMU_MONITOR_", *planted, *plant(datacenter)]
    raw = "cat /var/log/libvirt/libvirtd.log /var/log/libvirt/qemu/*; journalctl | grep -a Zq7"
    found = set(re.findall(rf"{MARK}\w+", datacenter.shell("h1", raw)))
    assert found >= {"Zq7agent", "Zq7qmp", "Zq7argument", "Zq7environment", "Zq7fwcfg", "Zq7url", "Zq7journal"}
    before = [datacenter.shell(host, FILES) for host in HOSTS]
    run = run_command(datacenter, COLLECT, {"kvm_bundle_dest": str(tmp_path)})
    assert [datacenter.shell(host, FILES) for host in HOSTS] == before
    files = unpacked(tmp_path)
    searched = {**files, "output": run.output.encode()}
    patterns = [form for secret in secrets for form in forms(secret)]
    assert [(name, form) for name, data in searched.items() for form in patterns if form in data] == []
    expected = {
        "etc/libvirt/qemu/planted.xml": 'passwd="(hidden)"',
        "run/libvirt/qemu/planted.xml": "/var/lib/local/planted",
        "var/lib/libvirt/qemu/snapshot/planted/first.xml": "<name>first</name>",
        "etc/libvirt/qemu/networks/front.xml": "192.168.10.1",
        "etc/libvirt/storage/local.xml": "/var/lib/local",
        "etc/libvirt/nwfilter/kvmops-group.web.xml": "22",
        "etc/libvirt/libvirtd.conf": "max_clients = 4000",
        "etc/corosync/corosync.conf": "token: 30000",
        "var/lib/pacemaker/cib/cib.xml": "fence_ipmilan",
        "var/lib/kvmops-datacenter/records.json": "shared",
        "var/log/libvirt/qemu/planted.log": "-name guest=planted",
        "var/log/libvirt/libvirtd.log": "agent is not configured",
        "var/log/pacemaker/pacemaker.log": "kvmops-fence-h2-1",
        "journal/cluster.log": "corosync",
        "journal/kvmops.log": "visible",
        "status/packages-deb.txt": "libvirt-daemon",
        "status/pacemaker.txt": "h2",
        "sos/sos_commands/kernel/uname_-a": "Linux h1",
    }
    assert [name for name, text in expected.items() if text.encode() not in files.get(f"hosts/h1/{name}", b"")] == []
    manifest = json.loads(files["manifest.json"])
    assert (manifest["hosts"], manifest["silent"], "planted" in files["report.txt"].decode()) == ([*HOSTS], [], True)
    assert [gap.partition(";")[0] for gap in manifest["gaps"]["h2"]] == ["sos: not installed"]
    assert json.loads(files["report.json"])


def test_without_libvirt_and_with_a_silent_host(datacenter: Cluster, tmp_path: Path) -> None:
    datacenter.shell("h1", "systemctl mask --now libvirtd.service libvirtd.socket libvirtd-ro.socket")
    datacenter.shell("h2", "systemctl stop ssh.service; systemctl stop ssh.socket || true")
    variables = {"kvm_bundle_dest": str(tmp_path), "kvm_bundle_sos": False, "ansible_control_path": "none"}
    assert "Missing, because they did not answer: h2" in datacenter.play("support_bundle", variables, code=4).output
    files = unpacked(tmp_path)
    manifest = json.loads(files["manifest.json"])
    assert (manifest["hosts"], manifest["silent"]) == (["h1"], ["h2"])
    assert any(gap.startswith("status/vms.txt: incomplete") for gap in manifest["gaps"]["h1"])
    assert "hosts/h1/etc/libvirt/qemu/planted.xml" in files
