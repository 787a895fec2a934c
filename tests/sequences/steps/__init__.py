# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of sequences.

A step is a function with the decorator `step` in a module of this package. It makes all its choices with `world.pick`
before it changes anything, acts on the hosts, and then updates the model.
"""

import importlib
import pkgutil

_STEPS = {}


def step(weight, hosts=(1,), trash=False):
    """Register a step with its relative frequency, for sequences on these numbers of hosts."""

    def register(function):
        function.weight, function.hosts, function.needs_trash = weight, hosts, trash
        _STEPS[function.__name__] = function
        return function

    return register


def all_steps(hosts, has_trash):
    """Return the steps by name."""
    for module in pkgutil.iter_modules(__path__, f"{__name__}."):
        importlib.import_module(module.name)
    steps = sorted(_STEPS.items())
    return {name: step for name, step in steps if hosts in step.hosts and (has_trash or not step.needs_trash)}
