"""The examples of Volcano, Kueue, Kubernetes and Ray are what their READMEs say, and the commands there run."""

import re
import shlex
from pathlib import Path

import pytest

from gangproof.cli import run
from reference.cluster import Assignment, Cluster, Placement
from reference.cluster.features import Feature, features
from reference.manifests import load
from reference.validate import Rule, validate
from tests.helpers.paths import ROOT

USED = {
    "volcano-queues": (
        {Feature.TOPOLOGY, Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.RESERVED, Feature.SHARES},
        [],
    ),
    "kueue-cohort": (
        {Feature.TOPOLOGY, Feature.ELASTIC, Feature.RESERVED, Feature.SHARES, Feature.PRIORITY},
        [],
    ),
    "podgroup-topology": ({Feature.TOPOLOGY, Feature.ELASTIC, Feature.COMPOSITE, Feature.PRIORITY}, []),
}


@pytest.mark.parametrize("name", USED)
def test_supported_and_ignored_rules(name: str) -> None:
    expected, warnings = USED[name]
    result = load(ROOT / "examples" / name)
    assert features(result.cluster) == expected
    assert [warning.message for warning in result.warnings] == warnings


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "name", [*USED, "predicate-cache", "ray-node-types", "raycluster", "user-limits", "volcano-namespaces"]
)
def test_the_commands_of_the_readme_run(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    monkeypatch.chdir(tmp_path)  # a review writes its page and its fixes
    readme = (ROOT / "examples" / name / "README.md").read_text()
    commands = [line for block in re.findall(r"```\n(.*?)```", readme, re.DOTALL) for line in block.splitlines()]
    assert commands
    for command in commands:
        program, *arguments = shlex.split(command)
        assert program == "gangproof"
        is_violated = arguments[0] == "review" and name != "kueue-cohort"
        assert run(arguments) == (1 if is_violated else 0), capsys.readouterr().err
    assert "Traceback" not in capsys.readouterr().err


def judged(cluster: Cluster, admitted: str, *cells: tuple[str, str, int]) -> list[Rule]:
    """The rules that a placement of one gang breaks."""
    assignments = tuple(Assignment(admitted, group, node, count) for group, node, count in sorted(cells))
    pending = {app.name: "waits" for app in sorted(cluster.applications, key=lambda a: a.name) if app.name != admitted}
    return [violation.rule for violation in validate(cluster, Placement(assignments, (admitted,), pending))]


def test_volcano_as_the_readme_says() -> None:
    cluster = load(ROOT / "examples" / "volcano-queues").cluster
    job = "ml/pretrain"
    assert judged(cluster, job, ("worker", "gpu-a1", 4), ("worker", "gpu-a2", 4)) == []
    assert judged(cluster, job, ("worker", "gpu-a1", 4), ("worker", "gpu-b1", 4)) == [Rule.TOPOLOGY]
    assert judged(cluster, "ml/tune", ("chief", "gpu-a1", 1), ("trial", "gpu-a1", 2)) == []
    assert judged(cluster, "ml/tune", ("chief", "gpu-a1", 1), ("trial", "gpu-a1", 1)) == [Rule.PARTIAL_GANG]


def test_kueue_as_the_readme_says() -> None:
    cluster = load(ROOT / "examples" / "kueue-cohort").cluster
    assert judged(cluster, "vision/job-segment", ("main", "n1", 4), ("main", "n2", 4)) == []
    assert judged(cluster, "vision/job-segment", ("main", "n1", 4), ("main", "n3", 4)) == [Rule.TOPOLOGY]
    both = Placement(
        (
            Assignment("vision/job-detect", "main", "n3", 2),
            Assignment("vision/job-segment", "main", "n1", 4),
            Assignment("vision/job-segment", "main", "n2", 4),
        ),
        ("vision/job-detect", "vision/job-segment"),
        {"language/tokenize": "waits"},
    )
    assert [v.rule for v in validate(cluster, both)] == [Rule.QUEUE_RESERVED]  # 18 cores, of which 16 can be had


def test_pod_groups_as_the_readme_says() -> None:
    cluster = load(ROOT / "examples" / "podgroup-topology").cluster
    assert judged(cluster, "ns/serve", ("serve-0", "r1-a", 2), ("serve-0", "r1-b", 1)) == []
    assert judged(cluster, "ns/serve", ("serve-0", "r1-a", 2), ("serve-0", "r2-a", 1)) == [Rule.TOPOLOGY]


@pytest.mark.parametrize(
    "command",
    [
        "schedule --policy yunikorn",
        "compare --policy yunikorn",
        pytest.param("review --policy yunikorn", marks=pytest.mark.slow),
        "simulate --policy volcano",
    ],
)
def test_a_policy_that_ignores_user_limits_says_so(command: str, capsys: pytest.CaptureFixture[str]) -> None:
    run([*command.split(), str(ROOT / "examples" / "user-limits"), "--json"])
    assert "does not support limits of users and groups" in "".join(capsys.readouterr())
