# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random sequences with migrations between two hosts keep the data of the guests."""

SEQUENCES = 4
# The seeds of `make test`.
QUICK = (1,)


def test_sequence(two_hosts, check_sequence, sequence_seed):
    check_sequence(two_hosts, sequence_seed)
