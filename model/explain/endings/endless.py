"""Says why a counterexample that goes on for ever violates a liveness property.

Such a run ends in a loop: it repeats the steps after the state with the number ``start``. If that is its last state,
the run stays there. Either something that must stop (`finitely_often`) recurs in the loop::

    preempt(job2) happens again and again, as in step 7.

or something that must happen never does, which `missed_goal` explains. A last line says whether the run could leave
the loop, and which steps it neglects.
"""

import itertools
from dataclasses import replace

from gangproof.runtime.english import capitalised
from model.explain.endings.ending import MAX_LINES, Ending, Heading, Narrator, block, first_few, place_of
from model.explain.endings.missed_goal import missed_goal
from model.explain.neglected import assumptions
from model.language import Property, PropertyKind
from model.language.printing.statements import doc_summary
from model.results.story import Reason
from model.semantics.liveness import arguments


def endless_run(narrator: Narrator, claim: Property, start: int) -> Ending:
    """Say what happens too often or never, and whether the run could leave the loop."""
    run = narrator.run
    if claim.counted:  # the names of the actions that must stop
        ending = _recurring_action(narrator, claim, start)
    elif claim.kind is PropertyKind.FINITELY_OFTEN:
        ending = _recurring_state(narrator, claim, start)
    else:
        ending = missed_goal(narrator, claim, start)
    if not run.reads_guards:  # they are too large to evaluate, so the ways out are unknown
        return ending
    ways_out = assumptions(run.semantics, claim, run.states[start:], run.instances[start:])
    evidence = replace(ending.evidence, assumptions=ways_out)
    return replace(ending, evidence=evidence, lines=(*ending.lines, Reason(0, ways_out.text)))


def _recurring_action(narrator: Narrator, claim: Property, start: int) -> Ending:
    """Name the first step of the loop whose action must stop."""
    loop = enumerate(narrator.run.trace.steps[start:], start + 1)
    number, step = next((number, step) for number, step in loop if step.action in claim.counted)
    recurs = f"{step.call} happens again and again"
    heading = Heading(with_numbers=f"{recurs}, as in step {number}", with_calls=recurs)
    return Ending(heading.evidence(doc_summary(claim.doc)), block(heading.with_numbers))


def _recurring_state(narrator: Narrator, claim: Property, start: int) -> Ending:
    """Explain the first state of the loop in which ``claim.event``, the condition that must stop, is true."""
    run = narrator.run
    cases = itertools.product(range(start, run.last + 1), arguments(run.semantics.machine, claim))
    step, values = next(
        (step, values) for step, values in cases if not run.reasoner(step).value(claim.condition, values)
    )
    how_often = "stays true for ever" if start == run.last else "is true again and again"
    event = run.naming.text(claim.event, values)
    heading = narrator.heading(lambda names: f"{event} {how_often}. {capitalised(place_of(step, names))}")
    evidence = narrator.evidence(claim, heading, run.reasoner(step).facts(claim.event, values), cases=[])
    return Ending(replace(evidence, quantities=()), block(evidence.heading, first_few(evidence.reasons, MAX_LINES)))
