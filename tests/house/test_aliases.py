"""Moved names stay importable from their released paths."""

from importlib import import_module

import pytest

from gangproof._aliases import MOVED, RENAMED, new_spelling


@pytest.mark.parametrize("old", MOVED)
def test_a_moved_name_is_the_same_object(old):
    for new, names in MOVED[old].items():
        for name in names:
            assert getattr(import_module(old), name) is getattr(import_module(new), new_spelling(name))
    assert not hasattr(import_module(old), "never_existed")


@pytest.mark.parametrize(("old", "new"), RENAMED.items())
def test_a_renamed_module_is_the_same_object(old, new):
    assert import_module(old) is import_module(new)


def test_a_respelled_name_is_the_same_object():
    from model.export.graph import MAX_NODES, MOST_NODES
    from reference.cluster import InterPodConstraints, Neighbours
    from reference.schedulers.volcano import KNOWS, SUPPORTED_FEATURES

    assert (MOST_NODES, Neighbours, KNOWS) == (MAX_NODES, InterPodConstraints, SUPPORTED_FEATURES)
