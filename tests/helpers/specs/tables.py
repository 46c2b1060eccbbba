"""The tables of a spec's reference.md and sizes.csv, and what the explorer finds for their rows."""

import csv
import re
from pathlib import Path

from model.explore import explore
from model.language import Machine
from model.results.verdict import Outcome, Verdict
from specs._support.loading import load_spec
from tests.helpers.model import breadth_first

_ROW = re.compile(
    r"^\| (?P<parameters>\(default\)|[a-z_]+=\S+(?: [a-z_]+=\S+)*) \| (?P<states>[\d,]+) \| (?P<transitions>[\d,]+) "
    r"\| (?P<depth>\d+) \| (?P<answer>.+) \|$",
    re.MULTILINE,
)


def reference(folder: Path) -> str:
    """The reference.md in ``folder``, with links to upstream reduced to their text, and its sizes as table rows."""
    page = folder / "reference.md"
    lines = [re.sub(r"\[([^]]+)\]\(https://[^)]+\)", r"\1", page.read_text(encoding="utf-8")) if page.exists() else ""]
    for row in csv.DictReader((folder / "sizes.csv").read_text(encoding="utf-8").splitlines()):
        cells = [row["parameters"], *(f"{int(row[name]):,}" for name in ("states", "transitions", "depth"))]
        lines.append(f"| {' | '.join(cells if row['larger'] else [*cells, row['answer']])} |")
    return "\n".join(lines)


def rows(readme: str) -> dict[str, re.Match[str]]:
    """The rows by their parameters."""
    return {row["parameters"]: row for row in _ROW.finditer(readme)}


def larger(page: str) -> list[tuple[str, ...]]:
    """The rows without an answer: parameters, states, transitions and depth."""
    return re.findall(r"^\| ([a-z_]+=[^|]+) \| ([\d,]+) \| ([\d,]+) \| (\d+) \|$", page, re.MULTILINE)


def assert_holds_with(spec: str, row: tuple[str, ...]) -> None:
    """The spec holds, with the counts of a row of `larger`."""
    assert found(explore(load(spec, row[0]))) == [*row[1:], "holds"]


def load(spec: str, parameters: str, *more: str) -> Machine:
    """The spec in the scope that a row names, with ``more`` that the whole table has."""
    return load_spec(spec, [*more, *([] if parameters == "(default)" else parameters.split())])


def violated(verdict: Verdict) -> dict[str, int]:
    """The violated properties, with the length of their traces."""
    return {p.name: len(p.trace or ()) for p in verdict.properties if p.outcome is Outcome.VIOLATED}


def vacuous(verdict: Verdict) -> list[str]:
    """The properties that say nothing."""
    return [p.name for p in verdict.properties if p.outcome is Outcome.VACUOUS]


def answer(verdict: Verdict) -> str:
    """The last column."""
    words = ", ".join(f"{name} {steps}" for name, steps in violated(verdict).items())
    return f"violated: {words}" if words else verdict.outcome.value


def found(verdict: Verdict) -> list[str]:
    """What a row says after the parameters."""
    c = verdict.coverage
    return [f"{c.distinct_states:,}", f"{c.transitions:,}", str(c.depth), answer(verdict)]


def told(row: re.Match[str]) -> list[str]:
    """The same, as the row has it."""
    return [row[name] for name in ("states", "transitions", "depth", "answer")]


def assert_same_counts(machine: Machine) -> tuple[breadth_first.Explored, Verdict]:
    """The interpreter and the explorer count the same; what each found."""
    slow, fast = breadth_first.explore(machine), explore(machine)
    c = fast.coverage
    assert (len(slow.distance), slow.transitions, slow.depth) == (c.distinct_states, c.transitions, c.depth)
    assert slow.fired == dict(c.actions)
    return slow, fast
