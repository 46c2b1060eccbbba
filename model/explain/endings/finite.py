"""Says why a counterexample is wrong in its last state or step: a deadlock, a false invariant, or a lost goal.

Each ending has up to two parts. The first is the *facts* that make the property false, which a *reasoner* finds in one
state. The second is the *calls* (actions with arguments) that could have helped, and what blocks them::

    After step 9, the property is false, because:
      phase[app1] = WAITING, since step 3
    No action can help:
      admit(app1) cannot happen, because:
        not fits: size[app1] = 3, which is more than free() = 2

The elements in the facts, here app1, are *blamed*, and their calls are preferred. An ordinary reasoner stops at the
first fact that is enough, and a *thorough* one finds all. Its argument ``{}`` says that the property has no parameters.
"""

from dataclasses import replace

from model.explain.blocked import demanded_calls, demands_in
from model.explain.endings.ending import (
    MAX_REASONS,
    Ending,
    Narrator,
    StepNames,
    block,
    by_number,
    elements_of,
    first_few,
    place_of,
)
from model.explain.facts import Fact, Kind
from model.explain.unreachable import unreachable_parts
from model.language import Property, PropertyKind
from model.language.terms.enabling import Enabled
from model.results.property_verdict import BUILT_IN_CLAIMS
from model.results.story import Reason
from model.results.wording import listed


def deadlock(narrator: Narrator) -> Ending:
    """Work remains, and no action is enabled."""
    run = narrator.run
    reasoner = run.reasoner(run.last, is_thorough=True)
    # The terminals are the conditions under which a run may end. Their facts say which elements are not done.
    unfinished = [fact for end in run.semantics.machine.terminals for fact in reasoner.facts(end.condition, {})]
    calls = narrator.blocked_calls(run.semantics.instances, run.last, blamed=elements_of(unfinished))

    heading = narrator.heading(lambda names: f"No action can happen {place_of(run.last, names)}")
    obstacles = [Reason(0, f"{run.semantics.call(call.instance)}: {call.obstacles[0]}") for call in calls]
    evidence = heading.evidence(BUILT_IN_CLAIMS.get(run.trace.violated, ""), first_few(obstacles, MAX_REASONS))
    closest = narrator.what_blocks(calls)
    lines = block(f"{evidence.heading}. For example" if closest else evidence.heading, closest)
    return Ending(evidence, lines, is_stuck=True)


def broken_claim(narrator: Narrator, claim: Property) -> Ending:
    """An invariant is false in the last state, or a step property in the last step."""
    run = narrator.run
    is_step = claim.kind is PropertyKind.STEP
    facts = run.reasoner(run.last - 1 if is_step else run.last).facts(claim.condition, {})

    def place(names: StepNames) -> str:
        return f"in {names(run.last)}" if is_step else place_of(run.last, names)

    where = place(by_number).capitalize()
    heading = f"{where}, the property is false, because"
    violation = narrator.heading(lambda names: f"{claim.name} is violated {place(names)}")
    evidence = replace(narrator.evidence(claim, violation, facts, cases=[{}]), place=where)

    # An invariant such as ``implies(waits[a], m.enabled(admit, a))`` *demands* that a call is enabled. If it is not,
    # the cause is what blocks that call.
    demands = [] if is_step else demands_in(facts)
    are_facts_cut_short = any(fact.kind is Kind.MORE for fact in facts)
    if len(demands) > 1 and are_facts_cut_short:
        return Ending(evidence, _closest_of_many_demands(narrator, claim, heading, facts))
    calls = narrator.blocked_calls(demanded_calls(demands, run.semantics), run.last, blamed=elements_of(facts))
    obstacles = narrator.what_blocks(calls)

    # If it demands only ``any_enabled``, it says "something can still happen". Then the run is stuck.
    any_enabled = _sole_any_enabled(demands)
    if obstacles and any_enabled is not None:
        state = narrator.with_history(facts, without=any_enabled) or evidence.reasons
        exceptions = f" other than {listed(any_enabled.but)}" if any_enabled.but else ""
        lines = block(heading, state) + block(f"No action{exceptions} can help", obstacles)
        return Ending(evidence, lines, is_stuck=True)

    state = narrator.with_history(facts) or evidence.reasons
    return Ending(evidence, block(heading, [*state, *obstacles]))


def _closest_of_many_demands(
    narrator: Narrator, claim: Property, heading: str, facts: list[Fact]
) -> tuple[Reason, ...]:
    """``facts`` list only the first of the demanded calls. Examine them all, and tell the one closest to firing."""
    run = narrator.run
    all_facts = run.reasoner(run.last, is_thorough=True).facts(claim.condition, {})
    demanded = demanded_calls(demands_in(all_facts), run.semantics)
    obstacles = narrator.what_blocks(narrator.blocked_calls(demanded, run.last, blamed=()))
    if not obstacles:
        return block(heading, narrator.with_history(facts))
    other_facts = [fact for fact in facts if fact.kind not in (Kind.ENABLED, Kind.MORE)]
    state = narrator.with_history(other_facts)
    return block(heading, state) + block(
        "None of the steps that the property requires can happen. This one comes closest", obstacles
    )


def _sole_any_enabled(demands: list[Fact]) -> Enabled | None:
    """If the only demand is a call of ``any_enabled(but=...)``, return that call."""
    call = demands[0].expr.stands_for if len(demands) == 1 else None
    return call if call is not None and call.but is not None else None  # a plain ``enabled`` has no ``but``


def lost_goal(narrator: Narrator, claim: Property) -> Ending:
    """No run can reach a goal any more. Only its lost parts are told, as others may still come true."""
    run = narrator.run
    reasoner = run.reasoner(run.last)
    # This is None if too many states follow to tell, and empty if no single part is lost.
    lost_parts = unreachable_parts(run.semantics, claim.condition, reasoner.state)
    facts = [fact for part, bound_values, _ in lost_parts or () for fact in reasoner.facts(part, bound_values)]

    heading = narrator.heading(
        lambda names: f"The goal of {claim.name} is false {place_of(run.last, names)}, and can never become true"
    )
    evidence = narrator.evidence(claim, heading, facts, cases=[])
    if lost_parts == []:
        reason = Reason(0, "each part of the goal can still become true, but not all at once")
        evidence = replace(evidence, reasons=(reason,))

    # A call that lacks a precondition, such as the phase of its job, is blocked for no reason worth telling.
    calls = narrator.blocked_calls(run.semantics.instances, run.last, blamed=elements_of(facts))
    state = narrator.with_history(facts) or evidence.reasons
    obstacles = narrator.what_blocks([call for call in calls if not call.distance.lacks_precondition])
    return Ending(evidence, block(evidence.heading, [*state, *obstacles]))
