"""A choice from a list of integers has one instance for each option, however far apart they are."""

from collections import Counter

import pytest

import gangproof
from model.explore import Exploration
from model.export.promela import promela
from model.export.tla import tla
from model.language import Machine, Sort, all_, by_size, choose, implies, require
from model.results.verdict import Outcome
from model.semantics import Semantics
from tests.helpers.model.routes import Routes


class Job(Sort):
    pass


def requests(amounts=(250, 500, 1000), limit=1000) -> Machine:
    m = Machine("requests")
    m.sort(Job, 2)
    cpu = m.variable("cpu", Job, range(max(amounts) + 1), init=0)
    last = m.element("last", Job, init=None)

    @m.action
    def submit(j: Job) -> None:
        amount = choose(amounts, "amount")
        require(is_new=cpu[j] == 0)
        cpu[j] = amount
        last.next = j

    @m.action
    def resize() -> None:
        require(~last.is_none())
        cpu[last] = choose(amounts, "amount")

    @m.always
    def is_within_limit():
        return all_(cpu[j] <= limit for j in Job)

    @m.always
    def new_jobs_can_be_submitted():
        return all_(implies(cpu[j] == 0, m.enabled(submit, j)) for j in Job)

    return m


@pytest.mark.parametrize("amounts", [(250, 500, 1000), (1, 10**9, 1000)])
def test_only_the_options_are_instances(amounts):
    machine = requests(amounts, limit=max(amounts))
    assert len(Semantics(machine).instances) == 2 * 3 + 3
    found = Exploration(machine)
    assert (found.verdict.outcome, len(found.states)) == (Outcome.HOLDS, 1 + 2 * 3 + 2 * 9)
    assert len(promela(machine).text) + len(tla(machine).text) < 20_000


@pytest.mark.extended
@pytest.mark.parametrize("limit", [999, 1000])
def test_every_route_agrees(limit, tmp_path):
    answers = Counter()
    routes = Routes(requests(limit=limit), tmp_path, answers, seconds=5)
    for route in (Routes.explorer, Routes.induction, Routes.certificate):
        route(routes)
    assert bool(answers["induction violated"]) == (limit == 999)


def sized(size: int = 3) -> Machine:
    m = Machine("sized")
    held = m.scalar("held", by_size(lambda: range(size + 2)), init=0)

    @m.action
    def resize() -> None:
        held.next = choose([1, size])

    @m.always
    def is_an_option():
        return (held <= 1) | (held == size)

    return m


@pytest.mark.extended
def test_a_proof_says_why_an_option_stays_fixed():
    proof = gangproof.prove(sized, any_values=True)
    assert proof.outcome is Outcome.HOLDS
    assert "size is in the list of a choose()" in " ".join(str(proof).split())
