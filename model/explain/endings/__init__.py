"""Says what is wrong at the end of a counterexample, or in its loop.

A list of steps shows how a run got somewhere, but not why that violates the property. So we add an *ending*::

    After step 9:                                 the facts that make the property false,
      phase[app1] = WAITING, since step 3         each with the step that has made it so
    No action can help:                           if something should happen and does not,
      admit(app1) is blocked by                   the actions that come closest to firing
        fits: size[app1] = 3 > 2 = free()

Each kind of violation needs other words, and `ending_of` chooses among them:

- `finite` is for a run that is wrong in its last state or step: a deadlock, a false invariant, a lost goal.
- `endless` is for a run that repeats a loop for ever. If something never happens in it, `missed_goal` says why.

`ending` has the result, and the tools that these share.
"""

from dataclasses import replace

from model.explain.endings import endless, finite
from model.explain.endings.ending import Ending, Narrator, block, place_of
from model.explain.replayed import Replayed
from model.language import Property, PropertyKind
from model.language.printing.statements import doc_summary
from model.results.property_verdict import BUILT_IN_CLAIMS
from model.results.story import Reason
from model.results.trace import Evidence, Trace


def ending_of(run: Replayed, claim: Property | None) -> Ending:
    """Explain how ``run`` violates the property ``claim``. None stands for a property that every spec has."""
    trace = run.trace
    narrator = Narrator(run)
    if trace.steps and trace.steps[-1].fault is not None:
        ending = Ending(evidence_of_fault(trace), lines=())
    elif claim is None:  # of the built-in properties, only "deadlock_free" is left
        ending = finite.deadlock(narrator)
    elif claim.is_generated:  # the language has added it, because some code of the spec may raise an error
        heading = narrator.heading(lambda names: f"The spec's code raises an error {place_of(run.last, names)}")
        ending = Ending(heading.evidence(doc_summary(claim.doc)), block(heading.with_numbers))
    elif claim.kind is PropertyKind.POSSIBLE:  # a goal that must stay reachable
        ending = finite.lost_goal(narrator, claim)
    elif trace.loop_start is None:
        ending = finite.broken_claim(narrator, claim)
    else:
        ending = endless.endless_run(narrator, claim, trace.loop_start)
    return replace(ending, key_steps=frozenset(narrator.key_steps))


def evidence_of_fault(trace: Trace) -> Evidence:
    """Explain a run whose last step is a *fault*: it writes a value out of range, or one variable twice."""
    heading = f"Step {len(trace)} is an error in the spec"
    return Evidence(BUILT_IN_CLAIMS.get(trace.violated, ""), heading, (Reason(0, trace.steps[-1].fault or ""),))
