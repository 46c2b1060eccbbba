"""Sphinx builds the site from the Markdown pages of the whole repository, each where it stands.

So a link is right on the site if it is right in the repository, and a build with ``-W`` finds those that are not.
What a page links to that is no page (a source, a schema) is a file to download; a folder is only named.
"""

from __future__ import annotations

import re
import runpy
from pathlib import Path
from typing import TYPE_CHECKING

from pygments.lexers.special import TextLexer

if TYPE_CHECKING:
    from sphinx.application import Sphinx

project = "gangproof"
author = "the gangproof authors"
extensions = ["myst_parser"]
root_doc = "README"
source_suffix = {".md": "markdown"}
exclude_patterns = ["tests", ".*", "**/.*", "build", "**/node_modules"]
html_theme = "furo"
html_title = "gangproof"
html_copy_source = False
# the anchors of headings, as repositories show them
myst_heading_anchors = 4

CHAPTERS = {
    "Start": ["docs/tour", "docs/*"],
    "For operators": ["docs/operators/reviewing", "docs/operators/*"],
    "For designers": ["docs/designers/tutorial", "docs/designers/*"],
    "Reference": ["docs/reference/*"],
    "Systems": ["specs/*/README", "specs/**"],
    "Schedulers": ["docs/reference/schedulers/*", "reference/**"],
    "Examples": ["examples/*/README", "notebooks/README", "notebooks/data/README"],
    "How it is built": ["ARCHITECTURE", "CONTRIBUTING"],
}
"""Which pages stand under which heading; globs. A page stands where it is named first."""


LINK = re.compile(r"\[(?P<text>[^\]\n]+)\]\((?P<target>[^)\s#:]+)\)")


def contents() -> str:
    """The site's table of contents, for the end of its first page."""
    return "\n".join(
        "\n".join(["", "```{toctree}", ":hidden:", ":glob:", f":caption: {title}", "", *pages, "```", ""])
        for title, pages in CHAPTERS.items()
    )


def prepared(app: Sphinx, name: str, source: list[str]) -> None:
    """The repository's README says nothing of the site: the contents are added when it is read. Of a link to a folder
    the text is left."""
    here = (Path(app.srcdir) / name).parent
    source[0] = LINK.sub(lambda link: link["text"] if (here / link["target"]).is_dir() else link[0], source[0])
    if name == root_doc:
        source[0] += contents()
    if name == "docs/reference/python":
        source[0] += runpy.run_path(str(Path(__file__).with_name("api_reference.py")))["sections"]()


def setup(app: Sphinx) -> None:
    """Called by Sphinx."""
    app.add_lexer("mermaid", TextLexer)
    app.connect("source-read", prepared)
