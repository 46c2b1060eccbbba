"""``simulate`` for a spec: random walks, which can find a violation but prove nothing."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

import model.explore
from gangproof.designs.blocks import also_violated, claim_sentences, heading, run_blocks
from gangproof.designs.check.coverage import never_taken
from gangproof.designs.check.exploring import explained
from gangproof.designs.specs import Spec, machine, takes_parameters
from gangproof.designs.verdict_text import what_happens
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Duration, Headline, Hint, Lines, Status, Table, Timed
from gangproof.runtime import progress as progress_bar
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.english import counted
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from model.results.simulation import Simulation
from model.results.trace import in_steps
from model.results.verdict import Outcome, changed
from model.results.wording import listed_briefly
from specs._support.subjects import subject_of

_BEYOND_WALKS = ("possible", "eventually", "leads_to", "finitely_often")
"""The kinds of property that no finite run can violate."""


@dataclass(frozen=True, slots=True)
class Walked(Answer, Simulation):
    """The properties that the walks have violated, and how far they went."""

    json_format = Json("simulate", Simulation.to_json)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self, *, shown: str | None = None, verbose: bool = False) -> Iterator[Block]:
        """Yield the verdict, and the run of ``shown`` or of the violation. ``verbose`` adds the statistics."""
        told = self[shown] if shown else self.leading_violation
        name = heading(self.spec, changed(self.parameters, self.defaults), self.about)
        expected = [] if told is None else claim_sentences(told, is_in_headline=told == self.leading_violation)
        yield Lines([name, Headline(_finding(self)), *expected])
        if told is not None:
            yield from run_blocks(told, verbose=verbose)
        if verbose:
            yield from _statistics(self)
        yield Lines([also_violated(self.properties, told, "--property NAME"), *_limits(self)])


def _finding(answer: Simulation) -> str:
    violation = answer.leading_violation
    if violation is not None:
        return f"VIOLATED: {violation.name} does not hold. {what_happens(violation)}."
    runs = counted(answer.seen.walks, "random run")
    text = f"UNKNOWN: no violation was found in {runs} of up to {in_steps(answer.steps)}."
    return f"{text} The search ended early ({answer.stopped})." if answer.stopped else text


def _limits(answer: Simulation) -> Iterator[Block]:
    """Yield what the random runs have left open, and what to run next."""
    if answer.leading_violation is not None:
        yield Hint(
            "This run was found at random, so a shorter one may exist",
            command="To find the shortest, use `gangproof check`",
            python="To find the shortest, call gangproof.check",
        )
        return
    if unused := [name for name, count in answer.seen.actions.items() if not count]:
        yield f"No run took {listed_briefly(unused)}."
    goals = [result for result in answer.properties if result.kind == "sometimes"]
    if unreached := [goal.name for goal in goals if goal.outcome is not Outcome.HOLDS]:
        yield f"No run reached {listed_briefly(unreached)}."
    if endless := [result.name for result in answer.properties if result.kind in _BEYOND_WALKS]:
        yield f"Random runs cannot check what must happen in the end, such as {listed_briefly(endless)}."
    yield Hint(
        "A violation may still exist in another run",
        command="To check every run, use `gangproof check`",
        python="To check every run, call gangproof.check",
    )


def _statistics(answer: Simulation) -> Iterator[Block]:
    seen = answer.seen
    states = f"{seen.distinct_states:,} distinct states" if seen.exact else f"about {seen.distinct_states:,} states"
    text = (
        f"With seed {answer.seed}, {counted(seen.walks, 'random run')} of the {answer.walks:,} asked for took "
        f"{seen.steps:,} steps through {states}. The longest had {in_steps(seen.depth)}, and {seen.dead_ends:,} ended "
        "within the limit of steps"
    )
    yield Timed(text, Duration(seen.seconds, remarks=[f"compiled in {seen.compile_seconds:.2f} s"]), ".")
    rows = [(p.name, p.kind, Status(_verdict(p.kind, p.outcome)), p.how) for p in answer.properties]
    yield Table(("property", "kind", "verdict", "because"), rows)
    yield Table(("action", "steps"), [(name, f"{count:,}") for name, count in seen.actions.items()])
    if never := never_taken(seen.values):
        yield Lines([f"Values never reached: {never}."])


def _verdict(kind: str, outcome: Outcome) -> str:
    if kind == "sometimes":
        return "reached" if outcome is Outcome.HOLDS else "not reached"
    return outcome.value


@takes_parameters
@shows_progress(lambda walks, steps: progress_bar.Status(f"{walks:,} runs  {steps:,} steps"))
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
    """Look for a violation in random runs of a spec.

    This function runs the spec many times with randomly chosen steps, and checks its properties along the way. Use it
    if the spec is too large for `check`, which tries every order of steps. Random runs can find a violation but cannot
    rule one out, so the verdict is VIOLATED or UNKNOWN. To simulate jobs on a cluster, use `simulate_cluster` instead.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        walks: The number of random runs.
        steps: The most steps in one run.
        seed: The seed of the random choices. The same seed gives the same runs.
        time_limit: Stop after this many seconds.
        threads: The number of threads. By default, gangproof chooses it.
        progress: A function that is called now and then with the numbers of runs and of steps so far.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A result. Print it to see the whole answer.

        - ``outcome``: The verdict
        - ``result[name]``: One property, with its own ``outcome``, and the steps that violate it as ``trace``
        - ``first_violation``: The violated property with the shortest run
        - ``seen``: Statistics, such as the number of runs

    Example:
        >>> result = gangproof.simulate("gang", walks=100)
        >>> result.outcome.name, result.seen.walks
        ('UNKNOWN', 100)
    """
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
