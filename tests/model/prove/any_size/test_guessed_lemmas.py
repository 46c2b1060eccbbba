"""Small schedulers and standard protocols are proved without auxiliary invariants, and their faults are not."""

import inspect

import pytest
import z3

from model.language import Machine, all_, implies
from model.parameters.family.open_family import family_of, open_family
from model.parameters.smt.signature import Signature
from model.parameters.smt.solving import Deadline
from model.prove.any_size import prove_any_size
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.guesses import Guesses
from model.prove.any_size.search.support import Support
from model.prove.any_size.search.weights import Weights
from model.results.verdict import Outcome
from tests.helpers.model import admission
from tests.helpers.model.protocols import PROTOCOLS, Node, with_nodes
from tests.helpers.model.quota_designs import QUOTA_DESIGNS, assume_and_bind, slots

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

OPEN = {design: names.split(",") if names else [] for design, names in (PROTOCOLS | QUOTA_DESIGNS).items()}


def defaults(design) -> dict:
    return {name: parameter.default for name, parameter in inspect.signature(design).parameters.items()}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("design", OPEN)
def test_a_design_is_proved_for_any_size(design) -> None:
    proof = prove_any_size(design, defaults(design), properties=["safe"], any_values=OPEN[design])
    assert proof.outcome is Outcome.HOLDS
    assert all(proof.any_size.sorts.values())


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_proof_with_several_comparisons_needs_no_lucky_models(seed: int) -> None:
    design = assume_and_bind
    z3.set_param("smt.random_seed", seed)
    try:
        proof = prove_any_size(design, defaults(design), properties=["safe"], any_values=OPEN[design])
    finally:
        z3.set_param("smt.random_seed", 0)
    assert proof.outcome is Outcome.HOLDS


@pytest.mark.slow
@pytest.mark.parametrize(("size", "quota"), [(20, 1000), (200, 500)])
def test_fixed_amounts_may_be_large(size: int, quota: int) -> None:
    proof = prove_any_size(slots, defaults(slots) | {"size": size, "quota": quota}, properties=["safe"])
    assert proof.outcome is Outcome.HOLDS


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("swaps_early", [False, True])
def test_the_lemma_of_admission_is_among_the_first_guesses(swaps_early: bool) -> None:
    deadline = Deadline(None)
    parameters = defaults(admission.design) | {"swaps_early": swaps_early}
    family = open_family(admission.design, parameters, ["size", "quota"], deadline)
    read = Translation(Signature(family.machine, deadline, family.open, family.known), ["within_quota"], Weights)
    support = Support(read.keeping_with_all_guards, [*read.candidates, *Guesses(read, []).likely()], deadline)
    assert read.proves("within_quota", support.of("within_quota", read.candidates))


@pytest.mark.parametrize(("spare", "outcome"), [(0, Outcome.HOLDS), (1, Outcome.VIOLATED)])
def test_a_count_is_compared_with_the_size_of_its_sort(spare: int, outcome: Outcome) -> None:
    def barrier(nodes: int) -> Machine:
        m = with_nodes("barrier", nodes + nodes // 6 if spare else nodes)
        arrived = m.set("arrived", Node)

        @m.action
        def arrive(n: Node):
            arrived.add(n)

        @m.always
        def safe():
            return implies(arrived.size() == nodes, all_(arrived.contains(n) for n in Node))

        return m

    assert prove_any_size(barrier, {"nodes": 2}, properties=["safe"], any_values=["nodes"]).outcome is outcome


@pytest.mark.extended(cases=8)
@pytest.mark.parametrize("design", OPEN)
def test_the_logic_alone_refuses_a_fault(design) -> None:
    """In a real proof, the explorer and the random runs would hide an unsound law, because they see the fault first."""
    parameters = defaults(design) | {"faulty": True}
    deadline = Deadline(None)
    family = open_family(design, parameters, OPEN[design], deadline) if OPEN[design] else family_of(design, parameters)
    read = Translation(Signature(family.machine, deadline, family.open, family.known), ["safe"], Weights)
    guesses = Guesses(read, [])
    assert not all(guesses.is_plausible(part) for part in read.candidates if part.claim == "safe")
    for keeping in read.keeping_with_all_guards:
        keeping.termwise = True
    support = Support(read.keeping_with_all_guards, [*read.candidates, *guesses.likely()], deadline)
    assert support.of("safe", read.candidates) is None
