// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The data that the page contains.

export const { report, diagrams, catalogs, parameters, library } = JSON.parse(
  document.getElementById("data").textContent,
);

/** While `printing`, each part shows all its content. main.js sets `showDetails`, whose dialog consists of these parts. */
export const view = { language: "en", printing: false, showDetails: null };

// `list` and `position` lead to the history of an object.
for (const list of ["clusters", "hosts", "pools", "vms"]) {
  report[list].forEach((item, position) => Object.assign(item, { list, position }));
}

/** Return a function that returns the items with a key. */
export function index(items, key) {
  const groups = Map.groupBy(items, key);
  return (value) => groups.get(value) ?? [];
}

export const vmsOn = index(report.vms, (vm) => vm.host);
export const hostsIn = index(report.hosts, (host) => host.cluster);

const objects = [...report.clusters, ...report.hosts, ...report.pools, ...report.vms];
const named = index(objects, (item) => `${item.list} ${item.name}`);

/** Return the cluster, host, pool, or VM with a name. Only the first two have unique names. */
export function find(type, name, host = null, cluster = null) {
  const isThere = (item) => host ? (item.hosts ?? [item.host]).includes(host) : item.cluster === cluster;
  return named(`${type}s ${name}`).find((item) => type === "cluster" || type === "host" || isThere(item));
}

export const objectOf = (finding) => find(finding.object_type, finding.object, finding.host, finding.cluster);
export const isKnown = (value) => value !== null && value !== undefined;
export const share = (part, total) => isKnown(part) && total ? part / total : null;
/** As with df, the reserved blocks of a pool are neither used nor free. */
export const usedShare = ({ total, used, free = null }) => share(used, isKnown(free) ? used + free : total);
export const sum = (values) => values.reduce((total, value) => total + value, 0);

// The page is shown while the browser still reads the compressed elements at the end of the file.
const isRead = document.readyState !== "loading" || new Promise((done) => addEventListener("DOMContentLoaded", done));

/** Return the text in a compressed element. */
export async function unpack(id) {
  await isRead;
  const binary = atob(document.getElementById(id).textContent);
  const bytes = new Uint8Array(binary.length);
  for (let position = 0; position < binary.length; position++) bytes[position] = binary.charCodeAt(position);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
}
