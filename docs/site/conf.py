"""Sphinx builds the site from the Markdown pages of the whole repository, each where it stands.

So a link is right on the site if it is right in the repository, and a build with ``-W`` finds those that are not.
A link to a file that is no page, such as a source, becomes a download. A link to a folder becomes plain text.
"""

from __future__ import annotations

import posixpath
import re
import runpy
import shutil
from pathlib import Path
from typing import TYPE_CHECKING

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
html_show_copyright = False
# the anchors of headings, as repositories show them
myst_heading_anchors = 4

HERE = Path(__file__).parent
LINK = re.compile(r"\[(?P<text>[^\]\n]+)\]\((?P<target>[^)\s#:]+)\)")
SUBPAGES = {
    "docs/upgrading": ["/CHANGELOG"],
    "docs/install": ["/examples/README", "/examples/*/README"],
    "docs/results/findings": ["/specs/reproducing", "/solver_placement/small_scope/README"],
    "docs/specs/verifying": ["/model/explore/README"],
    "docs/reference/proofs": ["/model/prove/README"],
    "docs/reference/manifests": ["/reference/manifests/README"],
    "docs/placements/comparing": ["/solver_placement/README", "/solver_placement/comparison/README"],
    "docs/placements/own-scheduler": ["/reference/external/README"],
    "docs/placements/simulation": ["/reference/simulation/README"],
    "docs/clusters/snapshot": ["/gangproof/review/snapshots/README"],
    "docs/clusters/fixes": ["/gangproof/review/README"],
    "docs/reference/designs": ["/specs/README", "/specs/*/README"],
    "docs/reference/schedulers": ["/reference/schedulers/**", "/gangproof/systems/README"],
    "docs/reference/scenarios": ["/reference/scenarios/README"],
    "bench/README": ["live/README"],
    "ARCHITECTURE": ["/model/README", "/reference/README", "/gangproof/analysis/README"],
    "notebooks/README": ["data/README"],
}
"""Pages that the manual's contents do not list, by the page under which they stand in the navigation."""

with_drawings = runpy.run_path(str(HERE / "diagrams.py"))["with_drawings"]


def toctree(pages: list[str], caption: str = "") -> str:
    """Return a hidden table of contents, which the theme shows as navigation."""
    options = [":hidden:", ":glob:", *([f":caption: {caption!r}"] if caption else [])]
    return "\n".join(["", "```{toctree}", *options, "", *pages, "```", ""])


def navigation() -> str:
    """Return the chapters and pages of docs/README.md, in their order."""
    _, *chapters = (HERE.parent / "README.md").read_text(encoding="utf-8").split("\n## ")
    trees = [toctree(["docs/README"])]
    for chapter in chapters:
        caption, _, entries = chapter.partition("\n")
        paths = [posixpath.normpath(f"docs/{link['target']}") for link in LINK.finditer(entries)]
        trees.append(toctree([path.removesuffix(".md") for path in paths], caption))
    return "".join(trees)


def prepare(app: Sphinx, name: str, source: list[str]) -> None:
    """Add what only the site has to a page: drawings, navigation and the help of the commands."""
    folder = (Path(app.srcdir) / name).parent
    page = LINK.sub(lambda link: link["text"] if (folder / link["target"]).is_dir() else link[0], source[0])
    page = with_drawings(page)
    if name == root_doc:
        page += navigation()
    if name in SUBPAGES:
        page += toctree(SUBPAGES[name])
    if re.fullmatch(r"specs/\w+/README", name) and len(list(folder.rglob("*.md"))) > 1:
        page += toctree(["**"])
    if name == "docs/reference/commands":
        page += runpy.run_path(str(HERE / "command_reference.py"))["sections"]()
    source[0] = page


def write_front_page(app: Sphinx, error: Exception | None) -> None:
    """Copy the README to index.html, which browsers and web servers open first."""
    if error is None and app.builder.name == "html":
        shutil.copyfile(Path(app.outdir, f"{root_doc}.html"), Path(app.outdir, "index.html"))


def setup(app: Sphinx) -> None:
    """Called by Sphinx."""
    app.connect("source-read", prepare)
    app.connect("build-finished", write_front_page)
