"""Removes single features from a problem, to check that random problems exercise each of them.

A feature decides a problem if the answer changes without it.
``pytest -s tests/reference/schedulers/ray/test_features.py`` prints how often each does.
"""

import copy
import json
from collections.abc import Callable, Iterable, Mapping
from types import MappingProxyType
from typing import Any, Final

from reference.parsing.roots import json_field
from reference.schedulers.ray.read import read_problem
from reference.schedulers.ray.reply import reply_json
from reference.schedulers.ray.scheduler import schedule

Json = dict[str, Any]
Without = Callable[[Json], None]
"""Removes a feature from a problem, in place."""


def without(problem: Json, feature: str) -> Json:
    """Return a copy of the problem without ``feature``."""
    changed = copy.deepcopy(problem)
    FEATURES[feature](changed)
    return changed


def _drop(*keys: str) -> Without:
    def take(problem: Json) -> None:
        for key in keys:
            problem.pop(key, None)

    return take


def _of_types(**values: Any) -> Without:
    """Set these keys of every node type. None removes a key."""

    def take(problem: Json) -> None:
        for each in problem["node_types"].values():
            _put(each, values)

    return take


def _of_instances(**values: Any) -> Without:
    def take(problem: Json) -> None:
        for each in problem.get("instances", []):
            _put(each, values)

    return take


def _put(each: Json, values: Mapping[str, Any]) -> None:
    for key, value in values.items():
        if value is None:
            each.pop(key, None)
        else:
            each[key] = value


def _strategy(name: str, plain: str) -> Without:
    """Replace a strict strategy with its soft form."""

    def take(problem: Json) -> None:
        for gang in problem.get("gangs", []):
            if gang["strategy"] == name:
                gang["strategy"] = plain

    return take


def _selectors(change: Callable[[Any], Any]) -> Without:
    def take(problem: Json) -> None:
        for request in problem.get("requests", []):
            if "label_selectors" in request:
                request["label_selectors"] = change(request["label_selectors"])
        for gang in problem.get("gangs", []):
            if "bundle_selectors" in gang:
                gang["bundle_selectors"] = [change(each) if each else each for each in gang["bundle_selectors"]]

    return take


def _idle_timeouts(problem: Json) -> None:
    problem.pop("idle_timeout_s", None)
    _of_types(idle_timeout_s=None)(problem)


def _waiting(problem: Json) -> None:
    """Remove the instances that do not run Ray."""
    problem["instances"] = [i for i in problem.get("instances", []) if i.get("status", "RAY_RUNNING") == "RAY_RUNNING"]


def _implicit(problem: Json) -> None:
    for request in problem.get("requests", []):
        request["resources"] = {key: v for key, v in request["resources"].items() if not key.startswith("node:")}


def _config_check(problem: Json) -> None:
    """Remove the hashes, and disable the check unless Ray needs it for a running node of an unknown type."""
    running = [i for i in problem.get("instances", []) if i.get("status", "RAY_RUNNING") == "RAY_RUNNING"]
    if all(each["type"] in problem["node_types"] for each in running):
        problem["disable_launch_config_check"] = True
    _of_types(launch_config_hash=None)(problem)


FEATURES: Final[Mapping[str, Without]] = MappingProxyType(
    {
        "requests": _drop("requests"),
        "gangs": _drop("gangs"),
        "STRICT_SPREAD": _strategy("STRICT_SPREAD", "SPREAD"),
        "STRICT_PACK": _strategy("STRICT_PACK", "PACK"),
        "constraints": _drop("constraints"),
        "label selectors": _selectors(lambda _: []),
        "fallback selectors": _selectors(lambda selectors: selectors[:1]),
        "labels of node types": _of_types(labels=None),
        "labels of nodes": _of_instances(labels=None),
        "minimum": _of_types(min=None),
        "maximum of a type": _of_types(max=50),
        "maximum of all nodes": _drop("max_num_nodes"),
        "priority": _of_types(priority=None),
        "cloud availability": _drop("cloud_resource_availabilities"),
        "recoverable availability": _drop("recoverable_resource_availabilities"),
        "idle time out": _idle_timeouts,
        "idle time out of a type": _of_types(idle_timeout_s=None),
        "config check": _config_check,
        "what is in use": _of_instances(available=None),
        "instances that wait": _waiting,
        "head": _of_instances(head=None),
        "implicit resource": _implicit,
        "GPU nodes are conserved": lambda problem: problem.update(conserve_gpu_nodes=False),
    }
)


def deciding(problem: Json, among: Iterable[str] = FEATURES) -> list[str]:
    """Return the features in ``among`` whose removal changes the decision of 2.60."""
    decided = _decision(problem)
    changed = ((name, without(problem, name)) for name in among)
    return [name for name, other in changed if other != problem and _decision(other) != decided]


def _decision(problem: Json) -> Json:
    return dict(reply_json(schedule(read_problem(json_field(json.dumps(problem), "problem")))))
