"""The result of random walks as text."""

from __future__ import annotations

from gangproof.designs.check.answer import also_violated, heading, trace_text
from gangproof.designs.check.coverage import never_taken
from gangproof.output.text import counted, paragraph, table
from model.language import Machine
from model.results.simulation import Simulation
from model.results.verdict import Outcome, changed


def walks_text(answer: Simulation, shown: str | None = None) -> str:
    """Return the text of ``simulate`` for a spec."""
    return simulation_text(None, answer, shown)


def simulation_text(machine: Machine | None, answer: Simulation, shown: str | None = None) -> str:
    """Return the verdict, the trace of ``shown`` or of the violation, the properties, and the coverage."""
    seen = answer.seen
    parts = [
        heading(
            answer.spec,
            changed(answer.parameters, answer.defaults if machine is None else machine.defaults),
            answer.about,
        ),
        paragraph(headline(answer), indent="  "),
    ]
    trace_of = answer[shown] if shown else answer.leading_violation
    if trace_of is not None:
        parts += ["", *trace_text(machine, trace_of)]
        if trace_of.trace is not None:
            parts += ["", "The trace was shortened; there may be a shorter one."]
    parts += also_violated(answer.properties, trace_of)
    parts += [
        "",
        table(
            ["property", "kind", "verdict", "because"],
            [(p.name, p.kind, _verdict(p.kind, p.outcome), p.how) for p in answer.properties],
        ),
        "",
        table(["action", "taken"], [(name, f"{n:,}") for name, n in seen.actions.items()]),
    ]
    never = never_taken(seen.values)
    if never:
        parts += ["", paragraph(f"Values never reached: {never}.", indent="  ")]
    return "\n".join(parts)


def _verdict(kind: str, outcome: Outcome) -> str:
    if kind == "sometimes":
        return "reached" if outcome is Outcome.HOLDS else "not reached"
    return outcome.value


def headline(answer: Simulation) -> str:
    """Return the verdict, and how far the walks went."""
    seen = answer.seen
    violation = answer.leading_violation
    verdict = f"UNKNOWN: no violation in {counted(seen.walks, 'walk')}"
    if violation is not None:
        verdict = f"VIOLATED: {violation.name}, seen in {counted(seen.walks, 'walk')}"
    why = f" ({answer.stopped}, {answer.walks:,} were requested)" if answer.stopped else ""
    states = f"{seen.distinct_states:,} distinct states" if seen.exact else f"about {seen.distinct_states:,} states"
    return (
        f"{verdict}{why}, seed {answer.seed}. {seen.steps:,} steps, the longest walk {seen.depth:,}, {states}, "
        f"{counted(seen.dead_ends, 'walk')} reached a dead end "
        f"({seen.seconds:.2f} s, compiled in {seen.compile_seconds:.2f} s)."
    )


__all__ = ["simulation_text"]
