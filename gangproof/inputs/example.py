"""Lists and copies the bundled examples."""

from __future__ import annotations

import re
import shlex
import shutil
from pathlib import Path
from typing import Final

from gangproof.inputs.linked_pages import include_linked_pages
from gangproof.runtime.english import capitalised
from reference.errors import InputError
from specs.registry import SOURCE_DESIGNS

_OUTWARD_LINK = re.compile(r"\[(?P<text>[^][]*)\]\(\.\./\.\./(?P<path>[^)#]+)[^)]*\)")
"""A link from an example to the rest of the repository, which a copy lacks."""

_SPECS: Final = Path(__file__).resolve().parents[2] / "specs"
_SPEC_FILES: Final = {
    **{f"{name}:design": f"The design.py of the spec {name}" for name in SOURCE_DESIGNS},
    "yunikorn:extensions": "Five variations of YuniKorn's design",
}
"""The title of each file of a bundled spec that can be copied by itself, as SPEC:MODULE."""

_USES: Final = {
    "Edit a design": ("reservation", *_SPEC_FILES),
    "Review and prove changes": ("notebooks", "gang-conservation", "queue-tree", "async-interface", "volcano-order"),
    "Compare greedy with optimal": (
        "busy-cluster", "job-table", "greedy-loses", "eight-shapes", "stranded-gpus", "openb-sample",
    ),
    "Test a scheduler": (
        "own-scheduler", "own-driver", "scenarios", "gang-log", "logs",
        "real-kubernetes", "real-ray", "real-volcano", "real-yunikorn",
    ),
}  # fmt: skip
_OTHER_USE: Final = "Ask about a cluster"


def _folders() -> dict[str, Path]:
    package = Path(__file__).resolve().parents[1]
    root = package if (package / "examples").is_dir() else package.parent
    found = {readme.parent.name: readme.parent for readme in sorted(root.glob("examples/*/README.md"))}
    return {**found, "notebooks": root / "notebooks"}


def examples() -> dict[str, str]:
    """Return the title of each bundled example, by name."""
    titles = {}
    for name, folder in _folders().items():
        heading = (folder / "README.md").read_text(encoding="utf-8").partition("\n")[0]
        title = heading.removeprefix("# ").removeprefix(f"{name}: ")
        titles[name] = capitalised(title)
    return titles


def examples_by_use() -> dict[str, dict[str, str]]:
    """Return the title of all that `example` can copy, by use and name."""
    titles = examples() | _SPEC_FILES
    groups = {use: {name: titles.pop(name) for name in names} for use, names in _USES.items()}
    return {**groups, _OTHER_USE: titles}


def missing_example_hint(message: str) -> str:
    """Return advice if an error names examples/NAME, which exists only in a clone."""
    for name in re.findall(r"(?<![\w/-])(?:\./)?examples/([\w-]+)", message):
        if name in _folders() and not Path("examples", name).exists():
            return f"; to get this example, run: gangproof example {name} examples/{name}"
    return ""


def example(name: str, destination: str | Path | None = None) -> Path:
    """Copy an example into a new folder, by default ./NAME, and return the folder.

    A name such as ``yunikorn:design`` copies that design.py, by default into ./yunikorn-design.
    Raises InputError for an unknown name, and if the folder exists or cannot be written.
    """
    name = name.removesuffix("/")
    if name == "reservation:design":
        name = "reservation"
    known = examples() | _SPEC_FILES
    if name not in known:
        advice = f"write {name}:design" if name in SOURCE_DESIGNS else f"choose one of {', '.join(known)}"
        raise InputError(f"unknown example {name!r}; {advice}", "")
    target = Path(destination or name.replace(":", "-"))
    try:
        target.mkdir(parents=True)
        if name in _SPEC_FILES:
            spec, module = name.split(":")
            shutil.copyfile(_SPECS / spec / f"{module}.py", target / f"{module}.py")
        else:
            _copy_folder(name, target)
    except FileExistsError:
        raise InputError("already exists; remove it or name another folder", "", str(target)) from None
    except OSError as error:
        raise InputError(f"cannot be written: {error.strerror}", "", str(target)) from None
    return target


def _copy_folder(name: str, target: Path) -> None:
    source = _folders()[name]
    files = sorted(path for path in source.rglob("*") if path.is_file() and path.suffix != ".pyc")
    for path in files:  # copytree would keep the read-only modes of a system-wide installation
        copy = target / path.relative_to(source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, copy)
    if name == "notebooks":
        include_linked_pages(source, target)
    elif name == "reservation":
        shutil.copyfile(_SPECS / name / "design.py", target / "design.py")
    readme = target / "README.md"
    in_clone = r"\./notebooks" if name == "notebooks" else f"examples/{re.escape(name)}"
    own = re.compile(rf"(?<![\w./-]){in_clone}(?![\w-])")
    text = own.sub(lambda _: shlex.quote(str(target)), readme.read_text(encoding="utf-8"))
    text = _OUTWARD_LINK.sub(r"\g<text> (`\g<path>` in gangproof's repository)", text)
    readme.write_text(text, encoding="utf-8", errors="surrogateescape")
