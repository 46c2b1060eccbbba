"""Writes the line that excludes the set of a violation, for the draws and for proofs."""

import inspect
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Final

from gangproof.designs.specs import Instance
from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import signature_of
from model.parameters.points import Point
from model.parameters.separating import Greater, Measure, below_one, separating
from model.parameters.tuples import has_zero
from model.results.exclusion import Exclusion
from specs._support.parameters import parameters_of

_IN_WORDS: Final = {"min": "the smallest", "max": "the largest", "len": "the length of"}


def own_parameters(instance: Instance) -> Collection[str]:
    """The parameters that the user's own function names. A bundled spec has none."""
    written = inspect.unwrap(instance.written)
    return signature_of(written).parameters if owner_of(written).is_users else ()


def exclusion_of(
    instance: Instance,
    missing_actions: tuple[str, ...],
    undeclared: Sequence[str],
    to_exclude: Sequence[Point],
    to_keep: Sequence[Point],
) -> Exclusion | None:
    """Say how to exclude the set of a fault, or return None if it is an ordinary one.

    That set is the first of ``to_exclude``. It has a 0 or a flipped switch in the parameters ``undeclared``, and
    ``missing_actions`` if it is stuck.
    The given set is the first of ``to_keep``. The other sets help to choose a comparison.
    """
    fault, given = to_exclude[0], to_keep[0]
    if switches := {name: given[name] for name in undeclared if not has_zero(fault[name])}:
        return Exclusion(switches=switches)
    if undeclared:
        return _written(instance, below_one(undeclared[0]), missing_actions=())
    if not missing_actions:
        return None
    comparison = separating(to_exclude, to_keep, [parameter.name for parameter in parameters_of(instance.function)])
    if comparison is None:
        return None
    has_other_sets = any(point not in (fault, given) for point in (*to_exclude, *to_keep))
    return replace(_written(instance, comparison, missing_actions), is_guess=not has_other_sets)


def _written(instance: Instance, comparison: Greater, missing_actions: tuple[str, ...]) -> Exclusion:
    kinds = {parameter.name: parameter.kinds for parameter in parameters_of(instance.function)}
    is_line = comparison.names <= set(own_parameters(instance))

    def text(measure: Measure) -> str:
        name = measure.name
        if tuple not in kinds[name]:
            return name
        # An assumption always sees a tuple, but the function may get one number for all elements.
        items = f"{name} if isinstance({name}, tuple) else ({name},)" if is_line and int in kinds[name] else name
        return f"{measure.function.__name__}({items})"

    def words(measure: Measure) -> str:
        return (
            f"{_IN_WORDS[measure.function.__name__]} {measure.name}" if tuple in kinds[measure.name] else measure.name
        )

    return Exclusion(
        line=f"if {comparison.text(text)}: raise ValueError" if is_line else "",
        assumption="" if is_line else comparison.text(text, is_negated=True),
        missing_actions=missing_actions,
        in_words=comparison.in_words(words),
    )
