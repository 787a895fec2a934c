// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The columns of the tables. The details of an object show them too.
import { h, set } from "./dom.js";
import { find, isKnown, report, share, usedShare } from "./data.js";
import { bytes, names, number, percent, t, time, word } from "./text.js";
import { gauge, link, meter, severity, shortList, state, status, tag } from "./parts.js";

const plain = (key, more = {}) => ({ key, value: (row) => row[key], ...more });
const optional = (key) => plain(key, { optional: true });
const translated = (key, group) => ({ key, value: (row) => word(group, row[key]) });
const nameColumn = plain("name", { cell: (row) => link(row) });
const stateColumn = { ...translated("state", "state"), cell: (row) => state(row.state) };
const linkTo = (item, name) => item ? link(item) : name;
const hostColumn = plain("host", { cell: (row) => linkTo(find("host", row.host), row.host) });
const twoLines = (first, second) => first && [h("div", first), second && h("small", second)];

function use(key, amountOf) {
  return { key, value: (row) => usedShare(amountOf(row)), cell: (row) => meter(amountOf(row), key), wide: true };
}

/** The use of a VM has no warning color, because guests fill their memory with caches. */
function useOfVm(key, value, size) {
  const total = (vm) => size === "vcpus" ? t("count.vcpus", { count: vm.vcpus }) : bytes(vm[size]);
  return { key, value, cell: (vm) => isKnown(vm[size]) && gauge(percent(value(vm)), total(vm), { used: value(vm) }) };
}

const capacity = ["cpu", "memory", "storage"].map((key) => use(key, (row) => row.capacity[key]));

export function screenshot(vm, alt = "") {
  return vm.screenshot && h("img", set({ src: `data:image/png;base64,${vm.screenshot}`, alt }));
}

function vmName(vm) {
  const hostname = vm.hostname !== vm.name && vm.hostname;
  const text = h("span", h("b", vm.name), " ", vm.ha && tag("HA"), hostname && h("small", hostname));
  return link(vm, "button.guest", h("span.screen", screenshot(vm)), text);
}

function reserve(cluster) {
  if (!isKnown(cluster.survives_host_loss)) return null;
  return cluster.survives_host_loss ? status("good", t("reserve.yes")) : status("warning", t("reserve.no"));
}

function daysLeft({ days_until_full: days }) {
  const text = isKnown(days) && t("count.days", { count: Math.floor(days) });
  return text && days < 30 ? status(days < 7 ? "critical" : "warning", text) : text;
}

function quotaUse({ limit, used, resource, complete }) {
  return [meter({ total: limit, used }, resource), !complete && h("small", t("quota.incomplete"))];
}

/** The bars of all projects have the scale of the largest one. */
function ofProject(key, usedKey, shown, note = (amount) => t("project.used", { amount })) {
  const most = Math.max(...report.projects.map((project) => project[key]));
  const parts = (project) => ({ used: share(project[usedKey], most), assigned: share(project[key], most) });
  const cell = (project) => gauge(shown(project[key]), note(shown(project[usedKey])), parts(project));
  return plain(key, { cell, wide: true });
}

const code = (key) => plain(key, { cell: (row) => isKnown(row[key]) && h("code", row[key]) });

export const COLUMNS = {
  clusters: [
    nameColumn,
    { key: "reserve", value: (row) => reserve(row)?.textContent, cell: reserve, wide: true },
    ...capacity,
  ],
  hosts: [plain("name", { cell: (host) => twoLines(link(host), host.cluster) }), stateColumn, ...capacity],
  pools: [
    plain("name", { cell: (pool) => twoLines([link(pool), " ", pool.shared && tag(t("pool.shared"))], pool.target) }),
    stateColumn,
    { key: "hosts", value: (pool) => pool.hosts.join(" "), cell: (pool) => names(pool.hosts, 4), wide: true },
    use("storage", (pool) => ({ ...pool.storage, free: pool.free })),
    plain("free", { cell: (pool) => isKnown(pool.free) && bytes(pool.free), wide: true }),
    plain("days_until_full", { cell: daysLeft, wide: true }),
  ],
  vms: [
    plain("name", { cell: vmName }),
    stateColumn,
    hostColumn,
    {
      key: "addresses",
      value: (vm) => vm.addresses.join(" "),
      cell: (vm) => vm.addresses.length > 0 && shortList("ul", vm.addresses, 1, (address) => address),
    },
    ...["owner", "project", "os"].map(optional),
    { ...optional("last_backup"), cell: (vm) => isKnown(vm.last_backup) && time(vm.last_backup, "short") },
    useOfVm("cpu", (vm) => share(vm.cpu_percent, 100), "vcpus"),
    // The resident memory also has that of QEMU itself.
    useOfVm("memory", (vm) => share(vm.memory_used && Math.min(vm.memory_used, vm.memory), vm.memory), "memory"),
    useOfVm("storage", (vm) => share(vm.storage_used, vm.storage), "storage"),
  ],
  projects: [
    plain("name", { cell: (project) => project.name ?? h("em", t("project.none")) }),
    ofProject("vms", "running", number, (count) => t("project.running", { count })),
    ofProject("vcpus", "cpu_used", number),
    ofProject("memory", "memory_used", bytes),
    ofProject("storage", "storage_used", bytes),
  ],
  quotas: [
    plain("name"),
    translated("key", "column"),
    translated("resource", "column"),
    { key: "use", value: (quota) => share(quota.used, quota.limit), cell: quotaUse, wide: true },
  ],
  events: [
    plain("time", { cell: (event) => time(event.time) }),
    { ...translated("severity", "severity"), cell: (event) => severity(event.severity) },
    { key: "event", value: (event) => `${word("kind", event.kind)} · ${word("event", event.event)}` },
    plain("vm", { cell: (event) => linkTo(find("vm", event.vm, event.host), event.vm) }),
    hostColumn,
    plain("detail"),
  ],
  differences: [
    plain("name", { cell: (row) => twoLines(row.name, word("object", row.kind)) }),
    hostColumn,
    translated("type", "difference"),
    plain("option"),
    code("expected"),
    code("actual"),
    plain("summary", { wide: true }),
  ],
  unknown: [plain("host"), optional("name"), plain("reason", { wide: true })],
};
