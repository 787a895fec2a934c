# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategies and settings for property tests of parsers."""

from __future__ import annotations

from collections.abc import Sequence

from hypothesis import settings
from hypothesis import strategies as st

# Parsers are fast, so they get more examples than the profile has.
many_examples = settings(max_examples=20 * settings().max_examples)


@st.composite
def damaged(draw: st.DrawFn, content: bytes, tokens: Sequence[bytes] = (b"\0", b"\xff" * 4)) -> bytes:
    """Return content in which up to four parts are replaced by random bytes, or by tokens of its format."""
    for _count in range(draw(st.integers(0, 4))):
        start = draw(st.integers(0, len(content)))
        new = draw(st.binary(max_size=8) | st.sampled_from(tokens))
        content = content[:start] + new + content[start + draw(st.sampled_from([len(new), 0, 1, 20, len(content)])) :]
    return content
