"""A helper of a bundled spec can be replaced, however the user has obtained the machine."""

import pytest

import gangproof
from model.language.storage.digest import digest
from specs._support.loading import load_spec
from specs.registry import spec_function

NEGATIONS = {
    "is_ready": lambda old, q, j: ~old(q, j),
    "has_room": lambda old, n: ~old(n),
    "is_whole": lambda old, j: ~old(j),
}


def loaded(name, _):
    return load_spec(name)


def looked_up(name, _):
    return spec_function(name)()


def called(_, function):
    return function()


@pytest.mark.slow
@pytest.mark.parametrize("obtain", [loaded, looked_up, called])
@pytest.mark.parametrize(
    ("name", "helper"), [("volcano_reclaim", "is_ready"), ("yunikorn", "has_room"), ("predicate_cache", "is_whole")]
)
def test_a_replacement_is_accepted(name, helper, obtain):
    assert digest(negated(name, spec_function(name), helper, obtain)) != digest(gangproof.vary(name))


def negated(name, function, helper, obtain):
    new = gangproof.vary(obtain(name, function))
    return new.replace_helper(helper, NEGATIONS[helper])
