"""Each finding has a complete page, is in the index, and is shown by the command that its page names."""

import os
import re
import subprocess
from pathlib import Path

import pytest

import gangproof
from model.explore import explore
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from tests.helpers.paths import ROOT
from tests.helpers.specs.samples import one_in

pytestmark = pytest.mark.no_cover

PAGES = {path.stem: path for path in sorted((ROOT / "specs").rglob("findings/*.md"))}
SHOWN = re.compile(r"^Shown by `gangproof check (\w+) (.+) --property (\w+)`", re.MULTILINE)
RAY = [name for name, path in PAGES.items() if path.parent.parent.name == "ray"]


def text(name: str) -> str:
    return PAGES[name].read_text(encoding="utf-8")


def test_the_index_lists_every_page_by_its_title() -> None:
    index = (ROOT / "docs/results/findings.md").read_text(encoding="utf-8")
    listed = set(re.findall(r"\[([^]]+)\]\(\.\./\.\./(specs/\S+/findings/\S+\.md)\)", index))
    assert listed == {(text(n).splitlines()[0][2:], path.relative_to(ROOT).as_posix()) for n, path in PAGES.items()}


def test_only_findings_with_manifests_are_listed_for_a_complete_system() -> None:
    index = (ROOT / "docs/results/findings.md").read_text(encoding="utf-8")
    complete = set(re.findall(r"/([\w-]+)\.md\) \|.*\| complete", index))
    assert complete == {name for name, path in PAGES.items() if path.with_suffix("").is_dir()}


def test_every_page_has_what_a_maintainer_needs() -> None:
    parts = (
        "Confirmed: ",
        "Assessment:",
        "## Steps",
        "## Observed",
        "## On a complete system",
        "## Impact",
        "## Suggested fix",
    )
    assert [(name, part) for name in PAGES for part in parts if part not in text(name)] == []
    has_run = re.compile(r"tests/data/|examples/real-\w+/runs/")
    assert [name for name in PAGES if name not in RAY and not has_run.search(text(name))] == []


@pytest.mark.slow
@pytest.mark.parametrize("name", one_in(8, (name for name in PAGES if SHOWN.search(text(name)))))
def test_the_command_of_a_page_finds_the_violation(name: str) -> None:
    spec, parameters, violated = SHOWN.findall(text(name))[0]
    assert explore(load_spec(spec, parameters.split()))[violated].outcome is Outcome.VIOLATED


@pytest.mark.slow
def test_an_ask_after_the_timeout_runs_while_its_application_resumes() -> None:
    log = PAGES["runs_while_it_resumes"].with_suffix(".jsonl")
    found = gangproof.conform("yunikorn", log, edition="current", groups=2, preemptions=1)
    assert found.divergence is None
    assert "running_application_has_its_gang" in [each.property for each in found.broken]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", RAY)
def test_the_real_ray_prints_the_recorded_run(name: str) -> None:
    python = Path(os.environ.get("GANGPROOF_RAY") or ROOT / ".venv/peer-ray/bin/python")
    if not python.exists():
        pytest.skip("Ray is not installed: make peer-ray")
    script = PAGES[name].with_name("reproduce.py")
    printed = subprocess.run([python, "-B", script, name], capture_output=True, text=True, check=True).stdout
    assert f"```\n{printed}```" in text(name)
