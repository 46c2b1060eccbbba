"""cvc5 confirms a right outline, and no outline of a false claim."""

from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

import gangproof
from model.parameters.family.building import for_proofs
from model.parameters.family.open_family import open_family
from model.parameters.smt.solving import Deadline
from model.prove.any_size.certificate.check import _BUDGETS, Checks
from model.prove.any_size.certificate.file import read_outline
from model.prove.any_size.certificate.formulas import Inexpressible
from model.prove.any_size.certificate.notation import Notation
from model.prove.certificate.check import Answer
from model.prove.certificate.read import read_certificate
from model.results.argument import RankTerm
from tests.helpers.model.stuck_specs import CLAIMS, DEADLOCK_FREE, DEFAULTS, ENDS, FAULTS, action, spec_with
from tests.helpers.samples import IS_FULL

pytestmark = pytest.mark.extended

OPEN = ("size", "quota")


@pytest.fixture(scope="module")
def path(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("certificate") / "right.smt2"
    proof = gangproof.prove(spec_with(), only=CLAIMS, any_values=OPEN, samples=1_000, certificate=file)
    assert proof.certified == len(CLAIMS), proof.not_certified
    return file


def outline_for(path: Path, claim: str, /, **changes: str):
    """The family of a changed design, and the right design's outline of one claim."""
    family = open_family(for_proofs(spec_with(**changes)), DEFAULTS, OPEN, Deadline(None))
    outline = read_outline(read_certificate(path), family)
    return family, replace(outline, claims={claim: outline.claims[claim]})


def failed_check(family, outline) -> str | None:
    """A failure exhausts every budget, so only a full run has the large one. The right design does not need it."""
    with mock.patch(f"{Checks.__module__}._BUDGETS", _BUDGETS if IS_FULL else _BUDGETS[:1]):
        return Checks(family, outline, Deadline(None)).solve().problem


def test_the_right_design_is_verified(path: Path) -> None:
    checked = gangproof.verify_certificate(path, spec_with())
    assert (checked.answer, checked.liveness) == (Answer.VERIFIED, (ENDS,))
    assert [failed_check(*outline_for(path, claim)) for claim in CLAIMS] == [None, None]


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("fault", FAULTS)
def test_its_lemmas_do_not_prove_a_faulty_design(path: Path, fault: str) -> None:
    claim, changes = FAULTS[fault]
    assert failed_check(*outline_for(path, claim, **changes))
    assert gangproof.verify_certificate(path, spec_with(**changes)).answer is Answer.REFUSED


@pytest.mark.parametrize(
    ("changes", "check"),
    [
        ({"fairness": "[m.progress(but=[finish])]"}, "stage"),
        ({"kind": "eventually", "claim": "phase[j] == DONE"}, "holds at the start"),
        ({"claim": "phase[j] == NEW, phase[j] == DONE"}, "the trigger implies"),
        ({"extra": action("retried[j]", "retried[j] = False")}, "other lowers"),
        ({"extra": action("need[j] > 40", "retried[j] = True\n        retried[choose(Job)] = False")}, "one_write"),
        ({"pods": "range(40)"}, "the upper end of pods"),
    ],
)
def test_each_part_of_the_reduction_is_checked(path: Path, changes: dict[str, str], check: str) -> None:
    assert check in failed_check(*outline_for(path, ENDS, **changes))


def test_a_step_that_changes_nothing_is_no_progress(path: Path) -> None:
    family, outline = outline_for(path, ENDS, **FAULTS["binds_nothing"][1])
    argument = outline.claims[ENDS]
    idling = replace(argument, rank=replace(argument.rank, idle=frozenset(["bind"])))
    assert "stage" in failed_check(family, replace(outline, claims={ENDS: idling}))


def test_a_rank_cannot_fall_below_zero(path: Path) -> None:
    family, outline = outline_for(path, ENDS)
    argument = outline.claims[ENDS]
    negative = replace(argument.rank.levels[0][0], weight=-1)
    falling = replace(argument, rank=replace(argument.rank, levels=((negative,),)))
    assert "no negative term" in failed_check(family, replace(outline, claims={ENDS: falling}))


def test_no_level_of_a_rank_may_rise_before_the_one_that_falls(path: Path) -> None:
    family, outline = outline_for(path, ENDS)
    argument = outline.claims[ENDS]
    (pods,) = (variable for variable in family.machine.variables if variable.name == "pods")
    job = pods.sorts[0]("j")
    rising = (RankTerm(1, (job,), pods[job]),)

    def failure_with(*levels: tuple[RankTerm, ...]) -> str | None:
        changed = replace(argument, rank=replace(argument.rank, levels=levels))
        return failed_check(family, replace(outline, claims={ENDS: changed}))

    assert failure_with(*argument.rank.levels, rising) is None
    assert "bind lowers" in failure_with(rising, *argument.rank.levels)


def test_the_last_stage_cannot_be_left_out(path: Path) -> None:
    family, outline = outline_for(path, DEADLOCK_FREE, terminal="all_(phase[j] == DONE for j in Job)")
    argument = outline.claims[DEADLOCK_FREE]
    shorter = replace(argument, stages=argument.stages[:1])
    assert "stage" in failed_check(family, replace(outline, claims={DEADLOCK_FREE: shorter}))


def test_a_lemma_is_not_assumed_at_the_start(path: Path) -> None:
    family, outline = outline_for(path, DEADLOCK_FREE)
    lemma = Notation(family).parse("all(size[j] <= quota for j in Job)")
    assert "lemma 1 holds at the start" in failed_check(family, replace(outline, lemmas=(lemma,)))


def test_an_unknown_end_is_not_claimed(path: Path) -> None:
    family, outline = outline_for(path, DEADLOCK_FREE, pods="by_size(lambda: range(len(str(quota)) + 1))")
    with pytest.raises(Inexpressible, match="end of the range of pods"):
        failed_check(family, replace(outline, claims={"values_in_range": outline.claims[DEADLOCK_FREE]}))


def test_progress_needs_every_action_at_every_size(path: Path) -> None:
    family, outline = outline_for(path, DEADLOCK_FREE)
    with pytest.raises(Inexpressible, match="fewer actions"):
        failed_check(replace(family, fewer=("jobs=1",)), outline)
