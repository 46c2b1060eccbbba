"""docs/reference/language.md is what the docstrings say, leaves no word out, and has examples that work."""

import inspect
import re
import textwrap

import pytest

from specs._support.loading import load_spec
from tests.helpers.model.language_page import PAGE, Entry, left_out, page, word_named, words

DECLARED_BY = {
    "waiting": "m.set",
    "holder": "m.element",
    "pending": "m.queue",
    "pod": "m.record",
    "line": "m.channel",
    "timeout": "m.timer",
}
"""The example of a method uses a variable from the example of this word."""

SETUPS = {owner: Entry.of(word_named(name)).example for owner, name in DECLARED_BY.items()}
SETUPS["new"] = "new = gangproof.vary(m)\ns = new.state"
OUTSIDE_ACTIONS = ("m.", "new.", "by_size", "one_of", "record", "combine")


def test_the_page_is_what_the_docstrings_say() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(), "write it anew: make generated"


def test_every_word_of_the_language_is_in_it() -> None:
    assert left_out() == set()


@pytest.mark.parametrize("name", words())
def test_every_parameter_is_described(name):
    word = word_named(name)
    assert list(Entry.of(word).parameters) == [each for each in inspect.signature(word).parameters if each != "self"]


@pytest.mark.extended(cases=30)
@pytest.mark.parametrize("name", words())
def test_the_example_works_in_the_spec_of_the_page(name, tmp_path):
    example = Entry.of(word_named(name)).example
    owner, _, attribute = name.rpartition(".")
    assert re.search(rf"\b{attribute}\b", example)
    if not name.startswith(OUTSIDE_ACTIONS) and not example.startswith("@"):
        statements = textwrap.indent(f"{example}\nhas_acted.next = True", "    ")
        example = f'has_acted = m.scalar("has_acted", bool, False)\n@m.action\ndef act(j: Job, n: Node):\n{statements}'
    spec = re.findall(r"```python\n(.*?)    return m\n```", PAGE.read_text(encoding="utf-8"), re.DOTALL)[0]
    file = tmp_path / "example.py"
    setup = SETUPS.get(owner, "")
    file.write_text(spec + textwrap.indent(f"{setup}\n{example}\nreturn m\n", "    "), encoding="utf-8")
    assert load_spec(f"{file}:cluster").name == "cluster"
