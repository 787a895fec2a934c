# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the output of a program completely.

AnsibleModule.run_command stops reading if a wait has timed out and the program has ended since. It then loses what the
program wrote in between.
"""

from __future__ import annotations

import os
import selectors
from typing import Any

_WAIT_SECONDS, _CHUNK_BYTES = 1, 65536


def read_output(process: Any) -> tuple[str, str]:
    """Return stdout and stderr of a subprocess.Popen after it has ended. A daemon may keep the pipes open."""
    output = {process.stdout.fileno(): bytearray(), process.stderr.fileno(): bytearray()}
    with selectors.PollSelector() as selector:
        for pipe in output:
            selector.register(pipe, selectors.EVENT_READ)
        while selector.get_map():
            # Empty pipes only prove the end of the output if the program had ended before.
            has_ended = process.poll() is not None
            events = selector.select(0 if has_ended else _WAIT_SECONDS)
            if has_ended and not events:
                break
            for key, _event in events:
                chunk = os.read(key.fd, _CHUNK_BYTES)
                output[key.fd] += chunk
                if not chunk:
                    selector.unregister(key.fd)
    process.wait()
    out, err = (content.decode("utf-8", "surrogateescape") for content in output.values())
    return out, err
