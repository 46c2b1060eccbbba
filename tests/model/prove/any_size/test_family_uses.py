"""What a spec function may do with its sizes, and what makes some sizes unknown."""

import enum
import inspect
import itertools
import operator
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import gangproof
from model.language import Machine, Sort, all_, by_size, require, share
from model.language.terms.sizes import Record, Size
from model.parameters.family.open_family import family_of
from model.parameters.family.sizes import Family
from model.parameters.smt.terms import Unreadable
from model.prove.any_size import prove_any_size
from model.results.verdict import Outcome
from specs._support.parameters import check_product, check_size
from specs.gang import gang
from specs.kubernetes.slice import kubernetes_slice
from specs.volcano.slice import volcano_slice
from specs.yunikorn.slice import yunikorn_slice
from tests.helpers.model.families import at_size

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


class Job(Sort):
    """A job."""


class Slot(Sort):
    """A slot."""


class Odd(enum.Enum):
    """An enum with a size among its values."""

    FOUR = 4
    OTHER = 0

    @classmethod
    def _missing_(cls, value: object) -> Odd:
        return cls.OTHER


def spec(jobs: Any, slots: Any, most: int = 1) -> Machine:
    """Jobs that count to ``most``."""
    m = Machine("spec")
    m.sort(Job, jobs)
    m.sort(Slot, slots)
    x = m.variable("x", Job, range(4), init=0)

    @m.action
    def up(j: Job) -> None:
        require(x[j] < most)
        x[j] += 1

    @m.always
    def low() -> Any:
        return all_(x[j] <= 1 for j in Job)

    return m


def family(most: Callable[[Any], int], given: int = 2) -> Family:
    """The family of `spec` whose ``most`` depends on how many jobs there are."""

    def build(jobs: int = given, slots: int = 2) -> Machine:
        return spec(jobs, slots, most(jobs))

    return family_of(build, {"jobs": given, "slots": 2})


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("odd", [4, 6, 7, 40, 99])
def test_a_spec_that_is_another_one_at_a_size_it_compares_with_is_refused(odd: int) -> None:
    """It is one machine at all sizes that are tried without looking, and another at ``odd`` jobs."""

    def build(jobs: int = 2, slots: int = 2) -> Machine:
        return spec(jobs, slots, 1 if jobs != odd else 2)

    proof = prove_any_size(build, {"jobs": 2, "slots": 2}, samples=1000)
    assert proof["values_in_range"].verdict.outcome is Outcome.UNKNOWN
    assert f"the spec differs at jobs={odd}" in proof["values_in_range"].verdict.how
    assert proof["low"].verdict.outcome is Outcome.VIOLATED


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    "compare", [operator.lt, operator.le, operator.gt, operator.ge, operator.eq, operator.ne], ids=lambda f: f.__name__
)
def test_every_comparison_is_tried_on_both_sides(compare: Callable[[Any, int], bool]) -> None:
    with pytest.raises(Unreadable, match=r"differs at jobs=(6|7|8)"):
        family(lambda jobs: 1 + compare(jobs, 7) if compare(2, 7) is False else 2 - compare(jobs, 7))
    with pytest.raises(Unreadable, match=r"differs at jobs=(6|7|8)"):
        family(lambda jobs: 1 + compare(7, jobs) if compare(7, 2) is False else 2 - compare(7, jobs))


def test_a_comparison_behind_another_is_found() -> None:
    with pytest.raises(Unreadable, match="differs at jobs=23"):
        family(lambda jobs: 2 if jobs > 20 and jobs == 23 else 1)


def test_sizes_that_are_compared_for_nothing_are_of_the_family() -> None:
    found = family(lambda jobs: 1 + 0 * (jobs > 6))
    assert found.sizes == {"jobs": ("Job",), "slots": ("Slot",)}


def test_a_condition_is_a_comparison_with_nothing() -> None:
    assert family(lambda jobs: 1 if jobs else 2).machine.name == "spec"


ARITHMETIC: dict[str, Callable[[Any], Any]] = {
    "addition": lambda n: n + 1,
    "reflected": lambda n: 7 - n,
    "remainder": lambda n: n % 50,
    "halves": lambda n: n // 2,
    "negative": lambda n: -n,
    "sum": lambda n: sum([n]),
}


@pytest.mark.parametrize("use", ARITHMETIC)
def test_arithmetic_on_a_size_is_followed_to_the_size_at_which_the_spec_differs(use: str) -> None:
    compute = ARITHMETIC[use]
    with pytest.raises(Unreadable, match="differs at jobs=40"):
        family(lambda jobs: 2 if compute(jobs) == compute(40) else 1)


def test_a_size_may_be_a_number_of_the_spec(tmp_path: Path) -> None:
    def build(jobs: int = 2, spare: int = 0) -> Machine:
        m = Machine("counted")
        m.sort(Job, jobs)
        used = m.scalar("used", by_size(lambda: range(jobs + 3)), init=0)

        @m.action
        def take() -> None:
            require(used < jobs + spare)
            used.next += 1

        @m.always
        def within_jobs() -> Any:
            return used <= jobs

        return m

    certificate = tmp_path / "counted.smt2"
    assert gangproof.prove(build, any_size=True, only="within_jobs", certificate=certificate).outcome is Outcome.HOLDS
    assert gangproof.verify_certificate(certificate, build).exit_status == 0
    assert gangproof.prove(build, any_size=True, only="within_jobs", spare=1).outcome is Outcome.VIOLATED


USES: dict[str, Callable[[Any], Any]] = {
    "divmod": lambda n: divmod(n, 3),
    "repeated": lambda n: [0] * n,
    "range": lambda n: range(n),
    "islice": lambda n: list(itertools.islice(itertools.count(), n)),
    "slice": lambda n: (1, 2, 3)[:n],
    "index": lambda n: list(range(9))[n],
    "dict": lambda n: {4: 1}.get(n, 2),
    "set": lambda n: n in {4, 5},
    "enum": lambda n: Odd(n),
    "int": lambda n: int(n),
    "float": lambda n: float(n),
    "operator.index": lambda n: operator.index(n),
    "f-string": lambda n: f"{n}" == "4",
    "f-string with a format": lambda n: f"{n:03}" == "004",
    "str": lambda n: str(n),
    "repr": lambda n: f"{n!r}",
    "percent": lambda n: "%d" % n,  # noqa: UP031 - another way into a text
    "round": lambda n: round(n),
    "bits": lambda n: n.bit_length(),
    "real": lambda n: n.real,
    "another size": lambda n: n == Size("slots", 2, Record()),
    "a fraction": lambda n: n < 2.5,
}


@pytest.mark.parametrize("use", USES)
def test_any_other_use_is_unknown_with_its_line(use: str) -> None:
    """None of them makes another machine at sizes that are tried."""

    def most(jobs: Any) -> int:
        USES[use](jobs)
        return 1

    with pytest.raises(Unreadable, match=r"^jobs (is|becomes) .* at .*test_family_uses\.py:\d+"):
        family(most)


ASKED: dict[str, Callable[[Machine], Any]] = {
    "size": lambda m: m.sorts[Job].size,
    "names": lambda m: len(m.sorts[Job].names),
    "last name": lambda m: m.sorts[Job].names[-1],
    "each name": lambda m: [*m.sorts[Job].names],
    "values": lambda m: m.values(Job),
    "cells": lambda m: len(m.cells()),
}


@pytest.mark.parametrize("asked", ASKED)
def test_reading_a_size_from_the_machine_is_unknown(asked: str) -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        m = spec(jobs, slots)
        ASKED[asked](m)
        return m

    with pytest.raises(Unreadable, match=r"^jobs is read from the machine at .*test_family_uses\.py:\d+"):
        family_of(build, {"jobs": 2, "slots": 2})


def test_sizes_that_are_compared_with_each_other_are_tried_both_ways() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        return spec(jobs, slots, 2 if jobs > slots + 30 else 1)

    with pytest.raises(Unreadable, match="the spec differs at"):
        family_of(build, {"jobs": 2, "slots": 2})


def test_other_parameters_may_be_used_in_any_way() -> None:
    def build(jobs: int = 2, slots: int = 2, most: int = 1) -> Machine:
        return spec(jobs, slots, len(range(most)) + most // 3)

    assert family_of(build, {"jobs": 2, "slots": 2, "most": 1}).sizes == {"jobs": ("Job",), "slots": ("Slot",)}


def test_checks_of_sizes_are_passed() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        check_size("jobs", jobs, most=50)
        check_product({"jobs": jobs, "slots": slots}, 100)
        if jobs > 60:
            raise ValueError(f"at most 60 jobs, found {jobs}")
        return spec(jobs, slots)

    assert family_of(build, {"jobs": 2, "slots": 2}).fewer == ()


def test_a_check_that_fails_and_is_caught_is_unknown() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        try:
            check_size("jobs", jobs, most=50)
        except ValueError:
            return spec(jobs, slots, 2)
        return spec(jobs, slots)

    with pytest.raises(Unreadable, match=r"^jobs is"):
        family_of(build, {"jobs": 2, "slots": 2})


def test_a_spec_that_differs_at_a_size_too_large_to_build_is_unknown() -> None:
    with pytest.raises(Unreadable, match=r"differs at jobs=700 .* at .*test_family_uses\.py:\d+"):
        family(lambda jobs: 2 if jobs == 700 else 1)


def test_a_spec_that_takes_only_integers_is_a_family() -> None:
    def most(jobs: int) -> int:
        if not isinstance(jobs, int):
            raise ValueError("jobs is an integer")
        return 1

    assert "jobs" in family(most).sizes


def test_a_share_is_not_simplified_for_the_values_of_by_size() -> None:
    """The total is 0 only beyond 12 jobs, and a share of it is then another formula."""

    def build(jobs: int = 2, slots: int = 2) -> Machine:
        m = spec(jobs, slots)
        x, total = m.variables[0], m.constant("total", Job, by_size(lambda: 12 // jobs))

        @m.action
        def take(j: Job) -> None:
            require(share(x[j], total[j]) < 1)
            x[j] += 1

        return m

    with pytest.raises(Unreadable, match=r"a value of by_size.* at .*test_family_uses\.py:\d+"):
        family_of(build, {"jobs": 2, "slots": 2})


def test_an_error_at_one_size_does_not_hide_the_rest_of_its_region() -> None:
    """It is an error from 6 to 9 jobs, and another spec from 10."""

    def build(jobs: int = 2, slots: int = 2) -> Machine:
        if jobs <= 5:
            return spec(jobs, slots)
        m = spec(jobs, slots, most=2)
        m.scalar("spare", by_size(lambda: range(jobs + 1)), init=10)
        return m

    with pytest.raises(Unreadable, match=r"the spec differs|initial value 10"):
        family_of(build, {"jobs": 2, "slots": 2})


def test_an_error_on_a_path_that_other_sizes_complete_hides_nothing() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        if jobs > 80 or slots > 80:
            raise ValueError("too many")
        m = spec(jobs, slots)
        m.variable("first", (Job, Slot), bool, init=False)
        m.variable("second", (Job, Slot), bool, init=False)  # too many cells at 79 jobs and slots
        return m

    assert family_of(build, {"jobs": 2, "slots": 2}).sizes == {"jobs": ("Job",), "slots": ("Slot",)}


def test_a_machine_that_is_resized_is_a_family() -> None:
    """The random machines of other tests are."""
    assert family_of(at_size(spec(2, 2)), {"size": 2}).sizes == {"size": ("Job", "Slot")}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("build", [gang, kubernetes_slice, volcano_slice, yunikorn_slice])
def test_shipped_specs_are_families(build: Callable[..., Machine]) -> None:
    defaults = {n: p.default for n, p in inspect.signature(build).parameters.items()}
    assert family_of(build, defaults).fewer == ()
