"""``diff`` with ranges: puts both sides to `model.difference.over_ranges`, and gives each set a command."""

import contextlib
import functools
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from gangproof.designs.check.ranges import question_of, why_not_repeatable
from gangproof.designs.diff.repeating import diff_command
from gangproof.designs.diff.sides import Side
from gangproof.designs.diff.variation_base import VariationBase
from gangproof.designs.specs import Condition
from gangproof.runtime.errors import UsageError, UserError
from model.difference import Difference
from model.difference.over_ranges.judging import difference_in_ranges
from model.difference.over_ranges.pair import SpecPair, other_than_defaults, values_of
from model.difference.over_ranges.plain import Compare
from model.difference.scopes import uncompared
from model.language import Machine
from model.parameters.assumption import Assumption
from model.parameters.budget import WorkBudget
from model.parameters.points import Point, built
from model.parameters.ranges.excluded import budget_for_excluded
from model.parameters.ranges.question import Question
from model.results.verdict import Outcome
from specs._support.assuming import Restriction
from specs._support.forwarding import may_derive_defaults


def diff_ranges(
    sides: Sequence[Side],
    typical: tuple[Machine, Machine],
    compare: Compare,
    budget: WorkBudget,
    names: Sequence[str],
    assume: Condition | None,
) -> Difference:
    """Judge the change at every set. ``compare`` is the plain diff, for the properties ``names`` or for all."""
    for side in sides:
        if side.with_values and (why := why_not_repeatable(side.with_values)):
            return uncompared(*typical, why, is_refinement=False)
    new = _question(sides[-1])
    base = VariationBase(new, typical[0])
    old = _question(sides[0]) if len(sides) == 2 else replace(new, build=base.build)
    for name in old.ranges.keys() & new.ranges.keys():
        if old.ranges[name] != new.ranges[name]:
            raise UsageError(
                f"{name} has a different range in each spec. Give one range for both, or give one spec a single value"
            )
    judge = functools.partial(difference_in_ranges, compare=compare, names=names, typical=typical)
    pair, assumption = SpecPair(old, new), None if assume is None else Assumption.of(assume)
    found = judge(_assuming(pair, sides, assumption) if assumption else pair, budget=budget)
    has_unknown_bases = base.is_unknown_somewhere and bool(found.ranges.covered.rejected)
    if assumption and found.outcome is Outcome.HOLDS and found.ranges.covered.rejected:
        others = _assuming(pair, sides, assumption.negated())
        with contextlib.suppress(UserError):  # a spec rejects all of them too, or it fails at one
            found = found.with_excluded(judge(others, budget=budget_for_excluded(budget)))
    return replace(found, command_at=functools.partial(_command, sides, names), has_unknown_bases=has_unknown_bases)


def _assuming(pair: SpecPair, sides: Sequence[Side], assumption: Assumption) -> SpecPair:
    """Both specs must leave out the same sets, so one is the source of the values: the new one, if it has them.

    A parameter that has a range in only one spec has the values of that range.
    """

    def fitness(side: Side) -> tuple[bool, int]:
        return set(side.accepts) >= set(assumption.names), len(set(side.ranges).intersection(assumption.names))

    side = max((side for side in reversed(sides) if side.with_values), key=fitness)
    assert side.with_values is not None
    restriction = Restriction(assumption, side.with_values)
    source = pair.new if side is sides[-1] else pair.old
    derives_defaults = may_derive_defaults(side.with_values.written)

    def restrict(build_either: Callable[[], Machine], point: Point) -> Machine:
        values = {**values_of(source, point), **{name: point[name] for name in assumption.names if name in point}}
        # The two specs may derive different defaults. Those of the source count, and only its machine shows them.
        if derives_defaults and (of_source := built(source.build, values)) is not None:
            restriction.build(lambda **_: of_source, values)  # raises Excluded
            return build_either()
        return restriction.build(lambda **_: build_either(), values)

    return replace(pair, assumption=assumption.text, restrict=restrict)


def _question(side: Side) -> Question:
    if side.with_values is None:
        return Question(side.build, given={}, ranges={}, defaults={}, tuples=())
    return question_of(side.with_values)


def _command(sides: Sequence[Side], names: Sequence[str], point: Point, **options: Any) -> str:
    return diff_command([replace(side, given=_values_at(side, point)) for side in sides], names, **options)


def _values_at(side: Side, point: Point) -> dict[str, object]:
    """The parameters that ``side`` must be given at ``point``."""
    ranged: Point = {name: point[name] for name in side.ranges}
    if side.instance and not may_derive_defaults(side.instance.written):
        question = _question(side)
        ranged = other_than_defaults(ranged, question.defaults, question.tables)
    return {**{name: value for name, value in side.given.items() if name not in side.ranges}, **ranged}
