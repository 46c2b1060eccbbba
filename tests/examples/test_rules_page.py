"""docs/designers/rules.md lists the design rules of all specs. Run this file with Python to regenerate it."""

from __future__ import annotations

import re

from console_blocks import ROOT

from specs._support.design_rules import RULES

PAGE = ROOT / "docs" / "designers" / "rules.md"
TABLES = (
    ("Y", 30, "YuniKorn's gang scheduling design", "yunikorn/seed"),
    ("R", 19, "Ray's autoscaler v2", "ray"),
    ("V", 11, "Volcano's namespace fair share", "volcano"),
    ("T", 6, "Volcano's task-spec and predicate cache", "predicate_cache"),
    ("K", 22, "Kubernetes' PodGroup scheduling", "kubernetes"),
)
HEAD = """# Design rules

Specs, mutants and `gangproof lint` cite the rules of the upstream designs by ID, such as Y11. Each spec's reference
lists the actions and properties that model a rule, or says why it is left out. YuniKorn's current code has
[its own table](../../specs/yunikorn/current/reference.md).

`python tests/examples/test_rules_page.py` generates this page.
"""


def page() -> str:
    parts = [HEAD]
    for letter, count, title, folder in TABLES:
        reference = f"specs/{folder}/reference.md"
        text = (ROOT / reference).read_text(encoding="utf-8")
        rules = re.findall(rf"^\| ({letter}\d+) \| (.*?) \|", text, re.MULTILINE)
        assert rules == [(f"{letter}{n + 1}", RULES[f"{letter}{n + 1}"]) for n in range(count)]
        parts += [f"## {title}\n\nSee [the spec's reference](../../{reference}).\n", "| ID | rule |\n|---|---|"]
        parts += [*(f"| {name} | {rule} |" for name, rule in rules), ""]
    return "\n".join(parts)


def test_the_page_has_every_rule_as_its_spec_has_it() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(), "run: python tests/examples/test_rules_page.py"


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
