# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create small bootable ISO 9660 images with xorriso, and serve them from an HTTP server that can stall.

After a boot, the images print a message on the first serial port.
"""

from __future__ import annotations

import json
from typing import Any

from tests.integration.support.lab import Lab

BOOTED = "the medium has booted"

# BIOS boot code: write the text after the code to the first serial port, then halt.
# xor ax,ax; mov ds,ax; mov si,0x7c15; mov dx,0x3f8; next: lodsb; test al,al; jz end; out dx,al; jmp next;
# end: hlt; jmp end
CODE = bytes.fromhex("31c08ed8be157cbaf803ac84c07403eeebf8f4ebfd")

_MAKE = """
import json, os, struct, subprocess, sys
os.chdir(sys.argv[1])
os.makedirs("tree")
with open("tree/boot.img", "wb") as image:
    image.write(bytes.fromhex(sys.argv[3]).ljust(2048, b"\\0"))
BOOT = {
    "bios": ["-c", "boot.cat", "-b", "boot.img", "-no-emul-boot"],
    "efi": ["-c", "boot.cat", "-e", "boot.img", "-no-emul-boot"],
    "both": ["-c", "boot.cat", "-b", "boot.img", "-no-emul-boot", "-eltorito-alt-boot", "-e", "boot.img",
             "-no-emul-boot"],
    "none": [],
}
media = json.loads(sys.argv[2])
# Run in parallel, because xorriso mostly waits.
making = [subprocess.Popen(["xorriso", "-as", "mkisofs", "-quiet", "-V", volume, *BOOT[more.get("boot", "both")],
                            "-o", name, "tree"], stderr=subprocess.DEVNULL) for name, volume, more in media]
assert not any([made.wait() for made in making])
for name, volume, more in media:
    with open(name, "r+b") as image:
        # xorriso only writes these IDs in upper case, as the standard requires.
        for word, place, length in (("sysid", 8, 32), ("publisher", 318, 128), ("appid", 574, 128)):
            image.seek(32768 + place)
            image.write(more.get(word, "").encode().ljust(length))
        if "size" in more:
            image.seek(32768 + 80)
            image.write(struct.pack("<I", more["size"] // 2048) + struct.pack(">I", more["size"] // 2048))
            image.truncate(more["size"])
        for place, content in more.get("damage", ()):
            image.seek(place)
            image.write(bytes.fromhex(content))
        image.truncate(more.get("keep", os.path.getsize(name)))
with open("disk.raw", "wb") as disk:
    disk.truncate(1 << 20)
"""

# HTTP server with range requests for one file. For /stall it never responds, for /slow it only sends the headers.
# Guests boot from /distant: QEMU 10.0 can miss the end of a response that arrives at once, and the read then hangs.
_SERVE = """
import re, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

content = open(sys.argv[2], "rb").read()


class Server(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def part(self):
        if self.path.startswith("/stall"):
            time.sleep(600)
        if "%25" in self.path:
            self.send_error(404, "the path is encoded twice")
            return b""
        asked = re.fullmatch(r"bytes=(\\d+)-(\\d*)", self.headers.get("Range") or "")
        first = int(asked[1]) if asked else 0
        last = min(int(asked[2]) if asked and asked[2] else len(content), len(content) - 1)
        self.send_response(206 if asked else 200)
        self.send_header("Accept-Ranges", "bytes")
        if asked:
            self.send_header("Content-Range", f"bytes {first}-{last}/{len(content)}")
        self.send_header("Content-Length", str(last - first + 1))
        self.end_headers()
        return content[first : last + 1]

    def do_HEAD(self):
        self.part()

    def do_GET(self):
        part = self.part()
        if self.path.startswith("/slow"):
            time.sleep(600)
        if self.path.startswith("/distant"):
            time.sleep(0.5)
        self.wfile.write(part)


ThreadingHTTPServer(("0.0.0.0", int(sys.argv[1])), Server).serve_forever()
"""


def create_media(lab: Lab, host: str, path: str, media: list[tuple[str, str, dict[str, Any]]]) -> None:
    """Create images in a directory of a host, each from its file name, volume ID, and special properties.

    Properties are other IDs (`sysid`, `publisher`, `appid`), the `size`, boot records (`boot`: bios, efi, both, none),
    bytes to overwrite at offsets (`damage`), and the length to which the file is truncated (`keep`).
    """
    lab.exec(host, "python3", "-", path, json.dumps(media), (CODE + BOOTED.encode() + b"\0").hex(), stdin=_MAKE)


def serve_file(lab: Lab, host: str, unit: str, file: str, port: int) -> None:
    """Serve a file on a host with a transient systemd unit. Return when the server accepts connections."""
    script = f"{file}.py"
    lab.exec(host, "sh", "-c", f"cat > {script}", stdin=_SERVE)
    lab.exec(host, "systemd-run", f"--unit={unit}", "--collect", "python3", script, str(port), file)
    wait_for_port = f"until (exec 3<> /dev/tcp/127.0.0.1/{port}) 2> /dev/null; do sleep 0.05; done"
    lab.exec(host, "timeout", "10", "bash", "-c", wait_for_port)
