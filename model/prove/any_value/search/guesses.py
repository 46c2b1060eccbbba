"""Guesses lemmas about an open program, from the states of sampled sets.

A few sets cannot show which facts hold for all values: ``used <= 7`` is true in them only by accident. So no atom
compares an amount with a number other than 0, and lemmas about the state alone are tried before those that mention a
parameter. Whenever the samples may mislead the learner, the set in question is explored too.
"""

import collections
from collections.abc import Iterator, Sequence
from typing import Final

import numpy as np

from model.language.terms.open_values import is_open, term_of
from model.lowering.ground import parts
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import is_finite
from model.parameters.ranges.program import OpenProgram
from model.prove.any_value.encoding import is_nonlinear
from model.prove.any_value.search.sampler import Sampler
from model.prove.claims import Claim
from model.prove.strengthen.consecution import State
from model.prove.strengthen.cover import Samples
from model.prove.strengthen.equalities import equalities
from model.prove.strengthen.learn import Lemma, SampledGuesses
from model.prove.strengthen.schema import Schemas
from model.prove.strengthen.shrink import Name
from model.prove.strengthen.vocabulary import Vocabulary, cell_atoms, expressions_of, leaves
from model.results.node import Node

_EXPLORING_FAILURES: Final = (1, 2, 4, 8, 16)
"""At these failures of a claim's step, the set is explored even if a lemma excludes the state. Any may be a fault."""
_MAX_ROUNDS: Final = 4
"""Of guesses for one state. A new round begins if the last one has added samples."""
_MAX_LEAVES: Final = 60
"""Reads of cells in an atom. A sum over the jobs of a queue already has dozens."""
_MAX_ATOMS: Final = 3_000
_MAX_AMOUNTS: Final = 150
"""Terms such as ``need[job1] if runs[job1] else 0``, among which linear equalities are sought."""
_COST_PER_VALUE: Final = 2e-8
"""To evaluate one atom in one sample, and to compare it with the others."""
_COST_PER_GUESS: Final = 0.02


class Refuted(Exception):
    """A sampled run violates a claim that the learner assumes."""


class OpenGuesses:
    """The `Guesses` of a learner for ``opened``. They end once ``budget`` has spent ``end``."""

    def __init__(self, opened: OpenProgram, sampler: Sampler, budget: WorkBudget, end: float) -> None:
        self._opened: Final = opened
        self._sampler: Final = sampler
        self._budget: Final = budget
        self._end: Final = end
        self._first_number: Final = min(opened.cells.values())
        self._claims: Sequence[Claim] = ()
        self._failures: Final = collections.Counter[Name]()
        self._sampled: Final[dict[bool, tuple[int, SampledGuesses]]] = {}
        """Without and with the numbers: a count of samples, and the guesses from those."""

    def watch(self, claims: Sequence[Claim]) -> None:
        """From now on, raise Refuted if a sampled run violates one of ``claims``."""
        self._claims = claims

    def lemmas(self, goal: Name, state: State) -> Iterator[Lemma]:
        """Yield lemmas that exclude ``state``, from which a step violates ``goal``."""
        self._failures[goal] += 1
        if isinstance(goal, str) and self._failures[goal] in _EXPLORING_FAILURES:
            self.note_state(state)
        for _ in range(_MAX_ROUNDS):
            if self._budget.spent > self._end or not len(self._sampler.states):
                return
            samples = len(self._sampler.states)
            yield from self._from_samples(with_numbers=False).lemmas(goal, state)
            self.note_state(state)
            if len(self._sampler.states) == samples:
                yield from self._from_samples(with_numbers=True).lemmas(goal, state)
            if len(self._sampler.states) == samples:
                return

    def note_state(self, state: State) -> None:
        """Explore the set of ``state``, in which a guess or a step has failed."""
        self._sampler.explore_set_of(state)
        if any(claim.name in self._sampler.hits for claim in self._claims):
            raise Refuted

    def _from_samples(self, *, with_numbers: bool) -> SampledGuesses:
        self._budget.spent += _COST_PER_GUESS
        states = self._sampler.states
        if not with_numbers:
            states = states.copy()
            states[:, self._first_number :] = 0
            states = np.unique(states, axis=0)
        known = self._sampled.get(with_numbers)
        if known is not None and known[0] == len(states):
            return known[1]
        program, tick = self._opened.program, self._budget.deadline.check
        sums = equalities(program, states, tick, self._amounts() if with_numbers else ())
        plain = [atom for atom in [*self._cell_atoms(), *sums] if self._is_usable(atom, with_numbers=with_numbers)]
        others = [atom for atom in self._own_atoms() if self._is_usable(atom, with_numbers=with_numbers)]
        plain = list(dict.fromkeys(plain))
        vocabulary = Vocabulary(list(dict.fromkeys([*plain, *others[:_MAX_ATOMS]])), len(plain))
        self._budget.spent += _COST_PER_VALUE * len(vocabulary.atoms) * len(states)
        # A sample is perturbed within the values that were seen, and one more.
        sizes = np.stack([states.min(axis=0), np.ptp(states, axis=0) + 2], axis=1)
        guesses = SampledGuesses(program.graph, Samples(vocabulary, states, sizes, tick), Schemas(program, states))
        self._sampled[with_numbers] = len(states), guesses
        return guesses

    def _is_usable(self, atom: Node, *, with_numbers: bool) -> bool:
        cells = [node.value for node in parts([atom]) if node.op == "cell"]
        return bool(cells) and (with_numbers or max(cells) < self._first_number)

    def _cell_atoms(self) -> Iterator[Node]:
        """The values of each cell with a fixed range. Of an amount, only whether it is 0."""
        graph = self._opened.program.graph
        for atom in cell_atoms(self._opened.program):
            if not any(map(_is_amount, parts([atom]))):
                yield atom
        for cell in range(self._first_number):
            value = self._opened.grounder.read(cell)
            if _is_amount(value):
                yield graph.equal(value, graph.const(0))

    def _own_atoms(self) -> Iterator[Node]:
        """The spec's conditions. A guard ``held < need`` also gives ``need < held``, whose negation is the lemma."""
        graph = self._opened.program.graph
        for node in list(expressions_of(self._opened.program, self._claims)):
            if node.boolean and node.op != "not" and leaves(node, _MAX_LEAVES) <= _MAX_LEAVES:
                yield node
                if node.op == "<":
                    left, right = node.args
                    yield from (graph.less(right, left), graph.equal(left, right))

    def _amounts(self) -> list[Node]:
        """Each element's constants, and the single numbers, weighted by each cell of few values of that element.

        With them, a counter ``used`` is seen to equal the sum of ``need[j]`` over the jobs that run.
        """
        opened, graph = self._opened, self._opened.program.graph
        single = [opened.grounder.read(cell) for number, cell in opened.cells.items() if "[" not in number]
        found = []
        for number, cell in enumerate(opened.machine.cells()[: self._first_number]):
            if not cell.indices:
                continue
            constants = [
                opened.grounder.term(term_of(entry))
                for table in opened.machine.tables
                for position, entry in table.values.items()
                if is_open(entry) and (table.sorts[0], position[0]) == (cell.variable.sorts[0], cell.indices[0])
            ]
            for weight in self._weights(number):
                for amount in dict.fromkeys([*constants, *single]):
                    if weight.boolean:
                        found.append(graph.ite(weight, amount, graph.const(0)))
                    else:
                        found.append(graph.mul(weight, amount))
        return [term for term in found if not is_nonlinear(term)][:_MAX_AMOUNTS]

    def _weights(self, number: int) -> list[Node]:
        """A bool or an integer is its own weight. An enum has one for each member but the last, which they imply."""
        machine, graph = self._opened.machine, self._opened.program.graph
        value, domain = self._opened.grounder.read(number), machine.cells()[number].variable.domain
        if domain is bool or isinstance(domain, range):
            return [value]
        return [graph.equal(value, graph.const(member)) for member in machine.values(domain)[:-1]]


def _is_amount(node: Node) -> bool:
    """Whether ``node`` is a cell whose range grows with an open number."""
    return node.op == "cell" and not (is_finite(node.low) and is_finite(node.high))
