"""k-induction.

All claims are assumed together, and those that fail are dropped until none does. The rest hold at every depth if
bounded model checking found no violation in shorter runs. Lemmas are proved elsewhere and assumed in every state.
"""

import functools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

import z3

from model.parameters.smt.arithmetic import Formula, Integers
from model.parameters.smt.solving import Deadline, OutOfTime, ask_also, limited_work
from model.prove.claims import Claim
from model.prove.encoding import Encoding, View
from model.prove.unrolling import Unrolling
from model.results.trace import NamedState, named_state

_FIRST_WORK: Final = 10_000_000
"""z3's resource units: a few seconds."""
_LAST_WORK: Final = 2**32


@dataclass(frozen=True, slots=True)
class FailedInduction:
    """A counterexample to induction: after ``k`` states that satisfy the claims and end in ``state``, ``instance``
    leads to a violation. If ``state`` is unreachable, a lemma must exclude it."""

    k: int
    raw: tuple[int, ...]
    state: NamedState
    instance: int


@dataclass(frozen=True, slots=True)
class Inductive:
    """A claim is inductive at ``k``, with the help of the claims in ``helped_by``."""

    k: int
    helped_by: tuple[str, ...]


class _Run:
    """``steps`` steps of any run, in whose first ``held`` states claims can be assumed."""

    def __init__(self, encoding: Encoding, steps: int, held: int) -> None:
        self.unrolling: Final = Unrolling(encoding)
        for _ in range(steps):
            self.unrolling.step()
        self.held: Final = held
        self._assumed: Final[dict[str, Formula]] = {}

    def assumed(self, claim: Claim) -> Formula:
        """A literal that assumes ``claim`` in those states and the steps between them."""
        known = self._assumed.get(claim.name)
        if known is None:
            words = self.unrolling.encoding.words
            known = self._assumed[claim.name] = words.condition(f"{claim.name} holds")
            # An asserted step is never a fault.
            last = 0 if claim.leads_nowhere else self.held - claim.of_steps
            holds = [z3.Not(self.unrolling.violation(claim, number)) for number in range(last)]
            self.unrolling.solver.add(z3.Implies(known, words.every(holds)))
        return known


class Induction:
    """Induction over ``k`` steps. ``lemma`` encodes a proved invariant in ``encoding``.

    Bit vectors decide most queries fastest, but can take hours to see that two long sums are equal, which is trivial
    with integers. So a hard query is tried with both in turn, with a growing limit of work.
    """

    def __init__(
        self,
        encoding: Encoding,
        k: int,
        deadline: Deadline,
        lemma: Callable[[View], Formula] | None = None,
        *,
        max_work: int = _LAST_WORK,
    ) -> None:
        self._max_work: Final = max_work
        self._encodings: Final = [encoding]
        """The one that answered last comes first."""
        self._k: Final = k
        self._deadline: Final = deadline
        # Faults need a run without its last step, because asserting a step excludes them.
        self._run: Final = functools.cache(lambda encoding, of_faults: _Run(encoding, k - of_faults, k))
        if lemma is not None:
            self._encodings.append(encoding)  # no other one can state it
            for run in (self._run(encoding, False), self._run(encoding, True)):
                run.unrolling.solver.add(*(lemma(run.unrolling.view(number)) for number in range(k)))

    def inductive(self, claims: Sequence[Claim]) -> tuple[dict[str, Inductive], dict[str, FailedInduction]]:
        """The claims that are inductive together, and a counterexample to induction for each other one."""
        left = list(claims)
        blocked: dict[str, FailedInduction] = {}
        found: dict[str, Inductive] = {}
        while True:
            found = {name: how for name, how in found.items() if blocked.keys().isdisjoint(how.helped_by)}
            failing = []
            for claim in [c for c in left if c.name not in found]:
                by = self._fails(claim, left)
                if isinstance(by, FailedInduction):
                    failing.append(claim)
                    blocked[claim.name] = by
                else:
                    found[claim.name] = Inductive(self._k, tuple(by))
            if not failing:
                return found, blocked
            left = [c for c in left if c not in failing]

    def _fails(self, claim: Claim, others: Sequence[Claim]) -> FailedInduction | list[str]:
        """A counterexample to induction for ``claim`` assuming ``others``, or the names of those that it needs."""
        work = _FIRST_WORK
        while True:
            encoding = self._encodings[0]
            run = self._run(encoding, claim.leads_nowhere)
            try:
                with limited_work(encoding.words.context, work):
                    return self._ask(run, claim, others)
            except OutOfTime:
                self._deadline.check()
                if work > self._max_work:
                    raise
            if len(self._encodings) == 1:
                self._encodings.append(Encoding(encoding.program, Integers()))
            self._encodings.reverse()
            work += work // 2

    def _ask(self, run: _Run, claim: Claim, others: Sequence[Claim]) -> FailedInduction | list[str]:
        unrolling, last = run.unrolling, self._k - 1
        literals = {run.assumed(c): c.name for c in others}
        violated = unrolling.violation(claim, last if claim.of_steps else self._k)
        model, core = ask_also(unrolling.solver, violated, self._deadline, tuple(literals))
        if model is None:
            names = {literals[each] for each in core}
            return [c.name for c in others if c.name in names and c is not claim]
        raw, instance = unrolling.state(model, last), unrolling.instance(model, last)
        return FailedInduction(self._k, raw, named_state(unrolling.encoding.machine, raw), instance)
