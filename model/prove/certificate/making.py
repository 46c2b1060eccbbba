"""Turns a proof into a certificate file."""

from collections.abc import Sequence
from pathlib import Path

from gangproof.runtime.files import OutputKind, check_outputs, write_text
from model.language import Machine
from model.language.terms.properties import NO_FAULT
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove.certificate.cells import CellNames
from model.prove.certificate.check import Answer, solve
from model.prove.certificate.contents import NotCertified, Refuted, Written
from model.prove.certificate.read import LARGEST, MAX_LEMMAS
from model.prove.certificate.syntax import SExpr, symbol
from model.prove.certificate.terms import Terms
from model.prove.certificate.write import Invariant, OfAll, certificate, renamed, text_of
from model.prove.ground_printer import GroundPrinter
from model.prove.needs import all_below
from model.prove.prover import prove
from model.results.claimed import Claimed
from model.results.errors import FileError
from model.results.lemmas import Lemma
from model.results.proof import Proof
from model.results.verdict import Outcome

_CVC5_SECONDS = 20


def certificate_of(machine: Machine, proof: Proof, time_limit: float | None = None) -> Written | None:
    """Like `make_certificate`, but None if there is nothing to certify. Raises Refuted."""
    try:
        return make_certificate(machine, proof, time_limit)
    except Refuted:
        raise
    except NotCertified:
        return None


def make_certificate(machine: Machine, proof: Proof, time_limit: float | None = None) -> Written:
    """The certificate of the properties that ``proof`` proves, with one invariant for all. Raises NotCertified.

    Its formulas use every range, so it also proves that no step is faulty. cvc5 gets a few seconds, within
    ``time_limit``, to verify it at a lesser induction depth than the proof's greatest, or to refute it at that one.
    """
    machine = machine.with_auxiliary()
    proved = [c for c in proof.claimed if c.k is not None and c.verdict.outcome is Outcome.HOLDS]
    if not proved:
        raise NotCertified("nothing is proved by induction")
    if (answers := _with_no_fault(machine, proof, time_limit)) is None:
        raise NotCertified(f"a certificate needs proofs of {' and '.join(NO_FAULT)} by induction")
    # Include helping properties, even those whose own proofs exceed the limits.
    rests_on = all_below([*(c.verdict.name for c in proved), *NO_FAULT], lambda name: answers[name].helped_by)
    names = tuple(name for name in answers if name in rests_on)
    proved = [answers[name] for name in names]
    longest = max(c.k or 1 for c in proved)
    lemmas = list({lemma.text: lemma for c in proved for lemma in c.lemmas}.values())
    lemma_texts = [lemma.text for lemma in lemmas]
    formulas = lemma_formulas(machine, lemmas)
    deadline = Deadline(_CVC5_SECONDS if time_limit is None else min(time_limit, _CVC5_SECONDS))
    program = lower(machine)

    def is_enough(depth: int) -> bool:
        if deadline.left == 0:
            return False
        solved = solve(certificate(program, Invariant(names, depth, formulas)), deadline)
        if solved.answer is Answer.REFUSED and depth == longest:
            raise Refuted(solved.problem)
        return solved.answer is Answer.VERIFIED

    k = next(filter(is_enough, range(1, longest + 1)), longest)
    return Written(text_of(certificate(program, Invariant(names, k, formulas), lemma_texts)), names, k, len(lemmas))


def _with_no_fault(machine: Machine, proof: Proof, time_limit: float | None) -> dict[str, Claimed] | None:
    """The inductive proofs by name, with those of the built-in properties that were not selected."""
    answers = {c.verdict.name: c for c in proof.claimed if c.k is not None}
    needed = {*NO_FAULT, *answers, *(name for c in answers.values() for name in c.helped_by)}
    is_faulty = any(c.verdict.name in NO_FAULT and c.verdict.outcome is Outcome.VIOLATED for c in proof.claimed)
    if needed != answers.keys() and not is_faulty:
        further = prove(machine, properties=sorted(needed), time_limit=time_limit)
        answers |= {c.verdict.name: c for c in further.claimed if c.k is not None and c.verdict.name not in answers}
    return answers if answers.keys() >= needed else None


def write_certificate(machine: Machine, proof: Proof, path: Path, time_limit: float | None = None) -> Written | None:
    """Atomically write the certificate of ``proof``, if there is one, to ``path``. Raises FileError on failure."""
    check_outputs((path, OutputKind.CERTIFICATE))
    written = certificate_of(machine, proof, time_limit)
    return None if written is None else store(written, path)


def store(written: Written, path: Path) -> Written:
    """Atomically write a certificate that is within the limits. Raises FileError."""
    if written.lemmas > MAX_LEMMAS:
        raise FileError(f"{path}: the proof has {written.lemmas:,} lemmas; a certificate holds at most {MAX_LEMMAS:,}")
    if len(written.text.encode()) > LARGEST:
        raise FileError(f"{path}: the certificate exceeds {LARGEST // 2**20} MiB; select fewer properties with --only")
    write_text(path, written.text, OutputKind.CERTIFICATE)
    return written


def lemma_formulas(machine: Machine, lemmas: Sequence[Lemma]) -> tuple[SExpr | OfAll, ...]:
    """The ``lemmas`` as formulas over state 0 of a certificate."""
    # Lemmas come from another lowering, with other node numbers, so they cannot use shared names.
    cells = CellNames(machine)
    terms = Terms(cells, 0)
    found: list[SExpr | OfAll] = []
    for lemma in lemmas:
        each = [terms.of(node) for node in lemma.clauses[0]]
        body: SExpr = each[0] if len(each) == 1 else ("or", *each)
        if lemma.schema is None:
            found.append(body)
            continue
        printer, schema = GroundPrinter(machine, lemma.schema.names), lemma.schema
        names = {cells.cell(n, 0): symbol(printer.cell(n)) for n in schema.cells if cells.cells[n].indices}
        names |= {cells.cell(n, 0): cells.cell(n, 0) for n in schema.cells if not cells.cells[n].indices}
        parameters = tuple((names[cells.cell(n, 0)], cells.sort(n)) for n in schema.cells)
        arguments = tuple(tuple(cells.cell(n, 0) for n in instance) for instance in schema.instances)
        found.append(OfAll(parameters, renamed(body, names), arguments))
    return tuple(found)
