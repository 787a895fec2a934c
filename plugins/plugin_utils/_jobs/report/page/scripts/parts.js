// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The parts that several sections use.
import { button, fill, h, set } from "./dom.js";
import { isKnown, share, usedShare, view } from "./data.js";
import { bytes, number, percent, t, word } from "./text.js";

// A tone has a color and a shape. All other states are idle.
const TONES = {
  good: ["up", "running", "active", "clean"],
  warning: ["warning", "maintenance", "paused", "drift", "incomplete"],
  critical: ["critical", "silent", "crashed", "failed"],
  unknown: ["unknown"],
  info: ["info"],
};

export const toneOf = (state) => Object.keys(TONES).find((tone) => TONES[tone].includes(state)) ?? "idle";
export const status = (tone, ...text) => h(`span.status.${tone}`, h("span", text));
export const state = (name) => status(toneOf(name), word("state", name));
export const severity = (name) => status(toneOf(name), word("severity", name));
export const tag = (text) => h("span.tag", text);
export const hidden = (text) => h("span.hidden", text);
export const card = (title, ...content) => h("div.card", title && h("h3", title), content);
export const empty = (key) => h("div.empty", h("strong", t(`empty.${key}`)), h("p", t(`hint.${key}`)));

/** Return a button that opens the details of an object. */
export function link(item, selector = "button.link", ...content) {
  const show = () => view.showDetails(item);
  return button(selector, show, set({ "aria-haspopup": "dialog" }), content.length ? content : item.name);
}

export function chip(vm) {
  const title = word("state", vm.state);
  return link(vm, "button.chip", set({ title }), status(toneOf(vm.state), vm.name), hidden(title));
}

/** Return a list of the first items, with a button that shows the others. */
export function shortList(selector, items, most, show) {
  const entries = (part) => part.map((item) => h("li", show(item)));
  if (view.printing || items.length <= most + 1) return h(selector, entries(items));
  const expand = () => {
    const next = fill(list, entries(items)).children[most];
    next.tabIndex = -1;
    next.focus();
  };
  const more = button("button.link.more", expand, t("list.show", { count: items.length - most }));
  const list = h(selector, entries(items.slice(0, most)), h("li", more));
  return list;
}

/** Return a details element, whose content is built when it is opened. */
export function fold(selector, isOpen, summary, content) {
  const build = () => element.open && element.children.length === 1 && element.append(content());
  const element = h(selector, h("summary", summary), set({ toggle: build }));
  element.open = isOpen || view.printing;
  build();
  return element;
}

/** Return two figures above a bar, whose parts are fractions of its length. */
export function gauge(first, second, { used, assigned = null, tone = "info" }, note = null) {
  return h(
    "div.meter",
    h("div.figures", h("b", first), " ", h("span", second)),
    h(`div.bar.${tone}`, set({ "--used": used ?? 0, "--assigned": assigned ?? 0 })),
    note && h("small", note),
  );
}

/** Return the use of a limited resource. */
export function meter({ total, used, assigned = null, free = null }, resource) {
  if (!isKnown(total)) return null;
  const shown = resource === "memory" || resource === "storage" ? bytes : number;
  const parts = { used: usedShare({ total, used, free }), assigned: share(assigned, total) };
  const tone = parts.used < 0.8 ? "info" : parts.used < 0.95 ? "warning" : "critical";
  const whole = resource === "cpu" ? t("count.cpu", { count: total }) : shown(total);
  const [figure, unit] = shown(used).split("\u00a0");
  const amount = t("meter.of", { used: whole.endsWith(`\u00a0${unit}`) ? figure : shown(used), total: whole });
  const note = isKnown(parts.assigned) &&
    t("meter.assigned", { amount: shown(assigned), share: percent(parts.assigned) });
  return gauge(percent(parts.used), isKnown(used) ? amount : whole, { ...parts, tone }, note);
}

/** Return a bar with one part for each state of the items. */
export function stateBar(items) {
  const parts = [...Map.groupBy(items, (item) => toneOf(item.state))];
  return h("span.states", parts.map(([tone, part]) => h(`i.${tone}`, set({ "--count": part.length }))));
}
