"""Logs of an installed Ray's autoscaler conform to the spec.

Skipped without Ray. Run ``make peer-ray``, or set GANGPROOF_RAY to a Python that has it (GANGPROOF_RAY_SEED for 2.48).
"""

import random
from collections.abc import Callable
from typing import Any

import pytest

from model.conform import Ending, conform
from model.language import Machine
from reference.schedulers.ray.autoscaler import Loop
from reference.schedulers.ray.instance_manager.config import AutoscalingConfig
from specs._support.loading import build_spec
from specs.ray import Edition
from specs.ray.conformance.binding import release_of, scope_of
from specs.ray.conformance.logs import events
from specs.ray.conformance.logs.instances import read
from tests.helpers.specs.ray_follower import Follower, NoRowLeft

pytestmark = pytest.mark.slow

SCOPES: dict[Edition, dict[str, Any]] = {
    Edition.CURRENT: {"instances": 3},
    Edition.DESIGN: {"edition": Edition.DESIGN, "crash": False, "forget": False, "instances": 3},
}
Json = dict[str, Any]


def script_of(machine: Machine, chance: random.Random, steps: int) -> Json:
    """A random run of the reference's autoscaler, as events for Ray's: before each loop all that is new or gone. The
    cloud and the GCS report no errors in it."""
    follower = Follower(machine)
    told: list[Json] = []
    known: dict[str, Json] = {}

    real = follower.world.autoscaler.loop

    def loop(config: AutoscalingConfig, now_ms: int) -> Loop:
        seen: dict[str, Json] = {}
        for each in follower.world.cloud.instances.values():
            kind = "HEAD" if each.id == "head" else "WORKER"
            seen[f"cloud_instance {each.id}"] = {"id": each.id, "type": each.type, "kind": kind}
        for node in follower.world.gcs.nodes.values():
            head = node.id == "head"
            about = {"head": True} if head else {"total": dict(node.total), "available": dict(node.available)}
            about |= {"cloud_instance": node.cloud_instance, "type": node.type, "idle_ms": node.idle_ms}
            seen[f"ray_node {node.id}"] = {"id": node.id, "status": node.status.value, **about}
        for key in known.keys() - seen.keys():
            told.append({"op": f"{key.split()[0]}_gone", "id": key.split()[1]})
        told.extend({"op": key.split()[0], **each} for key, each in seen.items() if known.get(key) != each)
        known.clear()
        known.update(seen)
        cluster = follower.world.gcs.cluster
        counted = [
            [{"resources": {"CPU": 1}, "count": count} for _, count in some if count]
            for some in (cluster.requests, cluster.constraints)
        ]
        told.append({"op": "demand", "requests": counted[0], "constraints": counted[1]})
        told.append({"op": "loop", "after_s": (now_ms - at[0]) / 1000})
        at[0] = now_ms
        return real(config, now_ms)

    at = [0]
    follower.world.autoscaler.loop = loop  # type: ignore[method-assign]
    try:
        follower.loop()
        for _ in range(steps):
            around = [c for c in follower.around() if c[0].split("_")[0] not in ("fail", "refuse")]
            if around and chance.random() < 0.6:
                calm = [call for call in around if call[0].split("_")[0] not in ("lose", "kill")]
                follower.happen(chance.choice(around if chance.random() < 0.2 or not calm else calm))
            else:
                follower.loop(jumps=chance.random() < 0.2 and follower.may_jump(), idle=chance.random() < 0.5)
    except NoRowLeft:  # the last loop needs one row more than the spec has
        while told and told[-1]["op"] != "loop":
            told.pop()
        told.pop()
    config = follower.world.config
    types = {
        name: {"resources": dict(each.resources) or {"CPU": 0}, "min": each.min_workers, "max": each.max_workers}
        for name, each in config.node_types.items()
    }
    reconcile = {
        name: getattr(config.reconcile, name)
        for name in config.reconcile.__dataclass_fields__
        if name.endswith("_s") or name == "max_num_retry_request_to_allocate"
    }
    cluster = {
        "node_types": types,
        "upscaling_speed": config.upscaling_speed,
        "max_concurrent_launches": config.max_concurrent_launches,
        "idle_timeout_s": config.idle_timeout_s,
        "disable_node_updaters": config.disable_node_updaters,
        "reconcile": reconcile,
    }
    return {"cluster": cluster, "steps": told, "log": True}


def played(machine: Machine, ask_ray: Callable[..., list[Json]], runs: int) -> list[Json]:
    """What Ray logs in so many random runs."""
    scripts = [script_of(machine, random.Random(seed), 50) for seed in range(runs)]
    return ask_ray(release_of(scope_of(machine)).value, "ray_loop_peer.py", scripts)


@pytest.mark.parametrize("edition", list(Edition), ids=lambda edition: edition.value)
@pytest.mark.no_cover
def test_logs_of_the_real_ray_conform(edition: Edition, ask_ray: Callable[..., list[Json]]) -> None:
    machine = build_spec("ray", SCOPES[edition])
    told = 0
    for number, answer in enumerate(played(machine, ask_ray, 6)):
        found = conform(machine, read(machine, answer["log"], "monitor.log"))
        assert found.ending is Ending.CONFORMS, (number, found.divergence)
        told += found.matched
    assert told > 60


@pytest.mark.parametrize("edition", list(Edition), ids=lambda edition: edition.value)
def test_the_events_of_ray_are_a_run_of_the_spec(edition: Edition, ask_ray: Callable[..., list[Json]]) -> None:
    machine = build_spec("ray", SCOPES[edition] | {"instances": 2})
    logs = [answer["events"] for answer in played(machine, ask_ray, 8) if answer["events"]]
    for lines in logs:
        found = conform(machine, events.read(machine, lines, "event_AUTOSCALER.log"))
        assert found.ending is Ending.CONFORMS, (lines, found.divergence)
    assert all(words in str(logs) for words in ("Adding 1", "Adding 2", "Removing 1"))
