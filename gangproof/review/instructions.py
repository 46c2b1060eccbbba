"""The patch and the commands of a change, for a reader who copies them from a page."""

from __future__ import annotations

import itertools
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from gangproof.analysis.editing.shell import block
from gangproof.analysis.editing.steps import Attachment, Step
from gangproof.output.document import Block, Code, Details, Labelled
from reference.errors import one_line


def instructions(stem: str, diff: str, base: Path, steps: Sequence[Step]) -> list[Block]:
    """Return the change of the input files, and that of the cluster. ``stem`` begins the name of each file to save."""
    blocks: list[Block] = []
    if diff:
        command = shlex.join(["patch", "-p1", "--binary", "-i", f"{stem}.diff"])
        where = "the directory in which the review ran" if base == Path.cwd() else str(base)
        how: list[Block] = [f"Save this as {stem}.diff in {where}:", Code(diff), "Then run there:", Code(command)]
        blocks.append(Details("The patch for your files", lambda: how))
    if steps:
        names, commands = file_names(stem, steps), list[Block]()
        for file, name in names.items():
            commands += [f"Save this as {name}:", Code(file.content)]
        commands += step_blocks(steps, names)
        blocks.append(Details("The commands for the cluster", lambda: commands))
    return blocks


def file_names(stem: str, steps: Sequence[Step]) -> dict[Attachment, str]:
    """Return the name of each file that the steps use."""
    files = dict.fromkeys(step.attachment for step in steps if step.attachment)
    return {file: f"{stem}-{number}{file.suffix}" for number, file in enumerate(files, 1)}


def step_blocks(steps: Sequence[Step], names: Mapping[Attachment, str]) -> Iterator[Block]:
    """Yield the steps in order. ``names`` are the paths of their files."""
    for are_commands, run in itertools.groupby(steps, key=lambda step: bool(step.words)):
        if are_commands:
            commands = (step.command(names[step.attachment] if step.attachment else "") for step in run)
            # -x shows how far it got. -C keeps a second attempt from emptying the only copy of a deleted workload.
            yield from ("Paste this as a whole:", Code(block(commands, "Cx")))
        else:
            yield from (Labelled("By hand", one_line(step.by_hand)) for step in run)
