# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake of OpenStack Glance on loopback, with two images on each page. The image data is on a second port.

Arguments: the first port, the token, and an image file. /seen on the second port lists the tokens that it has received.
"""

import hashlib
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from urllib.parse import parse_qs, urlsplit

PORT, TOKEN, DATA = int(sys.argv[1]), sys.argv[2], Path(sys.argv[3]).read_bytes()
OTHER = f"http://127.0.0.1:{PORT + 1}"
COMMON = {"status": "active", "disk_format": "qcow2", "owner": "a", "created_at": "2026-01-01T00:00:00Z", "min_ram": 0}
HASH = {"os_hash_algo": "sha512", "os_hash_value": hashlib.sha512(DATA).hexdigest()}
IMAGES = [
    {**COMMON, **HASH, "id": f"id-{number}", "file": f"{OTHER}/stolen", **image}
    for number, image in enumerate(
        [
            {"name": "Debian 13"},
            {"name": "installer", "disk_format": "iso"},
            {"name": "shared"},
            {"name": "shared", "owner": "b"},
            {"name": "damaged", "os_hash_value": "0" * 128},
            {"name": None, "os_hash_algo": None, "os_hash_value": None},
            {"name": "Debian 13", "created_at": "2026-03-01T02:15:00Z", "hw_firmware_type": "uefi"},
        ]
    )
]
SEEN = []


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        url, token = urlsplit(self.path), self.headers.get("X-Auth-Token")
        if self.server.server_port != PORT:
            SEEN.append(token)
            self.answer(200, json.dumps(SEEN[:-1]).encode() if url.path == "/seen" else DATA)
        elif token != TOKEN:
            self.answer(401)
        elif url.path == "/image/v2/images/id-0/file" or url.path.startswith("/moved/"):
            self.answer(307, Location=f"{OTHER}/data")
        elif url.path.endswith("/file"):
            self.answer(200, DATA)
        elif url.path in ("/image/v2/images", "/loop/v2/images"):
            marker = parse_qs(url.query).get("marker", [""])[0] if url.path.startswith("/image") else ""
            start = int(marker.removeprefix("id-")) + 1 if marker else 0
            link = {"next": f"{OTHER}/v2/images?marker=id-{start + 1}"} if start + 2 < len(IMAGES) else {}
            self.answer(200, json.dumps({"images": IMAGES[start : start + 2], **link}).encode())
        else:
            self.answer(200, b"<html>")

    def answer(self, code, body=b"", **headers):
        self.send_response(code)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


Thread(target=ThreadingHTTPServer(("127.0.0.1", PORT + 1), Handler).serve_forever).start()
ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
