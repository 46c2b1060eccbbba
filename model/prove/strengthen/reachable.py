"""An inductive invariant generalised from the complete set of reachable states.

If every reachable state is known, a counterexample to induction is certainly unreachable, and some clause excludes it
and holds in all reachable states. No lemma is ever withdrawn, so one incremental solver answers every question and the
search always ends with a proof. The lemmas are more numerous than those of `learn`, and much cheaper.

The explorer is not trusted: z3 shows that each lemma holds initially and after every step.
"""

from collections import deque
from collections.abc import Callable, Sequence
from typing import Final

import numpy as np
import z3
from numpy.typing import NDArray

from model.parameters.smt.arithmetic import LOGIC, Formula
from model.parameters.smt.solving import Deadline, ask
from model.prove.claims import Claim
from model.prove.encoding import Encoding, View
from model.prove.strengthen.learn import Learned, Lemma
from model.prove.strengthen.samples import States, Values, truth
from model.prove.strengthen.schema import Clause
from model.prove.strengthen.shrink import Core, Name
from model.prove.strengthen.steps import GroundSteps
from model.results.node import Node

_Rows = NDArray[np.uint64]


class Separator:
    """Finds clauses over ``atoms`` that hold in all ``states``. The atoms must distinguish any other state from
    those."""

    def __init__(self, atoms: Sequence[Node], states: States) -> None:
        self._values: Final = Values(atoms)
        self._every: Final = _in_words(np.packbits(np.ones((1, len(states)), np.bool_), axis=1))[0]
        true = _in_words(truth(atoms, states))
        # Literal 2i is atom i, and 2i + 1 its negation. Its row has a bit for each state in which it holds.
        self._rows: Final = np.stack([true, ~true & self._every], axis=1).reshape(2 * len(atoms), len(self._every))
        self._sizes: Final = np.bitwise_count(self._rows).sum(axis=1)

    def cube(self, state: Sequence[int]) -> list[int] | None:
        """A few weak literals that hold in ``state`` and together in none of the states. None if it is one of them."""
        candidates = 2 * np.arange(len(self._rows) // 2) + ~self._values.truth(state)
        chosen: list[int] = []
        left, counts = self._every, self._sizes[candidates]
        while (remaining := int(np.bitwise_count(left).sum())) > 0:
            if not len(counts) or counts.min() == remaining:
                return None
            chosen.append(int(candidates[np.argmin(counts)]))
            left = left & self._rows[chosen[-1]]
            counts = self._counts(candidates, left)
        for literal in list(chosen):
            if not self._where([each for each in chosen if each != literal]).any():
                chosen.remove(literal)
        for place in range(len(chosen)):
            usable = candidates[self._counts(candidates, self._where(chosen[:place] + chosen[place + 1 :])) == 0]
            chosen[place] = int(usable[np.argmax(self._sizes[usable])])
        return sorted(set(chosen))

    def _where(self, literals: list[int]) -> _Rows:
        return np.asarray(np.bitwise_and.reduce(self._rows[literals]) & self._every)

    def _counts(self, literals: NDArray[np.int64], among: _Rows) -> NDArray[np.uint64]:
        words = np.flatnonzero(among)
        return np.asarray(np.bitwise_count(self._rows[np.ix_(literals, words)] & among[words]).sum(axis=1))


def _in_words(bits: NDArray[np.uint8]) -> _Rows:
    return np.ascontiguousarray(np.pad(bits, ((0, 0), (0, -bits.shape[1] % 8)))).view(np.uint64)


class ReachableLearner:
    """Makes ``claims`` inductive together. ``states`` are all reachable states, in which the claims hold; that they
    hold initially is for the caller to prove."""

    def __init__(
        self, encoding: Encoding, claims: Sequence[Claim], atoms: Sequence[Node], states: States, deadline: Deadline
    ) -> None:
        self._encoding: Final = encoding
        self._claims: Final = claims
        self._atoms: Final = atoms
        self._deadline: Final = deadline
        # Similar states share a word, so that a few literals leave few words to look at.
        self._separator: Final = Separator(atoms, states[np.lexsort(states.T)] if states.size else states)
        self._clauses: Final[list[Clause]] = []
        self._literals: Final[dict[tuple[int, bool], Formula]] = {}
        words, graph = encoding.words, encoding.program.graph
        before, after = encoding.state("0"), encoding.state("1")
        self._before: Final = View(before, after)
        self._after: Final = View(after)
        self._solver: Final = words.solver(LOGIC)
        # Without a scope, z3 uses a non-incremental solver for the first query and builds its clauses twice.
        self._solver.push()
        self._stepping: Final = words.condition("a step is taken")
        step = encoding.is_step(self._before, encoding.chosen("0"))
        self._solver.add(encoding.in_domains(before), encoding.in_domains(after), z3.Implies(self._stepping, step))
        # For each claim and lemma that is not proved yet, literals that ask for a violation.
        self._open: Final[deque[list[Formula]]] = deque()
        steps = GroundSteps(encoding.program)
        for claim in claims:
            deadline.check()
            if claim.state is None:
                self._open.append([self._literal(graph.either(steps.violating(claim)), after=False)])
            else:
                self._solver.add(z3.Not(self._literal(claim.state, after=False)))
                self._open.append([self._stepping, self._literal(claim.state, after=True)])

    def learn(self, most_lemmas: int, progress: Callable[[int, int], None] | None = None) -> Learned | None:
        """The proof of all claims, or None if it needs more than ``most_lemmas``; a later call continues.
        ``progress``: lemmas, and claims and lemmas not inductive yet. OutOfTime when the budget runs out."""
        while self._open:
            if len(self._clauses) > most_lemmas:
                return None
            if progress is not None:
                progress(len(self._clauses), len(self._open))
            model = ask(self._solver, self._deadline, self._open[0])
            if model is None:
                self._open.popleft()
            else:
                self._exclude(self._encoding.value(model, self._before.before))
        self._check_initiation()
        lemmas = {number: Lemma((clause,)) for number, clause in enumerate(self._clauses)}
        invariant: Core = frozenset([*lemmas, *(claim.name for claim in self._claims if claim.state is not None)])
        names: list[Name] = [*lemmas, *(claim.name for claim in self._claims)]
        own = {claim.name: invariant | {claim.name} for claim in self._claims}
        return Learned(lemmas, dict.fromkeys(names, invariant), {}, own=own)

    def _exclude(self, state: tuple[int, ...]) -> None:
        cube = self._separator.cube(state)
        if cube is None:
            raise AssertionError(f"z3 and the explorer disagree about the steps from the state {state}")
        graph = self._encoding.program.graph
        nodes = [graph.no(self._atoms[each // 2]) if each % 2 else self._atoms[each // 2] for each in cube]
        self._clauses.append(tuple(map(graph.no, nodes)))
        self._solver.add(self._encoding.words.some([self._literal(n, after=False) for n in self._clauses[-1]]))
        self._open.append([self._stepping, *(self._literal(node, after=True) for node in nodes)])

    def _literal(self, node: Node, *, after: bool) -> Formula:
        """A named literal for ``node``, which questions can assume."""
        key = node.number, after
        if key not in self._literals:
            if node.op == "not":
                self._literals[key] = z3.Not(self._literal(node.args[0], after=after))
            else:
                named = self._literals[key] = self._encoding.words.condition(f"expression {node.number}@{int(after)}")
                self._solver.add(named == self._encoding.holds(node, self._after if after else self._before))
        return self._literals[key]

    def _check_initiation(self) -> None:
        encoding, graph, state = self._encoding, self._encoding.program.graph, self._before.before
        violated = encoding.holds(graph.no(graph.both(map(graph.either, self._clauses))), self._before)
        solver = encoding.words.solver(LOGIC)
        solver.add(encoding.in_domains(state), encoding.initial(state), violated)
        if ask(solver, self._deadline) is not None:
            raise AssertionError("z3 and the explorer disagree about the initial states")
