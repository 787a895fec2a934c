# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which images a VM no longer needs, and how to remove them.

The images of a disk are a tree: each one has the changes since its backing image. An image that no snapshot needs is
deleted if nothing is based on it, or merged with the only image that is based on it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ..._storage.contents.state import chain


@dataclass(frozen=True)
class Step:
    """The deletion of an image. With `base`, its content is first written to this backing image."""

    image: str
    base: str = ""


def cleanup_steps(
    backing: Mapping[str, str],
    own: Collection[str],
    needed: Collection[str],
    fixed: Collection[str] = (),
) -> list[Step]:
    """Return the steps that remove all images of a VM that are not needed.

    `backing` maps each image of the host to its backing image. `own` are the images that belong to the VM only, and
    `needed` those of them that it uses, or that are the content of a snapshot. The `fixed` ones are neither deleted
    nor merged into another image.
    """
    links, images, kept = dict(backing), set(own), set(needed)
    steps: list[Step] = []
    while True:
        step = _next_step(links, images, kept, fixed)
        if step is None:
            return steps
        steps.append(step)
        for image, lower in links.items():
            if lower == step.image:
                links[image] = step.base
        links.pop(step.image, None)
        images.discard(step.image)
        if step.base and step.image in kept:
            kept.add(step.base)


def _next_step(
    links: Mapping[str, str], images: Collection[str], kept: Collection[str], fixed: Collection[str]
) -> Step | None:
    """Return the first possible step. Lower images are merged first, so that no data is copied twice."""
    unneeded = sorted(set(images) - set(kept), key=lambda image: (len(list(chain(image, links))), image))
    based = {image: [upper for upper, lower in links.items() if lower == image] for image in unneeded}
    for image in unneeded:
        if not based[image] and image not in fixed:
            return Step(image)
    for image in unneeded:
        if len(based[image]) == 1 and based[image][0] in images and based[image][0] not in fixed:
            return Step(based[image][0], image)
    return None
