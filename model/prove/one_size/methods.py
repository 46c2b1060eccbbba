"""The methods by which the prover for one machine answers claims. `model.prove.prover` chooses their order.

| Method | Answers |
|---|---|
| `search_runs` | VIOLATED with a shortest run, or HOLDS for a goal that a run reaches |
| `explore` | VIOLATED, from an explicit search of some states |
| `induct` | HOLDS if k successive states that satisfy the claims have no step that breaks one |
| `learn_lemmas` | HOLDS if a claim is inductive with further invariants, which are guessed from the explored states |
| `ask_spacer` | HOLDS with an invariant from Spacer, z3's engine for Horn clauses |

Each enters its answers in the `Ledger`, where a claim is *open* until then. Each may raise OutOfTime. The base case of
an induction over k steps is that runs of k - 1 steps have been searched. A `Blocked` is a state from which the
induction step fails, and which may be unreachable.
"""

import functools
from collections.abc import Collection, Sequence
from typing import Final

from model.explain.evidence import with_evidence
from model.explore import Exploration
from model.parameters.smt.solving import OutOfTime
from model.prove.claims import Claim
from model.prove.horn.prove import ATTEMPTS, LONGEST, BySpacer
from model.prove.induction import Induction, Inductive
from model.prove.needs import claim_atoms
from model.prove.one_size.grounded import Grounded
from model.prove.one_size.ledger import Ledger
from model.prove.one_size.lemma_proofs import proof_with_lemmas
from model.prove.one_size.premises import Premises
from model.results.claimed import Blocked, Claimed, Method
from model.results.trace import Trace, in_steps, named_state
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Semantics


class Methods:
    """Answers the claims of ``ledger``, and remembers why the others have no answer."""

    def __init__(self, grounded: Grounded, ledger: Ledger) -> None:
        self.length = -1
        """All runs of up to so many steps have been searched."""
        self.explored: Exploration | None = None
        """The one exploration of states, once it has run."""
        self._grounded: Final = grounded
        self._machine: Final = grounded.machine
        self._ledger: Final = ledger
        self._runs: Final = grounded.runs(ledger.claims)
        self._blocked: Final[dict[str, Blocked]] = {}
        self._why_not_by_spacer: Final[dict[str, str]] = {}

    def _answer(self, claimed: Claimed) -> None:
        self._runs.drop(self._ledger.answer(claimed))

    def _answer_with_trace(self, name: str, trace: Trace, method: Method) -> None:
        claim = self._ledger.open[name]
        fault = trace.steps[-1].fault if trace.steps else None
        what, outcome = ("reached", Outcome.HOLDS) if claim.is_goal else ("violated", Outcome.VIOLATED)
        how = f"{what} after {in_steps(len(trace))}" + (f": {fault}" if fault is not None else "")
        (verdict,) = with_evidence(self._machine, [PropertyVerdict(name, claim.kind, outcome, how, trace)])
        self._answer(Claimed(verdict, method))

    def search_runs(self, length: int, among: Sequence[Claim] | None = None) -> None:
        """Search runs of up to ``length`` steps for violations of the open claims, or only of those ``among``."""
        search = self._runs if among is None else self._grounded.runs(among)
        search.run(length, lambda steps, left: self._grounded.tell(f"runs of {steps} steps  {left} properties open"))
        found = search.found
        if among is None:  # if all runs have ended, there are no longer ones to search
            self.length = max(self.length, length if found.ended else found.length)
        for name in [name for name in self._ledger.open if name in found.traces]:
            self._answer_with_trace(name, found.traces[name], Method.BOUNDED)
        if found.why is not None:
            raise OutOfTime(found.why)

    def explore(self, most_states: int, names: Collection[str] = ()) -> Exploration:
        """Explore the machine, unless that is done, and answer those of ``names`` that are violated.

        Raises SpecError if a state is too large for the explorer.
        """
        if self.explored is None:
            self._grounded.tell(f"exploring up to {most_states:,} states")
            deadline = self._grounded.deadline
            self.explored = Exploration(
                self._machine, max_states=most_states, time_limit=deadline.left, stop=deadline.stop
            )
        for name in [name for name in names if name in self._ledger.open]:
            verdict = self.explored.verdict[name]
            if verdict.outcome is Outcome.VIOLATED:
                assert verdict.trace is not None
                self._answer_with_trace(name, verdict.trace, Method.EXPLORED)
        return self.explored

    def induct(self, depths: range) -> None:
        """Try k-induction at each of the ``depths`` whose base case has been searched."""
        grounded, ledger = self._grounded, self._ledger
        for k in depths:
            if k > self.length + 1 or not ledger.provable:
                return
            grounded.tell(f"induction over {k} steps  {len(ledger.open)} properties open")
            proved, blocked = Induction(grounded.encoding, k, grounded.deadline).inductive(ledger.assumable)
            for name, step in blocked.items():
                if name in ledger.open:
                    self._blocked[name] = Blocked(step.k, step.state, self._call_of(step.instance))
            for name, inductive in proved.items():
                if name in ledger.open:
                    self._answer(self._by_induction(ledger.open[name], inductive))

    @functools.cached_property
    def _semantics(self) -> Semantics:
        return Semantics(self._machine)

    def _call_of(self, instance: int) -> str:
        """An action with its arguments, such as ``take(job1)``."""
        return self._semantics.call(self._semantics.instances[instance])

    def _by_induction(self, claim: Claim, found: Inductive) -> Claimed:
        helped = f", with {', '.join(found.helped_by)}" if found.helped_by else ""
        verdict = PropertyVerdict(claim.name, claim.kind, Outcome.HOLDS, f"inductive at k = {found.k}{helped}")
        helping = sum(claim_atoms(self._machine, name) for name in found.helped_by)
        return Claimed(verdict, Method.INDUCTION, found.k, helped_by=found.helped_by, helping=helping)

    def learn_lemmas(self, most_states: int, most_atoms: int | None, premises: Premises) -> None:
        """Learn lemmas from explored states, for the claims and to show that the ``premises`` never come true."""
        ledger = self._ledger
        explored = self.explore(most_states, ledger.open)
        premises.seek_in_states(explored)
        self._grounded.deadline.check()
        count = explored.verdict.coverage.distinct_states
        if count == 0:
            return
        inference = self._grounded.inference(explored)
        premises.prove_never_true(inference)
        if not ledger.provable:
            return
        # There may be two results: many lemmas that describe all reachable states, and a few readable ones.
        wanted = [claim for claim in ledger.assumable if claim.name not in ledger.postponed]
        whole, short = inference.invariants(wanted, most_atoms)
        for claim in ledger.provable:
            proofs = [
                proof_with_lemmas(self._machine, claim, ledger.claims, learned, from_states=from_states)
                for learned, from_states in ((short, None), (whole, count))
                if learned is not None and claim.name in learned.needs
            ]
            if proofs:
                self._answer(min(proofs, key=lambda proof: proof.atoms))
            elif short is not None and claim.name in short.blocked:
                self._blocked[claim.name] = Blocked(1, named_state(self._machine, short.blocked[claim.name]), None)
        if ledger.has_work_left and short is not None and short.why is not None:
            raise OutOfTime(short.why)

    def ask_spacer(self) -> None:
        """Ask Spacer about each claim, in several attempts. Find a trace for each violation that it reports."""
        grounded = self._grounded
        spacer = BySpacer(self._machine, grounded.encoding, grounded.deadline)
        for attempt in range(ATTEMPTS):
            for claim in self._ledger.provable:
                grounded.tell(f"running Spacer on {claim.name}  {len(self._ledger.open)} properties open")
                found = spacer.ask(claim, attempt)
                if isinstance(found, Claimed):
                    self._answer(found)
                    continue
                self._why_not_by_spacer[claim.name] = found.why
                if found.reachable:
                    self.search_runs(LONGEST, [claim])

    def unknown(self, claim: Claim, ended_by: str | None) -> Claimed:
        """The answer for a claim that is still open. ``ended_by`` is the limit that has ended the work early."""
        if claim.is_goal:
            reasons = [f"no run of up to {self.length} steps reaches the goal"]
        elif self.length < 0:
            reasons = ["no runs were searched"]
        else:
            reasons = [f"only runs of up to {self.length} steps are known to keep it"]
        if ended_by is not None:
            reasons.append(ended_by)
        if claim.name in self._why_not_by_spacer:
            reasons.append(self._why_not_by_spacer[claim.name])
        blocked = self._blocked.get(claim.name)
        if blocked is not None and ended_by is None:
            reasons.append(f"it is not inductive at k = {blocked.k}")
        verdict = PropertyVerdict(claim.name, claim.kind, Outcome.UNKNOWN, "; ".join(reasons))
        return Claimed(verdict, blocked=blocked, seconds=self._grounded.deadline.spent)
