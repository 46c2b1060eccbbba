"""Whatever the search hands over, the trusted part of the prover decides alone."""

import ast

import pytest

from model.language import Quantified, Read
from model.language.terms.walking import free_symbols
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import ZERO, Candidate, freshened, name_of, plus, replaced, same
from model.prove.any_size.logic.translation import Translation
from tests.helpers.model.quota_specs import PROPERTIES, Job, QuotaSpec
from tests.helpers.paths import ROOT


@pytest.mark.parametrize("folder", ["prove/any_size/logic", "parameters/family", "parameters/smt"])
def test_trusted_code_imports_nothing_that_guesses(folder: str) -> None:
    imported = set()
    for file in (ROOT / "model" / folder).glob("*.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.Import | ast.ImportFrom):
                imported |= {f"{getattr(node, 'module', '')}.{alias.name}" for alias in node.names}
    assert imported
    assert not [name for name in imported if {"search", "prover"} & set(name.split("."))]


def translated(loop: str = "none", guards_loop: bool = False) -> Translation:
    spec = QuotaSpec(False, "counter", "never", loop, guards_loop, amount=1, selected=())
    return Translation(Signature(spec.function()(quota=6).finish()), PROPERTIES)


def parts(read: Translation, *claims: str) -> list[Candidate]:
    return [part for part in read.candidates if part.claim in claims]


def test_an_invariant_must_be_inductive_and_contain_the_claim() -> None:
    read = translated()
    assert read.proves("within_quota", parts(read, "within_quota", "counter_is_exact"))
    assert not read.proves("within_quota", parts(read, "within_quota"))
    assert not read.proves("within_quota", parts(read, "counter_is_exact"))
    assert not read.proves("a_property_that_was_not_translated", [])


def test_a_lemma_cannot_hide_what_it_reads() -> None:
    read = translated()
    _, counter = read.signature.machine.variables
    assert not read.is_inductive([Candidate((), same(Read(counter, ()), ZERO), reads=frozenset())])


@pytest.mark.parametrize("guards_loop", [False, True])
def test_the_sum_of_a_loop_does_not_capture_the_written_cell(guards_loop: bool) -> None:
    """In ``held[k] -= 1; held[j] += 1``, the two writes would seem to cancel."""
    read = translated("gather", guards_loop)
    update = read.signature.machine.actions[-1].updates[0]
    never_negative = Candidate(update.binders, Read(update.variable, update.indices) >= 0)
    assert read.is_inductive([never_negative]) == guards_loop


def test_a_lemma_does_not_capture_the_argument_of_a_step() -> None:
    read = translated()
    held, _ = read.signature.machine.variables
    take = read.steps[1]
    total = Quantified("sum", take.symbols, Read(held, take.symbols))
    assert name_of(take.after(total)).text == name_of(take.after(freshened(total))).text


def test_substitution_respects_quantifiers() -> None:
    held, _ = translated().signature.machine.variables
    j, k = Job("j"), Job("k")
    total = Quantified("sum", (k,), plus(Read(held, (j,)), Read(held, (k,))))
    assert [symbol.uid for symbol in free_symbols(replaced(total, {j.uid: k}))] == [k.uid]
    assert name_of(replaced(total, {k.uid: j})).text == name_of(total).text
