# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the repository and of its documentation."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools import check_repo, docs_check, pages
from tools.link import NAMESPACE, link_collection

HEADER = "\n".join(f"{line} 2026" if line.endswith(") ") else line for line in check_repo.HEADER)
FRAGMENTS = "[kvmops.datacenter.kvm.attributes, kvmops.datacenter.kvm.connection]"


def write(file: Path, text: str = "") -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("see https://docs.example.org", None),
        ("https://py" + "pi.org/simple", "contains the host name of a package registry"),
        ("http://deb.deb" + "ian.org", "contains the host name of a package registry"),
        ("# TO" + "DO later", "unfinished code"),
        ("x = 1  # no" + "qa: E501", "disabled linter rule"),
        ("x = 1  # type: ig" + "nore[misc]", "disabled linter rule"),
        ("@pytest.mark.sk" + "ip", "skipped test"),
        ("  ignore_er" + "rors: true", "ignored error"),
        ("/some/folder/checkout/x", "contains a path of this machine"),
    ],
)
def test_forbidden_text(text: str, problem: str | None) -> None:
    found = list(check_repo.text_problems("f", text, Path("/some/folder/checkout")))
    assert found == ([f"f: {problem}"] if problem else [])


@pytest.mark.parametrize(
    ("name", "text", "count"),
    [
        ("a.py", HEADER, 0),
        ("a.py", "#!/usr/bin/python\n" + HEADER, 0),
        ("a.py", "import os\n", 1),
        ("a.py", "", 0),
        ("a.md", "text", 0),
    ],
)
def test_license_header(name: str, text: str, count: int) -> None:
    assert len(list(check_repo.header_problems(name, text))) == count


def test_large_file(tmp_path: Path) -> None:
    write(tmp_path / "large.txt", "x" * (check_repo.MAX_FILE_SIZE + 1))
    problems = list(check_repo.file_problems(tmp_path, ["large.txt"]))
    assert problems == ["large.txt: 300 KiB, the maximum is 300 KiB"]


def test_action_group_contains_all_modules(tmp_path: Path) -> None:
    write(tmp_path / "meta/runtime.yml", "action_groups: {kvm: [kvm_one, kvm_three]}")
    for name in ("kvm_one", "kvm_two"):
        write(tmp_path / f"plugins/modules/{name}.py")
    assert list(check_repo.action_group_problems(tmp_path)) == [
        "meta/runtime.yml: kvm_two is missing in the action group",
        "meta/runtime.yml: kvm_three does not exist",
    ]


def test_site_or_a_role_uses_every_module(tmp_path: Path) -> None:
    write(
        tmp_path / "playbooks/site.yml",
        "[{tasks: [{name: One, kvmops.datacenter.kvm_one: {}}]}, {ansible.builtin.import_playbook: provision.yml}]",
    )
    block = "{block: [{kvmops.datacenter.kvm_three: {}}], always: [{block: [{kvmops.datacenter.kvm_four: {}}]}]}"
    write(tmp_path / "roles/storage/tasks/main.yml", f"[{{kvmops.datacenter.kvm_five: {{}}}}, {block}]")
    others = ("kvm_two_info", "kvm_three", "kvm_four", "kvm_five", "kvm_vm", "kvm_fleet", "kvm_volume")
    for name in ("kvm_one", "kvm_two", *others):
        write(tmp_path / f"plugins/modules/{name}.py")
    assert list(check_repo.site_problems(tmp_path)) == ["playbooks/site.yml: no task uses kvm_two"]


def test_readme_lists_every_module(tmp_path: Path) -> None:
    write(tmp_path / "README.md", "`kvm_two` exists.\n\n| one | `kvm_one`, `kvm_two_info` |\n")
    for name in ("kvm_one", "kvm_two", "kvm_two_info"):
        write(tmp_path / f"plugins/modules/{name}.py")
    assert list(check_repo.readme_problems(tmp_path)) == ["README.md: kvm_two is not in a table"]


def test_modules_use_the_shared_documentation(tmp_path: Path) -> None:
    documentation = f'DOCUMENTATION = r"""\nextends_documentation_fragment: {FRAGMENTS}\n"""\n'
    for name in ("kvm_one", "kvm_one_info"):
        write(tmp_path / f"plugins/modules/{name}.py", documentation)
    assert list(check_repo.fragment_problems(tmp_path)) == [
        "kvm_one_info: the documentation must extend kvmops.datacenter.kvm.info_attributes"
    ]


def test_files_of_a_role(tmp_path: Path) -> None:
    write(tmp_path / "roles/vm_fleet/README.md")
    assert list(check_repo.role_problems(tmp_path)) == [
        "roles/vm_fleet: meta/argument_specs.yml is missing",
        "roles/vm_fleet: the Molecule scenario is missing",
    ]


@pytest.mark.parametrize(
    ("text", "problems"),
    [
        ("[a](other.md) [b](other.md#a-heading-here) [c](https://example.org/x) [d](#top)\n# Top", []),
        ("[a](absent.md)", ["link absent.md: the file does not exist"]),
        ("[a](other.md#elsewhere)", ["link other.md#elsewhere: the heading does not exist"]),
        ("`playbooks/site.yml`, `tests/lab/`", ["tests/lab/ does not exist"]),
        ("kvmops.datacenter.kvm_vm kvmops.datacenter.kvm kvmops.datacenter.vm_fleet", []),
        ("kvmops.datacenter.site kvmops.datacenter.kvm_x", ["kvmops.datacenter.kvm_x does not exist"]),
        ("`make test`\n\n    make lint test   # quick\n", ["make lint: the target does not exist"]),
        ('```yaml title="playbooks/site.yml"\n---\n```\n', []),
        (
            '```yaml title="playbooks/site.yml"\n- x\n```\n',
            ["example playbooks/site.yml: the block differs from the file"],
        ),
        ('```yaml title="no.yml"\n---\n```\n', ["example no.yml: the file does not exist"]),
        ('```make excerpt="Makefile"\ntest: venv\n...\n```\n', []),
        ('```make excerpt="Makefile"\nvenv\n```\n', ["excerpt Makefile: the file does not contain these lines"]),
        ('```make excerpt="no"\nvenv\n```\n', ["excerpt no: the file does not exist"]),
    ],
)
def test_links_names_and_examples_of_a_page(tmp_path: Path, text: str, problems: list[str]) -> None:
    write(tmp_path / "Makefile", "test: venv\n\ttrue\n")
    write(tmp_path / "other.md", "# A heading, *here*\n")
    write(tmp_path / "playbooks/site.yml", "---\n")
    for plugin in ("plugins/modules/kvm_vm.py", "plugins/inventory/kvm.py", "roles/vm_fleet/README.md"):
        write(tmp_path / plugin)
    write(tmp_path / "page.md", text)
    assert list(docs_check.page_problems(tmp_path, tmp_path / "page.md")) == problems


@pytest.mark.parametrize(
    ("excerpt", "matches"),
    [("b\nc\n", True), ("a\n  ...\n\nd\n", True), ("a\nd\n", False), ("d\n...\na\n", False), ("a\n...\ne\n", False)],
)
def test_excerpt_has_lines_of_the_file_in_their_order(excerpt: str, matches: bool) -> None:
    assert docs_check.is_excerpt(excerpt, "a\nb\n\nc\nd\n") is matches


@pytest.mark.parametrize("name", ["checkout", "name with-1 space"])
def test_link_to_a_checkout_with_any_name(tmp_path: Path, name: str) -> None:
    write(tmp_path / name / "galaxy.yml", "content")
    base = link_collection(tmp_path / name)
    assert base.joinpath(*NAMESPACE, "galaxy.yml").read_text() == "content"
    assert link_collection(tmp_path / name) == base


def test_link_is_replaced_after_the_checkout_was_moved(tmp_path: Path) -> None:
    link = tmp_path.joinpath(".cache", "collections", *NAMESPACE)
    link.parent.mkdir(parents=True)
    link.symlink_to("nowhere")
    write(tmp_path / "galaxy.yml", "content")
    link_collection(tmp_path)
    assert (link / "galaxy.yml").read_text() == "content"


def test_no_link_for_a_checkout_in_a_collections_directory(tmp_path: Path) -> None:
    root = tmp_path.joinpath(*NAMESPACE)
    root.mkdir(parents=True)
    assert link_collection(root) == tmp_path
    assert not (root / ".cache").exists()


PAGE = """Run:

    first --one   # comment

1. Then:

   ```sh
   second \\
     --two
   ```

```text
output
```
"""


@pytest.mark.parametrize(
    ("page", "test", "untested"),
    [
        (PAGE, "", ["first --one", "second --two"]),
        (PAGE, 'A, B = commands("a.md")\nrun(A, B)', []),
        (PAGE, '(*ALL,) = map(split, commands("a.md"))\nrun(ALL)', []),
        (PAGE, 'A, _ = commands("a.md")\nrun(A)', ["second --two"]),
        (PAGE, 'A, B = commands("a.md")\nrun(B)', ["first --one"]),
        (PAGE, '(A,) = commands("a.md")\nrun(A)', ["first --one", "second --two"]),
        (PAGE, 'A, B = commands("other.md")\nrun(A, B)', ["first --one", "second --two"]),
        ("    make test\n", "", []),
        ("Run `ansible-doc kvm_vm` of `ansible-core`.", "", ["ansible-doc kvm_vm"]),
    ],
)
def test_commands_without_a_test(tmp_path: Path, page: str, test: str, untested: list[str]) -> None:
    write(tmp_path / "docs/a.md", page)
    write(tmp_path / "tests/test_a.py", test)
    problems = docs_check.command_problems(tmp_path / "docs/a.md", pages.tested_commands(tmp_path))
    assert [problem.partition(":")[0] for problem in problems] == untested
