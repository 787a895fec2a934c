// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// A table with sorting, pages, and a search field.
//
// A column has a `key`, and a `value` by which rows are sorted and found. Its `cell` defaults to this value. A column
// with `wide` gets a whole line when rows are shown as cards.
import { button, fill, h, set } from "./dom.js";
import { isKnown, view } from "./data.js";
import { number, t, UNKNOWN } from "./text.js";

// The choices of the reader by table. They also apply in another language, and on paper.
const choices = new Map();
const PAGE_SIZE = matchMedia("(width < 40rem)").matches ? 10 : 20;

// Other words are never broken to make a column narrower.
const LONG_WORD = /\S{13}/;

const simplified = (text) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();

export function cellOf(column, row) {
  const value = column.cell ? column.cell(row) : column.value(row);
  return typeof value === "number" ? number(value) : value || null;
}

/** Return a function that returns the rows with all words of a query. */
function searcher(rows, columns, otherTexts) {
  const textOf = (row) => [...columns.map((column) => column.value(row)), ...otherTexts(row)];
  let texts;
  return (query) => {
    const words = simplified(query).split(/\s+/).filter(Boolean);
    if (!words.length) return rows;
    texts ??= rows.map((row) => simplified(textOf(row).filter((text) => typeof text === "string").join(" ")));
    return rows.filter((_row, position) => words.every((part) => texts[position].includes(part)));
  };
}

/** Return the rows in the order of a column. Those without a value are last in both directions. */
function sorted(rows, column, direction) {
  const { compare } = new Intl.Collator(view.language, { numeric: true });
  const missing = (value) => Number(!isKnown(value) || value === "");
  const order = (a, b) => typeof a === "number" ? a - b : compare(a, b);
  return rows.map((row) => [column.value(row), row])
    .sort(([a], [b]) => missing(a) || missing(b) ? missing(a) - missing(b) : direction * order(a, b))
    .map(([_value, row]) => row);
}

function tableRow(columns, row) {
  const cells = columns.map((column, position) => {
    const content = cellOf(column, row);
    const attributes = set({ "data-label": t(`column.${column.key}`), scope: position ? null : "row" });
    const cell = h(`${position ? "td" : "th"}.${column.key}`, attributes, content ?? UNKNOWN);
    cell.classList.toggle("wide", Boolean(column.wide));
    cell.classList.toggle("none", !content);
    cell.classList.toggle("long", !cell.querySelector(".meter") && LONG_WORD.test(cell.textContent));
    return cell;
  });
  return h("tr", cells);
}

/** Return a table. With `search`, it has a search field. This function returns the texts that no column has. */
export function table(id, allColumns, rows, search = null) {
  if (!choices.has(id)) choices.set(id, { query: "", key: null, direction: 1, page: 0 });
  const choice = choices.get(id);
  const columns = allColumns.filter((column) => !column.optional || rows.some((row) => column.value(row)));
  const matches = searcher(rows, columns, search);
  const [body, range] = [h("tbody"), h("span.range", set({ role: "status" }))];
  const choose = (change) => update(Object.assign(choice, { page: 0 }, change));
  const pagers = [[-1, "previous", "‹"], [1, "next", "›"]].map(([step, key, sign]) =>
    button("button.control", () => choose({ page: choice.page + step }), set({ "aria-label": t(`table.${key}`) }), sign)
  );
  const headers = columns.map((column) => {
    const first = () => rows.some((row) => typeof column.value(row) === "number") ? -1 : 1;
    const sort = () => choose({ key: column.key, direction: choice.key === column.key ? -choice.direction : first() });
    return h(`th.${column.key}`, set({ scope: "col" }), button("button", sort, t(`column.${column.key}`)));
  });

  function update({ query, key, direction }) {
    const column = columns.find((candidate) => candidate.key === key);
    const found = column ? sorted(matches(query), column, direction) : matches(query);
    const lastPage = Math.max(Math.ceil(found.length / PAGE_SIZE) - 1, 0);
    choice.page = Math.min(Math.max(choice.page, 0), lastPage);
    const start = view.printing ? 0 : choice.page * PAGE_SIZE;
    const shown = view.printing ? found : found.slice(start, start + PAGE_SIZE);
    fill(body, shown.map((row) => tableRow(columns, row)));
    const rowNumbers = { first: start + 1, last: start + shown.length, count: found.length };
    range.textContent = found.length ? t("table.range", rowNumbers) : t("table.nothing");
    // A disabled button would lose the focus.
    pagers[0].ariaDisabled = choice.page === 0;
    pagers[1].ariaDisabled = choice.page === lastPage;
    headers.forEach((header, position) => {
      header.ariaSort = columns[position] !== column ? null : direction > 0 ? "ascending" : "descending";
    });
  }

  update(choice);
  const field = search && (!view.printing || choice.query) && h(
    "input",
    set({ type: "search", name: id, value: choice.query, placeholder: t(`search.${id}`), spellcheck: false }),
    set({ "aria-label": t(`search.${id}`), input: () => choose({ query: field.value }) }),
  );
  const hasPages = rows.length > PAGE_SIZE;
  return h(
    `div.table.of-${id}`,
    (search || hasPages) && h("div.toolbar", field, range, hasPages && pagers),
    h("table", set({ "aria-label": t(`title.${id}`) }), h("thead", h("tr", headers)), body),
  );
}
