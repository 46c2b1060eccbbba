"""The site builds, and has no broken link."""

import runpy
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.helpers.docs.console_blocks import ROOT

pytestmark = pytest.mark.slow


def build(*arguments: object) -> tuple[int, str]:
    command = [sys.executable, "-m", "sphinx", "-q", "-W", "--keep-going", "-c", ROOT / "docs" / "site", *arguments]
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    # Graphviz's own Fontconfig can warn about the system's configuration.
    return done.returncode, "".join(line for line in done.stderr.splitlines(True) if not line.startswith("Fontconfig"))


def test_no_link_is_broken(tmp_path: Path) -> None:
    """The dummy builder resolves every link, and reports pages that are not in the contents, but writes nothing."""
    assert build("-b", "dummy", "-D", "smartquotes=0", ROOT, tmp_path) == (0, "")


def test_a_small_site_has_its_contents_and_reports_broken_links(tmp_path: Path) -> None:
    (tmp_path / "README.md").write_text("# Home\n\n[there](there.md) and [a heading](#nowhere)\n", encoding="utf-8")
    (tmp_path / "ARCHITECTURE.md").write_text("# Map\n\n```mermaid\ngraph LR\n  A-->B\n```\n", encoding="utf-8")
    status, errors = build("-D", "exclude_patterns=", tmp_path, tmp_path / "site")
    assert status == 1
    assert "there.md" in errors
    assert "nowhere" in errors
    assert 'href="ARCHITECTURE.html"' in (tmp_path / "site" / "index.html").read_text(encoding="utf-8")
    assert '<svg class="diagram"' in (tmp_path / "site" / "ARCHITECTURE.html").read_text(encoding="utf-8")


def test_a_diagram_is_drawn_with_its_edges_or_refused() -> None:
    drawing = runpy.run_path(str(ROOT / "docs" / "site" / "diagrams.py"))["drawing"]
    svg = ElementTree.fromstring(drawing("graph LR\n  A-->B-->C\n  B-->A\n"))
    edges = {group.findtext("{*}title") for group in svg.iterfind(".//{*}g[@class='edge']")}
    assert edges == {"A->B", "B->C", "B->A"}
    with pytest.raises(ValueError, match="only `graph LR`"):
        drawing("graph LR\n  A-->|submit|B\n")


def test_the_whole_site_is_written(tmp_path: Path) -> None:
    assert build(ROOT, tmp_path) == (0, "")
    index = (tmp_path / "index.html").read_text(encoding="utf-8")
    for page in ("docs/tutorials/verify-invariants", "docs/results", "specs/yunikorn/README", "ARCHITECTURE"):
        assert f'href="{page}.html"' in index
        assert (tmp_path / f"{page}.html").is_file()
