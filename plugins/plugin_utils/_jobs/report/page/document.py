# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put the data, messages, styles, and scripts of the page into one file. The scripts build the page in the browser."""

from __future__ import annotations

import base64
import gzip
import hashlib
import html
import json
import re
from collections.abc import Mapping
from pathlib import Path
from string import Template
from typing import Any

from ..kinds import PARAMETERS
from ..model import Report
from .catalogs import catalogs
from .library import Library, chart_library
from .network import diagrams

_DIRECTORY = Path(__file__).parent
_STYLES = ("base", "layout", "parts", "overview", "tables", "network", "dialog", "print")
# Each script only imports those before it.
_SCRIPTS = (
    *("dom", "data", "text", "parts", "table", "columns", "charts"),
    *("attention", "tree", "network", "sections", "dialog", "main"),
)
_IMPORT = re.compile(r"^import [^;]+;\n", re.MULTILINE)
_WITH_HISTORY = ("clusters", "hosts", "pools", "vms")


def render(report: Report) -> str:
    """Return the page. Without the charting library, it has no charts, and says how to get them."""
    library = chart_library()
    style = "".join(_read(f"styles/{name}.css") for name in _STYLES)
    script = "".join(_IMPORT.sub("", _read(f"scripts/{name}.js")) for name in _SCRIPTS)
    data = {
        "report": _without_history(report),
        "diagrams": diagrams(report),
        "catalogs": catalogs(),
        "parameters": PARAMETERS,
        "library": library and {"name": library.name, "license": library.license, "unused": library.unused_styles},
    }
    return Template(_read("page.html")).substitute(
        policy=_policy(style, script, library),
        style=style,
        script=script,
        findings="".join(_list_item(f"{found['object']}: {found['message']}") for found in report["findings"]),
        # Without "<", no text can end the element.
        data=_json(data).replace("<", "\\u003c"),
        archives=_archives(report, library) if library else "",
    )


def _read(name: str) -> str:
    return (_DIRECTORY / name).read_text(encoding="utf-8")


def _json(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"))


def _list_item(text: str) -> str:
    return f"<li>{html.escape(text.encode(errors='replace').decode())}</li>\n"


def _without_history(report: Mapping[str, Any]) -> dict[str, Any]:
    """Return the report with only the names of the periods in each `history`."""
    lists = {key: [{**item, "history": list(item["history"])} for item in report[key]] for key in _WITH_HISTORY}
    return {**report, **lists}


def _archives(report: Mapping[str, Any], library: Library) -> str:
    """Return the elements with what only charts need. They are compressed, and the page reads them on demand."""
    keys = [key for key in _WITH_HISTORY if any(item["history"] for item in report[key])]
    texts = {f"history-{key}": _json([item["history"] for item in report[key]]) for key in keys}
    if texts:
        texts["library"] = library.script
    return "".join(
        f'<script type="application/gzip" id="{name}">{_base64(gzip.compress(text.encode(), 5, mtime=0))}</script>\n'
        for name, text in texts.items()
    )


def _policy(style: str, script: str, library: Library | None) -> str:
    """Return the Content Security Policy. The library adds its rules to an empty style element."""
    scripts, styles = ([script, library.script], [style, ""]) if library else ([script], [style])
    return (
        f"default-src 'none'; script-src {_hashes(scripts)}; style-src {_hashes(styles)}; img-src data:; "
        "base-uri 'none'; form-action 'none'"
    )


def _hashes(texts: list[str]) -> str:
    return " ".join(f"'sha256-{_base64(hashlib.sha256(text.encode()).digest())}'" for text in texts)


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
