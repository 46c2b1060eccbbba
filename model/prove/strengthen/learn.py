"""Learns an inductive invariant lemma by lemma.

For each counterexample to induction, the next lemma is a condition that excludes it and holds in all samples.
Quantified lemmas are preferred to clauses about particular cells. The samples are not trusted: each lemma is proved
initially and after every step.
"""

import contextlib
import math
from collections.abc import Callable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Final, Protocol

from model.lowering.ground import Graph
from model.parameters.smt.solving import Deadline, OutOfTime, ask_also, limited_work, work_done
from model.prove.claims import Claim
from model.prove.encoding import Encoding, View
from model.prove.ground_printer import atoms_of
from model.prove.needs import all_below, claim_atoms
from model.prove.strengthen.consecution import Consecution, State
from model.prove.strengthen.cover import Samples
from model.prove.strengthen.schema import Clause, Schemas
from model.prove.strengthen.shrink import Core, Name, Shrinker
from model.prove.strengthen.steps import GroundSteps
from model.results.lemmas import Schema

_FIRST_SHARE: Final = 24
"""New lemmas."""
_WORK: Final = 40_000_000
"""The budget for shrinking proofs, in z3's resource units: about 10 seconds."""
_MAX_WORK: Final = 400_000_000
"""The budget for an invariant that still exceeds the limit on atoms."""


@dataclass(frozen=True, slots=True)
class Lemma:
    """A conjunction of ``clauses``: a single one, or all instances of ``schema``."""

    clauses: tuple[Clause, ...]
    schema: Schema | None = None

    @property
    def atoms(self) -> int:
        """The number of comparisons. A schema counts once."""
        return atoms_of(self.clauses[0])


@dataclass(frozen=True, slots=True)
class Learned:
    """An invariant that is inductive at k = 1. ``needs`` has the direct dependencies of each claim (by name) and lemma
    (by number). ``blocked`` has a counterexample to induction for each unproved claim. ``why`` is the reason for
    stopping early. ``own`` has a smaller invariant for a claim."""

    lemmas: Mapping[int, Lemma]
    needs: Mapping[Name, Core]
    blocked: Mapping[str, State]
    why: str | None = None
    own: Mapping[str, frozenset[Name]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        unproved = {each for on in set(self.needs.values()) for each in on} - self.needs.keys()
        assert not unproved, f"a proof rests on {unproved}, which nothing proves"

    def lemmas_of(self, claim: str) -> tuple[Lemma, ...]:
        """The lemmas that the proof of ``claim`` depends on, directly or not."""
        return tuple(self.lemmas[each] for each in sorted(n for n in self.rests_on(claim) if isinstance(n, int)))

    def rests_on(self, claim: str) -> Set[Name]:
        """The claim itself, and all claims and lemmas that its proof rests on."""
        return self.own[claim] if claim in self.own else all_below([claim], self.needs.__getitem__)


class Guesses(Protocol):
    """Where a `Learner` gets its lemmas. It trusts none of them."""

    def lemmas(self, goal: Name, state: State) -> Iterator[Lemma]:
        """Yield lemmas that exclude ``state``, from which a step violates ``goal``. The best one comes first."""

    def note_state(self, state: State) -> None:
        """Take note of an initial state in which a lemma is false."""


@dataclass(frozen=True, slots=True)
class SampledGuesses:
    """The `Guesses` that hold in a fixed set of ``samples``."""

    graph: Graph
    samples: Samples
    schemas: Schemas

    def lemmas(self, goal: Name, state: State) -> Iterator[Lemma]:
        """Yield one clause: first for all elements, if it holds for them, and then as it is."""
        literals = self.samples.clause(state)
        if literals is None:
            return
        atoms = [self.samples.atoms[literal.atom] for literal in literals]
        pairs = zip(atoms, literals, strict=True)
        clause = tuple(atom if literal.positive else self.graph.no(atom) for atom, literal in pairs)
        if (of_all := self.schemas.of(clause)) is not None:
            schema, clauses = of_all
            yield Lemma(clauses, schema)
        yield Lemma((clause,))

    def note_state(self, state: State) -> None:
        """The samples stay as they are."""


class Learner:
    """Makes ``claims`` inductive. They must not be goals, and must hold in the samples and in the initial states, which
    is checked here only for lemmas.

    In its first turn, a claim may try ``first_share`` lemmas. With ``work_per_query``, a claim or lemma is given up if
    z3 needs more resource units for it.
    """

    def __init__(
        self,
        encoding: Encoding,
        claims: Sequence[Claim],
        guesses: Guesses,
        deadline: Deadline,
        *,
        first_share: int = _FIRST_SHARE,
        work_per_query: int | None = None,
    ) -> None:
        self._encoding: Final = encoding
        self._graph: Final = encoding.program.graph
        self._guesses: Final = guesses
        self._work_per_query: Final = work_per_query
        self._deadline: Final = deadline
        self._claims: Final = {c.name: c for c in claims}
        self._lemmas: Final[dict[int, Lemma]] = {}
        self._steps: Final = GroundSteps(encoding.program)
        self._view: Final = View(encoding.state("0"))
        self._consecution: Final = Consecution(encoding, self._view)
        self._begin: Final = encoding.solver()
        self._begin.add(encoding.in_domains(self._view.before), encoding.initial(self._view.before))
        self._assumed: Final[set[Name]] = set(self._claims)
        self._needs: Final[dict[Name, Core]] = {}
        self._blocked: Final[dict[str, State]] = {}
        self._known: Final[set[tuple[Clause, ...]]] = set()
        self._waiting: list[list[Name]] = [[name] for name in self._claims]
        self._share = first_share
        graph = self._graph
        for claim in claims:
            deadline.check()
            if claim.state is None:
                holds, violations = graph.true, self._steps.violating(claim)
            else:
                holds, violations = graph.no(claim.state), self._steps.into(claim.state)
            weight = claim_atoms(encoding.machine, claim.name)
            self._consecution.add(claim.name, holds, graph.either(violations), weight)

    def learn(
        self,
        progress: Callable[[int, int], None] | None = None,
        most_lemmas: float = math.inf,
        most_work: float = math.inf,
    ) -> Learned:
        """Learn until ``most_lemmas`` were tried or z3 has done ``most_work``. A later call continues.

        Claims take turns, and each round doubles their share of new lemmas, so a hard claim cannot starve the others.
        If the budget runs out, the result has the proofs that are complete. ``progress`` receives the numbers of lemmas
        and of open obligations.
        """
        try:
            while self._waiting:
                for stack in self._waiting:
                    most = len(self._known) + self._share
                    while stack and len(self._known) < most:
                        if len(self._known) > most_lemmas or work_done(self._begin) > most_work:
                            return self.so_far()
                        if progress is not None:
                            progress(len(self._lemmas), sum(map(len, self._waiting)))
                        self._advance_within_limit(stack)
                self._waiting = [stack for stack in self._waiting if stack]
                self._share *= 2
        except OutOfTime as out:
            self._waiting = []
            return Learned(self._lemmas, self._closed(), self._blocked, str(out))
        return Learned(self._lemmas, self._needs, self._blocked)

    def so_far(self) -> Learned:
        """The proofs that are complete by now."""
        return Learned(dict(self._lemmas), self._closed(), dict(self._blocked))

    @property
    def is_done(self) -> bool:
        """Whether `learn` has nothing left to try, or no time."""
        return not self._waiting

    def _advance_within_limit(self, stack: list[Name]) -> None:
        if self._work_per_query is None:
            self._advance(stack)
            return
        try:
            with limited_work(self._encoding.words.context, self._work_per_query):
                self._advance(stack)
        except OutOfTime:  # or z3 has given up
            self._deadline.check()
            self._give_up(stack)

    def _advance(self, stack: list[Name]) -> None:
        """Prove the top of ``stack``, push a lemma that it needs, or give it up."""
        name = stack[-1]
        answer = self._consecution.check(name, self._assumed, self._deadline)
        if isinstance(answer, frozenset):
            self._needs[name] = answer
            stack.pop()
            return
        lemma = self._lemma(name, answer)
        if lemma is not None:
            stack.append(lemma)
            return
        if isinstance(name, str):
            self._blocked[name] = answer
        self._give_up(stack)

    def _give_up(self, stack: list[Name]) -> None:
        """Drop the top of ``stack``, and push the proofs that have used it, which must be redone."""
        name = stack.pop()
        if isinstance(name, int):
            self._lemmas.pop(name)
        self._assumed.discard(name)
        again = [n for n, on in self._needs.items() if name in on]
        stack += again
        for each in again:
            self._needs.pop(each)

    def _closed(self) -> dict[Name, Core]:
        """The proofs whose dependencies are all proved."""
        left = dict(self._needs)
        while open_ := [name for name, on in left.items() if not left.keys() >= on]:
            for name in open_:
                left.pop(name)
        return left

    def shrink(self, learned: Learned, most_atoms: int | None, deadline: Deadline) -> Learned:
        """Give each claim a smaller invariant of its own, until the work budget or ``deadline`` ends. An invariant of
        more than ``most_atoms`` gets more work."""
        consecution = self._consecution
        before = work_done(self._begin)

        def rests(name: Name, among: Set[Name]) -> Core | None:
            answer = consecution.check(name, among, deadline)
            return answer if isinstance(answer, frozenset) else None

        def refuted(name: Name, among: Set[Name]) -> bool:
            deadline.check()
            return consecution.known_counterexample(name, among) is not None

        def may_go_on(atoms: int) -> bool:
            too_long = most_atoms is not None and atoms > most_atoms
            return work_done(self._begin) - before < (_MAX_WORK if too_long else _WORK)

        def weight(goal: Name, needs: Mapping[Name, Core]) -> int:
            return sum(map(consecution.weight, all_below([goal], needs.__getitem__)))

        shrinker = Shrinker(rests, consecution.weight, may_go_on, refuted)
        goals = sorted((n for n in learned.needs if isinstance(n, str)), key=lambda n: (weight(n, learned.needs), n))
        needs = dict(learned.needs)
        own: dict[str, Core] = {}
        with contextlib.suppress(OutOfTime):
            for goal in goals:
                found = shrinker.shrunk([goal], needs)
                own[goal] = frozenset(found)
                # Claims share most lemmas, so the next one starts from these smaller cores.
                needs |= found
        return replace(learned, own=own)

    def _lemma(self, goal: Name, state: State) -> int | None:
        """The number of a new lemma that excludes ``state``, None if there is none that was not refuted before."""
        for lemma in self._guesses.lemmas(goal, state):
            if lemma.clauses not in self._known:
                self._known.add(lemma.clauses)
                if self._is_assumed(len(self._known), lemma):
                    return len(self._known)
        return None

    def _is_assumed(self, number: int, lemma: Lemma) -> bool:
        """Assume ``lemma`` from now on, if it holds in every initial state."""
        graph = self._graph
        clauses = [graph.either(clause) for clause in lemma.clauses]
        holds = graph.both(clauses)
        model, _ = ask_also(self._begin, self._encoding.holds(graph.no(holds), self._view), self._deadline)
        if model is not None:
            self._guesses.note_state(self._encoding.value(model, self._view.before))
            return False
        violated = graph.either(step for clause in clauses for step in self._steps.into(graph.no(clause)))
        self._consecution.add(number, holds, violated, lemma.atoms)
        self._lemmas[number] = lemma
        self._assumed.add(number)
        return True
