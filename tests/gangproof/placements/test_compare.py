"""``compare`` with every policy, metrics, compaction and plots, on the command line."""

from fractions import Fraction
from pathlib import Path

import pytest

from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup, compare
from gangproof.cli import run
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.command_line import EXAMPLE, answer
from tests.helpers.reference.all_policies import ALL_POLICIES


@pytest.mark.slow
def test_all_policies_with_their_metrics(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    options = ["--policy", "all", "--compaction", "2", "--plots", str(tmp_path / "plots")]
    status, said, _ = answer(capsys, "compare", str(EXAMPLE), *options)
    assert status == 0
    assert [p["name"] for p in said["policies"]] == list(ALL_POLICIES)
    for policy in said["policies"]:
        assert policy["metrics"]["admission"] == round(policy["admitted_gangs"] / 3, 6)
        assert policy["metrics"]["nodes_used"] == policy["nodes_used"]
        assert len(policy["compaction"]) == 2
    assert sorted(p.name for p in (tmp_path / "plots").iterdir()) == ["gap.svg", "nodes.svg", "utilisation.svg"]


@pytest.mark.extended
def test_the_text_of_several_policies_fits_80_columns(capsys: pytest.CaptureFixture[str]) -> None:
    policies = ["--policy", "fgd", "--policy", "best-fit-by-density"]
    assert run(["compare", str(EXAMPLE), *policies, "--compaction", "1", "--verbose"]) == 0
    out = capsys.readouterr().out
    assert max(map(len, out.splitlines())) <= 80
    assert "fragmented" in out
    assert "Nodes that each policy needs" in out


@pytest.mark.parametrize(
    ("options", "told"),
    [(["--policy", "lifo"], "one of yunikorn"), (["--compaction", "0"], "--compaction")],
)
def test_a_mistake_is_one_message(capsys: pytest.CaptureFixture[str], options: list[str], told: str) -> None:
    assert run(["compare", str(EXAMPLE), *options]) == 2
    err = capsys.readouterr().err
    assert told in err
    assert len(err.splitlines()) == 1


def test_plots_that_cannot_be_written_are_reported(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    assert run(["compare", str(EXAMPLE), "--plots", str(tmp_path / "file")]) == 2
    assert str(tmp_path / "file") in capsys.readouterr().err


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        (3, [("admission", 4, 4, 0), ("nodes", 3, 2, Fraction(1, 3))]),
        (2, [("admission", 3, 4, 0.25), ("nodes", 2, 2, None)]),
    ],
)
def test_each_named_objective_has_its_gap(nodes, expected):
    groups = [TaskGroup("g", 1, Resources(vcore=size)) for size in (4, 4, 6, 6)]
    cluster = Cluster(
        tuple(Node(f"n{i}", Resources(vcore=10)) for i in range(nodes)),
        QueueTree(Queue("root", children=(Queue("root.a"),))),
        tuple(Application(f"j{i}", "root.a", (group,), i) for i, group in enumerate(groups)),
    )
    result = compare(cluster, "first-fit", objectives=["admission", "nodes"], witness=False)
    gaps = result.comparison.policies[0].objective_gaps
    assert [(each.name, each.value, each.bound, each.gap) for each in gaps] == expected
    assert "reaches the optimum." not in printed(result)
