"""``simulate`` for a spec: random walks, which can find a violation but prove nothing."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

import model.explore
from gangproof.designs.blocks import also_violated, claim_sentences, heading, run_blocks
from gangproof.designs.check.coverage import never_taken
from gangproof.designs.check.exploring import explained
from gangproof.designs.specs import Spec, machine, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Duration, Headline, Lines, Status, Table, Timed
from gangproof.runtime import progress as progress_bar
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.english import counted
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from model.results.simulation import Simulation
from model.results.verdict import Outcome, changed
from specs._support.subjects import subject_of


@dataclass(frozen=True, slots=True)
class Walked(Answer, Simulation):
    """The properties that the walks have violated, and how far they went."""

    json_format = Json("simulate", Simulation.to_json)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self, *, shown: str | None = None) -> Iterator[Block]:
        """Yield the verdict, the trace of ``shown`` or of the violation, the properties, and the coverage."""
        yield Lines([heading(self.spec, changed(self.parameters, self.defaults), self.about), _headline(self)])
        told = self[shown] if shown else self.leading_violation
        if told is not None:
            yield Lines(claim_sentences(told))
            yield from run_blocks(told)
            if told.trace is not None:
                yield "The trace was shortened; there may be a shorter one."
        yield also_violated(self.properties, told, "--property NAME")
        rows = [(p.name, p.kind, Status(_verdict(p.kind, p.outcome)), p.how) for p in self.properties]
        yield Table(("property", "kind", "verdict", "because"), rows)
        yield Table(("action", "taken"), [(name, f"{count:,}") for name, count in self.seen.actions.items()])
        if never := never_taken(self.seen.values):
            yield Lines([f"Values never reached: {never}."])


def _verdict(kind: str, outcome: Outcome) -> str:
    if kind == "sometimes":
        return "reached" if outcome is Outcome.HOLDS else "not reached"
    return outcome.value


def _headline(answer: Simulation) -> Timed:
    """Return the verdict, and how far the walks went."""
    seen = answer.seen
    violation = answer.leading_violation
    verdict = f"UNKNOWN: no violation in {counted(seen.walks, 'walk')}"
    if violation is not None:
        verdict = f"VIOLATED: {violation.name}, seen in {counted(seen.walks, 'walk')}"
    why = f" ({answer.stopped}, {answer.walks:,} were requested)" if answer.stopped else ""
    states = f"{seen.distinct_states:,} distinct states" if seen.exact else f"about {seen.distinct_states:,} states"
    text = (
        f"{verdict}{why}, seed {answer.seed}. {seen.steps:,} steps, the longest walk {seen.depth:,}, {states}, "
        f"{counted(seen.dead_ends, 'walk')} ended within the limit of steps"
    )
    return Timed(Headline(text), Duration(seen.seconds, remarks=[f"compiled in {seen.compile_seconds:.2f} s"]), ".")


@takes_parameters
@shows_progress(lambda walks, steps: progress_bar.Status(f"{walks:,} walks  {steps:,} steps"))
def simulate(
    spec: Spec,
    /,
    *,
    walks: int = 1_000,
    steps: int = 100,
    seed: int = 0,
    time_limit: float | None = None,
    threads: int | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: object,
) -> Walked:
    """Look for violations along random walks. Walks never prove a property. For clusters, see `simulate_cluster`."""
    built = machine(spec, **parameters)
    if steps < 1 or seed < 0:
        raise UsageError("`steps` must be positive, and `seed` must not be negative")
    found = model.explore.simulate(
        built, walks=walks, steps=steps, seed=seed, time_limit=time_limit, threads=threads, progress=progress
    )
    found = replace(
        found,
        about=subject_of(built),
        defaults=built.defaults,
        properties=explained(built, found.properties),
        warnings=built.warnings,
    )
    return Walked(**fields_of(found))
