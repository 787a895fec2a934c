// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// Elements. Nothing here or in the other scripts parses HTML, so data can only become text.

/** Return an element like "p.note". A child is a node, a text, a list of them, or the result of `set`. */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  if (classes.length) element.className = classes.join(" ");
  return fill(element, children);
}

/** Replace the children of an element. Empty ones are omitted. */
export function fill(element, ...children) {
  element.replaceChildren();
  for (const child of children.flat(Infinity)) {
    if (typeof child === "function") child(element);
    else if (child || child === 0) element.append(child);
  }
  return element;
}

/** Return a child that sets attributes, event handlers, and CSS variables of its parent. */
export function set(attributes) {
  return (element) => {
    for (const [name, value] of Object.entries(attributes)) {
      if (typeof value === "function") element.addEventListener(name, value);
      else if (name.startsWith("--")) element.style.setProperty(name, value);
      else if (value !== null && value !== undefined) element.setAttribute(name, value);
    }
  };
}

export const button = (selector, click, ...children) => h(selector, set({ type: "button", click }), children);

/** Return a select element. Its children are options, or groups of them. */
export function select(id, label, value, change, children) {
  const element = h("select", set({ id, "aria-label": label, change: () => change(element.value) }), children);
  element.value = value;
  return element;
}

export const option = (value, ...label) => h("option", set({ value }), label);
