"""Says which goal of an `eventually` or a `leads_to` never comes true in a counterexample, and what blocks the way.

The run repeats the steps after the state with the number ``start`` for ever. If there are none, it is *stuck*. For
"a waiting app is served", the ending may be::

    From step 2 on, served[app1] never becomes true:      the goal, for the app that is *blamed*
      retry(app1) can happen, but changes nothing         a call (an action with arguments) that no run would show
      admit(app1) cannot happen in the loop, because:     the calls that could lead to the goal
        not fits: size[app1] = 3, which is more than free() = 2

Most calls are blocked in any state, only by a *precondition*: ``finish(app1)`` needs a running app. A reader
wants those that a *decision* stops, which is a comparison of amounts or ranks such as the one above.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from model.explain.blocked import Blocked, Elements, blocked_lines, is_about_others
from model.explain.decisions import omissions_of
from model.explain.endings.ending import Ending, Narrator, StepNames, block, by_number, elements_of, place_of
from model.explain.notes import Notes
from model.explain.replayed import Replayed
from model.explain.terms import terms_text
from model.language import Expr, Property, Read
from model.language.terms.walking import children
from model.results.story import Reason, marked
from model.semantics import Environment, Instance
from model.semantics.liveness import arguments


@dataclass(frozen=True, slots=True)
class _Violation:
    """For these ``values`` of the property's parameters, its goal is owed from the state ``since`` on."""

    values: Environment
    since: int


def missed_goal(narrator: Narrator, claim: Property, start: int) -> Ending:
    """``claim.condition`` is the goal. A `leads_to` owes it once ``claim.trigger`` is true, an `eventually` always."""
    run = narrator.run
    violations = list(_violations(run, claim, start))
    assert violations, f"the run does not violate {claim.name}"
    values, since = violations[0].values, violations[0].since

    goal = run.naming.text(claim.condition, values)
    trigger = None if claim.trigger is None else run.naming.text(claim.trigger, values)

    def summary(names: StepNames) -> str:
        missed = f"{goal} is never true"
        return missed if trigger is None else f"{trigger} is true {place_of(since, names)}, but from then on {missed}"

    heading = narrator.heading(lambda names: f"{summary(names)}. At the end")
    facts = run.reasoner(run.last).facts(claim.condition, values)
    cases = [violation.values for violation in violations]
    evidence = replace(narrator.evidence(claim, heading, facts, cases), summary=summary(by_number))

    blamed = {(symbol.domain, values[symbol.uid]) for symbol in claim.parameters} or elements_of(facts)
    calls = _blocked_toward_goal(narrator, claim, start, blamed)
    idle_call = _idle_call(narrator, claim, start, blamed)
    is_stuck = start == run.last

    # The property's own docstring names the goal better than its formula would, so tell only what the loop adds.
    if claim.doc and not claim.parameters and not is_stuck:
        lines = idle_call
        if calls and _is_stopped_by_decision(calls[0]):
            lines = [*idle_call, *blocked_lines(calls, is_in_loop=True)]
        return Ending(evidence, block("Why the goal is never reached", lines) if lines else ())

    obstacles = narrator.what_blocks(calls) if is_stuck else blocked_lines(calls, is_in_loop=True)
    owed = f"From step {since} on" if since else "In this run"
    lines = [*idle_call, *obstacles]
    return Ending(evidence, block(f"{owed}, {goal} never becomes true", lines), is_stuck=is_stuck)


def _violations(run: Replayed, claim: Property, start: int) -> Iterator[_Violation]:
    holds, states = run.semantics.evaluate, run.states
    for values in arguments(run.semantics.machine, claim):
        met_at = [step for step, state in enumerate(states) if holds(claim.condition, state, values)]
        false_from = met_at[-1] + 1 if met_at else 0
        if claim.trigger is None:
            if not met_at:
                yield _Violation(values, since=0)
        elif false_from <= start:  # the goal is false in the whole loop, so any later trigger is in vain
            for step in range(false_from, len(states)):
                if holds(claim.trigger, states[step], values):
                    yield _Violation(values, since=step)
                    break


def _blocked_toward_goal(narrator: Narrator, claim: Property, start: int, blamed: Elements) -> list[Blocked]:
    """Return the blocked calls that best explain why the goal is missed.

    The first choice is the calls that only a decision stops, and that fairness would force if they were enabled. The
    second is any calls that only a decision stops. The last is the closest call that writes a variable of the goal.
    """
    run = narrator.run
    goal_variables = _variables_in(claim.condition)
    if not goal_variables and start < run.last:
        return []
    calls = narrator.blocked_calls(run.semantics.instances, start, blamed)
    decided = [call for call in calls if _is_stopped_by_decision(call)]
    # A step without fairness, such as a new job, need not happen even if it is enabled.
    fair_actions = {action.name for fairness in claim.fairness for action in fairness.actions}
    forced = [call for call in decided if call.instance.action.name in fair_actions]
    writers = [call for call in calls if _writes_any(call.instance, goal_variables)]
    return forced or decided or writers[:1]


def _is_stopped_by_decision(call: Blocked) -> bool:
    """Return whether the call is about the blamed elements, and its preconditions hold."""
    return not (call.distance.lacks_precondition or call.distance.is_about_others)


def _idle_call(narrator: Narrator, claim: Property, start: int, blamed: Elements) -> list[Reason]:
    """Return the lines for one call that is enabled in the loop, but without effect, if there is such a call.

    Calls of the actions that the user has edited in a variation of the spec are tried first. Then come the calls for
    the ``blamed`` elements that could write a variable of the goal.
    """
    run = narrator.run
    semantics, states = run.semantics, run.states
    loop = narrator.states_from(start)
    goal_variables = _variables_in(claim.condition)
    edited = [call for call in semantics.instances if run.naming.edits.mark(call.action)]
    writers = [
        call for call in semantics.instances if _writes_any(call, goal_variables) and not is_about_others(call, blamed)
    ]
    for call in (*edited, *writers):
        enabled_in = [step for step in loop if semantics.is_enabled(call, states[step])]
        if enabled_in and all(semantics.fire(call, states[step]) == states[step] for step in enabled_in):
            return _why_nothing_changes(run, call, enabled_in[0])
    return []


def _why_nothing_changes(run: Replayed, call: Instance, step: int) -> list[Reason]:
    skipped_writes = omissions_of(run.reasoner(step), call)
    lines = Notes(run.semantics).of(call.action, skipped_writes, terms_text, has_all_writes=False)
    name = marked(run.semantics.call(call), run.naming.edits.mark(call.action))
    return list(block(f"{name} can happen, but changes nothing", list(lines)))


def _variables_in(goal: Expr) -> set[str]:
    """Return the variables that a goal reads, except through ``enabled``."""
    names: set[str] = set()
    seen: set[int] = set()
    pending = [goal]
    while pending:
        expr = pending.pop()
        is_enabled_test = expr.stands_for is not None
        if id(expr) in seen or is_enabled_test:
            continue
        seen.add(id(expr))
        pending += children(expr)
        if isinstance(expr, Read):
            names.add(expr.variable.name)
    return names


def _writes_any(call: Instance, variables: set[str]) -> bool:
    return any(update.variable.name in variables for update in call.action.updates)
