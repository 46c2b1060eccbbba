"""`prove_any_value`: proves the properties in the given layout, and then in further ones while work is left.

The verdicts come from the given layout. A further one can add to what they cover, if everything is proved there again,
or it can show a violation. If it does neither, the answer does not mention it as covered. Further layouts are tried
only if every selected property is proved in the given one.
"""

import contextlib
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from model.explore.coverage.endless import must_reach_its_end
from model.language import Machine, PropertyKind
from model.language.terms.properties import DEADLOCK_FREE, NO_FAULT
from model.parameters.budget import WorkBudget
from model.parameters.points import Build
from model.parameters.ranges.program import VALUE_PREFIX, NeedsValues, OpenProgram
from model.parameters.smt.solving import Deadline, OutOfTime
from model.parameters.smt.terms import Unreadable
from model.prove.any_size.answers import claims_of
from model.prove.any_value.cases import Cases, unless_always_trivial
from model.prove.any_value.comparison import compare_at_large_values, compare_each_path
from model.prove.any_value.encoding import OpenEncoding
from model.prove.any_value.induction import Attempt, attempt_induction
from model.prove.any_value.layouts import (
    Layout,
    OpenLayout,
    Values,
    claims_to_prove,
    extent_of,
    fault_claims,
    not_always_declared,
    open_layout,
    point_of,
)
from model.prove.any_value.search.layouts import Layouts
from model.prove.any_value.search.sampler import Sampler
from model.prove.any_value.violations import Violations
from model.prove.ground_printer import GroundPrinter
from model.prove.hidden_deadlock import MAY_HIDE_DEADLOCK, MAY_LOOP, ONLY_IDLE_STEPS, IdleClaims, idle_claims
from model.prove.loops import has_no_loop
from model.results.claimed import Blocked, Claimed, Method
from model.results.extent import at_sizes_text
from model.results.lemmas import Lemma
from model.results.main_properties import why_unprovable
from model.results.progress_lines import EarlyVerdict, Notice
from model.results.proof import FaultySteps, Proof
from model.results.proof_extent import AnySize
from model.results.trace import named_state
from model.results.verdict import Outcome, PropertyVerdict
from model.results.wording import format_values, listed

_GIVEN_WORK: Final = 30.0
"""For the induction in the given layout, in the units of a `WorkBudget`. Most proofs take a tenth of it."""
_SHARE_FOR_GUESSES: Final = 0.3
"""Of that work. Lemmas that take longer are nearly always accidents of the samples."""
_FURTHER_WORK: Final = 20.0
"""For each further layout. The user has a verdict by then, and should not wait long for a wider one."""
_MOST_BEFORE_FURTHER: Final = 12.0
"""A further layout costs several times as much as the given one, so it is hopeless if that has cost more than this."""
_MOST_FOR_ALL_PATHS: Final = 2
"""The work for a layout is for each of its programs, and all together get this many times as much."""
_CASES_WORK: Final = 5.0
"""To show that a case which no sample has never occurs."""

_LIVENESS: Final = frozenset(kind.value for kind in PropertyKind if kind.is_liveness)
_NOT_ALWAYS_DECLARED: Final = "the spec declares the property only for some values. Select those values with --assume"
_NEEDS_CHECK: Final = "the prover does not support liveness in a spec with a scheduling cycle"


@dataclass(frozen=True, slots=True)
class Question:
    """Do the ``properties`` of ``build``, or all its safety properties, hold for every value of ``numbers``?

    ``build`` takes the numeric parameters, and gives ``machine`` at ``values``. If the numbers are not ``required``,
    one that cannot be open stays fixed.
    """

    build: Build
    values: Values
    machine: Machine
    properties: Sequence[str]
    numbers: Collection[str]
    are_required: bool


@dataclass(frozen=True, slots=True)
class Decided:
    """What induction has shown in one layout: an attempt and a sampler for each program."""

    opened: OpenLayout
    attempts: Sequence[Attempt]
    samplers: Sequence[Sampler]
    proved: Sequence[str]
    """The properties that hold in all its sets."""


@dataclass(frozen=True, slots=True)
class Proofs:
    """The `ProofSubject`, from which a certificate is made. Each layout has proofs of the same properties."""

    build: Build
    machine: Machine
    covered: Sequence[Decided]
    covers: AnySize

    def extent(self) -> AnySize:
        """The sizes and values that the proofs cover."""
        return self.covers


def prove_any_value(question: Question, deadline: Deadline, tell: Callable[[str], None], effort: int = 1) -> Proof:
    """Answer ``question``. ``effort`` multiplies the work. At ``deadline``, the answer has what is known by then."""
    return _Prover(question, WorkBudget(deadline, tell), effort).prove()


class _Prover:
    def __init__(self, question: Question, budget: WorkBudget, effort: int) -> None:
        self._question: Final = question
        self._budget: Final = budget
        self._effort: Final = effort
        self._kinds: Final = claims_of(question.machine, question.properties)
        """The rows of the answer."""
        self._safety: Final = [name for name, kind in self._kinds.items() if kind not in _LIVENESS]
        self._violations: Final = Violations(question.build, question.values, self._kinds, budget)
        self._unknown: Final[dict[str, Claimed]] = {}
        self._covered: Final[list[Decided]] = []
        self._cases: Final = Cases()
        self._has_only_idle_steps = False
        """Whether a state of any layout was seen to have no other steps, which overrules a proof in the given one."""
        self._why_fixed: Final[dict[str, str]] = {}
        self._warnings: Final = dict.fromkeys(question.machine.warnings)

    # ---- the phases

    def prove(self) -> Proof:
        why = "no proof was tried"
        try:
            explored = self._violations.search_given(self._question.machine)
            if explored is not None:
                self._cases.add_plain(explored)
            if self._is_worth_proving():
                self._prove_in_layouts()
        except Unreadable as obstacle:
            self._budget.tell(Notice(f"nothing can be proved: {obstacle}"))
            why = str(obstacle)
        except OutOfTime as out:
            why = str(out)
        return self._answer(why)

    def _is_worth_proving(self) -> bool:
        """No proof counts after a faulty step, and the generated properties only serve the others."""
        generated = [claim.name for claim in self._question.machine.properties if claim.is_generated]
        if not self._violations.found.keys().isdisjoint([*NO_FAULT, *generated]):
            return False
        return any(name not in self._violations.found and name not in generated for name in self._safety)

    def _prove_in_layouts(self) -> None:
        question, budget = self._question, self._budget
        layouts = Layouts(question.build, question.values, question.machine, budget)
        given = self._open_given(layouts)
        decided = self._decide(given, self._safety, needs_all=False)
        is_cheap = budget.spent <= _MOST_BEFORE_FURTHER * self._effort
        self._explain_failures(decided)
        if not decided.proved:
            return
        budget.tell("comparing the open spec with ordinary ones")
        self._keep_warnings(compare_each_path(question.build, given, budget, question.machine))
        compare_at_large_values(question.build, given, budget)
        self._cases.decide(given, decided.samplers, budget, _CASES_WORK * self._effort)
        self._covered.append(decided)
        for name in decided.proved:
            if name not in fault_claims(given.programs[0]):
                budget.tell(EarlyVerdict(f"{name}: holds for every value, at the given sizes"))
        # With an unproved property the answer is not HOLDS anyway, and the user should not wait for a wider one.
        if is_cheap and set(decided.proved) >= set(self._kinds):
            self._widen(layouts.larger(given), decided.proved)
            self._widen(layouts.with_open_maps(given.layout, question.numbers), decided.proved)

    def _open_given(self, layouts: Layouts) -> OpenLayout:
        """Open as many of the numbers as possible. Raises Unreadable if that is none, or not a required one."""
        question = self._question
        cycle = why_unprovable(question.machine) or "the spec needs a fixed size"
        if not question.numbers or (question.are_required and not layouts.sizes.keys().isdisjoint(question.numbers)):
            raise Unreadable(cycle)
        self._why_fixed.update((sort.__name__, cycle) for sort in question.machine.sorts)
        wanted = set(question.numbers)
        while True:
            layout = layouts.given(wanted, with_maps=question.are_required)
            if not layout.open:
                reasons = [f"{name}: {self._why_fixed[name]}" for name in question.numbers if name in self._why_fixed]
                raise Unreadable("; ".join([f"{cycle}, and the prover can vary no other parameter", *reasons]))
            self._budget.tell(f"evaluating the spec for any {', '.join(layout.open)}")
            try:
                opened = open_layout(question.build, layout, self._safety, self._budget)
            except NeedsValues as needs:
                (name,) = needs.parameters
                self._why_fixed[name] = needs.advice or "the spec needs its value"
                if question.are_required:
                    raise Unreadable(f"the prover cannot vary {name}, because {self._why_fixed[name]}") from None
                wanted.remove(name)
                continue
            if not opened.programs:
                raise Unreadable("the spec rejects the stand-ins for its parameters; it may be testing their type")
            return opened

    def _widen(self, candidates: Iterable[Layout], proved: Sequence[str]) -> None:
        """Try the first of ``candidates`` that the spec accepts. After a violation, a wider proof is of little use."""
        if self._violations.found:
            return
        for layout in candidates:
            try:
                opened = open_layout(self._question.build, layout, self._safety, self._budget)
            except NeedsValues:
                continue
            if not opened.programs:
                continue
            decided = self._decide(opened, proved, needs_all=True)
            if decided.proved == proved:
                with contextlib.suppress(Unreadable):
                    self._keep_warnings(compare_each_path(self._question.build, opened, self._budget))
                    self._cases.add_sampled(opened, decided.samplers)
                    self._covered.append(decided)
            return

    def _keep_warnings(self, machines: Iterable[Machine]) -> None:
        """A likely slip in any covered set puts the proof in doubt."""
        for machine in machines:
            self._warnings.update(dict.fromkeys(machine.warnings))

    # ---- one layout

    def _decide(self, opened: OpenLayout, names: Sequence[str], *, needs_all: bool) -> Decided:
        """Try to prove ``names``, or with ``needs_all`` stop at the first failure.

        The samples may show a violation of any selected property.
        """
        budget = self._budget
        sizes = listed([f"{count} {sort}" for sort, count in opened.sorts.items()])
        budget.tell(f"proving for every {listed(opened.layout.open)}" + (sizes and f", with {sizes}"))
        work = self._effort * (_FURTHER_WORK if needs_all else _GIVEN_WORK)
        attempts: list[Attempt] = []
        samplers = []
        missing = not_always_declared(opened, names, self._question.machine)
        for name in missing:
            self._give_up(name, _NOT_ALWAYS_DECLARED)
        proved = [name for name in names if name not in missing]
        with budget.limited_to(_MOST_FOR_ALL_PATHS * work):
            for program in opened.programs:
                watched = [*claims_to_prove(program, self._safety), *self._cases.never_claims(program).values()]
                idle = idle_claims(program.program, program.grounder) if DEADLOCK_FREE in proved else None
                if idle is not None:
                    watched += [idle.never_idles, idle.can_move]
                sampler = Sampler(program, watched, budget)
                samplers.append(sampler)
                with budget.limited_to(work):
                    sampler.explore_random_sets()
                    self._confirm(program, sampler)
                    proved = [name for name in proved if name not in self._violations.found]
                    if needs_all and proved != names:
                        break
                    claims = claims_to_prove(program, proved)
                    share = 1.0 if needs_all else _SHARE_FOR_GUESSES
                    attempts.append(attempt_induction(program, claims, sampler, budget, share))
                    has_no_deadlock = DEADLOCK_FREE in attempts[-1].proved
                    if has_no_deadlock and idle is not None and self._may_hide_deadlock(program, idle, sampler):
                        proved = [name for name in proved if name != DEADLOCK_FREE]
                self._confirm(program, sampler)
                proved = [name for name in proved if name not in self._violations.found]
                proved = _proved_in_all(opened.programs[: len(attempts)], attempts, proved)
                if needs_all and proved != names:
                    break
        return Decided(opened, attempts, samplers, proved)

    def _may_hide_deadlock(self, program: OpenProgram, idle: IdleClaims, sampler: Sampler) -> bool:
        """Whether the proof of deadlock freedom may rest on steps that go on for ever; see `hidden_deadlock`."""
        claims = (claim for claim in (idle.never_idles, idle.can_move) if claim.name not in sampler.hits)
        if any(claim.name in attempt_induction(program, [claim], sampler, self._budget).proved for claim in claims):
            if not must_reach_its_end(self._question.machine):
                return False
            if has_no_loop(OpenEncoding(program, has_opaque_products=False), self._budget.deadline):
                return False
            self._give_up(DEADLOCK_FREE, MAY_LOOP)
            return True
        is_seen = idle.can_move.name in sampler.hits
        self._has_only_idle_steps |= is_seen
        self._give_up(DEADLOCK_FREE, ONLY_IDLE_STEPS if is_seen else MAY_HIDE_DEADLOCK)
        return True

    def _confirm(self, program: OpenProgram, sampler: Sampler) -> None:
        """Have a plain build confirm each violation that the samples have."""
        for claim in claims_to_prove(program, self._safety):
            if claim.name in sampler.hits and claim.name not in self._violations.found:
                point = point_of(program, sampler.witness(claim.name))
                if not self._violations.confirm(claim.name, point):
                    where = format_values(point)
                    self._give_up(
                        claim.name, f"the property seems to be violated at {where}, but `check` did not confirm that"
                    )
                    del sampler.hits[claim.name]  # a sample may overflow, so induction is still tried

    # ---- the answer

    def _give_up(self, name: str, why: str, blocked: Blocked | None = None) -> None:
        verdict = PropertyVerdict(name, self._kinds.get(name, ""), Outcome.UNKNOWN, why)
        self._unknown.setdefault(name, Claimed(verdict, blocked=blocked, seconds=self._budget.deadline.spent))

    def _explain_failures(self, decided: Decided) -> None:
        """Say for each unproved property what is missing, with a counterexample to induction if there is one."""
        if not decided.proved:
            self._budget.deadline.check()
        for name in (name for name in self._safety if name not in decided.proved):
            for program, attempt in zip(decided.opened.programs, decided.attempts, strict=True):
                needed = [claim.name for claim in claims_to_prove(program, [name])]
                if missing := [other for other in needed if other not in attempt.proved]:
                    failed = name if name in missing else missing[0]
                    why = "a step may break the property" if failed == name else f"it needs a proof of {failed}"
                    state = attempt.blocked.get(failed)
                    if state is None and failed == name:
                        why += ", and the prover gave up, but --effort 3 lets it search longer"
                    needs = None if failed == name else failed
                    self._give_up(name, why, None if state is None else self._blocked(program, state, needs))
            self._give_up(name, "it needs another property, which is not proved for all values")

    def _blocked(self, program: OpenProgram, state: Sequence[int], needed: str | None) -> Blocked:
        numbers = tuple(state[-len(program.cells) :])
        changed = self._violations.changes(point_of(program, numbers))
        cells = list(named_state(program.machine, state).items())[: -len(numbers)]
        return Blocked(1, dict(cells), None, needed=needed, parameters=changed)

    def _answer(self, why_open: str) -> Proof:
        question, covered = self._question, self._covered
        proofs = None
        if covered:
            # This takes milliseconds, and an expired limit must not lose the proofs.
            extent = extent_of([decided.opened for decided in covered], question.machine, Deadline(None))
            proofs = Proofs(question.build, question.machine, covered, extent)
        rows = dict(self._violations.found)
        for name, kind in self._kinds.items():
            if name in rows:
                continue
            is_overruled = name == DEADLOCK_FREE and self._has_only_idle_steps
            if proofs is not None and name in covered[0].proved and not is_overruled:
                rows[name] = self._holding(name, proofs)
            else:
                self._give_up(name, _NEEDS_CHECK if kind in _LIVENESS else why_open)
                rows[name] = self._unknown[name]
        proof = Proof(
            spec=question.machine.name,
            parameters=question.machine.parameters,
            claimed=tuple(rows[name] for name in dict.fromkeys([*self._kinds, *rows])),
            left_out=(),
            seconds=self._budget.deadline.spent,
            any_size=None if proofs is None else proofs.covers,
            warnings=tuple(self._warnings),
            faulty_steps=FaultySteps(ruled_out=NO_FAULT if covered else ()),
            subject=proofs,
            why_fixed=self._why_fixed if covered else {},
        )
        return self._cases.added_to(proof) if proof.outcome in (Outcome.HOLDS, Outcome.VACUOUS) else proof

    def _holding(self, name: str, proofs: Proofs) -> Claimed:
        given, machine = proofs.covered[0], self._question.machine
        lemmas: dict[str, Lemma] = {}
        helpers: set[str] = set()
        for program, attempt in zip(given.opened.programs, given.attempts, strict=True):
            if name in attempt.proved:
                helpers |= attempt.proved[name].helped_by
                for lemma in attempt.proved[name].lemmas:
                    text = GroundPrinter(program.machine).lemma(lemma.clauses, lemma.schema).replace(VALUE_PREFIX, "")
                    lemmas[text] = Lemma(text, lemma.atoms)
        # A row is also read without the headline, so it names the sizes.
        how = ", ".join(filter(None, ["inductive for every value", at_sizes_text(proofs.covers)]))
        verdict = PropertyVerdict(name, self._kinds[name], Outcome.HOLDS, how)
        verdict = unless_always_trivial(verdict, machine, [decided.opened for decided in proofs.covered])
        verdict = self._cases.unless_without_case(verdict)
        return Claimed(
            verdict,
            method=Method.ANY_VALUE,
            k=1,
            lemmas=tuple(lemmas.values()),
            helped_by=tuple(sorted(helpers)),
            seconds=self._budget.deadline.spent,
        )


def _proved_in_all(programs: Sequence[OpenProgram], attempts: Sequence[Attempt], names: Sequence[str]) -> list[str]:
    """Those of ``names`` that are proved in each program that has them, if no program can take a faulty step.

    A proof may also rest on another property. That must be in the result too, so that a certificate can claim it.
    """
    pairs = list(zip(programs, attempts, strict=True))
    if any(name not in attempt.proved for program, attempt in pairs for name in fault_claims(program)):
        return []

    def is_proved(name: str, among: Collection[str]) -> bool:
        for program, attempt in pairs:
            allowed = {*among, *fault_claims(program)}
            for claim in claims_to_prove(program, [name]):
                if claim.name not in attempt.proved or not attempt.proved[claim.name].helped_by <= allowed:
                    return False
        return True

    proved = list(names)
    while failing := [name for name in proved if not is_proved(name, proved)]:
        proved = [name for name in proved if name not in failing]
    return proved
