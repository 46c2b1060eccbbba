"""Every property of a bundled spec cites a design rule or an upstream report."""

import contextlib
import importlib
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

from model.language import Machine
from specs._support.editions import editions
from specs._support.loading import SpecLoadError, load_spec
from specs.registry import SHIPPED, spec_function
from tests.helpers.samples import example_count
from tests.helpers.specs.edition_pages import CITED, NAMES
from tests.helpers.specs.tables import reference, rows

pytestmark = pytest.mark.no_cover

WITH_A_SOURCE = [spec for spec in SHIPPED if spec != "reservation"]
SMALL = ("gang", "coscheduling")
"""The other specs build many machines, so their tests are slow."""


def pages(spec: str) -> Iterator[tuple[Path, tuple[str, ...]]]:
    """The reference pages of ``spec``, each with the editions that it covers."""
    folder = Path(str(importlib.import_module(SHIPPED[spec]).__file__)).parent
    names = editions(spec_function(spec))
    own = [(folder / each / "reference.md", (each,)) for each in names if (folder / each / "reference.md").exists()]
    yield from own or [(folder / "reference.md", names or ("",))]


def machines(spec: str, page: Path, names: Iterable[str]) -> Iterator[Machine]:
    """The parameters in NAMES, and a sample of the page's rows. With all rows, they have every property."""
    stride = 1 if spec in SMALL else example_count(8, full=1)
    scopes = [row.split() for row in rows(reference(page.parent)) if row != "(default)"][::stride]
    for edition in names:
        chosen = [f"edition={edition}"] if edition else []
        yield load_spec(spec, chosen)
        yield from (load_spec(spec, [*chosen, *more.split()]) for more in NAMES.get((spec, edition), ()))
        for scope in scopes:
            named = [each for each in scope if each.startswith("edition=")]
            if not named or named == chosen:
                with contextlib.suppress(SpecLoadError):  # a parameter of another edition
                    yield load_spec(spec, scope if named else [*chosen, *scope])


@pytest.mark.extended
@pytest.mark.parametrize("spec", [s if s in SMALL else pytest.param(s, marks=pytest.mark.slow) for s in WITH_A_SOURCE])
def test_every_property_cites_its_source(spec: str) -> None:
    built = (machine for page, names in pages(spec) for machine in machines(spec, page, names))
    assert {p.name for machine in built for p in machine.properties if not CITED.search(p.doc)} == set()
