"""Fixes as text, JSON and files."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Final, TypedDict

from gangproof.files import write_text
from gangproof.fixes.search import Fix, Fixes, Problem
from gangproof.render.text import paragraph
from reference.errors import one_line, sample

_SHOWN: Final = 5


def describe(fix: Fix) -> str:
    """Return the change and its effects in two sentences."""
    effects = [f"'{question.title}' becomes {after.name}" for question, _, after in fix.verdicts]
    effects += [f"{sample(list(fix.gains))} can start"] if fix.gains else []
    effects += [f"worse off: {sample(list(fix.loses))}" if fix.loses else "no gang is worse off"]
    changes = ", and ".join(fix.changes)
    return one_line(f"{changes[0].upper()}{changes[1:]}. Verified: {'; '.join(effects)}.")


def without_fix(problem: Problem) -> str:
    """Say why a problem has no fix."""
    if problem.unplaceable:
        pod, where = ("placeholder", " in the task-groups annotation") if problem.has_placeholders else ("pod", "")
        return (
            f"No setting helps: a {pod} of {sample(list(problem.unplaceable))} fits no node, even an empty one. "
            f"Change its requests, selectors or tolerations{where}, or add another type of node."
        )
    return "None of the settings that were tried resolves it." if problem.complete else "The search ran out of time."


def fixes_text(fixes: Fixes) -> str:
    """Return the best fix of the first problems."""
    lines = []
    first: dict[tuple[str, ...], Problem] = {}
    for each in fixes.problems[:_SHOWN]:
        text = describe(each.fixes[0]) if each.fixes else without_fix(each)
        if each.fixes and (same := first.setdefault(each.fixes[0].changes, each)) is not each:
            text = f"The same as for {one_line(same.name)}."
        lines.append(f"Fix for {one_line(each.name)}: {text}")
    lines += [f"... and {len(fixes.problems) - _SHOWN} more; --json lists all"] if fixes.problems[_SHOWN:] else []
    return "\n".join(paragraph(line, indent="  ") for line in lines)


class FixJson(TypedDict):
    """A verified fix. name is the stem of its files, and verdicts are those that it changes."""

    name: str
    changes: list[str]
    gains: list[str]
    loses: list[str]
    verdicts: dict[str, str]


class ProblemJson(TypedDict):
    """A violated check or a blocked gang, with its fixes. complete is false if the search ran out of time."""

    check: str | None
    gangs: list[str]
    complete: bool
    alternatives: list[FixJson]


def fixes_json(fixes: Fixes) -> list[ProblemJson]:
    """Return one entry for each problem. ``name`` is the stem of a fix's files."""
    return [
        {
            "check": problem.question.value if problem.question else None,
            "gangs": list(problem.gangs),
            "complete": problem.complete,
            "alternatives": [
                {
                    "name": stem,
                    "changes": list(fix.changes),
                    "gains": list(fix.gains),
                    "loses": list(fix.loses),
                    "verdicts": {question.value: after.value for question, _, after in fix.verdicts},
                }
                for stem, fix in _named(number, problem)
            ],
        }
        for number, problem in enumerate(fixes.problems, 1)
    ]


def write_fixes(fixes: Fixes, directory: Path) -> None:
    """Write each fix into an existing directory, with a README.txt that says how to apply it."""
    lines = ["Each fix is verified alone. Apply one, then review again." if fixes.problems else "No fix is proposed."]
    first: dict[tuple[str, ...], str] = {}
    for number, problem in enumerate(fixes.problems, 1):
        lines += ["", f"== {one_line(problem.name)}", *([] if problem.fixes else [without_fix(problem)])]
        for stem, fix in _named(number, problem):
            steps = ["", paragraph(describe(fix))]
            if fix.diff:
                write_text(file := directory.resolve() / f"{stem}.diff", fix.diff)
                command = ["patch", "-p1", "--binary", "-d", str(fixes.base), "-i", str(file)]
                steps.append(f"  To your files:  {shlex.join(command)}")
            for i, patch in enumerate(fix.patches, 1):
                # Not named *.json, so that it is not read as input if the directory is inside the input.
                write_text(
                    file := directory.resolve() / f"{stem}-{i}.jsonpatch", json.dumps(patch.operations, indent=2) + "\n"
                )
                steps.append(f"  To the cluster: {patch.command(str(file))}")
            steps += [f"  By hand:        {one_line(each)}" for each in fix.manual]
            same = first.setdefault(fix.changes, stem)
            lines += steps if same == stem else ["", f"{stem} is the same as {same}."]
    write_text(directory / "README.txt", "\n".join(lines) + "\n")


def _named(number: int, problem: Problem) -> Iterator[tuple[str, Fix]]:
    slug = re.sub(r"[^A-Za-z0-9]+", "-", problem.name)[:60]
    return ((f"{number:02}{chr(ord('a') + i)}-{slug}", fix) for i, fix in enumerate(problem.fixes))
