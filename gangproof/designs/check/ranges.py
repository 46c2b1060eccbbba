"""``check`` with ranges: puts the question to `model.parameters.ranges`, and gives each plain check a command."""

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from gangproof.designs.repeating import check_command
from gangproof.designs.specs import Instance
from gangproof.runtime.errors import UsageError, UserError
from model.explore.explorer import unexplored
from model.language import Machine
from model.language.printing.describe import describe
from model.parameters.budget import WorkBudget
from model.parameters.family.kept_state import kept_state
from model.parameters.points import RELOADING, Build, Reload
from model.parameters.ranges.check import RangeCheck
from model.parameters.ranges.excluded import with_excluded
from model.parameters.ranges.question import Question
from model.results.verdict import Verdict
from specs._support.assuming import assuming
from specs._support.building import builder
from specs._support.editions import EDITION, of_edition
from specs._support.parameters import parameters_of
from specs._support.reloading import reloaded


def typical_machine(instance: Instance) -> Machine:
    """The machine without the ranges, to check the options against. If the spec rejects that, the default one."""
    fixed = instance.without_ranges
    _ = fixed.values  # a bad parameter is no rejection
    with contextlib.suppress(UserError):
        return fixed.machine
    return instance.given().machine


def check_ranges(
    instance: Instance, explore: Callable[..., Verdict], budget: WorkBudget, names: Sequence[str]
) -> Verdict:
    """Check the properties ``names``, or all, for every set of values. ``explore`` checks one machine."""
    fixed = instance.without_ranges
    if why := why_not_repeatable(instance):
        return unexplored(typical_machine(instance), why)
    check = RangeCheck(question_of(instance), explore, budget, names)
    verdict = check.run(lambda why: unexplored(typical_machine(instance), why))
    if instance.restriction is not None:
        others = question_of(assuming(instance, instance.restriction.assumption.negated()))
        verdict = with_excluded(verdict, others, explore, budget, names)
    parts = []
    for part in verdict.scopes:
        there = fixed.given(keywords={**fixed.values, **part.scope.parameters})
        parts.append(replace(part, command=check_command(there, part.verdict, _shown(part.verdict))))
    seconds = max(0.0, budget.deadline.spent - verdict.coverage.compile_seconds)
    return replace(verdict, scopes=tuple(parts), coverage=replace(verdict.coverage, seconds=seconds))


def _shown(verdict: Verdict) -> str | None:
    """The plain command does not know which actions are missing, so it may lead with another violation."""
    stuck = any(result.missing_actions for result in verdict.properties)
    leading = verdict.leading_violation
    return leading.name if leading is not None and stuck and not leading.missing_actions else None


def rows_of_ranges(
    instance: Instance,
    verdict: Verdict,
    explore: Callable[..., Verdict],
    budget: WorkBudget,
    time_limit: float | None,
    *,
    names: Sequence[str],
) -> list[dict[str, object]]:
    """Search the ranges of ``verdict`` again, for the verdict of each property at each set."""
    from model.parameters.ranges.census import Census
    from model.parameters.ranges.outcomes import OutcomeSurvey, columns
    from model.parameters.ranges.rows import BuiltSet, rows_of

    if why := why_not_repeatable(instance):
        raise UsageError(why)
    question = question_of(instance)
    census = Census(question, OutcomeSurvey(question, explore, budget, names), budget)
    checked = [BuiltSet(question.build, {**question.given, **p.scope.parameters}, p.machine) for p in verdict.scopes]
    return rows_of(census, columns, checked, time_limit)


def why_not_repeatable(instance: Instance) -> str | None:
    """The reason if the machine of a set may depend on the sets that were built before."""
    if (places := kept_state(instance.written)) and not _is_renewed(instance):
        return (
            f"the spec may keep a value from an earlier call in `{places[0].name}`, so one configuration could affect "
            "the next. Create that value inside the spec's function"
        )
    return None


def question_of(instance: Instance) -> Question:
    """Return the sets that the ranges and the assumption of ``instance`` stand for."""
    fixed = instance.without_ranges
    builds = [builder(fixed, {}), builder(fixed.unrestricted, {})]
    if kept_state(instance.written):
        # One call may leave a value for the next, so each gets a new load of the file, as a plain check does.
        builds = [_reloading(build) for build in builds]
    build, unassumed = builds
    return Question(
        build,
        given=fixed.values,
        ranges=instance.ranges,
        defaults=of_edition(fixed.function, {name: value for name, value in fixed.values.items() if name == EDITION}),
        tuples=[parameter.name for parameter in parameters_of(fixed.function) if tuple in parameter.kinds],
        assumption=instance.assumption,
        unassumed=unassumed if instance.restriction else None,
    )


def _is_renewed(instance: Instance) -> bool:
    """Whether a new load gives the same spec, and shares nothing with this one that a call could write."""
    defaults = instance.given()
    fresh = reloaded(defaults.function, is_imported=instance.file is None)
    if not set(kept_state(defaults.function)).isdisjoint(kept_state(fresh)):
        return False
    return instance.file is not None or describe(Instance.parse(fresh).machine) == describe(defaults.machine)


def _reloading(build: Build) -> Build:
    def from_a_new_load(**values: Any) -> Machine:
        token = RELOADING.set(Reload())
        try:
            return build(**values)
        finally:
            RELOADING.reset(token)

    return from_a_new_load
