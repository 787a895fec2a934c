// Copyright: (c) 2026, KVM Ops
// SPDX-License-Identifier: GPL-3.0-or-later
// The frame of the page, the settings of the reader, and printing.
import { button, fill, h, option, select, set } from "./dom.js";
import { catalogs, library, report, view } from "./data.js";
import { number, t, time } from "./text.js";
import { status } from "./parts.js";
import { drawWaitingCharts, releaseCharts } from "./charts.js";
import { SECTIONS } from "./sections.js";
import { showDetails } from "./dialog.js";

const root = document.documentElement;
const page = document.getElementById("page");
const THEMES = ["auto", "light", "dark"];

/** Return a stored setting, after it has been set to `value`. Browsers can deny the storage. */
function stored(name, value = null) {
  try {
    if (value) localStorage.setItem(`kvmops-report-${name}`, value);
    return localStorage.getItem(`kvmops-report-${name}`);
  } catch {
    return value;
  }
}

function preferredLanguage() {
  const match = (wish) => Object.keys(catalogs).find((tag) => tag.split("-")[0] === wish?.split("-")[0]);
  return [stored("language"), ...navigator.languages].map(match).find(Boolean) ?? "en";
}

function settings() {
  const changeLanguage = (language) => {
    drawPage(stored("language", language));
    document.getElementById("language").focus();
  };
  const changeTheme = (theme) => root.dataset.theme = stored("theme", theme);
  const languages = Object.keys(catalogs).map((lang) => option(lang, set({ lang }), catalogs[lang]["language.name"]));
  const themes = THEMES.map((theme) => option(theme, t(`theme.${theme}`)));
  return h(
    "div.settings",
    select("language", t("page.language"), view.language, changeLanguage, languages),
    select("theme", t("page.theme"), root.dataset.theme, changeTheme, themes),
    button("button.control", () => print(), t("page.print")),
  );
}

function menu() {
  const urgent = report.findings.filter((finding) => finding.severity !== "info");
  const counts = {
    attention: urgent.length > 0 && status(urgent[0].severity, number(urgent.length)),
    vms: number(report.vms.length),
    drift: report.drift?.differences.length > 0 && status("warning", number(report.drift.differences.length)),
  };
  const count = (id) => counts[id] && h("small", counts[id]);
  const entry = (id) => h("li", h("a", set({ href: `#${id}` }), t(`section.${id}`), count(id)));
  return h("nav", set({ "aria-label": t("page.sections") }), h("ul", Object.keys(SECTIONS).map(entry)));
}

function section(id) {
  const title = h("h2", set({ id: `${id}-title` }), t(`section.${id}`));
  return h("section", set({ id, "aria-labelledby": title.id }), title, SECTIONS[id]());
}

function footer() {
  const terms = library && h("pre", set({ lang: "en" }), library.license);
  const notice = library && h("details", h("summary", t("page.license", { library: library.name })), terms);
  return h("footer", h("p", t("page.origin"), " ", t("page.translation")), notice);
}

/** Mark the link of the section at the top of the window. */
function markSection() {
  const hasPassed = (part) => part.getBoundingClientRect().top < 120;
  const passed = [...page.querySelectorAll("section")].findLast(hasPassed);
  for (const anchor of page.querySelector("nav").querySelectorAll("a")) {
    anchor.ariaCurrent = anchor.hash === `#${passed?.id}` ? "location" : null;
  }
}

function drawPage(language) {
  root.lang = view.language = language;
  document.title = `${t("page.title")} · ${time(report.time, "short")}`;
  const note = language !== "en" && h("p.translation", t("page.translation"));
  releaseCharts(page);
  fill(
    page,
    h("header", h("h1", t("page.title")), h("p.time", time(report.time, "long")), menu(), settings(), note),
    h("main", Object.keys(SECTIONS).map(section)),
    footer(),
    h("a.top.control", set({ href: "#page", "aria-label": t("page.top") }), "↑"),
  );
  markSection();
}

/** Replace the sections with complete ones until the page is printed. */
function preparePrint() {
  drawWaitingCharts();
  view.printing = true;
  for (const onScreen of page.querySelectorAll("section:not(#history)")) {
    const onPaper = section(onScreen.id);
    onScreen.replaceWith(onPaper);
    addEventListener("afterprint", () => onPaper.replaceWith(onScreen), { once: true });
  }
  view.printing = false;
}

root.dataset.theme = THEMES.find((theme) => theme === stored("theme")) ?? "auto";
view.showDetails = showDetails;
addEventListener("beforeprint", preparePrint);
addEventListener("scroll", markSection, { passive: true });
drawPage(preferredLanguage());
if (location.hash) document.getElementById(location.hash.slice(1))?.scrollIntoView();
