"""Conventions that a reader relies on: docstrings, no floats where capacity is decided, no local paths."""

import ast
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import coverage
import pytest

from tests.helpers.house.empty_loops import empty_loops
from tests.helpers.house.sources import PACKAGES, modules
from tests.helpers.paths import ROOT

# A tracer would take more time here than the tests do, which read the project and run nothing of it.
pytestmark = pytest.mark.no_cover

INTEGERS_ONLY = (
    "reference/cluster/",
    "reference/validate",
    "reference/parsing/",
    "reference/manifests/",
    "reference/simulation/",
    "reference/dynamics/",
    "solver_placement/",
    "gangproof/analysis/",
    "gangproof/systems/",
)

# These paths exist on one machine only.
LOCAL_PATH = re.compile(r"(?<![\w.-])(/(root|home|Users)/|/tmp/[a-z])")
# This file has examples of them.
THIS_FILE = Path("tests/house/test_conventions.py")
TEXT = {
    "",
    ".py",
    ".md",
    ".toml",
    ".lock",
    ".ipynb",
    ".html",
    ".css",
    ".j2",
    ".json",
    ".yaml",
    ".yml",
    ".txt",
    ".cfg",
    ".ini",
}
NOT_OURS = {".git", ".venv", "__pycache__", "build", "dist", ".hypothesis", "node_modules"}


def undocumented(root: Path) -> Iterator[str]:
    for path, text in modules(root, *PACKAGES):
        # Nearly every file starts with its docstring, and need not be parsed.
        if not re.match(r'"""\w', text) and not (ast.get_docstring(ast.parse(text)) or "").strip():
            yield str(path)


def floats(root: Path) -> Iterator[str]:
    """Float literals, float() and true division on lines without a comment `# float: <why>`.

    Such a comment alone at the left margin speaks for its whole file: a module that handles seconds, say.
    """
    for path, text in modules(root, "reference", "solver_placement", "gangproof"):
        if not path.as_posix().startswith(INTEGERS_ONLY):
            continue
        if re.search(r"^# float: \S", text, re.MULTILINE):
            continue
        lines = text.splitlines()
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.Constant(value=float()) | ast.Call(func=ast.Name(id="float")):
                    what = "a float"
                case ast.BinOp(op=ast.Div()) | ast.AugAssign(op=ast.Div()):
                    what = "a true division"
                case _:
                    continue
            spanned = lines[node.lineno - 1 : node.end_lineno]
            if not any(re.search(r"#.*\bfloat: \S", line) for line in spanned):
                yield f"{path}:{node.lineno} {what}"


def local_paths(root: Path) -> Iterator[str]:
    for directory, below, files in os.walk(root):
        below[:] = sorted(name for name in below if name not in NOT_OURS and not name.endswith(("_cache", ".egg-info")))
        for file in sorted(Path(directory, name) for name in files):
            path = file.relative_to(root)
            if path.suffix not in TEXT or path == THIS_FILE or path.name in {".coverage", ".git", "report.html"}:
                continue
            text = file.read_text(encoding="utf-8")
            if LOCAL_PATH.search(text) is None:  # by far most files, and sooner known than line by line
                continue
            for number, line in enumerate(text.splitlines(), 1):
                if found := LOCAL_PATH.search(line):
                    yield f"{path}:{number} says {found[0]!r}"


def misplaced_tests(root: Path) -> Iterator[str]:
    """Tests in a folder that mirrors no source folder, and helpers outside tests/helpers."""
    for path, _ in modules(root, "tests"):
        folder = path.parent.relative_to("tests")
        if path.name in {"__init__.py", "conftest.py"} or {"helpers", "data"} & set(folder.parts):
            continue
        if not path.name.startswith("test_"):
            yield f"{path} belongs in tests/helpers"
        elif not (root / folder).is_dir() and str(folder) not in {"house", "drills", "examples/upstream"}:
            yield f"{path} mirrors no source folder"


def changed_paths(root: Path) -> Iterator[str]:
    """Tests that put a folder on the path: it stays there for all others, and for the processes that they start."""
    for path, text in modules(root, "tests"):
        if "sys.path" not in text:
            continue
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.Call(func=ast.Attribute(value=ast.Attribute(value=ast.Name("sys"), attr="path"), attr=_)):
                    yield f"{path}:{node.lineno} changes sys.path"


@pytest.mark.extended
@pytest.mark.parametrize("check", [undocumented, floats, local_paths, misplaced_tests, changed_paths])
def test_convention_is_kept(check: Callable[[Path], Iterator[str]]) -> None:
    assert list(check(ROOT)) == []


def write(root: Path, path: str, text: str) -> None:
    (root / path).parent.mkdir(parents=True, exist_ok=True)
    (root / path).write_text(text, encoding="utf-8")


def test_a_misplaced_test_is_caught(tmp_path: Path) -> None:
    for path in ("a/b.py", "tests/a/test_b.py", "tests/a/oracle.py", "tests/c/test_b.py", "tests/helpers/oracle.py"):
        write(tmp_path, path, "")
    assert list(misplaced_tests(tmp_path)) == [
        "tests/a/oracle.py belongs in tests/helpers",
        "tests/c/test_b.py mirrors no source folder",
    ]


def test_a_missing_or_empty_docstring_is_caught(tmp_path: Path) -> None:
    write(tmp_path, "gangproof/a.py", '"""What it is for."""\n')
    write(tmp_path, "gangproof/b.py", "# What it is for.\nx = 1\n")
    write(tmp_path, "gangproof/sub/__init__.py", '""" """\n')
    assert list(undocumented(tmp_path)) == ["gangproof/b.py", "gangproof/sub/__init__.py"]


@pytest.mark.parametrize(
    ("path", "source", "found"),
    [
        ("reference/cluster/a.py", "x = 0.5", "reference/cluster/a.py:1 a float"),
        (
            "reference/validate/placement.py",
            "def f(x):\n    return float(x)",
            "reference/validate/placement.py:2 a float",
        ),
        ("reference/validate/placement.py", "x = 4 / 2", "reference/validate/placement.py:1 a true division"),
        (
            "reference/validate/placement.py",
            "x = 4\nx /= 2",
            "reference/validate/placement.py:2 a true division",
        ),
        ("reference/manifests/quantity.py", "x = 1e3", "reference/manifests/quantity.py:1 a float"),
        ("solver_placement/model.py", "x = (\n    1.5\n)", "solver_placement/model.py:2 a float"),
        ("solver_placement/model.py", "x = 1.5  # seconds", "solver_placement/model.py:1 a float"),
        ("solver_placement/model.py", "x = 1.5  # float:", "solver_placement/model.py:1 a float"),
        ("solver_placement/model.py", "x = 1.5  # float: a time limit, decides no capacity", None),
        ("solver_placement/model.py", "# float: seconds only\nx = 1.5", None),
        (
            "solver_placement/model.py",
            "def f():\n    # float: seconds only\n    return 1.5",
            "solver_placement/model.py:3 a float",
        ),
        ("solver_placement/model.py", "def f(gap: float) -> int:\n    return 7 // 2", None),
        ("reference/schedulers/yunikorn/score.py", "x = 0.5", None),
    ],
)
def test_a_float_where_capacity_is_decided_is_caught(tmp_path: Path, path: str, source: str, found: str | None) -> None:
    write(tmp_path, path, source)
    assert list(floats(tmp_path)) == ([found] if found else [])


@pytest.mark.parametrize(
    ("path", "text", "found"),
    [
        ("Makefile", "all:\n\tls /home/me", "Makefile:2 says '/home/'"),
        ("notebooks/a.ipynb", '{"source": "/tmp/x.md"}', "notebooks/a.ipynb:1 says '/tmp/x'"),
        ("README.md", "artifacts/x, queues/root/x", None),
        (".venv/lib/a.py", "/home/", None),
    ],
)
def test_local_paths_are_caught(tmp_path: Path, path: str, text: str, found: str | None) -> None:
    write(tmp_path, path, text)
    assert list(local_paths(tmp_path)) == ([found] if found else [])


@pytest.mark.no_cover
def test_no_cover_stops_the_tracer() -> None:
    assert coverage.Coverage.current() is None


def test_every_target_brings_its_environment() -> None:
    rules = dict(re.findall(r"^([a-z-]+):(.*)$", (ROOT / "Makefile").read_text(encoding="utf-8"), re.MULTILINE))
    assert {"review", "test", "test-release", "test-external", "lint"} <= rules.keys()
    for target in ("review", "test", "test-release", "test-external", "lint"):
        assert ("$(RUNTIME)" if target == "review" else "$(READY)") in rules[target]


def test_a_path_that_is_changed_is_caught(tmp_path: Path) -> None:
    write(tmp_path, "tests/a/test_b.py", "import sys\nsys.path.insert(0, 'bench')\nprint(sys.path)\n")
    assert list(changed_paths(tmp_path)) == ["tests/a/test_b.py:2 changes sys.path"]


@pytest.mark.parametrize(
    ("path", "items", "is_refused"),
    [
        ("model/a.py", "xs if c else ()", True),
        ("specs/ray/a.py", "[] if c else xs", True),
        ("model/a.py", "xs if c else (1,)", False),
        ("model/a.py", "xs", False),
    ],
)
def test_a_loop_that_hides_a_branch_is_caught(tmp_path: Path, path: str, items: str, is_refused: bool) -> None:
    write(tmp_path, path, f"def f():\n    for x in {items}:\n        pass\n")
    places = [message.partition(": ")[0] for message in empty_loops(tmp_path)]
    assert places == ([f"{path}:2"] if is_refused else [])
