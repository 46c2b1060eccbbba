"""The console examples in the documentation print what their pages show."""

import re

import pytest

from tests.helpers.docs.console_blocks import ROOT, Command, blocks, run, steady
from tests.helpers.docs.pictures import PICTURES, drawn

OWN_TESTS = {"simulation.md"}
# Each of these takes more than about five CPU seconds, so only the slow suite runs them.
COSTLY = {
    *("changing-a-spec", "ci", "comparing", "designs", "exports", "fixes", "from-spec-to-code", "greedy-and-optimal"),
    *("proving", "review-a-design", "reviewing", "verify-invariants"),
}
PAGES = [
    pytest.param(page, id=page.relative_to(ROOT).as_posix(), marks=[pytest.mark.slow] * (page.stem in COSTLY))
    for page in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
    if page.name not in OWN_TESTS and "```console" in page.read_text(encoding="utf-8")
]


@pytest.mark.extended
@pytest.mark.no_cover
@pytest.mark.parametrize("page", PAGES)
def test_every_command_prints_what_the_page_shows(page) -> None:
    steps = blocks(page.read_text(encoding="utf-8"))
    commands = [step for step in steps if isinstance(step, Command)]
    assert commands
    outputs = run(steps, in_process=page.name != "README.md")
    for command, printed in zip(commands, outputs, strict=True):
        assert steady(printed) == steady(command.printed), (
            f"$ {command.line}\n{printed}\nIf this is right, run: make generated"
        )


@pytest.mark.extended
@pytest.mark.parametrize("picture", PICTURES)
def test_each_picture_shows_the_code_above_it(picture) -> None:
    assert (ROOT / picture).read_text(encoding="utf-8") == drawn(picture), f"run: make generated ONLY={picture}"


def test_every_tutorial_and_how_to_has_an_example_that_is_run() -> None:
    chapters = (ROOT / "docs" / "README.md").read_text(encoding="utf-8").split("\n## ")
    tasks = "".join(chapter for chapter in chapters if chapter.startswith(("Tutorials", "How to")))
    pages = re.findall(r"\]\((.+?)\)", tasks)
    without = [page for page in pages if "```console" not in (ROOT / "docs" / page).read_text(encoding="utf-8")]
    assert without == ["clusters/snapshot.md"]  # it needs a live cluster
