// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The network diagram, as nested lists. network.py computes the trees, and network.css draws their lines.
import { h, set } from "./dom.js";
import { diagrams, report } from "./data.js";
import { names, t, word } from "./text.js";
import { card, chip, empty, fold, shortList, status } from "./parts.js";

const MOST_OPEN_DIAGRAMS = 3;

function box({ name, type, mode, up, addresses }) {
  return h(
    `div.box${type === "network" ? ".virtual" : ""}${up ? "" : ".down"}`,
    h("small", word("device", type), mode && ` · ${mode}`),
    h("b", name),
    !up && status("idle", t("device.down")),
    addresses.length > 0 && shortList("ul", addresses, 2, (address) => address),
  );
}

function branch({ boxes, upper, vms }) {
  const guests = vms.length > 0 &&
    h("li", h("div.guests", shortList("ul.inline", vms, 8, (position) => chip(report.vms[position]))));
  const above = (guests || upper.length > 0) && h("ul.upper", upper.map(branch), guests);
  return h("li", h("div.boxes", boxes.map(box)), above);
}

const depthOf = (nodes) => Math.max(0, ...nodes.map((node) => 1 + depthOf(node.upper)));

function diagram({ cluster, hosts, roots }, position) {
  const summary = [h("b", names(hosts, 6)), h("small", t("object.cluster"), " ", cluster)];
  const content = () => h("div.drawing", set({ "--depth": depthOf(roots) }), h("ul.roots", roots.map(branch)));
  return fold("details.diagram", position < MOST_OPEN_DIAGRAMS, summary, content);
}

export const network = () => card(null, diagrams.length ? diagrams.map(diagram) : empty("network"));
