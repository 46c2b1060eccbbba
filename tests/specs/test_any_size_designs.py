"""The designs, and users' variations of them, have proofs for any size. The first tutorial proves an edited copy."""

import importlib
from typing import Any

import pytest

import gangproof
from model.language import Machine, count_
from model.results.verdict import Outcome
from specs.yunikorn.design import design

pytestmark = [pytest.mark.slow, pytest.mark.no_cover]

INVARIANTS = ("no_partial_gang_runs", "quota_never_exceeded", "node_capacity")

PROVED = {
    "yunikorn": ((*INVARIANTS, "gangs_start_whole"), {"apps", "nodes"}),
    "kubernetes": (("decision_is_atomic", "gangs_run_and_leave_whole", "node_capacity"), {"groups", "nodes"}),
    "volcano": (("no_partial_gang_is_bound", "cluster_capacity"), {"namespaces", "jobs"}),
    "ray": (("queued_within_maximum", "maximum_is_enforced"), {"instances"}),
}


def assert_proved(spec: Any, properties: tuple[str, ...], sizes: set[str], **parameters: Any) -> None:
    proof = gangproof.prove(spec, any_size=True, only=properties, **parameters)
    assert [verdict.how for verdict in proof.properties if verdict.outcome is not Outcome.HOLDS] == []
    assert proof.any_size is not None
    assert {name for names in proof.any_size.sorts.values() for name in names} == sizes


@pytest.mark.parametrize("name", PROVED)
def test_a_design_keeps_its_gangs_and_limits(name: str) -> None:
    assert_proved(importlib.import_module(f"specs.{name}.design").design, *PROVED[name])


OPEN = {
    "yunikorn": ("apps,nodes,quota,size,capacity", (*INVARIANTS, "deadlock_free", "every_accepted_application_ends")),
    "kubernetes": ("groups,nodes,pods,min_count,capacity", PROVED["kubernetes"][0]),
    "predicate_cache": ("jobs,room", ("no_partial_gang_is_bound", "node_capacity")),
    "ray": ("instances,max_workers,min_workers,jobs", ("queued_within_maximum",)),
    "volcano": ("namespaces,jobs,capacity", PROVED["volcano"][0]),
}


@pytest.mark.parametrize("name", OPEN)
def test_a_design_keeps_them_for_every_value(name: str) -> None:
    names, properties = OPEN[name]
    proof = gangproof.prove(name, any_values=True)
    assert [verdict.how for verdict in proof.properties if verdict.outcome is not Outcome.HOLDS] == []
    assert tuple(verdict.name for verdict in proof.main_verdicts) == properties
    assert proof.refinement is None
    assert proof.any_size.open_parameters >= set(names.split(","))
    assert (proof.unreached.not_seen_to_fire, proof.unreached.without_case) == ((), ())


def test_a_variation_is_proved_with_a_size_for_each_gang_and_a_capacity_for_each_node() -> None:
    def daemons(**sizes: Any) -> Machine:
        new = gangproof.vary("yunikorn", **sizes)
        s = new.state
        new.replace_helper("has_room", lambda n: s.used(n) + 1 < s.capacity[n])
        return new.add_guard("submit", lambda a: 2 * s.size[a] <= s.quota + 2)

    proof = gangproof.prove(daemons, any_values="quota,size,capacity", only=INVARIANTS, capacity=3)
    assert proof.outcome is Outcome.HOLDS
    assert [value.each for value in proof.any_size.values] == [None, "App", "Node"]


def test_a_variation_in_which_four_placeholders_are_enough_is_violated() -> None:
    def hasty(**sizes: Any) -> Machine:
        new = gangproof.vary(design(**sizes))
        return new.replace_guard("replace", "is_reserved", lambda old, a: old | (new.state.allocated(a) >= 4))

    proof = gangproof.prove(hasty, any_values="quota,size,capacity", only=["no_partial_gang_runs"])
    assert proof.outcome is Outcome.VIOLATED


def test_gangs_of_unequal_sizes_are_proved_for_any_number_of_nodes() -> None:
    assert_proved(design, INVARIANTS, {"nodes"}, size=(2, 3))


def test_a_variation_of_the_bundled_name_is_proved() -> None:
    def daemons(**sizes: Any) -> Machine:
        new = gangproof.vary("yunikorn", **sizes)
        s = new.state
        new.replace_helper("has_room", lambda n: s.used(n) + 1 < s.capacity[n])
        return new.drop_guard("placeholder_timeout", "timer_is_slow")

    assert_proved(daemons, INVARIANTS, {"apps", "nodes"}, capacity=3, quota=3)


def test_a_node_that_is_not_checked_from_a_capacity_of_forty_is_found() -> None:
    def unchecked(**sizes: Any) -> Machine:
        new = gangproof.vary(design(**sizes))
        return new.replace_helper("has_room", lambda n, old: old(n) | (new.state.capacity[n] >= 40))

    proof = gangproof.prove(unchecked, any_values=["quota", "size", "capacity"], only=["node_capacity"])
    assert proof.outcome is Outcome.VIOLATED
    assert proof["node_capacity"].found_by.parameters["capacity"] == 40


def test_a_variation_that_fails_only_with_four_nodes_is_violated() -> None:
    def hasty(**sizes: Any) -> Machine:
        new = gangproof.vary(design(**sizes))
        s = new.state
        return new.replace_guard(
            "replace", "is_reserved", lambda old: old | (count_(s.has_room(n) for n in s.Node) > 3)
        )

    name = "no_partial_gang_runs"
    assert gangproof.check(hasty, apps=1, nodes=4)[name].outcome is Outcome.VIOLATED
    proof = gangproof.prove(hasty, any_size=True, only=[name])
    assert proof.outcome is Outcome.VIOLATED
    assert proof[name].found_by.parameters["nodes"] >= 4
