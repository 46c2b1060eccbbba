"""The tables that docs/reference/designs.md links to have every design rule, as the specs cite it."""

import re

from specs._support.design_rules import RULES
from tests.helpers.docs.console_blocks import ROOT


def test_the_linked_tables_have_every_rule() -> None:
    page, found = ROOT / "docs" / "reference" / "designs.md", {}
    for letter, count, link in re.findall(r"^\| (\w)1 to \w(\d+) \| .*?\((.*?)#", page.read_text(), re.MULTILINE):
        rules = re.findall(rf"^\| ({letter}\d+) \| (.*?) \|", (page.parent / link).read_text(), re.MULTILINE)
        assert len(rules) == int(count)
        found.update(rules)
    assert found == RULES
