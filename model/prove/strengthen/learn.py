"""An inductive invariant, learned lemma by lemma.

What blocks an induction step is a state that the claims and lemmas allow and whose step leads to a violation. If no run
comes to it, some condition excludes it and is true in every state that runs do come to: that is the next lemma, which
has to be inductive itself. Conditions on all elements come first, then clauses about some cells. It ends when nothing
blocks any more. That the lemmas are right is not trusted to the samples:
each is shown, like a claim, to hold at the start and after every step.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import Final

from model.prove.arithmetic import LOGIC
from model.prove.claims import Claim
from model.prove.encoding import Encoding, View
from model.prove.needs import all_below, claim_atoms
from model.prove.solving import Deadline, OutOfTime, ask_also, work_done
from model.prove.strengthen.consecution import Consecution, State
from model.prove.strengthen.cover import Samples
from model.prove.strengthen.schema import Clause, Schema, Schemas
from model.prove.strengthen.shrink import Core, Name, Shrinker
from model.prove.strengthen.steps import Steps
from model.prove.words import atoms_of

_FIRST_SHARE: Final = 24
"""New lemmas."""
_WORK: Final = 40_000_000
"""Of z3, in making proofs smaller, by its own count: some 10 seconds."""
_MAX_WORK: Final = 400_000_000
"""The same for an invariant that is still too long to count as a proof."""


@dataclass(frozen=True, slots=True)
class Lemma:
    """In every state that can be reached one of the literals holds of each of ``clauses``: one, or those that
    ``schema`` has of all elements."""

    clauses: tuple[Clause, ...]
    schema: Schema | None = None

    @property
    def atoms(self) -> int:
        """Comparisons: of a schema those that it is written with."""
        return atoms_of(self.clauses[0])


@dataclass(frozen=True, slots=True)
class Learned:
    """What is inductive together, at k = 1: ``needs`` has, for each claim by name and each lemma by number, which
    others its step rests on. ``blocked``: claims for which no lemma was found, each with a state that blocks it.
    ``why``: what ended it early. ``own``: for a claim a smaller part that is inductive with it."""

    lemmas: Mapping[int, Lemma]
    needs: Mapping[Name, Core]
    blocked: Mapping[str, State]
    why: str | None = None
    own: Mapping[str, frozenset[Name]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        unproved = {each for on in set(self.needs.values()) for each in on} - self.needs.keys()
        assert not unproved, f"a proof rests on {unproved}, which nothing proves"

    def lemmas_of(self, claim: str) -> tuple[Lemma, ...]:
        """All that the proof of ``claim`` rests on, lemmas of lemmas and of claims that help included."""
        return tuple(self.lemmas[each] for each in sorted(n for n in self.rests_on(claim) if isinstance(n, int)))

    def rests_on(self, claim: str) -> Set[Name]:
        """The claim itself, and all claims and lemmas that its proof rests on."""
        return self.own[claim] if claim in self.own else all_below([claim], self.needs.__getitem__)


class Learner:
    """Makes ``claims`` inductive; none of them may be a goal, or be violated in a sample or in an initial state: of
    claims that is not asked here, of lemmas it is."""

    def __init__(
        self, encoding: Encoding, claims: Sequence[Claim], samples: Samples, schemas: Schemas, deadline: Deadline
    ) -> None:
        self._encoding: Final = encoding
        self._graph: Final = encoding.program.graph
        self._samples: Final = samples
        self._schemas: Final = schemas
        self._deadline: Final = deadline
        self._claims: Final = {c.name: c for c in claims}
        self._lemmas: Final[dict[int, Lemma]] = {}
        self._steps: Final = Steps(encoding.program)
        self._view: Final = View(encoding.state("0"))
        self._consecution: Final = Consecution(encoding, self._view)
        self._begin: Final = encoding.words.solver(LOGIC)
        self._begin.add(encoding.in_domains(self._view.before), encoding.initial(self._view.before))
        self._assumed: Final[set[Name]] = set(self._claims)
        self._needs: Final[dict[Name, Core]] = {}
        self._blocked: Final[dict[str, State]] = {}
        self._known: Final[set[tuple[Clause, ...]]] = set()
        self._waiting: list[list[Name]] = [[name] for name in self._claims]
        self._share = _FIRST_SHARE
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
        """``progress``: lemmas, and claims and lemmas not inductive yet. It pauses after ``most_lemmas`` were tried
        or z3 has done ``most_work``, and a later call continues.

        Claims take turns, so that one that needs much does not eat the time of the others: who has had its share of new
        lemmas waits for the next round, which gives twice as many. When the budget runs out, what is proved by then and
        rests on nothing else is told.
        """
        try:
            while self._waiting:
                for stack in self._waiting:
                    most = len(self._known) + self._share
                    while stack and len(self._known) < most:
                        if len(self._known) > most_lemmas or work_done(self._begin) > most_work:
                            return Learned(dict(self._lemmas), self._closed(), dict(self._blocked))
                        if progress is not None:
                            progress(len(self._lemmas), sum(map(len, self._waiting)))
                        self._advance(stack)
                self._waiting = [stack for stack in self._waiting if stack]
                self._share *= 2
        except OutOfTime as out:
            self._waiting = []
            return Learned(self._lemmas, self._closed(), self._blocked, str(out))
        return Learned(self._lemmas, self._needs, self._blocked)

    @property
    def is_done(self) -> bool:
        """Whether `learn` has nothing left to try, or no time."""
        return not self._waiting

    def _advance(self, stack: list[Name]) -> None:
        """Prove what is last in ``stack``, or add the lemma that it needs, or give it up."""
        name = stack[-1]
        answer = self._consecution.check(name, self._assumed, self._deadline)
        if isinstance(answer, frozenset):
            self._needs[name] = answer
            stack.pop()
            return
        lemma = self._lemma(answer)
        if lemma is not None:
            stack.append(lemma)
            return
        # Nothing that is true in all samples excludes the state: what it blocks cannot be used either.
        if isinstance(name, str):
            self._blocked[name] = answer
        else:
            self._lemmas.pop(name)
        self._assumed.discard(name)
        stack.pop()
        again = [n for n, on in self._needs.items() if name in on]
        stack += again
        for each in again:
            self._needs.pop(each)

    def _closed(self) -> dict[Name, Core]:
        """What is proved and rests on nothing that is not."""
        left = dict(self._needs)
        while open_ := [name for name, on in left.items() if not left.keys() >= on]:
            for name in open_:
                left.pop(name)
        return left

    def shrink(self, learned: Learned, most_atoms: int | None, deadline: Deadline) -> Learned:
        """The same with an invariant of its own for each claim, of fewer atoms. When the solver has worked enough, or
        ``deadline`` is over, the rest stays as it is; an invariant of more than ``most_atoms`` gets more work."""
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
                # Claims mostly share their lemmas: the next starts from what these were found to need.
                needs |= found
        return replace(learned, own=own)

    def _lemma(self, state: State) -> int | None:
        """The number of a new lemma that excludes ``state``, None if there is none that was not refuted before."""
        found = self._samples.clause(state)
        if found is None:
            return None
        nodes = [self._samples.atoms[each.atom] for each in found]
        clause = tuple(n if each.positive else self._graph.no(n) for n, each in zip(nodes, found, strict=True))
        of_all = self._schemas.of(clause)
        # Where it is not inductive of all, it may be of these.
        lemmas = [Lemma((clause,))] if of_all is None else [Lemma(of_all[1], of_all[0]), Lemma((clause,))]
        for lemma in lemmas:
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
        if ask_also(self._begin, self._encoding.holds(graph.no(holds), self._view), self._deadline)[0] is not None:
            return False
        violated = graph.either(step for clause in clauses for step in self._steps.into(graph.no(clause)))
        self._consecution.add(number, holds, violated, lemma.atoms)
        self._lemmas[number] = lemma
        self._assumed.add(number)
        return True


__all__ = ["Learned", "Learner", "Lemma", "Name"]
