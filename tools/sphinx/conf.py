# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of Sphinx for tools/site.py."""

from __future__ import annotations

project = "kvmops.datacenter"
html_title = project
extensions = ["myst_parser", "sphinx_antsibull_ext"]
myst_heading_anchors = 4
smartquotes = False
html_theme = "sphinx_rtd_theme"
html_theme_options = {"navigation_depth": 2}
html_static_path = ["static"]
html_css_files = ["site.css"]
html_copy_source = False
html_show_copyright = False
# Browsers cannot fetch the summaries if the site is opened as files.
html_show_search_summary = False
html_use_index = False
