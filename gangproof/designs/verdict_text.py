"""The headline and the remarks of a verdict of `check`. The terminal, the notebook and the page share them."""

from collections.abc import Iterator

from gangproof.output.document import Block, Hint
from gangproof.runtime.diagnostic import first_doubt
from model.language import Machine
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.results.basis import Basis
from model.results.covered import Covered, in_sets
from model.results.drawn import Draws
from model.results.leading import traced_violations
from model.results.main_properties import why_unprovable
from model.results.property_verdict import OUT_OF_DATE
from model.results.trace import in_steps
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import assignment, format_values, listed, listed_briefly

_FEW_SETS = 50
"""Fewer would often miss a fault that one set in twenty has."""
_MORE_DRAWS = 4
"""The factor to suggest if the draws ran out of work."""


def finding_text(verdict: Verdict, shown: str | None = None) -> str:
    """Return what follows the outcome in a headline. If ``shown`` is violated, it is about that property."""
    told = told_violation(verdict, shown)
    finding = told.name if told is not None else reason_of(verdict) or holding_text(verdict)
    if verdict.assumption:
        finding += f" (assuming {verdict.assumption})"
    if verdict.draws is not None:
        finding += _draws_text(verdict, verdict.draws, told)
    elif verdict.ranges is not None:
        finding += _ranges_text(verdict, verdict.ranges, told)
    elif told is not None:
        finding += f". {what_happens(told)}"
    if verdict.outcome is Outcome.HOLDS and verdict.ranges is None:
        finding += _not_everywhere(verdict)
    return f"{finding}. {verdict.caution}" if verdict.caution else finding


def _not_everywhere(verdict: Verdict) -> str:
    """Name the properties that were asked for by name, and that some scope or drawn set does not declare."""
    lacking = set(verdict.draws.exceptions.lacking if verdict.draws else ())
    for part in verdict.scopes:
        lacking |= set(verdict.selection.names) - {result.name for result in part.verdict.properties}
    goals = {result.name for result in verdict.properties if result.kind == "sometimes"}  # one set is enough for those
    names = [name for name in dict.fromkeys(verdict.selection.names) if name in lacking and name not in goals]
    return f". Not every set declares {listed_briefly(names)}" if names else ""


def told_violation(verdict: Verdict, shown: str | None = None) -> PropertyVerdict | None:
    """Return the violation that the headline is about: ``shown`` if it is one, or else the leading one."""
    if verdict.outcome is not Outcome.VIOLATED:
        return None
    return next(iter(traced_violations([verdict[shown]] if shown else [])), verdict.leading_violation)


def what_happens(violation: PropertyVerdict) -> str:
    """Return a sentence on the counterexample of a property, without its full stop."""
    trace = violation.trace
    assert trace is not None
    lead_in = len(trace) if trace.loop_start is None else trace.loop_start
    when = f"After {in_steps(lead_in)}" if lead_in else "From the start"
    if lead_in < len(trace):
        return f"{when}, a loop of {in_steps(len(trace) - lead_in)} repeats for ever"
    if trace.loop_start is not None:
        return f"{when}, the run may stay as it is for ever"
    if violation.name == DEADLOCK_FREE:
        return f"{when}, the run is stuck: work remains, and no action can happen"
    if trace.steps and trace.steps[-1].fault is not None:
        return f"Step {len(trace)} is an error in the spec"
    if violation.kind == "possible":
        return f"{when}, no run can reach that goal"
    return f"Step {len(trace)} breaks it" if trace.steps else "It is false from the start"


def _ranges_text(verdict: Verdict, covered: Covered, told: PropertyVerdict | None) -> str:
    """Say where the fault is and how common, or else which sets the outcome is about."""
    if told is not None and (part := verdict.scope_of(told)) is not None:
        share = covered.share(told.name)
        return f" at {part.scope.name}. {what_happens(told)}" + (f". {share}" if share else "")
    lead = ". No fault in" if verdict.outcome is Outcome.UNKNOWN else ", for"
    text = f"{lead} {covered.extent}{covered.not_everywhere}"
    return f"{text}. {covered.omitted_defaults}" if covered.omitted_defaults else text


def _draws_text(verdict: Verdict, draws: Draws, told: PropertyVerdict | None) -> str:
    """Say where the fault is, or else how much was covered."""
    text = ""
    part = verdict.scope_of(told)
    if told is not None and part is not None:
        sizes = format_values(part.verdict.changed_parameters)
        text = f" at {sizes}" if sizes else ""
        if any(p.name == told.name and p.outcome is Outcome.HOLDS for p in verdict.scopes[0].verdict.properties):
            text += f", but not at the {'given' if verdict.changed_parameters else 'default'} sizes"
    if told is not None:
        text += f". {what_happens(told)}{_others_text(verdict, told)}"
    if verdict.outcome is Outcome.HOLDS:
        text += _holding_in_draws(verdict, draws)
    elif told is None or told.is_known:
        text += f". No {'fault' if told is None else 'other fault'} {_searched_by_draws(verdict, draws)}"
    # Each switch selects another design, so the headline names all that have a fault.
    here = part.command if part is not None else None
    causes = [violation.cause for violation in draws.undeclared if violation.command != here]
    return f"{text}. There is also a violation with {' or '.join(dict.fromkeys(causes))}" if causes else text


def _others_text(verdict: Verdict, told: PropertyVerdict) -> str:
    names = named_beside(verdict, told)
    return f". Also violated: {listed_briefly(names)}" if names else ""


def named_beside(verdict: Verdict, told: PropertyVerdict) -> list[str]:
    """Return the further violations in the headline of draws. The last come first, as a variation adds those."""
    violated = (result for result in traced_violations(verdict.properties) if verdict.draws and not result.is_known)
    return [result.name for result in violated if result.name not in (told.name, *BUILT_IN)][::-1]


def _holding_in_draws(verdict: Verdict, draws: Draws) -> str:
    small, sampled = draws.small_values, _sampled(verdict, draws)
    if small is not None and not small.violated:
        return f", for {small.extent}"
    if sampled < _FEW_SETS:
        text = f", but only in {in_sets(sampled)}{draws.how_far}"
    else:
        text = f", in a sample of {in_sets(sampled)}{draws.how_far}"
    if small is not None:
        return f"{text}. All but {listed(small.violated)} hold for {small.extent}"
    return f"{text}. {_advice_on_ranges(draws)}" if sampled < _FEW_SETS and draws.small_ranges else text


def _searched_by_draws(verdict: Verdict, draws: Draws) -> str:
    small, sampled = draws.small_values, _sampled(verdict, draws)
    already_violated = {result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED}
    if small is not None and already_violated.issuperset(small.violated):
        return f"for {small.extent}"
    return f"in {'only' if sampled < _FEW_SETS else 'a sample of'} {in_sets(sampled)}{draws.how_far}"


def _sampled(verdict: Verdict, draws: Draws) -> int:
    return sum(part.verdict.coverage.complete for part in verdict.scopes) + draws.sampled


def _advice_on_ranges(draws: Draws) -> str:
    return f"To cover every small value, give {format_values(draws.small_ranges)} in place of the draws"


def holding_text(verdict: Verdict) -> str:
    """Return what a verdict of HOLDS is about."""
    if verdict.selection.names:
        return ", ".join(dict.fromkeys(verdict.selection.names))
    return "every property"


def reason_of(verdict: Verdict) -> str:
    """Return a short reason for the outcome, or nothing for HOLDS."""
    if (first := told_violation(verdict)) is not None:
        return f"{first.name}. {what_happens(first)}"
    if verdict.outcome is Outcome.UNKNOWN:
        return _why_unknown(verdict)
    return _why_vacuous(verdict) if verdict.outcome is Outcome.VACUOUS else ""


def _why_unknown(verdict: Verdict) -> str:
    if verdict.what_to_run:
        return OUT_OF_DATE + verdict.what_to_run
    undecided = verdict.audit.vacuity.budget if verdict.audit.vacuity is not None else None
    if limit := verdict.coverage.budget or undecided:
        return limit
    if verdict.likely_mistake is not None:
        return f"a likely slip at {verdict.likely_mistake}"
    return first_doubt(verdict.warnings) or "see below"


def _why_vacuous(verdict: Verdict) -> str:
    vacuous = [p for p in verdict.properties if p.outcome is Outcome.VACUOUS]
    trivial = [p.name for p in vacuous if p.basis is Basis.TRIVIAL]
    unreached = [p.name for p in vacuous if p.kind == "sometimes" and p.name not in trivial]
    silent = [p.name for p in vacuous if p.name not in (*unreached, *trivial)]
    clauses = [f"never fired: {', '.join(verdict.never_fired)}"] if verdict.never_fired else []
    clauses += [f"never entered: the when block at {at}" for at in verdict.audit.never_entered or ()]
    clauses += [f"checks nothing: {', '.join(trivial)}"] if trivial else []
    clauses += [f"never reached: {', '.join(unreached)}"] if unreached else []
    clauses += verdict.audit.loose_ends
    clauses += [f"not exercised: {', '.join(silent)}"] if silent else []
    return "; ".join(clauses)


def remarks(verdict: Verdict) -> Iterator[Block]:
    """Yield what the verdict does not cover, and what to run next."""
    if own := ",".join(verdict.inherited.own_properties_hold):
        yield Hint(
            "Your own properties hold. What is vacuous is inherited",
            command=f"--only {own} checks only yours",
            python=f'only="{own}" checks only yours',
        )
    if count := len(verdict.selection.left_out):
        violated = [result.name for result in verdict.selection.left_out if result.outcome is Outcome.VIOLATED]
        among = f" Violated among them: {', '.join(violated)}." if violated else ""
        yield f"The selection leaves out {count} {'property' if count == 1 else 'properties'}.{among}"
    if verdict.background.see_also:
        yield verdict.background.see_also
    if verdict.draws is not None:
        yield from _remarks_on_draws(verdict, verdict.draws)
    if verdict.ranges is not None:
        yield from _remarks_on_goals(verdict)
        yield from _remarks_on_stuck_sets(verdict)
        yield from verdict.ranges.remarks(is_unknown=verdict.outcome is Outcome.UNKNOWN)
        if verdict.assumption and verdict.outcome is Outcome.HOLDS:
            yield advice_on_rule(verdict.scopes[0].machine)
    elif verdict.outcome is Outcome.HOLDS:
        yield from _remarks_on_sizes(verdict)


def advice_on_rule(machine: Machine) -> Hint:
    """How to test an assumption beyond the ranges."""
    caution = "A rule that is right for small values may be unsafe beyond them"
    if why_unprovable(machine):
        return Hint(caution, command="test it with --draws 100 too", python="test it with draws=100 too")
    return Hint(caution, command="test it with `prove --any` too", python="test it with prove and any_values=True too")


def advice_on_draws(covered: str) -> Hint:
    """Say what is ``covered``, and how to try other sizes."""
    return Hint(covered, command="--draws 100 also tries others", python="draws=100 also tries others")


def _remarks_on_stuck_sets(verdict: Verdict) -> Iterator[Block]:
    told = verdict.leading_violation
    if told is not None and told.missing_actions:
        yield f"In the set that breaks {told.name}, {listed_briefly(told.missing_actions)} can never happen."
        advice = "If a gang cannot fit there, leave out such sets with {}, a rule for the parameters"
        yield Hint(command=advice.format("--assume CONDITION"), python=advice.format('assume="CONDITION"'))


def _remarks_on_goals(verdict: Verdict) -> Iterator[str]:
    """One set decides a ``sometimes`` property, although the headline is about all."""
    goals = [p.name for p in verdict.properties if p.kind == "sometimes" and p.outcome is Outcome.HOLDS]
    if goals and verdict.outcome is Outcome.HOLDS:
        yield f"{listed_briefly(goals)} can happen in some sets, but maybe not in all."


def _remarks_on_draws(verdict: Verdict, draws: Draws) -> Iterator[Block]:
    if verdict.outcome is Outcome.VIOLATED:
        return
    if draws.small_values is not None and not draws.small_values.violated:
        yield from _remarks_on_goals(verdict)
        yield f"Other sizes and values were only sampled, in {in_sets(_sampled(verdict, draws))}{draws.how_far}."
    elif draws.small_values is None and draws.small_ranges and _sampled(verdict, draws) >= _FEW_SETS:
        yield f"{_advice_on_ranges(draws)}."
    if draws.ran_out_of == "work":
        more = _MORE_DRAWS * draws.asked
        yield Hint(
            f"This spec is costly, so only {draws.explored:,} of {draws.asked:,} sets were drawn",
            command=f"--draws {more} allows more",
            python=f"draws={more} allows more",
        )
    elif draws.ran_out_of == "sets":
        why = "the spec and the assumption allow" if verdict.assumption else "the spec accepts"
        yield f"Only {draws.explored:,} of {draws.asked:,} sets were drawn, because no others were found that {why}."


def draws_statistics(draws: Draws) -> str:
    """Return what each way of searching has covered, for ``--verbose``."""
    text = f"Drawn and built: {in_sets(draws.explored)}, {draws.cut_short:,} cut short."
    text += f" Screened: {in_sets(draws.screened)}."
    if (small := draws.small_values) is not None:
        text += f" Decided: all {in_sets(small.sets)} of {format_values(small.ranges)}."
    return text


def _remarks_on_sizes(verdict: Verdict) -> Iterator[Block]:
    if verdict.draws is not None:
        if kept := [assignment(name, value) for name, value in verdict.draws.not_drawn.items()]:
            yield f"Not drawn: {' '.join(kept)}."
        if not any(why_unprovable(part.machine) for part in verdict.scopes[:1]):
            advice = "For a proof at every size, use"
            yield Hint(command=f"{advice} `prove --any`", python=f"{advice} prove with any_values=True")
    elif (
        any(type(value) in (int, list) for value in verdict.parameters.values()) or verdict.background.unchecked_scopes
    ):
        numbers = {name: value for name, value in verdict.parameters.items() if type(value) in (int, list)}
        if verdict.scopes:
            yield advice_on_draws(f"This covers {in_sets(len(verdict.scopes), 'declared')} of sizes")
        else:
            yield advice_on_draws(f"This covers only {format_values(numbers) or 'one set of sizes'}")
