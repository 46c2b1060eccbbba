"""The editions.md pages match the specs' current results."""

from pathlib import Path

import pytest

import specs
from specs._support.editions import editions
from specs.registry import SHIPPED, spec_function
from tests.helpers.specs.edition_pages import SCOPES, page, written

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover


@pytest.mark.slow
@pytest.mark.parametrize("spec", SCOPES)
def test_the_editions_page_is_current(spec: str) -> None:
    """Written anew by ``make generated``."""
    assert page(spec).read_text(encoding="utf-8") == written(spec)


def test_every_spec_with_editions_has_a_page_and_no_other() -> None:
    assert list(SCOPES) == [spec for spec in SHIPPED if editions(spec_function(spec))]
    assert set(Path(specs.__path__[0]).rglob("*editions.md")) == {page(spec) for spec in SCOPES}
