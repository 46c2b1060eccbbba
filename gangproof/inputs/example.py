"""Lists and copies the bundled examples."""

from __future__ import annotations

import difflib
import re
import shlex
import shutil
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from gangproof.inputs.linked_pages import include_linked_pages
from gangproof.runtime.english import capitalised
from reference.errors import InputError

_OUTWARD_LINK = re.compile(r"\[(?P<text>[^][]*)\]\(\.\./\.\./(?P<path>[^)#]+)[^)]*\)")
"""A link from an example to the rest of the repository, which a copy lacks."""

_SPECS: Final = Path(__file__).resolve().parents[2] / "specs"
_SPEC_FILES: Final = {
    "yunikorn:design": "YuniKorn's gang scheduling",
    "ray:design": "Ray's autoscaler",
    "volcano:design": "Volcano's fair share between namespaces",
    "predicate_cache:design": "Volcano's cache of nodes that rejected a pod",
    "kubernetes:design": "The scheduling of Kubernetes PodGroups",
    "yunikorn:extensions": "Five changes to YuniKorn's design",
}
"""The title of each file of a bundled spec that can be copied by itself, as SPEC:MODULE."""

_USES: Final = {
    "Verify the invariants of a design": ("reservation", *_SPEC_FILES, "async-interface", "volcano-order"),
    "Compare greedy placements with the optimum": (
        "busy-cluster", "job-table", "greedy-loses", "eight-shapes", "stranded-gpus", "openb-sample",
    ),
    "Review a change to a design": ("notebooks", "gang-conservation", "queue-tree"),
    "Test a scheduler": (
        "own-scheduler", "own-driver", "scenarios", "gang-log", "logs",
        "real-kubernetes", "real-ray", "real-volcano", "real-yunikorn",
    ),
}  # fmt: skip
_OTHER_USE: Final = "Review a cluster"


def _folders() -> dict[str, Path]:
    package = Path(__file__).resolve().parents[1]
    root = package if (package / "examples").is_dir() else package.parent
    found = {readme.parent.name: readme.parent for readme in sorted(root.glob("examples/*/README.md"))}
    return {**found, "notebooks": root / "notebooks"}


def examples() -> dict[str, str]:
    """Return the names and titles of the bundled example folders.

    Returns:
        A dictionary from each name to a title of one line. Pass a name to `example` to copy that folder.

    Example:
        >>> gangproof.examples()["notebooks"]
        'Design reviews as Jupyter notebooks'
    """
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


def missing_example(message: str) -> str | None:
    """Return NAME if an error quotes the path examples/NAME, which exists only in a clone."""
    for name in re.findall(r"(?<![\w/-])(?:\./)?examples/([\w-]+)", message):
        if name in _folders() and not Path("examples", name).exists():
            return str(name)
    return None


def example(name: str, destination: str | Path | None = None) -> Path:
    """Copy a bundled example into a new folder.

    Args:
        name: A name from `examples`. A name such as ``yunikorn:design`` copies only the design.py of that spec.
        destination: The folder to create. The default is the example's name, with a hyphen in place of a colon.

    Returns:
        The path of the new folder.

    Raises:
        UserError: The name is unknown, or the folder already exists or cannot be written.

    Example:
        >>> folder = gangproof.example("busy-cluster", "busy")
        >>> sorted(file.name for file in folder.glob("*.csv"))
        ['jobs.csv', 'nodes.csv']
    """
    name = name.removesuffix("/")
    if name == "reservation:design":
        name = "reservation"
    known = examples() | _SPEC_FILES
    if name not in known:
        raise InputError(f"there is no example named {name!r}. {_advice_for_unknown(name, known)}", "")
    target = Path(destination or name.replace(":", "-"))
    try:
        target.mkdir(parents=True)
        if name in _SPEC_FILES:
            spec, module = name.split(":")
            shutil.copyfile(_SPECS / spec / f"{module}.py", target / f"{module}.py")
        else:
            _copy_folder(name, target)
    except FileExistsError:
        raise InputError(
            "this path already exists. Remove it, or name another folder for the copy.", "", str(target)
        ) from None
    except OSError as error:
        raise InputError(f"the example cannot be written there: {error.strerror}", "", str(target)) from None
    return target


def _advice_for_unknown(name: str, known: Iterable[str]) -> str:
    design = f"{name}:design"
    similar = [design] if design in _SPEC_FILES else difflib.get_close_matches(name, known, n=1)
    return f"Did you mean {similar[0]}?" if similar else "To list the examples, run: gangproof example"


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
