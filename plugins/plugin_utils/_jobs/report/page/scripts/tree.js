// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The tree of data centers, clusters, hosts, and VMs. In a large one, the lower levels start closed.
import { h } from "./dom.js";
import { find, hostsIn, report, sum, vmsOn } from "./data.js";
import { t } from "./text.js";
import { chip, fold, shortList, state, stateBar, status, tag } from "./parts.js";

const MOST_OPEN_HOSTS = 30;
const MOST_OPEN_VMS = 300;

function counts(hosts) {
  const vms = sum(hosts.map((host) => vmsOn(host.name).length));
  return h("small", t("count.hosts", { count: hosts.length }), " · ", t("count.vms", { count: vms }));
}

function hostBranch(host) {
  const vms = vmsOn(host.name);
  const isRead = host.state === "up" || host.state === "maintenance";
  const count = (isRead || vms.length > 0) && h("small", t("count.vms", { count: vms.length }));
  const summary = [h("b", host.name), state(host.state), count];
  const note = isRead ? "tree.empty" : "tree.unread";
  const content = () => vms.length ? shortList("ul.inline", vms, 60, chip) : h("p", t(note));
  return h("li", fold("details.host", report.vms.length <= MOST_OPEN_VMS, summary, content));
}

function clusterBranch(name) {
  const [cluster, hosts] = [find("cluster", name), hostsIn(name)];
  const summary = [
    h("span.level", t("object.cluster")),
    h("b", name),
    cluster.ha && tag("HA"),
    cluster.quorum === false && status("critical", t("tree.no_quorum")),
    counts(hosts),
    stateBar(hosts),
  ];
  const isOpen = report.hosts.length <= MOST_OPEN_HOSTS || report.clusters.length === 1;
  return h("li", fold("details", isOpen, summary, () => h("ul.hosts", hosts.map(hostBranch))));
}

function dataCenterBranch({ name, clusters }) {
  const branches = () => clusters.map(clusterBranch);
  if (name === null) return branches();
  const summary = [h("span.level", t("object.data_center")), h("b", name), counts(clusters.flatMap(hostsIn))];
  return h("li", fold("details", true, summary, () => h("ul.branches", branches())));
}

export const tree = () => h("ul.card.tree", report.data_centers.map(dataCenterBranch));
