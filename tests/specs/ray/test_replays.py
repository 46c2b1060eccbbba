"""The reference autoscaler replays every short run of both editions, apart from the declared excuses."""

from typing import Any

import pytest

from model.language import Machine
from reference.schedulers.ray.instance_manager import step, stuck, subscribers, sync
from specs._support.loading import build_spec
from specs._support.walking import Divergence
from specs.ray import Edition, Timers
from specs.ray.mutants import MUTANTS
from tests.helpers.specs.replayers.ray import RayReplayer
from tests.helpers.specs.replayers.replaying import Replayed, replay

pytestmark = pytest.mark.extended

BOTH = [Edition.CURRENT, Edition.DESIGN]


def replayed(machine: Machine, depth: int) -> Replayed:
    return replay(machine, RayReplayer(machine), depth)


@pytest.mark.parametrize("edition", BOTH)
def test_all_runs_up_to_eight_steps_are_replayed_without_an_excuse(edition: Edition) -> None:
    done = replayed(build_spec("ray", {"edition": edition, "request_resources": 1}), 8)
    assert not done.excused
    assert not done.never_made
    assert {"queue_instance", "launch", "request_resources"} < set(done.made)


@pytest.mark.parametrize("edition", BOTH)
def test_all_runs_through_two_loops_are_replayed(edition: Edition) -> None:
    done = replayed(build_spec("ray", {"edition": edition}), 20)
    assert done.excused == {"no_row": 4, "oldest_launch": 4}
    assert not done.never_made
    assert done.pairs > 200


TWO = {"types": 2, "max_workers": 1}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("edition", BOTH)
def test_loops_of_two_worker_groups_that_an_error_ends_are_replayed(edition: Edition) -> None:
    done = replayed(build_spec("ray", {"edition": edition, "errors": True, **TWO}), 10)
    assert set(done.excused) == {"whole_updates"}
    assert done.made["abort_loop"] > 5 * done.excused["whole_updates"]


FREE = {"timers": Timers.FREE, "kuberay": True, "late_start": True}
ORDER = {"oldest_launch", "older_first"}
REQUESTS = {"no_row", "unheard_error", "oldest_request"}
SCOPES: dict[str, tuple[dict[str, Any], int, set[str]]] = {
    "plain": ({}, 34, ORDER | REQUESTS | {"packing"}),
    "free": (FREE, 26, ORDER | REQUESTS | {"at_once"}),
    "needs": ({"request_resources": 1, "min_workers": 1}, 26, ORDER | REQUESTS),
    "drains": ({"drains": True, "vanish": False}, 28, ORDER | REQUESTS | {"ends_early"}),
    "reconfigure": (
        {"reconfigure": True},
        24,
        {"no_row", "oldest_launch", "oldest_request", "over_maximum", "ends_early"},
    ),
    "errors": ({"errors": True}, 23, ORDER | REQUESTS | {"whole_updates", "errors_lost"}),
    "two groups": (TWO, 28, {"no_row", "older_first"}),
    "two of each": (TWO | {"instances": 4, "max_workers": 2}, 21, ORDER | {"one_group_first"}),
}
"""Machine, depth, and what has to be excused there."""
SEED_ONLY = {
    "two groups": {"last_error_only"},
    "two of each": {"last_error_only"},
}
"""What 2.48 needs beside that."""
NEVER = {
    ("free", Edition.DESIGN): {"termination_timed_out"},
    ("drains", Edition.CURRENT): {"ray_stopping"},
    ("drains", Edition.DESIGN): {"ray_stopping"},
    ("reconfigure", Edition.CURRENT): {"drain_unstarted"},
    ("reconfigure", Edition.DESIGN): {"drain_unstarted", "cancel_queued"},
}
"""In free, of a row that has only now come to that state. Else steps that the table does not have: the program ends its
loop where they would come; findings/ has those of today."""


def test_each_excuse_is_needed_somewhere() -> None:
    needed = set().union(*(excused for _, _, excused in SCOPES.values()), *SEED_ONLY.values())
    assert needed == set(RayReplayer.excuses)


@pytest.mark.slow
def test_requests_for_several_instances_are_replayed() -> None:
    done = replayed(build_spec("ray", {"upscaling_speed": 2, "kuberay": True}), 24)
    assert set(done.excused) == REQUESTS | {"older_first"}


@pytest.mark.slow
@pytest.mark.subset(2)
@pytest.mark.parametrize("edition", BOTH)
@pytest.mark.parametrize("name", SCOPES)
def test_all_runs_through_several_loops_are_replayed(name: str, edition: Edition) -> None:
    scope, depth, excused = SCOPES[name]
    done = replayed(build_spec("ray", {"edition": edition, **scope}), depth)
    assert set(done.excused) == excused | (SEED_ONLY.get(name, set()) if edition is Edition.DESIGN else set())
    assert done.never_made == NEVER.get((name, edition), set())
    assert done.pairs > 1_000


def _nothing(*_: object) -> list[object]:
    return []


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("where", "name", "value", "depth", "told"),
    [
        (step, "launch_limit", lambda *_: 2, 11, r"launch\(instance1\); next_phase\(\): no Ray loop"),
        (
            sync,
            "terminated",
            _nothing,
            20,
            r"lose_instance\(instance1\); begin_loop\(\); terminated\(instance1\): no Ray loop",
        ),
        (stuck, "stuck", _nothing, 13, r"request_timed_out\(instance1\): no Ray loop"),
        (subscribers.CloudInstanceUpdater, "notify", _nothing, 9, r"order\[instance1\]: spec ASKED, Ray NONE"),
    ],
)
@pytest.mark.no_cover
def test_a_mutant_of_the_reference_is_caught(
    where: object, name: str, value: object, depth: int, told: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = build_spec("ray", {"kuberay": True})
    monkeypatch.setattr(where, name, value)
    with pytest.raises(Divergence, match=told):
        replayed(machine, depth)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("name", "told"),
    [
        ("conservative_mode_ignored", r"launch\(instance1\); launch\(instance2\): no Ray loop"),
        ("stuck_in_queued", r"queue_instance\(instance1\); (next_phase\(\); )*next_phase\(\): no Ray loop"),
        ("request_id_before_success", r"order\[instance1\]: spec NONE, Ray ASKED"),
        ("starts_as_requested", r"status\[instance1\]: spec REQUESTED, Ray QUEUED"),
    ],
)
def test_a_mutant_of_the_spec_is_caught(name: str, told: str) -> None:
    mutant = next(each for each in MUTANTS if each.name == name)
    with pytest.raises(Divergence, match=told):
        replayed(mutant.make(), 20)


def test_a_loop_that_is_cut_short_hides_no_mutant(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(step, "launch_limit", lambda *_: 2)
    with pytest.raises(Divergence, match="no Ray loop"):
        replayed(build_spec("ray", {"kuberay": True, "errors": True}), 11)


def test_unbound_parameters_are_rejected() -> None:
    with pytest.raises(ValueError, match="split=false and late_launches=0"):
        replayed(build_spec("ray", {"split": True}), 1)
