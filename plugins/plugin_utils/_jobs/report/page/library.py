# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The charting library plotly.js, from the Python package plotly of the control node."""

from __future__ import annotations

import re
from importlib import metadata
from pathlib import Path
from typing import NamedTuple

_SCRIPT = "plotly/package_data/plotly.min.js"
# The library adds the style sheet of its maps unless an element has this ID. The policy of the page would refuse it.
_STYLE_ID = re.compile(r'document\.getElementById\("([0-9a-f]{64})"\)')


class Library(NamedTuple):
    name: str
    script: str
    # The license of the package, and the notices of the code that the script contains.
    license: str
    # The IDs of style sheets that the page does not need.
    unused_styles: list[str]


def chart_library() -> Library | None:
    """Return the library, or None if it is not installed. No code of the package runs on the control node."""
    try:
        package = metadata.distribution("plotly")
        script = Path(str(package.locate_file(_SCRIPT))).read_text(encoding="utf-8")
    except (metadata.PackageNotFoundError, OSError):
        return None
    terms = package.read_text("licenses/LICENSE.txt") or package.read_text("LICENSE.txt") or ""
    notices = re.findall(r"(?:\A/\*\*|^/\*!).*?\*/", script, re.MULTILINE | re.DOTALL)
    return Library(f"Plotly {package.version}", script, "\n".join([terms, *notices]), _STYLE_ID.findall(script))
