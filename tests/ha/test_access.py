# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access control in a cluster: the table of all users, one of them from LDAP, after a migration and a failover."""

from __future__ import annotations

import pytest

from tests.ha.support import POOL, eventually
from tests.integration.support.access import (
    ACCOUNTS,
    ALICE,
    GRANTS,
    LENA,
    PAUL,
    PREFIX,
    SMALL,
    VMS,
    accounts,
    wrong_cells,
)
from tests.integration.support.lab import run_lab

NETWORK = f"{PREFIX}net"
INSTALL = "apt-get update -qq; DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends"
SLAPD = """
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
moduleload back_mdb
database mdb
suffix dc=lab
directory /run/t-access-ldap
"""
ENTRIES = """dn: dc=lab
objectClass: domain
dc: lab

dn: uid=lena,dc=lab
objectClass: account
objectClass: posixAccount
uid: lena
cn: Lena
uidNumber: 70001
gidNumber: 100
homeDirectory: /nonexistent

dn: cn=domain users,dc=lab
objectClass: posixGroup
cn: domain users
gidNumber: 70002
memberUid: lena
"""
SSSD = """
[sssd]
services = nss
domains = lab
[domain/lab]
id_provider = ldap
ldap_uri = ldap://10.77.0.11:3890
ldap_search_base = dc=lab
ldap_id_use_start_tls = false
"""


@pytest.fixture
def users(cluster):
    """h1 has the directory server."""
    lab = cluster.lab
    for host in cluster.hosts:
        cluster.shell(host, f"{INSTALL} sssd-ldap libnss-sss {'slapd' * (host == 'h1')}")
    lab.exec("h1", "tee", "/etc/ldap/t-access.conf", stdin=SLAPD)
    lab.exec("h1", "sh", "-ec", "mkdir /run/t-access-ldap; slapadd -f /etc/ldap/t-access.conf", stdin=ENTRIES)
    cluster.shell("h1", "systemd-run -u t-access-ldap slapd -d0 -f /etc/ldap/t-access.conf -h ldap://10.77.0.11:3890")
    for host in cluster.hosts:
        lab.exec(host, "sh", "-ec", "umask 077; cat > /etc/sssd/sssd.conf; systemctl restart sssd", stdin=SSSD)
        eventually(lambda host=host: "domain users" in cluster.shell(host, "id lena", check=False))
    with accounts(lab, cluster.hosts, [name for name in ACCOUNTS if name != "lena"]):
        yield
    for host in cluster.hosts:
        cluster.shell(host, "systemctl stop sssd; rm /etc/sssd/sssd.conf")
    cluster.shell("h1", "systemctl stop t-access-ldap slapd; rm -r /run/t-access-ldap /etc/ldap/t-access.conf")


@pytest.fixture
def network(cluster):
    for host in cluster.hosts:
        cluster.run(host, "kvm_network", name=NETWORK, mode="isolated")
    yield
    cluster.delete(ALICE, LENA, PAUL)
    for host in cluster.hosts:
        cluster.run(host, "kvm_network", name=NETWORK, state="absent")
        cluster.run(host, "_access", name=host, state="absent")


@pytest.mark.usefixtures("users", "network")
def test_rights_follow_migration_and_failover(cluster):
    """lena's VM belongs to Pacemaker. The rules are written once, while all VMs are on h2."""
    options = {**SMALL, "pool": POOL, "nics": [{"network": NETWORK}]}
    for vm in VMS:
        ha = {"ha": {"enabled": True, "stop_timeout": 5}} if vm["name"] == LENA else {}
        cluster.run("h2", "kvm_vm", **vm, **options, **ha)
    variables, names = {"kvm_access": GRANTS, "kvm_manage_hosts": False}, [ALICE, LENA, PAUL]
    cluster.play("site", variables, "--tags=access")
    assert cluster.failures() == []
    assert wrong_cells(cluster.lab, "h2", POOL, NETWORK, names, ha=[LENA]) == []

    cluster.run("h2", "kvm_migrate", names=names, destination="h3")
    assert wrong_cells(cluster.lab, "h3", POOL, NETWORK, names, ha=[LENA]) == []

    run_lab("kill", "h3")
    (host,) = eventually(lambda: [host for host in cluster.running_on(LENA) if host != "h3"])
    eventually(lambda: "running" in cluster.shell(host, f"virsh domstate {LENA}", check=False))
    cluster.wait_until_healthy()
    assert wrong_cells(cluster.lab, host, POOL, NETWORK, [LENA], ha=[LENA]) == []

    # h3 has booted with the driver.
    cluster.shell("h3", "systemctl start sssd")
    eventually(lambda: "domain users" in cluster.shell("h3", "id lena", check=False))
    cluster.run("h3", "kvm_fleet", vms=[{"name": name, "state": "running"} for name in (ALICE, PAUL)])
    assert wrong_cells(cluster.lab, "h3", POOL, NETWORK, [ALICE, PAUL]) == []
    assert set(cluster.play("site", variables, "--tags=access").changed.values()) == {0}
