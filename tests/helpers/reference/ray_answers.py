"""Answers of the reference to problems given as JSON, answers made comparable, and the scenarios in tests/data."""

import json
from collections import Counter
from typing import Any

from reference.parsing.document import Field
from reference.parsing.roots import json_field
from reference.schedulers.ray.arithmetic import DOUBLES, Arithmetic
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.read import read_problem
from reference.schedulers.ray.reply import reply_json
from reference.schedulers.ray.request import SchedulingRequest
from reference.schedulers.ray.scheduler import schedule
from tests.helpers.paths import ROOT

Json = dict[str, Any]
DATA = ROOT / "tests" / "data" / "scenarios"
FILES = ("ray_scheduler.json", "ray_reconciler.json")


def read(problem: Json, arithmetic: Arithmetic = DOUBLES) -> SchedulingRequest:
    return read_problem(json_field(json.dumps(problem), "problem.json"), arithmetic)


def answer(problem: Json, edition: Edition = Edition.CURRENT, arithmetic: Arithmetic = DOUBLES) -> Json:
    return reply_json(schedule(read(problem, arithmetic), edition))


def comparable(found: Json) -> Json:
    """Return an answer with the infeasible requests of each bundle merged."""
    infeasible: Counter[str] = Counter()
    for each in found["infeasible_requests"]:
        infeasible[json.dumps(each["resources"], sort_keys=True)] += each["count"]
    kept = ("to_terminate", "infeasible_gangs", "infeasible_constraints", "placement")
    return {
        "to_launch": list(found["to_launch"].items()),
        "infeasible_requests": dict(infeasible),
        **{key: found[key] for key in kept},
    }


def scenarios(name: str) -> list[Field]:
    """The scenarios of a file in tests/data."""
    return json_field((DATA / name).read_text(), name).list_of("scenarios")


def known(scenario: str) -> Json:
    """The first problem of a scenario about decisions."""
    for each in json.loads((DATA / FILES[0]).read_text())["scenarios"]:
        if each["id"] == scenario:
            step = next(step for step in each["steps"] if step["op"] == "schedule")
            return {**each["cluster"], **{key: value for key, value in step.items() if key != "op"}}
    raise KeyError(scenario)
