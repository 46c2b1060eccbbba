"""``review BEFORE AFTER``."""

import json
import shutil
from pathlib import Path

import pytest

from gangproof.cli import run
from gangproof.review.build import review
from gangproof.review.difference import changes
from gangproof.review.result import Reviewed
from gangproof.review.subject import read_one_or_two
from tests.helpers.gangproof.command_line import validator
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

EXAMPLES = ROOT / "examples"
BEFORE, AFTER = (str(EXAMPLES / "volcano-weights" / side) for side in ("before", "after"))


def edited(source: str | Path, target: Path, file: str, old: str, new: str) -> str:
    shutil.copytree(source, target, dirs_exist_ok=True)
    (target / file).write_text((target / file).read_text().replace(old, new))
    return str(target)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "paths",
    [
        [BEFORE, AFTER],
        [
            f"{BEFORE}/queues.yaml",
            f"{AFTER}/queues.yaml",
            "--common",
            f"{AFTER}/cluster.yaml",
            "--common",
            f"{AFTER}/scheduler.yaml",
        ],
    ],
)
def test_one_weight_stops_every_job(capsys: pytest.CaptureFixture[str], paths: list[str]) -> None:
    assert run(["review", *paths, "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    validator("review").validate(answer)
    assert [(c["name"], c["before"], c["after"], c["regression"]) for c in answer["changes"]] == [
        ("ml/pretrain", "admitted", "pending", True),
        ("ml/ablation", "pending", "blocked", True),
        ("every_gang_can_start", "holds", "violated", True),
        ("queue root.research: weight", "1", "2", False),
    ]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("paths", "status", "reported"),
    [
        ([BEFORE, AFTER], 1, "3 regressions"),
        ([AFTER, BEFORE], 0, "0 regressions"),
        ([AFTER, AFTER], 0, "no effect"),
        ([AFTER], 2, "needs two whole inputs"),
    ],
)
def test_fail_on_regression(
    tmp_path: Path, capsys: pytest.CaptureFixture, paths: list, status: int, reported: str
) -> None:
    assert run(["review", *paths, "--fail-on-regression", "-o", str(tmp_path / "page.html")]) == status
    assert reported in "".join(capsys.readouterr())


def test_two_parts_are_one_input() -> None:
    ray = [str(EXAMPLES / "raycluster" / name) for name in ("cluster.yaml", "demand.json")]
    for parts in (ray, [f"{BEFORE}/cluster.yaml", f"{BEFORE}/queues.yaml"]):
        assert [subject.inputs for subject in read_one_or_two(parts)] == [tuple(parts)]


@pytest.mark.slow
def test_a_change_of_the_scheduler_configuration_is_a_difference(tmp_path: Path) -> None:
    found = changes(review(AFTER), review(edited(AFTER, tmp_path, "scheduler.yaml", "1.5", "1.2")))
    assert [(c.name, c.after) for c in found.settings] == [("scheduler: overcommit overcommit-factor", "1.2")]
    assert ("every_gang_can_start", "holds") in [(c.name, c.after) for c in found.effects]


def test_a_mistake_in_after_is_named(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["review", BEFORE, edited(AFTER, tmp_path, "queues.yaml", "weight: 2", "weight: two"), "--json"]) == 2
    assert "queues.yaml:9" in capsys.readouterr().err


def test_a_new_lint_finding_is_a_regression(tmp_path: Path) -> None:
    after = edited(BEFORE, tmp_path, "queues.yaml", "weight: 1", "weight: 1, capability: {cpu: 8}")
    found = changes(review(BEFORE), review(after))
    assert [(c.kind, c.name) for c in found.regressions] == [
        ("gang", "ml/ablation"),
        ("property", "every_gang_can_start"),
        ("lint", "ask-over-quota"),
    ]
    assert "ask-over-quota" in Reviewed(found.after, found)._repr_html_()
    assert "ask-over-quota" in found.after._repr_html_()


def test_a_violation_that_moves_to_another_limit_is_no_regression(tmp_path: Path) -> None:
    before, after = review(AFTER), review(edited(AFTER, tmp_path, "cluster.yaml", "nvidia.com", "amd.com"))
    assert before.checks[-1].result.resources != after.checks[-1].result.resources
    assert changes(before, after).effects == ()


@pytest.mark.no_cover
def test_a_lower_maximum_of_a_ray_group(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    after = edited(EXAMPLES / "raycluster", tmp_path, "cluster.yaml", "maxReplicas: 3", "maxReplicas: 1")
    assert run(["review", str(EXAMPLES / "raycluster"), after, "--json"]) == 1
    found = {c["name"]: (c["before"], c["after"]) for c in json.loads(capsys.readouterr().out)["changes"]}
    assert (found["train"], found["gpu"]) == (("admitted", "pending"), ("2", "0"))
    assert found["group gpu: max_workers"] == ("3", "1")


def test_a_lowered_limit_of_a_group_is_a_regression(tmp_path: Path) -> None:
    tight = review(EXAMPLES / "user-limits")
    wide = review(edited(EXAMPLES / "user-limits", tmp_path, "queues.yaml", "vcore: 4", "vcore: 8"))
    lowered = changes(wide, tight)
    (lost, *properties), (setting,) = lowered.regressions, lowered.settings
    assert [each.name for each in properties] == ["no_deadlock", "gangs_keep_minimum", "every_gang_can_start"]
    assert lost.name == "eve-train"
    assert "exceeds the limit of group interns" in lost.why
    assert setting.after == "user * (maxapplications 1); group interns (vcore 4)"
    assert not changes(tight, wide).regressions
    assert not changes(tight, tight).effects


def test_the_weight_of_a_namespace_is_a_difference(tmp_path: Path) -> None:
    quota = tmp_path / "quota.yaml"
    quota.write_text(
        "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: w, namespace: ml}\n"
        "spec: {hard: {volcano.sh/namespace.weight: '3'}}\n"
    )
    (setting,) = changes(review(AFTER), review(AFTER, quota)).settings
    assert (setting.name, setting.before, setting.after) == ("scheduler: weight of namespace ml", "none", "3")
