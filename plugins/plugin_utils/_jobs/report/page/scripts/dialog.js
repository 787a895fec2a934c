// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The details of a cluster, host, pool, or VM.
import { button, fill, h, set } from "./dom.js";
import { objectOf, report } from "./data.js";
import { names, t } from "./text.js";
import { empty } from "./parts.js";
import { cellOf } from "./table.js";
import { COLUMNS, screenshot } from "./columns.js";
import { charts, releaseCharts } from "./charts.js";
import { findingList } from "./attention.js";

const dialog = document.querySelector("dialog");
const dialogChoice = { period: null };

// What the tables do not show.
const MORE_FACTS = {
  clusters: (cluster) => ({ hosts: names(cluster.hosts, 20) }),
  hosts: ({ cluster, qemu, libvirt }) => ({ cluster, qemu, libvirt }),
  pools: ({ cluster, type, target }) => ({ cluster, pool_type: type, target }),
  vms: ({ cluster, hostname, template, tags, nics, uuid }) => ({
    cluster,
    hostname,
    template,
    tags: names(tags, 20),
    nics: nics.length > 0 && nics.map((nic) => h("div", nic.network ?? nic.interface, h("small", nic.mac))),
    uuid,
  }),
};

function facts(item) {
  const [_name, ...columns] = COLUMNS[item.list];
  const cells = columns.map((column) => [column.key, cellOf(column, item)]);
  const all = [...cells, ...Object.entries(MORE_FACTS[item.list](item))].filter(([_key, value]) => value);
  const meters = all.filter(([_key, value]) => value.className === "meter");
  const texts = all.filter((fact) => !meters.includes(fact));
  const list = (part) => h("dl", part.map(([key, value]) => h("div", h("dt", t(`column.${key}`)), h("dd", value))));
  return [h("div.facts", screenshot(item, t("dialog.screenshot")), list(texts)), meters.length > 0 && list(meters)];
}

export function showDetails(item) {
  const findings = report.findings.filter((finding) => objectOf(finding) === item);
  const title = h("h2", set({ id: "dialog-title" }), h("small", t(`object.${item.list.slice(0, -1)}`)), " ", item.name);
  const close = button("button.control", () => dialog.close(), t("dialog.close"));
  releaseCharts(dialog);
  fill(
    dialog,
    h("header", title, close),
    findings.length > 0 && findingList(findings),
    facts(item),
    h("div.trend", item.history.length ? charts(item, dialogChoice) : empty("history")),
  );
  if (!dialog.open) dialog.showModal();
  close.focus();
}
