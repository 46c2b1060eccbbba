"""`prove`: which properties of one machine hold in runs of any length.

This module only orders the work. The cheap `Methods` come first, and each answers what it can:

1. A search of short runs. It finds shallow violations, and is the base case of the inductions.
2. Induction over one or two steps, in which all properties may assume each other.
3. Induction with lemmas, which are learned from explored states. ``used <= quota`` may be inductive only together
   with ``used + reserved <= quota``.
4. Deeper inductions, and longer runs.

A proof may still be worth less than it seems, so four checks follow:

- The methods leave out *faulty* steps, which leave a range or write a cell twice. With ``used`` in ``range(4)``, they
  would prove ``used <= 3`` even if a step added 10. A proof is *conditional* until `FaultClaims` has ruled that out, by
  the two built-in properties of `NO_FAULT` or by a repetition with unbounded integers.
- Deadlock freedom must not rest on a step that changes nothing, or on runs that never reach their end.
- A property is VACUOUS if its *premise*, the ``a`` of ``implies(a, b)``, is never true.
- The whole proof is VACUOUS if an action never fires.

A *claim* is a property in the prover's form. The `Ledger` has those that are still *open*, and a `Claimed` for each
that is answered. A `Program` is the machine after `lower` has unrolled its quantifiers.
"""

import contextlib
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from typing import Final

from model.language import Machine, PropertyKind, SpecError
from model.language.terms.partial import with_definedness
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE, NO_FAULT
from model.lowering.lower import EventKind, lower
from model.lowering.trivial import unless_trivial
from model.parameters.smt.solving import Deadline, OutOfTime
from model.prove.encoding import Encoding
from model.prove.hidden_deadlock import unless_endless
from model.prove.limits import LENGTH, MAX_K, SAMPLES
from model.prove.loops import has_no_loop
from model.prove.needs import USUAL, ProofLimits
from model.prove.one_size.fault_claims import FaultClaims
from model.prove.one_size.grounded import Grounded
from model.prove.one_size.idle_steps import doubt_of_idle_steps
from model.prove.one_size.ledger import Ledger
from model.prove.one_size.methods import Methods
from model.prove.one_size.premises import Premises
from model.prove.sightings import Sightings
from model.results.claimed import Claimed, Method
from model.results.proof import Proof, Searched
from model.results.verdict import Outcome, PropertyVerdict

_STATES_FOR_CHECKS: Final = 20_000
"""Explored for the checks after a proof that has needed no states."""
_FIRST_K = 2
"""The deepest induction before learning lemmas. Each further step costs more than a lemma does."""
_FIRST_LENGTH = 2
"""The longest runs searched before learning lemmas. Exploration covers longer ones faster."""

Tell = Callable[[str], None]


def prove(
    machine: Machine,
    *,
    properties: Collection[str] = (),
    most_k: int = MAX_K,
    length: int = LENGTH,
    strengthen: bool = True,
    samples: int = SAMPLES,
    time_limit: float | None = None,
    progress: Tell | None = None,
    method: Method = Method.INDUCTION,
    stop: Callable[[], bool] | None = None,
    limits: ProofLimits = USUAL,
) -> Proof:
    """Prove the safety properties of ``machine``, or only ``properties``, for runs of any length.

    ``most_k``: the greatest induction depth to try. ``length``: the longest runs that are searched for counterexamples
    to unproved properties. ``strengthen``: infer lemmas from up to ``samples`` reachable states. ``limits``: a larger
    proof is UNKNOWN. ``method``: INDUCTION, or SPACER for an invariant from z3's Horn clause engine.

    Open properties are UNKNOWN after ``time_limit`` seconds, on Ctrl-C, or when ``stop`` returns true. Raises SpecError
    for a machine that cannot be lowered or a liveness property, and KeyError for an unknown property.
    """
    deadline = Deadline(time_limit, stop)
    machine = machine.with_auxiliary()
    properties = with_definedness(machine, properties)
    options = _Options(
        method=method, most_k=most_k, length=length, strengthen=strengthen, samples=samples, limits=limits
    )
    try:
        program = lower(machine, deadline.check)
        ledger = Ledger(program, properties, deadline)
        encoding = Encoding(program)
        tell = progress or (lambda _: None)
        grounded = Grounded(machine=machine, program=program, encoding=encoding, deadline=deadline, tell=tell)
        prover = _Prover(grounded, ledger, options)
    except OutOfTime as out:
        return _not_begun(machine, properties, f"no runs were searched; {out}", deadline)
    left_out = () if properties else [claim.name for claim in machine.properties if claim.name not in ledger.selected]
    return prover.prove(tuple(left_out))


def _not_begun(machine: Machine, properties: Collection[str], why: str, deadline: Deadline) -> Proof:
    """The result if time runs out before the machine is unrolled: each selected property is UNKNOWN."""
    declared = {claim.name: claim.kind for claim in machine.properties}
    built_in = dict(zip(BUILT_IN, (EventKind.DEADLOCK, EventKind.RANGE, EventKind.WRITE), strict=True))
    safety = [name for name, kind in declared.items() if kind in (PropertyKind.ALWAYS, PropertyKind.STEP)]
    selected = properties or (*safety, *built_in)
    verdicts = [
        PropertyVerdict(name, kind.value, Outcome.UNKNOWN, why)
        for kinds in (declared, built_in)
        for name, kind in kinds.items()
        if name in selected
    ]
    return Proof(
        spec=machine.name,
        parameters=dict(machine.parameters),
        claimed=tuple(Claimed(verdict, seconds=deadline.spent) for verdict in verdicts),
        left_out=() if properties else tuple(name for name in declared if name not in safety),
        seconds=deadline.spent,
        warnings=machine.warnings,
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Options:
    """See the arguments of `prove`."""

    method: Method
    most_k: int
    length: int
    strengthen: bool
    samples: int
    limits: ProofLimits


class _Prover:
    """One call of `prove`."""

    def __init__(self, grounded: Grounded, ledger: Ledger, options: _Options) -> None:
        self._grounded: Final = grounded
        self._ledger: Final = ledger
        self._options: Final = options
        self._methods: Final = Methods(grounded, ledger)
        self._faults: Final = FaultClaims(grounded, ledger, self._methods)
        self._premises: Final = Premises(grounded, ledger.open)

    def prove(self, left_out: tuple[str, ...]) -> Proof:
        """Run the methods until they end or time out, and then the checks."""
        ledger, methods = self._ledger, self._methods
        ended_by = None
        try:
            self._run_methods()
            self._rule_out_faults()
            if self._premises.sought_in is None:  # no states were explored, and Spacer may have searched no run
                self._premises.seek_in_runs(max(methods.length, _FIRST_LENGTH))
        except OutOfTime as out:
            ended_by = str(out)
        self._check_idle_steps()
        for claim in ledger.open.values():
            ledger.answers[claim.name] = methods.unknown(claim, ended_by)
        self._faults.withdraw_conditional(ended_by)
        machine, encoding, deadline = self._grounded.machine, self._grounded.encoding, self._grounded.deadline
        proof = unless_endless(self._result(left_out), machine, deadline, lambda: has_no_loop(encoding, deadline))
        return self._with_dead_actions(proof)

    def _run_methods(self) -> None:
        ledger, methods, options = self._ledger, self._methods, self._options
        if options.method is Method.SPACER:
            methods.ask_spacer()
        else:
            self._prove_by_induction()
        if ledger.has_work_left:
            methods.search_runs(options.length)

    def _prove_by_induction(self) -> None:
        ledger, methods, options = self._ledger, self._methods, self._options
        base_case_length = min(options.length, options.most_k)
        methods.search_runs(min(base_case_length, _FIRST_LENGTH))
        methods.induct(range(1, min(_FIRST_K, options.most_k) + 1))
        if self._grounded.deadline.left is not None and ledger.provable:
            self._faults.repeat_without_ranges()  # the later methods may leave no time for it
        if options.strengthen and options.samples and (ledger.provable or self._premises.unseen):
            methods.learn_lemmas(options.samples, options.limits.atoms, self._premises)
        if ledger.provable:
            methods.search_runs(base_case_length)
        methods.induct(range(_FIRST_K + 1, options.most_k + 1))

    def _rule_out_faults(self) -> None:
        """Make the conditional proofs final, in the cheapest way that works.

        Once a faulty step is found, only the repetition with unbounded integers can help.
        """
        faults, samples = self._faults, self._options.samples
        if faults.conditional and not faults.violated and samples:
            # An exploration may find a fault, or be complete without one.
            with contextlib.suppress(SpecError):  # a state is too large for the explorer
                self._methods.explore(samples, NO_FAULT)
        faults.repeat_without_ranges()
        if faults.conditional and self._ledger.postponed and not faults.violated:
            # The methods have not worked on the built-in properties that the user has not selected. Now they do.
            self._ledger.postponed = frozenset()
            self._run_methods()
            faults.repeat_without_ranges()  # if just one of them got a proof, its lemmas may be what was missing

    @property
    def _states_for_checks(self) -> int:
        return min(self._options.samples, _STATES_FOR_CHECKS)

    def _check_idle_steps(self) -> None:
        answers = self._ledger.answers
        if DEADLOCK_FREE not in self._ledger.proofs or not self._options.samples:
            return
        doubt = doubt_of_idle_steps(self._grounded, self._methods, self._states_for_checks)
        if doubt is not None:
            answers[DEADLOCK_FREE] = answers[DEADLOCK_FREE].withdrawn(doubt)

    def _result(self, left_out: tuple[str, ...]) -> Proof:
        machine, ledger = self._grounded.machine, self._ledger
        # As in `check`, a faulty step is a violation whatever is selected.
        shown = {*ledger.selected, *self._faults.violated}
        rows = [self._qualified(ledger.answers[claim.name]) for claim in ledger.claims if claim.name in shown]
        return Proof(
            spec=machine.name,
            parameters=dict(machine.parameters),
            claimed=tuple(rows),
            left_out=left_out,
            seconds=self._grounded.deadline.spent,
            warnings=machine.warnings,
            searched=Searched(length=self._methods.length),
            faulty_steps=self._faults.result(),
        )

    def _qualified(self, claimed: Claimed) -> Claimed:
        """Make an answer VACUOUS if it says nothing, and UNKNOWN if its proof is larger than the user accepts."""
        claimed = self._options.limits.apply_limits(self._premises.qualified(claimed))
        trace = claimed.verdict.trace
        is_met_initially = trace is not None and not trace.steps  # as by a goal that needs no step
        verdict = unless_trivial(self._grounded.machine, claimed.verdict, is_met_initially=is_met_initially)
        return replace(claimed, verdict=verdict)

    def _with_dead_actions(self, proof: Proof) -> Proof:
        """Add the actions that no run was seen to take. After a complete search, they can never fire."""
        if proof.outcome not in (Outcome.HOLDS, Outcome.VACUOUS) or not self._options.samples:
            return proof
        deadline, sightings = self._grounded.deadline, Sightings()
        with contextlib.suppress(OutOfTime, SpecError):  # the latter if a state is too large for the explorer
            sightings.note(self._grounded.machine, self._methods.explore(self._states_for_checks))
            sightings.walk(deadline)
        dead = sightings.unseen if sightings.has_complete_search else ()
        return sightings.added_to(replace(proof, seconds=deadline.spent), dead)
