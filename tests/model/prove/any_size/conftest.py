"""These tests are about the logic, which must refuse a wrong design by itself."""

import pytest

from model.prove.any_size.search.refutation import Refuter


@pytest.fixture(autouse=True)
def without_first_draws(monkeypatch):
    """The draws would refute most wrong designs before induction, and so hide a false proof."""
    monkeypatch.setattr(Refuter, "draw_first", lambda *_: None)
