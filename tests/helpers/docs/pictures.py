"""The pictures of counterexamples in the manual. Each is drawn from the code that its page shows above it."""

import contextlib
import os
import runpy
import tempfile
from pathlib import Path
from typing import NamedTuple

import gangproof
from tests.helpers.docs.console_blocks import File, blocks
from tests.helpers.paths import ROOT


class Source(NamedTuple):
    """A page, a file that it tells the reader to write, and the spec in that file with its parameters."""

    page: str
    file: str
    function: str
    parameters: dict[str, int]


_TUTORIAL = Source("docs/tutorials/verify-invariants.md", "scheduler.py", "scheduler", {})
PICTURES = {
    "docs/proposal.svg": Source("README.md", "review.py", "proposal", {"instances": 2, "quota": 6}),
    "docs/tutorials/deadlock.svg": _TUTORIAL,
    "docs/tutorials/loop.svg": _TUTORIAL,
}


def drawn(picture: str) -> str:
    """Run the file as it is where the page shows ``picture``, and return the picture of its counterexample."""
    source = PICTURES[picture]
    page = ROOT / source.page
    text = page.read_text(encoding="utf-8")
    above = text[: text.index(f"]({os.path.relpath(ROOT / picture, page.parent)})")]
    *_, file = (step for step in blocks(above) if isinstance(step, File) and step.name == source.file)
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        path = Path(folder, file.name)
        path.write_text(file.text, encoding="utf-8")
        spec = runpy.run_path(str(path))[source.function]
        return gangproof.check(spec, **source.parameters).leading_violation.trace.svg()
