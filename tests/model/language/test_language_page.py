"""docs/reference/language.md is what the docstrings say, leaves no word out, and has examples that work."""

import inspect
import re
import textwrap

import pytest

from specs._support.loading import load_spec
from tests.helpers.model.language_page import CHAPTERS, PAGE, Entry, left_out, page

WORDS = [pytest.param(chapter, name, id=chapter.shown + name) for chapter in CHAPTERS for name in chapter.words]


def test_the_page_is_what_the_docstrings_say() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(), "write it anew: make generated"


def test_every_word_of_the_language_is_in_it() -> None:
    assert left_out() == set()


@pytest.mark.parametrize(("chapter", "name"), WORDS)
def test_every_parameter_is_described(chapter, name):
    word = getattr(chapter.of, name)
    assert list(Entry.of(word).parameters) == [each for each in inspect.signature(word).parameters if each != "self"]


@pytest.mark.extended(cases=30)
@pytest.mark.parametrize(("chapter", "name"), WORDS)
def test_the_example_works_in_the_spec_of_the_page(chapter, name, tmp_path):
    example = Entry.of(getattr(chapter.of, name)).example
    assert re.search(rf"\b{name}\b", example)
    if chapter.in_action and not example.startswith("@"):
        statements = textwrap.indent(f"{example}\nhas_acted.next = True", "    ")
        example = f'has_acted = m.scalar("has_acted", bool, False)\n@m.action\ndef act(j: Job, n: Node):\n{statements}'
    spec = re.findall(r"```python\n(.*?)    return m\n```", PAGE.read_text(encoding="utf-8"), re.DOTALL)[0]
    file = tmp_path / "example.py"
    file.write_text(spec + textwrap.indent(f"{chapter.setup}\n{example}\nreturn m\n", "    "), encoding="utf-8")
    assert load_spec(f"{file}:cluster").name == "cluster"
