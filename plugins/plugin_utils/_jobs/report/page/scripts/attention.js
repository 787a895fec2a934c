// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The first section: what needs attention, and the totals.
import { h } from "./dom.js";
import { isKnown, objectOf, parameters, report, sum } from "./data.js";
import { bytes, interpolate, message, names, number, percent, t, word } from "./text.js";
import { card, empty, fold, link, meter, severity, shortList, stateBar, status, toneOf } from "./parts.js";

const FORMATS = { names: (list) => names(list, 12), bytes, number, percent: (value) => percent(value / 100) };

/** Return the message or the cure of a finding. A kind that no catalog knows has its English text. */
function textOf(finding, group, english) {
  const values = { object: finding.object, host: finding.host, ...finding.parameters };
  const shown = (name) =>
    name === "resource" && finding.object_type === "quota"
      ? word("limit", values[name])
      : (FORMATS[parameters[name]] ?? String)(values[name]);
  const text = message(`${group}.${finding.kind}`);
  return text ? interpolate(text, (name) => h("bdi", shown(name))) : english;
}

function findingLine(finding) {
  const item = objectOf(finding);
  const place = finding.object_type === "pool" && (finding.host ?? finding.cluster);
  const name = item ? link(item) : h("b", finding.object);
  return [
    h("div.subject", word("object", finding.object_type), " ", name, place && ` (${place})`),
    h("div", textOf(finding, "finding", finding.message)),
  ];
}

/** Return a list in which findings with the same cure are together. */
export function findingList(findings) {
  const groups = Map.groupBy(findings, (finding) => `${finding.severity} ${finding.kind} ${finding.cure}`);
  const entry = (group) =>
    h(
      "li",
      severity(group[0].severity),
      h("div", shortList("ul", group, 2, findingLine), h("p.cure", textOf(group[0], "cure", group[0].cure))),
    );
  return h("ul.findings", [...groups.values()].map(entry));
}

function stateTotal(key, items) {
  const counts = [...Map.groupBy(items, (item) => item.state)].sort(([, a], [, b]) => b.length - a.length);
  const entry = ([name, part]) => h("li", status(toneOf(name), h("b", number(part.length)), " ", word("state", name)));
  const title = [h("h3", t(`title.${key}`)), h("b", number(items.length))];
  return h("div.total", title, stateBar(items), h("ul.inline", counts.map(entry)));
}

function resourceTotal(resource) {
  const amounts = report.clusters.map((cluster) => cluster.capacity[resource]).filter(({ total }) => isKnown(total));
  const valuesOf = (key) => amounts.map((amount) => amount[key]);
  const [total, used, assigned, free] = ["total", "used", "assigned", "free"].map(valuesOf)
    .map((values) => values.every(isKnown) ? sum(values) : null);
  const bar = () => meter({ total, used, assigned, free }, resource);
  return total > 0 && h("div.total", h("h3", t(`column.${resource}`)), bar());
}

export function attention() {
  const urgent = report.findings.filter((finding) => finding.severity !== "info");
  const notes = report.findings.filter((finding) => finding.severity === "info");
  const findings = card(
    null,
    urgent.length ? findingList(urgent) : empty("findings"),
    notes.length > 0 &&
      fold("details.notes", urgent.length < 4, t("count.notes", { count: notes.length }), () => findingList(notes)),
  );
  const totals = [stateTotal("hosts", report.hosts), stateTotal("vms", report.vms)];
  return h("div.overview", findings, h("div.card.totals", totals, ["cpu", "memory", "storage"].map(resourceTotal)));
}
