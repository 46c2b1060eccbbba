"""The headline and the remarks of a verdict of `check`. The terminal, the notebook and the page share them.

The code says *set* for a set of values of the spec's parameters, and *draw* for a set that the checker picks. Answers
say "configuration" and "random configuration".
"""

from collections.abc import Container, Iterator

from gangproof.output.document import Block, Hint
from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic, first_doubt
from gangproof.runtime.english import capitalised, counted
from model.language import Machine
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.results.basis import Basis
from model.results.covered import Covered, in_sets
from model.results.doubts import HOW_TO_ALLOW_END, ResultCode
from model.results.drawn import Draws, SmallValues
from model.results.leading import traced_violations
from model.results.main_properties import why_unprovable
from model.results.property_verdict import OUT_OF_DATE
from model.results.trace import in_steps
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import format_values, listed, listed_briefly, plural_of

_FEW_SETS = 50
"""Fewer would often miss a fault that one set in twenty has."""
_MORE_DRAWS = 4
"""The factor to suggest if the draws ran out of work."""
_LIMITS = {
    StopReason.TIME_LIMIT: "time_limit",
    StopReason.STATE_LIMIT: "max_states",
    StopReason.MEMORY_LIMIT: "max_memory",
}
"""The option that raises each limit."""


def finding_text(verdict: Verdict, shown: str | None = None) -> str:
    """Return what follows the outcome in a headline. If ``shown`` is violated, it is about that property."""
    told = told_violation(verdict, shown)
    if told is not None:
        sentences = _violation(verdict, told)
    elif verdict.outcome is Outcome.HOLDS:
        sentences = _holding(verdict)
    elif verdict.outcome is Outcome.UNKNOWN:
        sentences = [_undecided(verdict), "" if _is_extent_told_later(verdict) else _searched_in_vain(verdict)]
    else:
        sentences = [_untested(verdict), _searched_in_vain(verdict)]
    if verdict.ranges is not None and told is None:
        sentences.append(verdict.ranges.omitted_defaults)
    if verdict.assumption:
        sentences.append(f"This assumes {verdict.assumption}")
    sentences.append(_other_switches(verdict, told))
    sentences.insert(1 if verdict.outcome is Outcome.HOLDS else len(sentences), verdict.caution)
    return ". ".join(filter(None, sentences))


def told_violation(verdict: Verdict, shown: str | None = None) -> PropertyVerdict | None:
    """Return the violation that the headline is about: ``shown`` if it is one, or else the leading one."""
    if verdict.outcome is not Outcome.VIOLATED:
        return None
    return next(iter(traced_violations([verdict[shown]] if shown else [])), verdict.leading_violation)


def reason_of(verdict: Verdict) -> str:
    """Return a short reason for the outcome, or nothing for HOLDS."""
    if (first := told_violation(verdict)) is not None:
        return f"{first.name}. {what_happens(first)}"
    if verdict.outcome is Outcome.UNKNOWN:
        return _limit_reached(verdict) or _undecided(verdict)
    return _untested(verdict) if verdict.outcome is Outcome.VACUOUS else ""


# ---- VIOLATED


def what_happens(violation: PropertyVerdict) -> str:
    """Return a sentence on the counterexample of a property, without its full stop."""
    trace = violation.trace
    assert trace is not None
    lead_in = len(trace) if trace.loop_start is None else trace.loop_start
    when = f"After {in_steps(lead_in)}" if lead_in else "From the start"
    if lead_in < len(trace):
        return f"{when}, the system can repeat a loop of {in_steps(len(trace) - lead_in)} for ever"
    if trace.loop_start is not None:
        return f"{when}, the system can stay as it is for ever"
    if violation.name == DEADLOCK_FREE:
        return f"{when}, the system is stuck: work remains, but no action can happen"
    if trace.steps and trace.steps[-1].fault is not None:
        return f"The spec has an error in step {len(trace)} of a run, {trace.steps[-1].call}"
    if violation.kind == "possible":
        return f"{when}, the goal of the property can no longer be reached"
    if not trace.steps:
        return "The property is false from the start"
    return f"{trace.steps[-1].call} breaks the property in step {len(trace)} of a run"


def _violation(verdict: Verdict, told: PropertyVerdict) -> list[str]:
    sentences = [f"{told.name} does not hold{_where_violated(verdict, told)}", what_happens(told)]
    if verdict.ranges is not None:
        sentences.append(verdict.ranges.share(told.name))
    if names := named_beside(verdict, told):
        sentences.append(f"Also violated: {listed_briefly(names)}")
    if verdict.draws is not None and told.is_known:
        sentences.append(
            f"The check found no other violation when it tried {_searched_by_draws(verdict, verdict.draws)}"
        )
    return sentences


def named_beside(verdict: Verdict, told: PropertyVerdict) -> list[str]:
    """Return the further violations in the headline of draws. The last come first, as a variation adds those."""
    violated = (result for result in traced_violations(verdict.properties) if verdict.draws and not result.is_known)
    return [result.name for result in violated if result.name not in (told.name, *BUILT_IN)][::-1]


def _where_violated(verdict: Verdict, told: PropertyVerdict) -> str:
    """Name the set of a violation, if the checker has chosen it."""
    part = verdict.scope_of(told)
    if part is None or not verdict.has_chosen_sets:
        return ""
    if verdict.ranges is not None:
        return f" with {part.scope.name}"
    sizes = format_values(part.verdict.changed_parameters)
    text = f" with {sizes}" if sizes else ""
    if any(p.name == told.name and p.outcome is Outcome.HOLDS for p in verdict.scopes[0].verdict.properties):
        text += f", although it holds at the {'given' if verdict.changed_parameters else 'default'} sizes"
    return text


def _other_switches(verdict: Verdict, told: PropertyVerdict | None) -> str:
    """Each switch selects another design, so the headline names all that have a fault."""
    if verdict.draws is None:
        return ""
    part = verdict.scope_of(told)
    here = part.command if part is not None else None
    causes = [violation.cause for violation in verdict.draws.undeclared if violation.command != here]
    return f"There is also a violation with {' or '.join(dict.fromkeys(causes))}" if causes else ""


# ---- HOLDS


def _holding(verdict: Verdict) -> list[str]:
    names = list(dict.fromkeys(verdict.selection.names))
    holds = f"{listed(names)} hold" if len(names) > 1 else f"{names[0] if names else 'every property'} holds"
    if verdict.ranges is not None:
        ranges = verdict.ranges
        return [_holding_for(verdict, holds, ranges.extent) + ranges.not_everywhere, _unchanged_text(verdict, ranges)]
    if verdict.draws is not None:
        return [*_holding_in_draws(verdict, verdict.draws, holds), _not_everywhere(verdict)]
    if verdict.scopes:
        where = f" in the {in_sets(len(verdict.scopes))} that the spec declares"
    else:
        sizes = sizes_text(verdict)
        where = f" for the configuration {sizes}" if sizes else ""
    return [holds + where, _states_text(verdict), _not_everywhere(verdict)]


def _holding_for(verdict: Verdict, holds: str, extent: str) -> str:
    """A goal was perhaps reached in only one set, so it must not be said to hold for all."""
    if not _reached_goals(verdict):
        return f"{holds} for {extent}"
    return f"no {'selected ' if verdict.selection.names else ''}property is violated. The check covered {extent}"


def _reached_goals(verdict: Verdict) -> list[str]:
    return [p.name for p in verdict.properties if p.kind == "sometimes" and p.outcome is Outcome.HOLDS]


def sizes_text(verdict: Verdict, without: Container[str] = ()) -> str:
    """The parameters that are numbers or lists, as on a command line."""
    parameters = verdict.parameters.items()
    return format_values(
        {name: value for name, value in parameters if type(value) in (int, list) and name not in without}
    )


def _states_text(verdict: Verdict) -> str:
    count = verdict.coverage.distinct_states
    states = "the only state" if count == 1 else f"all {count:,} states"
    up_to = ", counting those as one that differ only in names" if verdict.coverage.symmetry else ""
    return f"The check covered {states} that the system can reach{up_to}"


def _in_ranges(covered: Covered) -> str:
    return covered.extent + covered.not_everywhere


def _unchanged_text(verdict: Verdict, covered: Covered) -> str:
    told = [plural_of(sort) for sort, size in covered.sizes.items() if verdict.parameters.get(plural_of(sort)) == size]
    sizes = sizes_text(verdict, without={*covered.ranges, *told})
    return f"The other parameters are {sizes}" if sizes else ""


def _not_everywhere(verdict: Verdict) -> str:
    """Name the properties that were asked for by name, and that some scope or drawn set does not declare."""
    lacking = set(verdict.draws.exceptions.lacking if verdict.draws else ())
    for part in verdict.scopes:
        lacking |= set(verdict.selection.names) - {result.name for result in part.verdict.properties}
    goals = {result.name for result in verdict.properties if result.kind == "sometimes"}  # one set is enough for those
    names = [name for name in dict.fromkeys(verdict.selection.names) if name in lacking and name not in goals]
    return f"The spec does not declare {listed_briefly(names)} in every configuration" if names else ""


def _holding_in_draws(verdict: Verdict, draws: Draws, holds: str) -> list[str]:
    small = draws.small_values
    if small is not None and not small.violated:
        return [_holding_for(verdict, holds, _in_small_values(verdict, small))]
    sentences = [f"{holds} in {_sample(verdict, draws)}"]
    if small is not None:
        sentences.append(
            f"No property except {listed(small.violated)} is violated in {_in_small_values(verdict, small)}"
        )
    return sentences


def _in_small_values(verdict: Verdict, small: SmallValues) -> str:
    """The sets in which every value was tried, with the parameters that have stayed the same in them."""
    sizes = sizes_text(verdict, without={*small.ranges, *small.derived, *small.fixed})
    kept = " ".join(filter(None, [sizes, format_values(small.fixed)]))
    return f"{small.extent}, with {kept}" if kept else small.extent


def _sample(verdict: Verdict, draws: Draws) -> str:
    """The declared and the random sets are counted apart, so that the figure can be compared with the option."""
    declared = sum(part.verdict.coverage.complete for part in verdict.scopes)
    random = in_sets(draws.sampled, "random")
    sample = f"a sample of {'only ' if draws.sampled < _FEW_SETS else ''}{random}{draws.how_far}"
    if declared == len(verdict.scopes) == 1:
        return f"the given configuration and {sample}"
    return f"{in_sets(declared, 'declared')} and {sample}" if declared else sample


# ---- UNKNOWN and VACUOUS


def _limit_reached(verdict: Verdict) -> str:
    if verdict.what_to_run:
        return ""
    return verdict.coverage.budget or (verdict.audit.vacuity and verdict.audit.vacuity.budget) or ""


def doubt_in_headline(verdict: Verdict) -> Diagnostic | None:
    """Return the warning that has made the verdict UNKNOWN, if the headline quotes it."""
    if verdict.outcome is not Outcome.UNKNOWN or verdict.what_to_run or _limit_reached(verdict):
        return None
    return first_doubt(verdict.warnings) if verdict.likely_mistake is None else None


def _undecided(verdict: Verdict) -> str:
    """Name the first cause of UNKNOWN."""
    if verdict.what_to_run:
        return OUT_OF_DATE + verdict.what_to_run
    if limit := _limit_reached(verdict):
        return f"the check ended before it was complete ({limit})"
    if verdict.likely_mistake is not None:
        return f"no property is violated, but the spec has a likely mistake at {verdict.likely_mistake}"
    if (doubt := doubt_in_headline(verdict)) is not None:
        return _doubt_text(doubt)
    undecided = [result for result in verdict.properties if result.outcome is Outcome.UNKNOWN]
    if undecided:
        names = [result.name for result in undecided if result.how == undecided[0].how]
        return f"{listed_briefly(names)} could not be decided: {undecided[0].how}"
    return "no violation was found, but a limit ended the search for parts of the spec that are never used"


def _doubt_text(doubt: Diagnostic) -> str:
    if stuck := doubt.details.get("stuck"):  # `advice_on_stuck_state` has the rest of the warning
        values = format_values(doubt.details.get("values", {}))
        return f"{f'with {values}, ' if values else ''}{stuck}. gangproof cannot tell whether you intend that"
    cause = doubt.rstrip(".")
    is_deadlock = doubt.code is ResultCode.HIDDEN_DEADLOCK
    limit = "the spec may hide a deadlock" if is_deadlock else "that result is not reliable"
    if doubt.place is not None:
        cause = f"The cause is at {cause}"
    else:  # other warnings may begin with a name, which must not get a capital
        cause = capitalised(cause) if is_deadlock else f"The reason is that {cause}"
    return f"no violation was found, but {limit}. {cause}"


def advice_on_stuck_state(verdict: Verdict, *, is_alternative: bool) -> str:
    """Return what to do if the headline is about a stuck state. ``is_alternative`` says that other advice precedes."""
    doubt = doubt_in_headline(verdict)
    if doubt is None or not (remedy := doubt.details.get("remedy")):
        return ""
    if is_alternative:
        return f"Otherwise, treat it as a deadlock. To see its run, {remedy}."
    return f"If this is a deadlock, {remedy}. The check will then show the run. {HOW_TO_ALLOW_END}."


def _is_extent_told_later(verdict: Verdict) -> bool:
    """The remedy then follows the headline at once, and the `remarks` say what was searched."""
    return verdict.draws is not None and doubt_in_headline(verdict) is not None


def _searched_in_vain(verdict: Verdict) -> str:
    """Say how far a search without a violation has looked, unless it has covered all that the user has asked for."""
    if verdict.ranges is not None:
        return f"No violation was found in {_in_ranges(verdict.ranges)}"
    if verdict.draws is not None:
        return f"The check found no violation when it tried {_searched_by_draws(verdict, verdict.draws)}"
    if not verdict.coverage.complete and verdict.coverage.distinct_states and not verdict.what_to_run:
        return f"No violation was found in the {counted(verdict.coverage.distinct_states, 'state')} that it reached"
    return ""


def _searched_by_draws(verdict: Verdict, draws: Draws) -> str:
    small = draws.small_values
    already_violated = {result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED}
    if small is not None and already_violated.issuperset(small.violated):
        return _in_small_values(verdict, small)
    return _sample(verdict, draws)


def _untested(verdict: Verdict) -> str:
    """Name the first cause of VACUOUS. An action that never happens usually explains all that follows it."""
    if verdict.never_fired:
        return f"the action {verdict.never_fired[0]} can never happen, so a part of the spec was not tested"
    if verdict.audit.never_entered:
        return f"the conditional block at {verdict.audit.never_entered[0]} never runs, so it was not tested"
    first = vacuous_in_headline(verdict)
    if first is None:
        return f"no property is violated, but {listed(verdict.audit.loose_ends)}"
    if first.basis is Basis.GOAL_NOT_REACHED:
        return f"{first.name} describes a situation that the spec expects, but that no run reaches"
    return f"{first.name} was not put to the test: {first.how}"


def vacuous_in_headline(verdict: Verdict) -> PropertyVerdict | None:
    """Return the property that the headline names as the cause of VACUOUS, if the cause is a property."""
    if verdict.outcome is not Outcome.VACUOUS or verdict.never_fired or verdict.audit.never_entered:
        return None
    vacuous = (result for result in verdict.properties if result.outcome is Outcome.VACUOUS)
    return min(vacuous, key=lambda result: result.basis is not Basis.TRIVIAL, default=None)


# ---- below the headline


def remarks(verdict: Verdict) -> Iterator[Block]:
    """Yield what the verdict does not cover, and lastly what to run next."""
    if own := ",".join(verdict.inherited.own_properties_hold):
        yield Hint(
            "Your own properties hold. The untested parts belong to the spec that you have changed",
            command=f"To check only your properties, add --only {own}",
            python=f'To check only your properties, pass only="{own}"',
        )
    if count := len(verdict.selection.left_out):
        violated = [result.name for result in verdict.selection.left_out if result.outcome is Outcome.VIOLATED]
        among = f" Violated among them: {', '.join(violated)}." if violated else ""
        yield f"Your selection leaves out {counted(count, 'property', 'properties')}.{among}"
    if verdict.background.see_also and verdict.outcome is not Outcome.UNKNOWN:
        yield verdict.background.see_also
    if verdict.draws is not None:
        yield from _remarks_on_draws(verdict, verdict.draws)
    elif verdict.ranges is not None:
        yield from _remarks_on_goals(verdict)
        yield from verdict.ranges.remarks(is_unknown=verdict.outcome is Outcome.UNKNOWN)
        yield from _remarks_on_stuck_sets(verdict)
        if verdict.assumption and verdict.outcome is Outcome.HOLDS:
            yield advice_on_rule(verdict.scopes[0].machine)
    elif verdict.outcome is Outcome.HOLDS and (sizes_text(verdict) or verdict.background.unchecked_scopes):
        yield advice_on_draws("Other configurations were not checked")
    if verdict.outcome is Outcome.UNKNOWN and verdict.coverage.stop_reason in _LIMITS:
        yield _advice_on_limit(_LIMITS[verdict.coverage.stop_reason])


def _advice_on_limit(option: str) -> Hint:
    advice = "To get an answer, check smaller sizes, or raise"
    return Hint(command=f"{advice} --{option.replace('_', '-')}", python=f"{advice} {option}")


def advice_on_rule(machine: Machine) -> Hint:
    """How to test an assumption beyond the ranges."""
    caution = "An assumption that is enough for small values may not be enough for larger ones"
    if why_unprovable(machine):
        command, python = "use --draws 100", "pass draws=100"
    else:
        command, python = "use `prove --any`", "call prove with any_values=True"
    advice = "To test that, {} in place of the ranges"
    return Hint(caution, command=advice.format(command), python=advice.format(python))


def advice_on_draws(covered: str) -> Hint:
    """Say what is ``covered``, and how to try other sizes."""
    advice = "To try random configurations too,"
    return Hint(covered, command=f"{advice} add --draws 100", python=f"{advice} pass draws=100")


def _remarks_on_stuck_sets(verdict: Verdict) -> Iterator[Block]:
    told = verdict.leading_violation
    if told is not None and told.missing_actions:
        advice = "If that is because a gang cannot fit there, leave out such configurations with"
        yield Hint(
            f"In the configuration of this run, {listed_briefly(told.missing_actions)} can never happen",
            command=f"{advice} --assume CONDITION",
            python=f'{advice} assume="CONDITION"',
        )


def _remarks_on_goals(verdict: Verdict) -> Iterator[str]:
    """One set decides a ``sometimes`` property, although the check has covered all."""
    goals = _reached_goals(verdict)
    if goals and verdict.outcome is Outcome.HOLDS:
        names = f"{goals[0]} requires" if len(goals) == 1 else f"Each of {listed_briefly(goals)} requires"
        yield (
            f"{names} only that some run reaches its goal, and one configuration with such a run is enough. To test "
            "that for a particular configuration, check it alone."
        )


def _remarks_on_draws(verdict: Verdict, draws: Draws) -> Iterator[Block]:
    if verdict.outcome is Outcome.VIOLATED:
        return
    if _is_extent_told_later(verdict):
        yield f"The check tried {_sample(verdict, draws)}."
        return
    small = draws.small_values
    if small is not None:
        yield from small.limits
    if small is not None and not small.violated:
        yield from _remarks_on_goals(verdict)
        yield f"The check also tried {_sample(verdict, draws)}."
    if verdict.outcome is Outcome.HOLDS and draws.not_drawn:
        yield f"The check never varied {format_values(draws.not_drawn)}."
    if draws.ran_out_of == "sets":
        who = "the spec and the assumption allow" if verdict.assumption else "the spec accepts"
        yield f"The check found only {in_sets(draws.explored, 'random')} that {who}, of the {draws.asked:,} asked for."
    yield _next_step_after_draws(verdict, draws)


def _next_step_after_draws(verdict: Verdict, draws: Draws) -> Block:
    """Return the strongest check that is likely to finish."""
    is_provable = not any(why_unprovable(part.machine) for part in verdict.scopes[:1])
    is_cut_short = draws.ran_out_of == "work"
    early = "The search ended early, because this spec is slow to check" if is_cut_short else ""
    if verdict.outcome is Outcome.HOLDS and is_provable:
        advice = "To prove the properties for every size,"
        return Hint(early, command=f"{advice} use `prove --any`", python=f"{advice} call prove with any_values=True")
    if draws.small_values is None and draws.small_ranges:
        advice = f"To check every small value, give {format_values(draws.small_ranges)} in place of"
        return Hint(early, command=f"{advice} --draws", python=f"{advice} draws")
    if is_cut_short:
        more = _MORE_DRAWS * draws.asked
        return Hint(
            early, command=f"To search longer, use --draws {more}", python=f"To search longer, pass draws={more}"
        )
    return ""


def draws_statistics(draws: Draws) -> str:
    """Return what each way of searching has covered, for ``--verbose``."""
    text = f"The check built {in_sets(draws.explored, 'random')} of the {draws.asked:,} asked for"
    text += f", and {draws.cut_short:,} of them had too many states to finish."
    text += f" It searched {in_sets(draws.screened, 'similar')} without a build of their own."
    if (small := draws.small_values) is not None:
        text += f" It decided all {in_sets(small.sets)} of {format_values(small.ranges)}."
    return text
