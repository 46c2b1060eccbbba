"""docs/reference/language.md is what the docstrings say, and leaves no word out."""

from tests.helpers.model.language_page import PAGE, left_out, page


def test_the_page_is_what_the_docstrings_say() -> None:
    assert PAGE.read_text(encoding="utf-8") == page(), "write it anew: make generated"


def test_every_word_of_the_language_is_in_it() -> None:
    assert left_out() == set()
