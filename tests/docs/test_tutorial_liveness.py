"""The liveness property that the tutorial shows, added to the spec that it builds."""

import re
import textwrap
from pathlib import Path

import pytest

from model.explore import explore
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from tests.helpers.docs.console_blocks import ROOT, File, blocks

TUTORIAL = (ROOT / "docs" / "specs" / "writing-a-spec.md").read_text(encoding="utf-8")


def spec_with(property_: str, folder: Path) -> Path:
    """The tutorial's spec with one more property, in a file."""
    (text,) = [b.text for b in blocks(TUTORIAL) if isinstance(b, File) and b.name == "my_spec.py"][:1]
    head, end = text.rsplit("    return m\n", 1)
    path = folder / "my_spec.py"
    path.write_text(f"{head}{property_}\n    return m\n{end}", encoding="utf-8")
    return path


@pytest.mark.parametrize(("kinds", "outcome"), [("as shown", Outcome.HOLDS), ("finish only", Outcome.VIOLATED)])
def test_the_property_is_not_vacuous(kinds: str, outcome: Outcome, tmp_path: Path) -> None:
    (block,) = re.findall(r"^```python\n(.*?)^```$", TUTORIAL, re.MULTILINE | re.DOTALL)
    shown = textwrap.indent(block, "    ")
    assert "weak(each(start)), " in shown
    if kinds == "finish only":
        shown = shown.replace("weak(each(start)), ", "")
    found = explore(load_spec(f"{spec_with(shown, tmp_path)}:toy", []))["whoever_holds_all_slots_ends"]
    assert found.outcome is outcome
