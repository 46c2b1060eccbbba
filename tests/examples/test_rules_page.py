"""docs/rules.md is the rule tables of the specs on one page. Run this file with Python to write it anew."""

from __future__ import annotations

import re

from console_blocks import ROOT

from specs._support.design_rules import RULES

PAGE = ROOT / "docs" / "rules.md"
TABLES = (
    ("Y", 30, "YuniKorn's gang scheduling design", "yunikorn/seed"),
    ("R", 19, "Ray's autoscaler v2", "ray"),
    ("V", 11, "Volcano's namespace fair share", "volcano"),
    ("T", 6, "Volcano's task-spec and predicate cache", "predicate_cache"),
    ("K", 22, "Kubernetes' PodGroup scheduling", "kubernetes"),
)
HEAD = """# The rules that the specs follow

Specs, mutants and `gangproof lint` cite the rules of the systems' designs by number, as in Y11. This page lists each
rule with the actions and properties that state it, or with the reason why it is left out. YuniKorn's code of today has
[a table of its own](../specs/yunikorn/current/reference.md) for the same rules.

`python tests/examples/test_rules_page.py` writes this page from the reference pages of the specs.
"""


def page() -> str:
    parts = [HEAD]
    for letter, count, title, folder in TABLES:
        readme = f"specs/{folder}/reference.md"
        rows = re.findall(rf"^\| {letter}\d+ \|.*", (ROOT / readme).read_text(encoding="utf-8"), re.MULTILINE)
        assert [row.split()[1] for row in rows] == [f"{letter}{n + 1}" for n in range(count)]
        assert all(row.split(" | ")[1] == RULES[row.split()[1]] for row in rows)
        parts += [f"## {title}\n\nFrom [{readme}](../{readme}).\n", "| id | rule | where |\n|---|---|---|", *rows, ""]
    return "\n".join(parts)


def test_the_page_has_every_rule_as_its_spec_has_it() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(), "run: python tests/examples/test_rules_page.py"


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
