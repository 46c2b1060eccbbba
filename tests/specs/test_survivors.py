"""Each generated mutant that survives in a source design has a reason in the survivors.md beside it."""

import functools
import re

import pytest

from gangproof.designs.scopes import in_scopes
from gangproof.designs.specs import Instance
from model.mutants.judging import Jury
from model.mutants.result import MutantFate
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = pytest.mark.slow

PAGES = sorted((ROOT / "specs").glob("*/survivors.md"))
PARTS = example_count(32, full=8)
"""A design has hundreds of mutants. One part of them takes under a minute."""
JUDGED_PARTS = example_count(1, full=PARTS)


def explained(page):
    """The names of mutants. A section lists them, and then gives their reason."""
    names = []
    for section in page.split("\n## ")[1:]:
        heading, *lines = section.splitlines()
        assert any(line and not line.startswith("- ") for line in lines), f"{heading} gives no reason"
        names += [line.removeprefix("- ") for line in lines if line.startswith("- ")]
    return names


@functools.lru_cache(maxsize=1)  # the parts of one page run one after another
def jury_of(command, has_scopes):
    spec, *assignments = command.split()
    instance = Instance.parse(spec, assignments)
    instances = {scope.name: scoped for scope, scoped in in_scopes(instance)} if has_scopes else {"": instance}
    return Jury({name: scoped.machine for name, scoped in instances.items()}, deadline=None, threads=1)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("part", range(JUDGED_PARTS))
@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.parent.name)
def test_the_page_explains_exactly_the_survivors(path, part, monkeypatch):
    monkeypatch.chdir(ROOT)
    page = path.read_text(encoding="utf-8")
    ((command, has_scopes),) = re.findall(r"^    gangproof mutants (.+) --generated( --scopes)?$", page, re.MULTILINE)
    jury = jury_of(command, has_scopes)
    names = [mutation.name for mutation in jury.mutations]
    fates = {names[number]: jury.judge(number).fate for number in range(part, len(names), PARTS)}
    assert MutantFate.UNDECIDED not in fates.values()
    survivors = [name for name, fate in fates.items() if fate is MutantFate.SURVIVES]
    listed = [name for name in explained(page) if name in fates or name not in names]
    assert sorted(survivors) == sorted(listed), f"Strengthen a property, or edit {path.relative_to(ROOT)}."
