"""Each writer shows the text of a document as it is, whatever characters that text has."""

import html
import re

from hypothesis import given
from hypothesis import strategies as st
from markdown_it import MarkdownIt

from gangproof.output.document import Bullets, Code, Details, Figure, Heading, Headline, Lines, Section, Table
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


@given(TEXTS, BLOCKS)
def test_text_stays_text(text, block):
    blocks, expected = [block(text)], "".join(text.split())
    assert expected in "".join(to_text(blocks).split())
    assert letters(to_html(blocks)) == expected
    assert letters(rendered(blocks)) == expected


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
