"""Each writer shows the text of a document as it is, whatever characters that text has."""

import html
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from markdown_it import MarkdownIt

from gangproof.output.answer import Answer
from gangproof.output.document import (
    Bullets,
    Code,
    Details,
    Duration,
    Figure,
    Heading,
    Headline,
    Hint,
    Lines,
    Medium,
    Only,
    Section,
    Table,
    Timed,
)
from gangproof.output.html import to_html, to_page
from gangproof.output.markdown import to_markdown
from gangproof.output.text import to_text

PIECES = [
    *"*_`|\\<>[]()#!&~$=+-. ",
    "@alice",
    "@org/team",
    "a_b",
    "f(x)",
    "x=1",
    "1.",
    "<b>",
    "&amp;",
    "--only",
    "word",
]
TEXTS = st.lists(st.sampled_from(PIECES), min_size=1, max_size=6).map("".join).filter(str.strip)
BLOCKS = st.sampled_from(
    [
        str,
        Headline,
        Code,
        lambda text: Bullets([text]),
        lambda text: Lines([text]),
        lambda text: Section(text, []),
        lambda text: Table(("", ""), [(text, "")]),
    ]
)


def letters(fragment):
    return "".join(html.unescape(re.sub(r"(?s)<style>.*?</style>|<[^>]*>", "", fragment)).split())


def rendered(blocks):
    return MarkdownIt("commonmark").enable(["table", "strikethrough"]).render(to_markdown(blocks))


@pytest.mark.extended
@given(TEXTS, BLOCKS)
def test_text_stays_text(text, block):
    blocks, expected = [block(text)], "".join(text.split())
    assert expected in "".join(to_text(blocks).split())
    assert letters(to_html(blocks)) == expected
    assert letters(rendered(blocks)) == expected


@pytest.mark.extended
@given(TEXTS, BLOCKS)
def test_markdown_mentions_nobody(text, block):
    outside_code = re.sub(r"(?s)<code>.*?</code>", " ", rendered([block(text)]))
    assert not re.search(r"(?<![A-Za-z0-9])@\w", outside_code)


def test_only_html_draws_figures_and_computes_details():
    def fail():
        raise AssertionError

    blocks = [Heading("Title"), Figure("a figure", fail), Details("more", fail)]
    assert (to_text(blocks), to_markdown(blocks)) == ("Title:", "### Title")
    page = to_page("<title>", [Figure("a figure", lambda: "<svg/>"), Details("more", lambda: ["evidence"])])
    assert all(part in page for part in ("&lt;title&gt;", "data:image/svg+xml", "evidence"))


def test_advice_reaches_only_the_reader_who_can_follow_it():
    blocks = [Section("Result", [Hint("Two hold", command="add --verbose", python="pass verbose=True")])]
    shown = {
        "terminal": to_text(blocks),
        "notebook": to_html(blocks),
        "page": to_page("title", blocks),
        "comment": to_markdown(blocks),
    }
    assert all("Two hold" in text for text in shown.values())
    assert [medium for medium, text in shown.items() if "--verbose" in text] == ["terminal"]
    assert [medium for medium, text in shown.items() if "verbose=True" in text] == ["notebook"]


def test_a_block_can_be_kept_out_of_a_comment():
    blocks = [Lines([Only(~Medium.COMMENT, ["cell seven"])])]
    assert "seven" in to_text(blocks)
    assert "seven" in to_page("title", blocks)
    assert to_markdown(blocks) == ""


def test_a_page_has_every_row_of_a_long_table():
    nodes = [f"node{number}x" for number in range(70)]
    blocks = [Details("Nodes", lambda: [Table(("node",), [(node,) for node in nodes], may_be_cut=True)])]
    page = to_page("title", blocks)
    assert all(page.count(node) == 1 for node in nodes)
    assert nodes[-1] not in to_html(blocks)


def test_only_a_terminal_shows_a_duration_and_text_that_looks_like_one_stays() -> None:
    claim = "At most two slots are held (except in the 0.5 s of a handover)"

    class Checked(Answer):
        def document(self):
            return [Timed(Headline("HOLDS: 9 states"), Duration(1.234), "."), claim]

    result = Checked()
    assert "9 states (1.23 s)." in str(result)
    for stored in (result.markdown(), *result._repr_mimebundle_().values(), to_page("", result.document())):
        assert "9 states." in stored
        assert claim in stored
