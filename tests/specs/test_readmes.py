"""The reference pages list the actions and properties of the specs, and every property cites its source."""

from __future__ import annotations

from pathlib import Path

import pytest
from edition_pages import CITED
from readme_tables import SECTION, documented, readmes, written

from specs.registry import SHIPPED

# A tracer would take more time here than the tests do; what they run is run by others too.
pytestmark = pytest.mark.no_cover

READMES = [(spec, file, names) for spec in SHIPPED for file, names in readmes(spec)]


SMALL = ("gang", "coscheduling")
"""The other specs build many machines, so their tests are slow."""


@pytest.mark.parametrize(
    ("spec", "file", "names"),
    [pytest.param(*each, marks=pytest.mark.slow) if each[0] not in SMALL else each for each in READMES],
)
def test_the_tables_are_those_of_the_docstrings(spec: str, file: Path, names: tuple[str, ...]) -> None:
    """Written anew by ``python tests/specs/readme_tables.py``. Every property names a rule or a report."""
    actions, properties = documented(spec, file, names)
    assert [name for name, (_, doc) in properties.items() if not CITED.search(doc)] == []
    found = SECTION.search(file.read_text(encoding="utf-8"))
    assert found is not None
    assert found[0] == written(file, actions, properties)
