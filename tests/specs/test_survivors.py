"""Each generated mutant that survives in a source design has a reason in the survivors.md beside it."""

import re

import pytest

import gangproof
from gangproof.api.specs import Instance
from model.mutants.result import MutantFate
from tests.helpers.paths import ROOT

PAGES = sorted((ROOT / "specs").glob("*/survivors.md"))


def explained(page):
    """The names of mutants. A section lists them, and then gives their reason."""
    names = []
    for section in page.split("\n## ")[1:]:
        heading, *lines = section.splitlines()
        assert any(line and not line.startswith("- ") for line in lines), f"{heading} gives no reason"
        names += [line.removeprefix("- ") for line in lines if line.startswith("- ")]
    return names


@pytest.mark.slow
@pytest.mark.verdicts
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.parent.name)
def test_the_page_explains_exactly_the_survivors(path, monkeypatch):
    monkeypatch.chdir(ROOT)
    page = path.read_text(encoding="utf-8")
    ((command, scopes),) = re.findall(r"^    gangproof mutants (.+) --generated( --scopes)?$", page, re.MULTILINE)
    spec, *assignments = command.split()
    report = gangproof.mutants(Instance.parse(spec, assignments), generated=True, scopes=bool(scopes), workers=1)
    assert report.with_fate(MutantFate.UNDECIDED) == ()
    assert sorted(survivor.mutation.name for survivor in report.survivors) == sorted(explained(page))
