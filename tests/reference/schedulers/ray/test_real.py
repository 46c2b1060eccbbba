"""The reference against the scheduler of an installed Ray: the same launches, terminations, infeasible sets, and
places; and against its autoscaler: the same changes of instances, loop by loop.

Skipped where Ray is absent: ``make peer-ray`` installs it apart, or GANGPROOF_RAY names a Python that has it
(GANGPROOF_RAY_SEED one with release 2.48).
"""

import json
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, given, settings

from reference.parsing.roots import json_field
from reference.schedulers.ray.arithmetic import DOUBLES
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.gcs_snapshot import read_snapshot
from reference.schedulers.ray.read import Reader
from reference.schedulers.ray.request import NodeKind
from reference.schedulers.ray.script import play
from tests.helpers.reference.ray_answers import FILES, answer, comparable, read, scenarios
from tests.helpers.reference.ray_features import FEATURES, deciding
from tests.helpers.reference.ray_script_strategies import scripts
from tests.helpers.reference.ray_strategies import problems
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

Json = dict[str, Any]
Ask = Callable[[str, str, list[Json]], list[Json]]


@pytest.fixture(autouse=True, scope="module")
def needs_ray(ask_ray: Ask) -> None:
    """Skip before any problem is drawn, which takes minutes in the slow tests."""
    ask_ray(Edition.CURRENT.value, "ray_peer.py", [])


def drawn(count: int, edition: Edition, decimals: bool) -> list[Json]:
    """That many random problems; release 2.48 does not know one of the states."""
    made: list[Json] = []

    @settings(max_examples=count, database=None, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
    @given(problems(decimals=decimals))
    def collect(problem: Json) -> None:
        made.append(problem)

    collect()
    if edition is Edition.DESIGN:
        for problem in made:
            for each in problem["instances"]:
                if each.get("status") == "ALLOCATION_TIMEOUT":
                    each["status"] = "TERMINATED"
    return made


def compare(ask_ray: Ask, edition: Edition, questions: list[Json]) -> None:
    for problem, theirs in zip(questions, ask_ray(edition.value, "ray_peer.py", questions), strict=True):
        assert comparable(answer(problem, edition)) == comparable(theirs), json.dumps(problem)


def plain(value: Any) -> Any:
    """JSON without decimals."""
    return json.loads(json.dumps(value, default=float))


def test_decisions_of_the_scenarios_are_what_ray_answers(ask_ray: Ask) -> None:
    problems: dict[Edition, list[Json]] = {edition: [] for edition in Edition}
    for scenario in map(plain, (field.mapping() for field in scenarios(FILES[0]))):
        for step in scenario["steps"]:
            if step["op"] == "schedule":
                problem = {**scenario["cluster"], **step}
                del problem["op"]
                problems[Edition(scenario.get("edition", "2.60"))].append(problem)
    for edition, questions in problems.items():
        compare(ask_ray, edition, questions)


def compare_loops(ask_ray: Ask, edition: Edition, questions: list[Json]) -> None:
    for script, theirs in zip(questions, ask_ray(edition.value, "ray_loop_peer.py", questions), strict=True):
        ours = play(json_field(json.dumps(script), "script"), edition)
        for number, (mine, its) in enumerate(zip(ours, theirs["loops"], strict=True)):
            assert mine == its, f"loop {number} of {json.dumps(script)}"


@pytest.mark.slow
def test_loops_of_the_scenarios_are_what_ray_does(ask_ray: Ask) -> None:
    found = [plain(field.mapping()) for field in scenarios(FILES[1])]
    for edition in Edition:
        of_it = [each for each in found if each.get("edition", "2.60") == edition.value]
        scripts = [[step for step in each["steps"] if step["op"] != "expect"] for each in of_it]
        compare_loops(
            ask_ray, edition, [{"cluster": e["cluster"], "steps": s} for e, s in zip(of_it, scripts, strict=True)]
        )


def drawn_scripts(count: int, edition: Edition) -> list[Json]:
    """That many random scripts."""
    made: list[Json] = []

    @settings(max_examples=count, database=None, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
    @given(scripts(edition))
    def collect(script: Json) -> None:
        made.append(script)

    collect()
    return made


def test_random_scripts_with_a_restart(ask_ray: Ask) -> None:
    found = drawn_scripts(40, Edition.CURRENT)
    for script in found:
        script["steps"] += [{"op": op} for op in ("crash", "loop", "restart", "loop", "loop")]
    compare_loops(ask_ray, Edition.CURRENT, found)


def test_random_scripts(ask_ray: Ask) -> None:
    compare_loops(ask_ray, Edition.CURRENT, drawn_scripts(20, Edition.CURRENT))


@pytest.mark.slow
@pytest.mark.parametrize("edition", list(Edition), ids=lambda edition: edition.value)
def test_many_random_scripts(ask_ray: Ask, edition: Edition) -> None:
    compare_loops(ask_ray, edition, drawn_scripts(example_count(60, full=500), edition))


def test_random_problems(ask_ray: Ask) -> None:
    compare(ask_ray, Edition.CURRENT, drawn(60, Edition.CURRENT, decimals=True))


@pytest.mark.slow
@pytest.mark.timeout(3600)
def test_many_problems_of_which_each_feature_decides_one_in_twenty(ask_ray: Ask) -> None:
    count = example_count(1000, full=10_000)
    questions = [each for decimals in (False, True) for each in drawn(count // 2, Edition.CURRENT, decimals)]
    assert len(questions) == count
    compare(ask_ray, Edition.CURRENT, questions)
    lacking = Counter(dict.fromkeys(FEATURES, count // 20))
    for problem in questions:
        lacking -= Counter(deciding(problem, lacking))
    assert not lacking


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("decimals", [False, True])
def test_many_random_problems_of_the_older_release(ask_ray: Ask, decimals: bool) -> None:
    compare(ask_ray, Edition.DESIGN, drawn(example_count(150, full=2500), Edition.DESIGN, decimals))


def test_a_snapshot_that_ray_has_written_is_read_as_the_problem(ask_ray: Ask) -> None:
    questions = drawn(40, Edition.CURRENT, decimals=True)
    for each in questions:
        each["instances"] = [
            i
            for i in each["instances"]
            if i.get("status", "RAY_RUNNING") == "RAY_RUNNING" and i["type"] in each["node_types"]
        ]
    asked = [each | {"snapshot": ("camel", "snake")[number % 2]} for number, each in enumerate(questions)]
    for problem, theirs in zip(map(read, questions), ask_ray("2.60", "ray_peer.py", asked), strict=True):
        empty = replace(problem, instances=(), requests=(), gangs=(), constraints=())
        found = read_snapshot(json_field(json.dumps(theirs["snapshot"]), "gcs.json"), empty, Reader(DOUBLES).bundle)
        nodes = tuple(replace(each, kind=NodeKind.WORKER, launch_config_hash="") for each in problem.instances)
        assert found == replace(problem, instances=nodes)
