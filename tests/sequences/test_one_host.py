# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random sequences of operations on one host keep the data of the guests."""

SEQUENCES = 20
# The seeds of `make test`.
QUICK = (0, 1, 2)


def test_sequence(one_host, check_sequence, sequence_seed):
    check_sequence(one_host, sequence_seed)
