"""Chooses how `check` covers the values of a spec's parameters, and refuses options that do not go together.

The model checker explores one *set* of values at a time, such as ``nodes=2 quota=3``, and a fault may need another set.
So there are four searches, each of which merges its results into one verdict:

    check SPEC              OneSet   the given values
    check SPEC --scopes     Scopes   also the sets that the spec declares, which are called scopes
    check SPEC --draws 100  Draws    also sets that the checker picks itself
    check SPEC quota=1..3   Ranges   every combination

A `Spec` is whatever the user may pass. It can be a machine that is already built, but all searches except the first
need an `Instance`: the spec's function with the user's values, which can be built again with others.
"""

from typing import Final

from gangproof.designs.check.in_ranges import Ranges
from gangproof.designs.check.in_scopes import Draws, Scopes
from gangproof.designs.check.one_set import OneSet, OneSetOptions
from gangproof.designs.check.parameter_search import ParameterSearch
from gangproof.designs.specs import Instance, Spec, instance_for
from gangproof.runtime.errors import UsageError

_FOR_ONE_SET: Final = frozenset({"vacuity", "strict", "checkpoint", "resume"})
"""The options of `check` that only `OneSet` implements."""


def search_for(spec: Spec, *, scopes: bool, draws: int | None, options: OneSetOptions) -> ParameterSearch:
    """Choose the search. Raises UsageError, which names the option, if that needs an instance but has a machine."""
    if has_ranges(spec):
        return Ranges(instance_for(spec, "a range"))
    if draws:
        # Draws begin with the scopes anyway. If the user has also asked for those, the spec must declare some.
        return Draws(instance_for(spec, "`draws`"), draws, are_required=scopes)
    if scopes:
        return Scopes(instance_for(spec, "`scopes`"))
    return OneSet(spec, options)


def has_ranges(spec: Spec) -> bool:
    """Whether a parameter of ``spec`` is given a range."""
    return isinstance(spec, Instance) and bool(spec.ranges)


def refuse_conflicts(spec: Spec, **options: object) -> None:
    """Raise UsageError if two of the ``options`` exclude each other. None of them goes with a range.

    An option counts as given unless its value is false or None.
    """
    given = [name for name, value in options.items() if value]
    if "symmetry" in given and "vacuity" in given:
        raise UsageError("`vacuity` cannot be combined with `symmetry`")
    for search in ("draws", "scopes"):
        if search in given and _FOR_ONE_SET.intersection(given):
            raise UsageError(f"`{search}` cannot be combined with `vacuity`, `strict`, `checkpoint` or `resume`")
    if given and has_ranges(spec):
        raise UsageError(f"a range cannot be combined with `{given[0]}`; leave out one of the two")
