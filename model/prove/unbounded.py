"""Repeats proofs for one size without the ranges, for when `values_in_range` has no proof.

Every method works on a machine without its faulty steps. That would prove ``used <= quota`` of any scheduler that
declares ``used`` in ``range(quota + 1)``. Here integers are unbounded and such a step happens. Each end of a range is
one more claim of the induction, so it is used only if it is proved.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from model.language import Machine
from model.language.terms.properties import IN_RANGE, ONE_WRITE
from model.lowering.ground import parts
from model.lowering.grounding import Grounder
from model.lowering.lower import lower_without_ranges
from model.parameters.smt.arithmetic import Integers
from model.parameters.smt.solving import Deadline, ask_also
from model.prove.claims import Claim, claims
from model.prove.encoding import Encoding
from model.prove.induction import Induction
from model.prove.unrolling import Unrolling
from model.results.argument import End
from model.results.claimed import Claimed
from model.results.lemmas import Lemma
from model.results.node import Node
from model.semantics import Semantics

_MAX_WORK: Final = 50_000_000
"""For one query, in z3's resource units: about ten seconds. A product of unbounded variables may never be decided."""
_MAX_NAMED: Final = 3
"""A reason must fit into a table."""


@dataclass(frozen=True, slots=True)
class Repeated:
    """The claims that are ``proved`` without the ends in ``unbounded``, and the ``reasons`` why others are not."""

    proved: frozenset[str]
    unbounded: dict[str, tuple[str, ...]]
    reasons: dict[str, str]


class Unbounded:
    """``machine`` with unbounded integers."""

    def __init__(self, machine: Machine, deadline: Deadline) -> None:
        self._machine: Final = machine
        self._deadline: Final = deadline
        self._program: Final = lower_without_ranges(machine, deadline.check)
        self._grounder: Final = Grounder(machine, self._program.graph, has_ranges=False)
        self._encoding: Final = Encoding(self._program, Integers())
        self._ends: Final = dict(self._end_claims())

    def _end_claims(self) -> Iterator[tuple[Claim, End]]:
        graph, grounder = self._program.graph, self._grounder
        for variable in self._machine.variables:
            if not isinstance(variable.domain, range):
                continue
            label, low, high = variable.label, variable.domain[0], variable.domain[-1]
            cells = [grounder.read(number) for number, cell in enumerate(grounder.cells) if cell.variable is variable]
            below = graph.either([graph.less(cell, graph.const(low)) for cell in cells])
            above = graph.either([graph.less(graph.const(high), cell) for cell in cells])
            yield Claim(f"{label} below {low}", "range", below), End(label, "lower")
            yield Claim(f"{label} above {high}", "range", above), End(label, "upper")

    def repeat(self, proofs: Sequence[Claimed]) -> Repeated:
        """Repeat ``proofs`` with their lemmas, at their greatest depth. Raises OutOfTime."""
        names = {ONE_WRITE, *(proof.verdict.name for proof in proofs)}
        own = [claim for claim in claims(self._program) if claim.name in names]
        lemmas = [
            Claim(f"lemmas of {proof.verdict.name}", "always", self._violation(proof.lemmas))
            for proof in proofs
            if proof.lemmas
        ]
        k = max(proof.k or 1 for proof in proofs)
        induction = Induction(self._encoding, k, self._deadline, max_work=_MAX_WORK)
        left, failed = self._base_case([*self._ends, *lemmas, *own], k)
        found, blocked = induction.inductive(left)
        failed |= {name: step.instance for name, step in blocked.items()}
        unbounded: dict[str, tuple[str, ...]] = {}
        for claim, end in self._ends.items():
            if claim.name not in found:
                unbounded[end.variable] = (*unbounded.get(end.variable, ()), end.side)
        # The value of a cell that is written twice is undefined, so every proof needs this.
        proved = frozenset(names.intersection(found) if ONE_WRITE in found else ())
        proved -= {IN_RANGE} if unbounded else set()  # as a claim about steps, it says nothing here
        reasons = {claim.name: self._reason(claim, failed) for claim in own if claim.name not in proved}
        return Repeated(proved, unbounded, reasons)

    def _base_case(self, wanted: Sequence[Claim], k: int) -> tuple[list[Claim], dict[str, int]]:
        """The claims that hold in the first ``k`` states, and for each other one an instance that violates it."""
        run = Unrolling(self._encoding)
        run.begin(self._deadline.check)
        failed: dict[str, int] = {}

        def note_violations(among: Sequence[Claim], step: int) -> None:
            for claim in (claim for claim in among if claim.name not in failed):
                violation = run.violation(claim, step if claim.of_steps else step + 1)
                if (model := ask_also(run.solver, violation, self._deadline)[0]) is not None:
                    failed[claim.name] = run.instance(model, step)

        # The initial states are those of the real machine, where all claims, lemmas and ends are known to hold.
        for step in range(k - 1):
            note_violations([claim for claim in wanted if claim.leads_nowhere], step)
            run.step()
            note_violations([claim for claim in wanted if not claim.leads_nowhere], step)
        return [claim for claim in wanted if claim.name not in failed], failed

    def _violation(self, lemmas: Sequence[Lemma]) -> Node:
        """The condition that one of ``lemmas``, which come from another lowering, is false."""
        graph = self._program.graph
        clauses = [clause for lemma in lemmas for clause in lemma.clauses]
        copies: dict[Node, Node] = {}
        for node in parts(atom for clause in clauses for atom in clause):
            if node.op == "cell":
                copies[node] = self._grounder.read(node.value)
            elif node.op == "const":
                copies[node] = graph.truth(bool(node.value)) if node.boolean else graph.const(node.value)
            else:
                copies[node] = graph.rebuild(node, [copies[operand] for operand in node.args])
        return graph.no(graph.both(graph.either(copies[atom] for atom in clause) for clause in clauses))

    def _reason(self, claim: Claim, failed: dict[str, int]) -> str:
        semantics = Semantics(self._machine)
        calls = {name: semantics.call(semantics.instances[instance]) for name, instance in failed.items()}
        if ONE_WRITE in calls:
            return f"{calls[ONE_WRITE]} may write a variable twice in one step, which violates {ONE_WRITE}"
        ends = [end for end in self._ends if end.name in calls]
        ends.sort(key=lambda end: _cells(end).isdisjoint(_cells(claim)))
        steps = ", or ".join(f"{calls[end.name]} may take {end.name}" for end in ends[:_MAX_NAMED])
        return f"a variable may leave its range, since {steps}"


def _cells(claim: Claim) -> set[int]:
    conditions = [condition for _, condition in claim.steps] if claim.state is None else [claim.state]
    return {node.value for node in parts(conditions) if node.op == "cell"}
