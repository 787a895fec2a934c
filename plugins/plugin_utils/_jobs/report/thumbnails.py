# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Screenshots that are small enough for a report with hundreds of them."""

from __future__ import annotations

import base64
import io
from collections.abc import Mapping

SIZE, COLORS = (400, 300), 32


def thumbnails(images: Mapping[str, str]) -> tuple[dict[str, str], dict[str, str]]:
    """Return PNG images in Base64 at a smaller size, and the error by source if some are missing."""
    small, errors = {}, {}
    for key, image in images.items():
        small[key], error = _thumbnail(image)
        errors.update({"screenshots": error} if error else {})
    return {key: image for key, image in small.items() if image}, errors


def _thumbnail(encoded: str) -> tuple[str, str]:
    try:
        from PIL import Image
    except ImportError:
        return "", "The control node needs the Python package pillow."
    content = io.BytesIO()
    try:
        with Image.open(io.BytesIO(base64.b64decode(encoded)), formats=["PNG"]) as image:
            small = image.convert("RGB")
        small.thumbnail(SIZE)
        small.quantize(COLORS).save(content, "PNG")
    except (OSError, ValueError, Image.DecompressionBombError):
        return "", "An image cannot be read."
    return base64.b64encode(content.getvalue()).decode(), ""
