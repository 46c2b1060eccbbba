"""`make generated` repairs what is out of date, and leaves the rest as it is."""

import pytest

from tests.helpers import generated
from tests.helpers.paths import ROOT
from tests.helpers.specs import derived


def text_of(path):
    return (ROOT / "specs" / path).read_text(encoding="utf-8")


@pytest.mark.extended
def test_a_row_of_sizes_is_filled_in():
    header, default, *_ = text_of("gang/sizes.csv").splitlines(keepends=True)
    large = "apps=9,5000,1,1,holds,yes\n"
    assert derived.with_sizes("gang", 1000, f"{header}(default)\n{large}") == header + default + large


def test_a_diagram_gets_the_transitions_of_its_spec():
    page = text_of("gang/README.md")
    assert derived.with_diagram("gang", page) == page
    wrong = page.replace("-->", "-->NOWHERE-->", 1)
    assert derived.drawn(derived.with_diagram("gang", wrong)) == derived.drawn(page)


def test_a_rule_lists_what_cites_it():
    page = text_of("predicate_cache/reference.md")
    head, heading, rules = page.partition("| T1 |")
    renewed = derived.with_rules("predicate_cache", head + heading + rules.replace("`check_node`", "`gone`"))
    assert "`check_node`" in rules
    assert sorted(renewed.replace(";", " ").split()) == sorted(page.replace(";", " ").split())


def test_a_part_that_selects_nothing_is_an_error():
    with pytest.raises(SystemExit, match="2"):
        generated.main(["specs/nothing"])
