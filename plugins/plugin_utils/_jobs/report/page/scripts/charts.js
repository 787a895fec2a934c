// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// Charts of the history. Plotly reads markup in its texts, so it only gets numbers and messages of the catalogs.
import { button, fill, h, set } from "./dom.js";
import { isKnown, library, sum, unpack } from "./data.js";
import { t, unitOf, word } from "./text.js";
import { empty } from "./parts.js";

const PERIODS = ["day", "month", "quarter"];
const CHARTS = {
  cpu: ["cpu_percent"],
  memory: ["memory_used"],
  disk: ["disk_read", "disk_write"],
  network: ["network_receive", "network_transmit"],
  storage: ["used"],
};
// These are readable on light and dark backgrounds. parts.css has them too, and sets the other colors.
const COLORS = ["#3987e5", "#d9772b"];
const DAY = 86400;

const histories = {};
let librarySource;
// Plotly needs up to a second to start. So a chart waits until it is scrolled into view, or printed.
const waiting = new Map();
const observer = new IntersectionObserver(
  (entries) => entries.forEach((entry) => entry.isIntersecting && waiting.get(entry.target)?.()),
  { rootMargin: "25%" },
);

export const drawWaitingCharts = () => waiting.forEach((draw) => draw());

/** Return the start of each interval as a local time. Days are those of UTC. */
function timesOf({ start, step }, count) {
  return Array.from({ length: count }, (_value, position) => {
    const date = new Date((start + position * step) * 1000);
    const offset = step < DAY ? date.getTimezoneOffset() * 60000 : 0;
    return new Date(date.getTime() - offset).toISOString().slice(0, 16);
  });
}

/** Return the area below a line, with one polygon between two gaps. Plotly's own fill would cover the gaps. */
function area(x, y, color) {
  const points = y.flatMap((value, at) => {
    if (value === null) return [];
    const before = isKnown(y[at - 1]) ? [] : [[x[at], 0]];
    return [...before, [x[at], value], ...isKnown(y[at + 1]) ? [] : [[x[at], 0], [null, null]]];
  });
  const style = { mode: "none", fill: "toself", fillcolor: `${color}22`, hoverinfo: "skip" };
  return { x: points.map(([at]) => at), y: points.map(([_at, value]) => value), ...style };
}

function line(x, y, color, name, unit) {
  // A value between two gaps has no line, so it gets a dot.
  const size = y.map((_value, at) => isKnown(y[at - 1]) || isKnown(y[at + 1]) ? 0 : 6);
  const marker = { size, opacity: 1, line: { width: 0 } };
  const hovertemplate = `${name}: %{y:,.1f} ${unit}<extra></extra>`;
  const style = { mode: "lines+markers", connectgaps: false, cliponaxis: false, line: { color, width: 1.6 } };
  return { x, y, ...style, marker, hovertemplate };
}

function layoutOf(x, step, highest) {
  const axis = { fixedrange: true, zeroline: false, automargin: true, ticklabelstandoff: 4 };
  const tickformat = step * x.length > 2 * DAY ? t("format.day") : "%H:%M";
  const hoverformat = step < DAY ? `${t("format.day")} %H:%M` : t("format.day");
  return {
    margin: { l: 36, r: 12, t: 8, b: 24 },
    font: { family: getComputedStyle(document.body).fontFamily, size: 11 },
    paper_bgcolor: "rgba(0,0,0,0)",
    plot_bgcolor: "rgba(0,0,0,0)",
    separators: t("format.separators"),
    showlegend: false,
    dragmode: false,
    hovermode: "x unified",
    xaxis: { ...axis, type: "date", range: [x[0], x.at(-1)], showgrid: false, nticks: 7, tickformat, hoverformat },
    yaxis: { ...axis, range: [0, highest * 1.1 || 1], nticks: 5, exponentformat: "none" },
  };
}

/** Return a figure, and the arguments that draw its chart. The caption has the figures for those who cannot see it. */
function chart(name, series) {
  const metrics = CHARTS[name].filter((metric) => series.metrics[metric]);
  const highest = Math.max(...metrics.flatMap((metric) => series.metrics[metric]));
  const { symbol, factor } = name === "cpu" ? { symbol: "%", factor: 1 } : unitOf(highest);
  const unit = CHARTS[name].length > 1 ? `${symbol}/s` : symbol;
  const x = timesOf(series, series.metrics[metrics[0]].length);
  const [traces, legend] = [[], []];
  for (const metric of metrics) {
    const place = CHARTS[name].indexOf(metric);
    const y = series.metrics[metric].map((value) => value === null ? null : value / factor);
    const known = y.filter(isKnown);
    const values = { mean: sum(known) / known.length, peak: Math.max(...known) };
    const figures = t(known.length > 1 ? "chart.figures" : "chart.single", values);
    if (metrics.length === 1) traces.push(area(x, y, COLORS[place]));
    traces.push(line(x, y, COLORS[place], t(`metric.${metric}`), unit));
    legend.push(h(`span.series-${place}`, t(`metric.${metric}`), " ", h("small", figures)));
  }
  const plot = h("div.plot", set({ "aria-hidden": true }));
  const caption = h("figcaption", h("b", t(`chart.${name}`), " ", h("small", unit)), legend);
  return { figure: h("figure", caption, plot), plot, traces, layout: layoutOf(x, series.step, highest / factor) };
}

/** Let a chart scale like an image, because a browser does not wait for scripts when it prints. */
function makeScalable(plot) {
  const svg = plot.querySelector("svg");
  svg.setAttribute("viewBox", `0 0 ${svg.getAttribute("width")} ${svg.getAttribute("height")}`);
}

function drawChart({ plot, traces, layout }, source) {
  waiting.delete(plot);
  if (!globalThis.Plotly) {
    document.head.append(...library.unused.map((id) => h("template", set({ id }))), h("script", source));
  }
  globalThis.Plotly.newPlot(plot, traces, layout, { displayModeBar: false, responsive: true, showTips: false });
  plot.on("plotly_afterplot", () => makeScalable(plot));
  makeScalable(plot);
}

async function fillCharts(target, item, period) {
  const request = target.request = Symbol();
  target.ariaBusy = true;
  librarySource ??= unpack("library");
  histories[item.list] ??= unpack(`history-${item.list}`).then(JSON.parse);
  const [source, history] = await Promise.all([librarySource, histories[item.list]]);
  if (target.request !== request || !target.isConnected) return;
  const series = history[item.position][period];
  const isAvailable = (name) => CHARTS[name].some((metric) => series.metrics[metric]);
  const all = Object.keys(CHARTS).filter(isAvailable).map((name) => chart(name, series));
  releaseCharts(target);
  fill(target, all.map(({ figure }) => figure));
  for (const one of all) {
    waiting.set(one.plot, () => drawChart(one, source));
    observer.observe(one.plot);
  }
  target.ariaBusy = false;
}

/** Remove the event handlers of the charts in an element, before it is discarded. */
export function releaseCharts(element) {
  for (const plot of element.querySelectorAll(".plot")) {
    observer.unobserve(plot);
    if (!waiting.delete(plot)) globalThis.Plotly.purge(plot);
  }
}

/** Return the charts of an object, with buttons for its periods. `choice.period` is the selected one. */
export function charts(item, choice, ...controls) {
  if (!library) return empty("library");
  const periods = PERIODS.filter((period) => item.history.includes(period));
  const target = h("div.charts", h("p.loading", t("chart.loading")));
  const show = (period) => {
    buttons.forEach((element, position) => element.ariaPressed = periods[position] === period);
    fillCharts(target, item, period);
  };
  const buttons = periods.map((period) => button("button", () => show(choice.period = period), word("period", period)));
  show(periods.includes(choice.period) ? choice.period : periods[0]);
  const group = h("div.periods", set({ role: "group", "aria-label": t("chart.period") }), buttons);
  return [h("div.toolbar", controls, group), target];
}
