"""How to apply a change: a patch for the input files, and steps for the cluster.

A directory of fixes has these as files. The reader of a page has only the page, and downloads them from there.
"""

import itertools
import shlex
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from gangproof.analysis.editing.shell import block
from gangproof.analysis.editing.steps import ApplyStep, Attachment
from gangproof.output.document import Block, Code, Details, Labelled
from gangproof.runtime.files import write_text
from reference.errors import one_line


@dataclass(frozen=True, slots=True, kw_only=True)
class Instructions:
    """``stem`` begins the name of each file. The paths in ``diff`` start at ``base``."""

    stem: str
    steps: Sequence[ApplyStep]
    diff: str = ""
    base: Path = Path()

    @property
    def files(self) -> dict[Attachment, str]:
        """The name of each file that the steps read. The patches have the first numbers."""
        files = dict.fromkeys(step.attachment for step in self.steps if step.attachment)
        in_order = sorted(files, key=lambda file: file.suffix != ".jsonpatch")
        return {file: f"{self.stem}-{number}{file.suffix}" for number, file in enumerate(in_order, 1)}

    def step_texts(self, directory: Path = Path()) -> list[str]:
        """Return each step as its command or as what to do by hand, if the files are in ``directory``."""
        paths = {file: str(directory / name) for file, name in self.files.items()}
        return [step.by_hand or step.command(paths[step.attachment] if step.attachment else "") for step in self.steps]

    def blocks(self) -> Iterator[Block]:
        """Yield the patch and the commands, folded away, for a reader who saves the files."""
        if self.diff:
            yield Details("The patch for your files", self._patch_blocks)
        if self.steps:
            yield Details("The commands for the cluster", self._step_blocks)

    def _patch_blocks(self) -> Iterator[Block]:
        where = "the directory in which the review ran" if self.base == Path.cwd() else self.base
        yield f"Save this file in {where}:"
        yield Code(self.diff, file_name=f"{self.stem}.diff")
        yield "Then run there:"
        yield Code(shlex.join(["patch", "-p1", "--binary", "-i", f"{self.stem}.diff"]))

    def _step_blocks(self) -> Iterator[Block]:
        if self.files:
            yield f"Save {'these files' if len(self.files) > 1 else 'this file'} in the directory of your shell:"
        yield from (Code(file.content, file_name=name) for file, name in self.files.items())
        for is_script, text in self._scripts(Path()):
            yield from ("Paste this as a whole:", Code(text)) if is_script else (Labelled("By hand", text),)

    def write(self, directory: Path) -> list[str]:
        """Write the files into an existing directory, and return the lines that say how to apply them."""
        directory, lines = directory.resolve(), []
        if self.diff:
            patch = directory / f"{self.stem}.diff"
            write_text(patch, self.diff)
            command = ["patch", "-p1", "--binary", "-d", str(self.base), "-i", str(patch)]
            lines.append(f"  To your files:  {shlex.join(command)}")
        for file, name in self.files.items():
            write_text(directory / name, file.content)
        for is_script, text in self._scripts(directory):
            lines += (
                ["  To the cluster:", textwrap.indent(text, "    ")] if is_script else [f"  By hand:        {text}"]
            )
        return lines

    def _scripts(self, directory: Path) -> Iterator[tuple[bool, str]]:
        """Yield each run of commands as one script, and each step by hand. The flag tells which it is."""
        pairs = zip(self.steps, self.step_texts(directory), strict=True)
        for are_commands, run in itertools.groupby(pairs, key=lambda pair: bool(pair[0].words)):
            texts = [text for _, text in run]
            if are_commands:
                # -x shows how far it got. -C keeps a second attempt from emptying the only copy of a deleted workload.
                yield True, block(texts, "Cx")
            else:
                yield from ((False, one_line(text)) for text in texts)
