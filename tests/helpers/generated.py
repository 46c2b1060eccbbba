"""`make generated`: rewrites what is derived from the code. Arguments select files by a part of their path."""

import argparse
import functools
import runpy
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import gangproof
from gangproof.commands.schemas import schemas
from gangproof.placements.rankings.figure import dot_plot
from gangproof.review.snapshots.public import LITERALS_FILE
from gangproof.runtime.owners import CHECKSUMS
from specs.registry import SLICED
from tests.helpers.docs import console_blocks, pictures
from tests.helpers.gangproof.public_texts import public_texts
from tests.helpers.model import language_page
from tests.helpers.notebooks import executed
from tests.helpers.paths import ROOT
from tests.helpers.specs import derived, edition_pages

MAX_STATES = 5_000_000  # about five seconds and 600 MB for a row

Job = tuple[Path, Callable[[str], str]]
"""A file, and a function from its present text to the right one."""


def jobs(max_states: int) -> Iterator[Job]:
    """Yield the cheapest first. A file may have several."""
    yield CHECKSUMS, lambda _: derived.checksums()
    yield LITERALS_FILE, lambda _: public_texts()
    for file, schema in schemas():
        yield file, lambda _, schema=schema: schema
    api_reference = runpy.run_path(str(ROOT / "docs" / "site" / "api_reference.py"))
    yield api_reference["PAGE"], lambda _: api_reference["page"]()
    command_reference = runpy.run_path(str(ROOT / "docs" / "site" / "command_reference.py"))
    yield command_reference["PAGE"], lambda _: command_reference["page"]()
    yield language_page.PAGE, lambda _: language_page.page()
    specs = ROOT / "specs"
    for folder in derived.RULE_TESTS:
        yield specs / folder / "reference.md", functools.partial(derived.with_rules, folder)
    for folder in derived.DIAGRAMS:
        yield specs / folder / "README.md", functools.partial(derived.with_diagram, folder)
    for spec in SLICED:
        yield specs / spec / "slice" / "README.md", functools.partial(derived.with_refinements, spec)
    for spec in edition_pages.SCOPES:
        yield edition_pages.page(spec), lambda _, spec=spec: edition_pages.written(spec)
    yield ROOT / "docs" / "ranking.svg", lambda _: ranking_plot()
    for picture in pictures.PICTURES:
        yield ROOT / picture, lambda _, picture=picture: pictures.drawn(picture)
    for table in sorted(specs.rglob("sizes.csv")):
        yield table, functools.partial(derived.with_sizes, table.parent.relative_to(specs).as_posix(), max_states)
    for page in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]:
        if "```console" in page.read_text(encoding="utf-8"):
            yield page, console_blocks.renewed
    for notebook in sorted((ROOT / "notebooks").glob("*.ipynb")):
        yield notebook, executed.renewed


def ranking_plot() -> str:
    schedulers = ("kubernetes", "kubernetes:config=+pack", "volcano", "yunikorn-current")
    heuristics = ("first-fit", "best-fit", "best-fit-by-size", "fgd")
    return dot_plot(gangproof.rank(ROOT / "examples" / "eight-shapes", (*schedulers, *heuristics)))


def refresh(file: Path, renew: Callable[[str], str]) -> bool:
    """Rewrite ``file`` if it is out of date. Return False if that fails."""
    name = file.relative_to(ROOT)
    before = file.read_text(encoding="utf-8") if file.exists() else ""
    try:
        after = renew(before)
    except Exception as error:  # noqa: BLE001 - one file that needs a decision must not hold up the others
        print(f"FAILED     {name}: {type(error).__name__}: {error}", flush=True)
        return False
    if after != before:
        file.write_text(after, encoding="utf-8")
    print(f"{'unchanged' if after == before else 'rewritten'}  {name}", flush=True)
    return True


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", help="such as specs/ray, sizes.csv, docs/tutorials or ./README.md")
    parser.add_argument("--max-states", type=int, default=MAX_STATES, help="keep the larger rows of a sizes.csv")
    options = parser.parse_args(arguments)
    named = [(f"./{file.relative_to(ROOT).as_posix()}", (file, renew)) for file, renew in jobs(options.max_states)]
    for part in options.parts:
        if not any(part in name for name, _ in named):
            parser.error(f"no generated file has {part!r} in its path")
    results = [refresh(*job) for name, job in named if any(part in name for part in options.parts or [""])]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
