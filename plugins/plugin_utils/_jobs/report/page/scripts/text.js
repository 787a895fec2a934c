// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// Messages, numbers, and times in the language of the reader.
import { catalogs, isKnown, view } from "./data.js";

export const UNKNOWN = "–";
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

export const message = (key) => catalogs[view.language][key] ?? catalogs.en[key];

/** Return the parts of a message, with values in the place of its placeholders. */
export function interpolate(text, value) {
  return text.split(/\{(\w+)\}/).map((part, position) => position % 2 ? value(part) : part);
}

/** Return a message. The value `count` selects the singular or the plural. */
export function t(key, values = {}) {
  const forms = message(key).split("|");
  const shown = (name) => typeof values[name] === "number" ? number(values[name]) : values[name];
  return interpolate(forms.at(values.count === 1 ? 0 : -1), shown).join("");
}

/** Return the translation of a word of the report, or else the word. */
export const word = (group, name) => message(`${group}.${name}`) ?? name;

// To create a format takes much longer than to use it.
const formats = new Map();

function format(Type, options, value) {
  const key = view.language + JSON.stringify(options);
  if (!formats.has(key)) formats.set(key, new Type(view.language, options));
  return isKnown(value) ? formats.get(key).format(value) : UNKNOWN;
}

export const number = (value) => format(Intl.NumberFormat, { maximumFractionDigits: value < 100 ? 1 : 0 }, value);
export const percent = (fraction) => format(Intl.NumberFormat, { style: "percent" }, fraction);
export const time = (seconds, timeStyle = "medium") =>
  format(Intl.DateTimeFormat, { dateStyle: "medium", timeStyle, hourCycle: "h23" }, seconds * 1000);

/** Return the unit for a number of bytes, and its size. */
export function unitOf(size) {
  const power = Math.min(Math.floor(Math.log2(Math.max(size, 1)) / 10), UNITS.length - 1);
  return { symbol: UNITS[power], factor: 1024 ** power };
}

export function bytes(size) {
  const { symbol, factor } = unitOf(size);
  return isKnown(size) ? `${number(size / factor)}\u00a0${symbol}` : UNKNOWN;
}

/** Return the first names, and the number of the others. */
export function names(list, most) {
  const shown = list.slice(0, view.printing ? Infinity : most);
  const text = shown.join(t("list.separator"));
  return shown.length < list.length ? t("list.more", { names: text, count: list.length - shown.length }) : text;
}
