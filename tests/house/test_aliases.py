"""Moved names stay importable from their released paths."""

from importlib import import_module

import pytest

from reference._aliases import MOVED


@pytest.mark.parametrize("old", MOVED)
def test_a_moved_name_is_the_same_object(old):
    for new, names in MOVED[old].items():
        for name in names:
            assert getattr(import_module(old), name) is getattr(import_module(new), name)
    assert not hasattr(import_module(old), "never_existed")
