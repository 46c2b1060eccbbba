"""Proves claims with Spacer, checks its answers, and formats them in the spec's syntax."""

from dataclasses import dataclass
from typing import Final

from gangproof.runtime.deadline import StopReason
from model.language import Machine
from model.lowering.ground import parts
from model.parameters.smt.arithmetic import BitVectors, words_for
from model.parameters.smt.solving import Deadline, OutOfTime
from model.prove.claims import Claim
from model.prove.encoding import Encoding
from model.prove.ground_printer import GroundPrinter, atoms_of
from model.prove.horn.answers import clause_of
from model.prove.horn.checked import Invariants
from model.prove.horn.clauses import Horn
from model.prove.needs import claim_atoms
from model.results.claimed import Claimed, Method
from model.results.lemmas import Lemma
from model.results.node import Node
from model.results.verdict import Outcome, PropertyVerdict

LONGEST = 1000
"""The longest run searched when Spacer reports a violation."""
ATTEMPTS = 8
_MORE_BITS = 8


@dataclass(frozen=True, slots=True)
class Unproved:
    """No proof was found, because Spacer reports a violation (``reachable``) or for the reason ``why``."""

    reachable: bool
    why: str


class BySpacer:
    """Proves claims in turn, reusing earlier invariants. All share ``deadline``."""

    def __init__(self, machine: Machine, encoding: Encoding, deadline: Deadline) -> None:
        self._machine: Final = machine
        self._graph: Final = encoding.program.graph
        self._horn: Final = Horn(encoding.program)
        # Spacer's sums may be larger than all in the spec.
        domains = [machine.values(cell.variable.domain) for cell in machine.cells()]
        self._words: Final = BitVectors(words_for(self._graph.nodes, domains).width + _MORE_BITS)
        self._invariants: Final = Invariants(Encoding(encoding.program, self._words))
        self._proved: Final[list[Claim]] = []
        self._deadline: Final = deadline

    def ask(self, claim: Claim, attempt: int) -> Claimed | Unproved:
        """Try to prove ``claim``. A later attempt has more work and another seed."""
        self._deadline.check()
        try:
            found = self._horn.invariant(claim, self._known(attempt), attempt, self._deadline)
            if found is None:
                return Unproved(True, "Spacer reports a violation")
            if words_for(parts(found)).width > self._words.width:
                return Unproved(False, "Spacer's invariant has numbers that are too large")
            clauses = [clause_of(self._graph, node) for node in found]
            if not self._invariants.prove(claim, clauses, self._deadline):
                return Unproved(False, "Spacer's answer is not an inductive invariant")
        except OutOfTime as out:
            if out.why.code is StopReason.INTERRUPTED:
                raise
            return Unproved(False, f"Spacer: {out}")
        self._proved.append(claim)
        return self._claimed(claim)

    def _known(self, attempt: int) -> list[Node]:
        """The proved facts. Lemmas do not always help, so they are passed only in every other attempt."""
        lemmas = [] if attempt % 2 == 0 else [self._graph.either(clause) for clause in self._invariants.lemmas.values()]
        return [*lemmas, *(self._graph.no(c.state) for c in self._proved if c.state is not None)]

    def _claimed(self, claim: Claim) -> Claimed:
        printer, rests = GroundPrinter(self._machine), self._invariants.rests_on(claim.name)
        used = [self._invariants.lemmas[n] for n in sorted(n for n in rests if isinstance(n, int))]
        lemmas = tuple(Lemma(printer.clause(each), atoms_of(each), (each,)) for each in used)
        helped = tuple(c.name for c in self._proved if c.name in rests and c is not claim)
        helping = sum(claim_atoms(self._machine, name) for name in helped)
        atoms = sum(lemma.atoms for lemma in lemmas) + helping
        how = f"inductive invariant of {atoms} {'atom' if atoms == 1 else 'atoms'}"
        how += f", with {', '.join(helped)}" if helped else ""
        verdict = PropertyVerdict(claim.name, claim.kind, Outcome.HOLDS, how)
        return Claimed(verdict, Method.SPACER, 1, lemmas, helped, helping=helping)
