// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The sections of the page, in their order.
import { fill, h, option, select, set } from "./dom.js";
import { report } from "./data.js";
import { names, t } from "./text.js";
import { card, empty, fold, status, toneOf } from "./parts.js";
import { table } from "./table.js";
import { COLUMNS } from "./columns.js";
import { charts, releaseCharts } from "./charts.js";
import { attention } from "./attention.js";
import { tree } from "./tree.js";
import { network } from "./network.js";

const titledTable = (id, rows = report[id]) => rows.length > 0 && card(t(`title.${id}`), table(id, COLUMNS[id], rows));

function capacitySection() {
  const legend = h("p.legend", h("span.used", t("meter.legend_used")), h("span.assigned", t("meter.legend_assigned")));
  return [legend, ["clusters", "hosts", "pools"].map((id) => titledTable(id))];
}

function vmSection() {
  const others = (vm) => [vm.hostname, vm.cluster, vm.uuid, vm.template, vm.tags, vm.nics.map(Object.values)].flat(2);
  if (report.vms.length) return card(null, table("vms", COLUMNS.vms, report.vms, others));
  return card(null, empty(report.hosts.some((host) => host.state === "silent") ? "silent" : "vms"));
}

function projectSection() {
  const projects = report.projects.length ? table("projects", COLUMNS.projects, report.projects) : empty("projects");
  return [card(null, projects), titledTable("quotas")];
}

const historyChoice = { object: null, period: null };

function historySection() {
  const items = [...report.clusters, ...report.hosts, ...report.pools].filter((item) => item.history.length);
  if (!items.length) return card(null, empty("history"));
  const place = (pool) => pool.shared ? pool.cluster : pool.hosts[0];
  const label = (item) => item.list === "pools" ? `${item.name} (${place(item)})` : item.name;
  const groups = [...Map.groupBy(items, (item) => item.list)].map(([list, part]) =>
    h("optgroup", set({ label: t(`title.${list}`) }), part.map((item) => option(items.indexOf(item), label(item))))
  );
  const content = () => charts(items[chooser.value], historyChoice, chooser);
  const change = (value) => {
    historyChoice.object = value;
    releaseCharts(element);
    fill(element, content());
    chooser.focus();
  };
  const chooser = select("history-object", t("chart.object"), historyChoice.object ?? 0, change, groups);
  const element = card(null, content());
  return [h("p.legend", t("chart.hint")), element];
}

function eventSection() {
  return card(null, report.events.length ? table("events", COLUMNS.events, report.events, () => []) : empty("events"));
}

function driftSection() {
  if (!report.drift) return card(null, empty("drift"));
  const { differences, accepted, unknown, off } = report.drift;
  const verdict = status(toneOf(report.drift.status), t(`drift.${report.drift.status}`, { count: differences.length }));
  const others = () => table("accepted", COLUMNS.differences, accepted);
  return [
    card(
      null,
      h("p.verdict", verdict, " ", off.length > 0 && h("small", t("drift.off", { hosts: names(off, 12) }))),
      differences.length > 0 && table("differences", COLUMNS.differences, differences, () => []),
      accepted.length > 0 && fold("details.notes", false, t("count.accepted", { count: accepted.length }), others),
    ),
    titledTable("unknown", unknown),
  ];
}

export const SECTIONS = {
  attention,
  tree,
  capacity: capacitySection,
  vms: vmSection,
  projects: projectSection,
  network,
  history: historySection,
  events: eventSection,
  drift: driftSection,
};
