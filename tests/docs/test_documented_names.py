"""Every Python name that the user docs show exists. Those names are what a release promises to keep."""

import json
import pkgutil
import re

import pytest

from tests.helpers.house.sources import PACKAGES
from tests.helpers.paths import ROOT

OURS = f"(?:{'|'.join(PACKAGES)})"
NO_NAME = re.compile(r"\.(py|json|md|yaml|dev|NAME)$")  # a file, the domain of an annotation, or a placeholder
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md")), *sorted((ROOT / "notebooks").glob("*.ipynb"))]


def code_of(page):
    """Return the code cells, the Python blocks and the inline code."""
    text = page.read_text(encoding="utf-8")
    cells = []
    if page.suffix == ".ipynb":
        sources = [(cell["cell_type"], "".join(cell["source"])) for cell in json.loads(text)["cells"]]
        cells = [source for kind, source in sources if kind == "code"]
        text = "\n".join(source for kind, source in sources if kind != "code")
    blocks = re.findall(r"```python.*?\n(.*?)```", text, re.DOTALL)
    inline = re.findall(r"`([^`]+)`", re.sub(r"```.*?```", "", text, flags=re.DOTALL))
    return "\n".join([*cells, *blocks, *inline])


def names_in(code):
    names = set(re.findall(rf"(?<![\w./-]){OURS}(?:\.[A-Za-z]\w*)+", code))
    for module, imported in re.findall(rf"from ({OURS}[\w.]*) import (\([^)]*\)|[\w, ]*)", code):
        names |= {f"{module}.{name}" for name in re.findall(r"\w+", re.sub(r" as \w+", "", imported))}
    return {name for name in names if not NO_NAME.search(name)}


def missing(names):
    found = []
    for name in sorted(names):
        try:
            pkgutil.resolve_name(name)
        except ImportError, AttributeError:
            found.append(name)
    return found


@pytest.mark.extended
def test_every_name_in_the_docs_exists():
    names = {name for page in PAGES for name in names_in(code_of(page))}
    assert {"gangproof.check", "model.language.Machine"} <= names
    assert missing(names) == []


def test_a_name_that_has_gone_is_found():
    code = "from model.language import Machine, Gone\nspecs.yunikorn.former.State, gangproof.check(spec)"
    assert missing(names_in(code)) == ["model.language.Gone", "specs.yunikorn.former.State"]
