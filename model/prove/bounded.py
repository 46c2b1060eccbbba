"""Bounded model checking.

Lengths are tried in order, so the first counterexample is a shortest one. `model.semantics` replays it and must confirm
the violation.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final

import z3

from model.parameters.smt.solving import Deadline, OutOfTime, ask, ask_also
from model.prove.claims import Claim
from model.prove.encoding import Encoding
from model.prove.replayed import assert_violated
from model.prove.unrolling import Unrolling
from model.results.trace import Trace
from model.semantics import Semantics


@dataclass(slots=True)
class Bounded:
    """The result for all runs of up to ``length`` steps, or -1 if none was searched. ``why`` is the reason for stopping
    early. ``ended``: there is no longer run."""

    traces: dict[str, Trace] = field(default_factory=dict)
    length: int = -1
    why: str | None = None
    ended: bool = False


def bounded(
    encoding: Encoding,
    claims: Sequence[Claim],
    most: int,
    deadline: Deadline,
    progress: Callable[[int, int], None] | None = None,
) -> Bounded:
    """Look for violations of ``claims`` in all runs of at most ``most`` steps. ``progress``: length, claims left."""
    search = BoundedSearch(encoding, claims, deadline)
    search.run(most, progress)
    return search.found


class BoundedSearch:
    """A resumable search, with the results ``found`` so far and the claims ``left``."""

    def __init__(self, encoding: Encoding, claims: Sequence[Claim], deadline: Deadline) -> None:
        self.found: Final = Bounded()
        self.left: Final = list(claims)
        self._semantics = Semantics(encoding.machine)
        self._deadline = deadline
        self._unrolling = Unrolling(encoding)

    def drop(self, claim: Claim) -> None:
        """Stop searching for ``claim``, which is decided."""
        if claim in self.left:
            self.left.remove(claim)

    def run(self, most: int, progress: Callable[[int, int], None] | None = None) -> None:
        """Extend the search to runs of up to ``most`` steps. It cannot resume after a timeout."""
        found = self.found
        assert found.why is None, "a length that was looked at in part cannot be gone on from"
        try:
            while found.length < most and self.left and not found.ended:
                if progress is not None:
                    progress(found.length + 1, len(self.left))
                if self._look(found.length + 1, found.traces):
                    found.length += 1
                else:
                    found.ended = True
        except OutOfTime as out:
            found.why = str(out)

    def _look(self, length: int, traces: dict[str, Trace]) -> bool:
        """Check the last state and step of all runs of ``length`` steps. Return False if there is no such run."""
        unrolling, last = self._unrolling, length - 1
        if not length:
            unrolling.begin(self._deadline.check)
        else:
            # Query for faults first, because asserting the step excludes them.
            self._those([c for c in self.left if c.leads_nowhere], last, traces)
            unrolling.step()
            self._those([c for c in self.left if c.of_steps and not c.leads_nowhere], last, traces)
            if ask(unrolling.solver, self._deadline) is None:
                return False
        self._those([c for c in self.left if not c.of_steps], length, traces)
        return True

    def _those(self, claims: list[Claim], number: int, traces: dict[str, Trace]) -> None:
        """Find violations of ``claims`` at step ``number``. One query for all comes first, since there is usually
        none."""
        unrolling = self._unrolling
        while claims:
            violations = [unrolling.violation(c, number) for c in claims]
            model, _ = ask_also(unrolling.solver, unrolling.encoding.words.some(violations), self._deadline)
            if model is None:
                return
            start, instances = unrolling.run(model, number + claims[0].of_steps)
            trace = self._semantics.run(start, instances)
            for claim, violation in zip(list(claims), violations, strict=True):
                if z3.is_true(model.eval(violation, model_completion=True)):
                    assert_violated(self._semantics, claim, start, instances)
                    traces[claim.name] = trace
                    claims.remove(claim)
                    self.left.remove(claim)
