"""Wide random machines go through every route. A failing machine prints as a spec."""

import gc
from collections import Counter

import pytest
from hypothesis import Phase, given, seed, settings

from tests.helpers.model.few_examples import a_few
from tests.helpers.model.peers import missing_for_spin, missing_for_tlc
from tests.helpers.model.routes import OWN_ROUTES, Routes, machines_for_routes
from tests.model.export.test_peers import needs

pytestmark = pytest.mark.no_cover


def answers_of(routes, count, folder, *, is_seeded):
    answers = Counter()
    # A collection of what earlier tests have left would count against a prover's budget.
    gc.collect()
    gc.freeze()

    @settings(a_few(count), phases=[Phase.generate], derandomize=False)
    @given(machines_for_routes())
    def send(machine):
        taken = Routes(machine, folder, answers)
        for route in routes:
            route(taken)

    (seed(0)(send) if is_seeded else send)()
    return answers


@pytest.mark.extended
@pytest.mark.parametrize(
    "count",
    [20, pytest.param(60, marks=pytest.mark.slow), pytest.param(1000, marks=[pytest.mark.slow, pytest.mark.subset(0)])],
)
def test_the_explorer_the_provers_and_certificates(count, tmp_path):
    answers = answers_of(OWN_ROUTES, count, tmp_path, is_seeded=count < 100)
    assert answers["certificate verified"] > count // 2
    assert answers["induction violated"]
    assert answers["any size holds"]


@pytest.mark.peers
@pytest.mark.parametrize("count", [8, pytest.param(200, marks=pytest.mark.slow)])
@pytest.mark.subset(0)
def test_spin_and_tlc(count, tmp_path):
    needs(missing_for_spin() or missing_for_tlc())
    answers = answers_of([Routes.spin, Routes.tlc], count, tmp_path, is_seeded=count < 100)
    assert answers == {"spin": count, "tlc": count}
