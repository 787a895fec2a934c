# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The archive of the playbook support_bundle. Hosts send text, so it has only regular files with names made here."""

from __future__ import annotations

import base64
import io
import json
import tarfile
import time
import zlib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ...module_utils._core.text import printable, to_json
from ...module_utils._host.support.collect import MAX_HOST
from ...module_utils._host.support.documents import json_document
from ...module_utils._host.support.scrub import scrub

VERSION = 1
# JSON needs up to six characters for one byte.
_MAX_JSON = 6 * MAX_HOST
_MAX_SHOWN = 5


def unpack(packed: str) -> tuple[dict[str, str], list[str]]:
    """Return the files and the gaps of a host. A damaged or oversized answer is a gap."""
    try:
        content = json.loads(zlib.decompressobj().decompress(base64.b64decode(packed), _MAX_JSON))
        return {str(name): str(text) for name, text in content["files"].items()}, list(map(str, content["gaps"]))
    except (ValueError, zlib.error, KeyError, TypeError, AttributeError):
        return {}, ["everything: the answer of the host is damaged or too large"]


def safe_name(part: str) -> str:
    """Return the name of one file or directory, which any program can unpack, and which leads nowhere else."""
    name = quote(part, safe="+,=@", errors="replace")[:200]
    return name if name.strip(".") else f"_{name}"


def write_archive(path: str, root: str, staging: Path, hosts: Sequence[str], versions: Mapping[str, str]) -> Any:
    """Write the archive with the directory `root`, and return its manifest. One host at a time is in memory."""
    manifest: dict[str, Any] = {"version": VERSION, **versions, "hosts": [], "silent": [], "gaps": {}}
    with tarfile.open(path, "w:gz", compresslevel=6) as archive:

        def add(text: str, *parts: str) -> None:
            data, member = text.encode(errors="replace"), tarfile.TarInfo("/".join(map(safe_name, (root, *parts))))
            member.size, member.mode, member.mtime = len(data), 0o600, int(time.time())
            archive.addfile(member, io.BytesIO(data))

        for host in hosts:
            answer = answer_of(staging, host)
            manifest["hosts" if answer.exists() else "silent"].append(host)
            files, gaps = _read_answer(answer) if answer.exists() else ({}, [])
            manifest["gaps"].update({host: gaps} if gaps else {})
            for name, text in files.items():
                add(text, "hosts", host, *name.split("/"))
        report = dict(_report(staging / "report"))
        manifest["has_report"] = bool(report)
        for name, text in report.items():
            add(text, name)
        add(to_json(manifest), "manifest.json")
    return manifest


def answer_of(staging: Path, host: str) -> Path:
    """Return the file with the result of the module on a host."""
    return staging / f"{quote(host, safe='')}.answer"


def _read_answer(file: Path) -> tuple[dict[str, str], list[str]]:
    result = json.loads(file.read_bytes())
    return unpack(result["packed"]) if result.get("packed") else ({}, [f"everything: {scrub(str(result.get('msg')))}"])


def _report(directory: Path) -> Iterator[tuple[str, str]]:
    for file in sorted(directory.glob("report.*")):
        text = file.read_text(encoding="utf-8")
        yield file.name, json_document(text, set()) if file.suffix == ".json" else scrub(text)


def summary(path: Path, manifest: Mapping[str, Any]) -> list[str]:
    """Return the lines for the end of the run."""
    lines = [
        f"Support bundle: {path} ({max(path.stat().st_size / 2**20, 0.1):.1f} MiB, hosts: {len(manifest['hosts'])})"
    ]
    lines += [f"Missing, because they did not answer: {', '.join(manifest['silent'])}"] if manifest["silent"] else []
    lines += [] if manifest["has_report"] else ["The report is missing; see its error above."]
    for host, gaps in manifest["gaps"].items():
        lines += [f"{host}: {gap}" for gap in gaps[:_MAX_SHOWN]]
        lines += [f"{host}: and {len(gaps) - _MAX_SHOWN} more in manifest.json"] if gaps[_MAX_SHOWN:] else []
    return list(map(printable, lines))
