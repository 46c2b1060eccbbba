"""The links of the notebooks work in a copy."""

import re

import nbformat
import pytest

import gangproof


@pytest.mark.extended
def test_every_link_in_a_copy_leads_to_a_file_in_it(tmp_path):
    copy = gangproof.example("notebooks", tmp_path / "mine")
    texts = {path: re.sub(r"```.*?```|`[^`\n]*`", "", path.read_text(), flags=re.DOTALL) for path in copy.rglob("*.md")}
    for path in copy.glob("*.ipynb"):
        cells = nbformat.read(path, as_version=4).cells
        texts[path] = "\n".join(cell.source for cell in cells if cell.cell_type == "markdown")
    links = [(path, link) for path, text in texts.items() for link in re.findall(r"\]\((?!https?:)([^)#]+)", text)]
    targets = {link: (path.parent / link).resolve() for path, link in links}
    assert len(targets) > 20
    assert [link for link, target in targets.items() if not (target.is_file() and target.is_relative_to(copy))] == []


def test_the_copy_of_an_example_has_no_dead_link(tmp_path):
    copy = gangproof.example("real-ray", tmp_path / "copy")
    links = re.findall(r"\]\(([\w./-]+)[#)]", (copy / "README.md").read_text(encoding="utf-8"))
    assert links
    assert [link for link in links if not (copy / link).exists()] == []
