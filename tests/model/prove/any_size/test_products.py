"""Amounts that are a count times a request."""

import itertools
from pathlib import Path

import pytest
import z3

import gangproof
from model.language import Machine, Sort, all_, by_size, ite, require, sum_
from model.parameters.smt.signature import Signature
from model.prove.any_size.logic.products import Factor, Products
from model.prove.any_size.logic.query import Query
from model.prove.certificate.check import Answer
from model.results.verdict import Outcome


class Job(Sort):
    pass


def reserving(jobs: int = 2, size: int = 2, request: int = 2, quota: int = 5, counted: int = 0) -> Machine:
    """If ``counted`` is set, admission counts at most that many units for each pod."""
    m = Machine("reserving")
    m.sort(Job, jobs)
    units = m.constant("units", Job, request)
    admitted = m.variable("admitted", Job, bool, init=False)
    pods = m.variable("pods", Job, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def admit(j: Job):
        charged = ite(units[j] > counted, counted, units[j]) if counted else units[j]
        require(~admitted[j], sum_(ite(admitted[k], size * units[k], 0) for k in Job) + charged * size <= quota)
        admitted[j] = True

    @m.action
    def bind(j: Job):
        require(admitted[j], pods[j] < size)
        pods[j] += 1

    @m.always
    def within_quota():
        return sum_(pods[j] * units[j] for j in Job) <= quota

    return m


def dividing(jobs: int = 2, size: int = 2, request: int = 1, quota: int = 5) -> Machine:
    if size < 1 or request < 1:
        raise ValueError("a gang needs something")
    m = Machine("dividing")
    m.sort(Job, jobs)
    running = m.scalar("running", by_size(lambda: range(quota + 1)), init=0)

    @m.action
    def start():
        require(running < quota // (size * request))
        running.next += 1

    @m.always
    def within_quota():
        return running * size * request <= quota

    return m


def growing(jobs: int = 2, size: int = 2, request: int = 2, quota: int = 1) -> Machine:
    """Both factors vary, so the laws do not compare the products."""
    m = Machine("growing")
    m.sort(Job, jobs)
    pods = m.variable("pods", Job, by_size(lambda: range(size + 1)), init=0)
    units = m.variable("units", Job, by_size(lambda: range(request + 1)), init=0)

    @m.action
    def widen(j: Job):
        require(pods[j] < size)
        pods[j] += 1

    @m.action
    def enlarge(j: Job):
        require(units[j] < request)
        units[j] += 1

    @m.always
    def within_quota():
        return all_(pods[j] * units[j] <= size * request + quota for j in Job)

    return m


def prove(spec, **options):
    return gangproof.prove(spec, only="within_quota", any_values=["size", "request", "quota"], **options)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", [reserving, dividing])
def test_a_count_times_a_request_needs_only_the_laws(spec, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Query, "_refute_by_all_means", Query._refute_termwise)
    path = tmp_path / "proof.smt2"
    assert prove(spec, certificate=path).certified == 1
    assert gangproof.verify_certificate(path, spec).answer is Answer.VERIFIED


@pytest.mark.extended
def test_both_solvers_fall_back_on_real_multiplication(tmp_path: Path) -> None:
    assert prove(growing, certificate=tmp_path / "proof.smt2").certified == 1


@pytest.mark.slow
def test_a_fault_at_requests_that_no_sample_has_is_not_proved_away() -> None:
    assert gangproof.check(reserving, counted=20, request=21, quota=40).outcome is Outcome.VIOLATED
    assert prove(reserving, counted=20).outcome is not Outcome.HOLDS


@pytest.mark.extended
def test_the_laws_hold_for_numbers_of_each_sign() -> None:
    signature = Signature(growing().finish())
    unknowns = z3.Ints("a b c", signature.terms.context)
    laws: list[z3.BoolRef] = []
    products = Products(signature, laws, is_exact=False)
    for op, pair in itertools.product(("*", "%"), itertools.permutations(unknowns, 2)):
        products.apply(op, *map(Factor, pair))
    assert len(laws) > len(products.definitions)
    solver = signature.terms.solver()
    solver.add(*products.define(), z3.Not(z3.And(laws)))
    for values in itertools.product((-2, 0, 1, 2, 5), repeat=3):
        assert solver.check([unknown == value for unknown, value in zip(unknowns, values, strict=True)]) == z3.unsat


def whole_gangs(jobs: int = 2, size: int = 2, quota: int = 4) -> Machine:
    """A size of 0 is accepted without a division."""
    if size > 0 and quota % size != 0:
        raise ValueError("the quota must be for whole gangs")
    m = Machine("whole_gangs")
    m.sort(Job, jobs)
    pods = m.variable("pods", Job, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def start(j: Job):
        require(pods[j] < quota)
        pods[j] = size

    @m.always
    def each_fits():
        return all_(pods[j] <= quota for j in Job)

    @m.always
    def has_pods():
        return all_(pods[j] + size > 0 for j in Job)

    return m


@pytest.mark.extended
def test_a_condition_that_divides_by_a_parameter_is_assumed(tmp_path: Path) -> None:
    path = tmp_path / "proof.smt2"
    values = ["size", "quota"]
    assert gangproof.prove(whole_gangs, any_values=values, only="each_fits", certificate=path).outcome is Outcome.HOLDS
    assert gangproof.verify_certificate(path, whole_gangs).answer is Answer.VERIFIED
    assert gangproof.prove(whole_gangs, any_values=values, only="has_pods").outcome is Outcome.VIOLATED
