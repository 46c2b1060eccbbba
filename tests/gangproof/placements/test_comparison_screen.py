"""The answer of ``compare`` fits a screen, and still has everything that can change it."""

import json
import re
from dataclasses import replace

import pytest

import gangproof as gp
from gangproof.cli import run
from gangproof.placements.compare.answer.table import placement_table
from reference.cluster import Caveat, RunningPod
from reference.manifests import to_native
from solver_placement.comparison import baseline
from tests.helpers.paths import ROOT

QUEUES = gp.QueueTree(gp.Queue("root", children=(gp.Queue("root.a"),)))


def gang(name, pods, cpus, **more):
    return gp.Application(name, "root.a", (gp.TaskGroup("w", pods, gp.Resources(vcore=1000 * cpus)),), **more)


def cluster_of(nodes, *gangs, **more):
    in_order = tuple(replace(app, submitted=rank) for rank, app in enumerate(gangs))
    return gp.Cluster(tuple(gp.Node(f"n{i}", gp.Resources(vcore=8000)) for i in range(nodes)), QUEUES, in_order, **more)


@pytest.mark.extended
def test_two_losses_with_many_caveats_fit_a_screen(tmp_path, capsys):
    team = "a-team-with-a-long-name/"
    gangs = [gang(f"{team}pretraining", 1, 8), gang(f"{team}fine-tuning", 3, 1), gang(f"{team}evaluation", 1, 7)]
    pod = gp.Resources(vcore=1000, pods=1)
    running = tuple(RunningPod(f"{team}notebook-{i}", f"n{i}", "root.a", pod) for i in range(3))
    caveats = tuple(
        Caveat(f"kind {number % 3}", f"the field number {number} of this object is not modelled, " * 3, gangs[1].name)
        for number in range(12)
    )
    cluster = cluster_of(3, *gangs, running=running, caveats=caveats, system="kubernetes")
    (file := tmp_path / "cluster.json").write_text(json.dumps(to_native(cluster)))
    assert run(["compare", str(file)]) == 3  # the caveats put a gang in doubt
    lines = "".join(capsys.readouterr()).splitlines()
    assert len(lines) <= 40
    assert max(map(len, lines)) <= 80
    text = " ".join(" ".join(lines).split())
    assert all(app.name in text for app in gangs)
    assert "unknown" in text.replace("version unknown", "")
    assert "note" in text
    assert run(["compare", str(file), "--verbose"]) == 3
    notes = " ".join("".join(capsys.readouterr()).split()).split("note on")[1:]
    assert sorted(int(re.search(r"number (\d+)", note)[1]) for note in notes) == list(range(12))


def test_the_same_placement_has_the_same_gap(monkeypatch):
    solve = baseline.solve

    def out_of_time(*arguments, **options):
        best = solve(*arguments, **options)
        high, low, nodes = best.phases
        return replace(best, phases=(high, replace(low, bound=2), nodes), bound=3)

    monkeypatch.setattr(baseline, "solve", out_of_time)
    cluster = cluster_of(2, gang("high", 1, 8, priority=1), gang("low", 1, 8), gang("late", 1, 8))
    policy, best = placement_table(gp.compare(cluster, "kubernetes", witness=False, regrets=False)).rows
    assert policy[1:] == best[1:]
    assert "priority 0" in best[-1]
    # The policy is behind in the higher priority, so both rows are about that.
    gangs = [gang("spread", 2, 1, priority=1), gang("high", 1, 8, priority=1), gang("low", 1, 6), gang("late", 1, 6)]
    rows = placement_table(gp.compare(cluster_of(2, *gangs), "kubernetes", witness=False, regrets=False)).rows
    assert [row[-1].partition(" in ")[2] for row in rows] == ["gangs of priority 1"] * 2


@pytest.mark.parametrize("command", [gp.compare, gp.schedule])
def test_the_design_of_yunikorn_does_not_pass_for_a_release(command):
    cluster = cluster_of(1, gang("only", 1, 1), system="yunikorn")
    design, current = (command(cluster, policy).release.modelled for policy in ("yunikorn", "yunikorn-current"))
    assert "2020/21" in design
    assert "2020/21" not in current


def test_the_view_has_the_three_parts_and_says_why_a_picture_has_fewer_gangs():
    cluster = cluster_of(2, gang("tune", 2, 1), gang("train", 1, 8), gang("late", 3, 2), gang("last", 1, 3))
    page = gp.compare(cluster, "kubernetes", witness=False)._repr_mimebundle_()["text/html"]
    assert re.findall("<b>(.*?):</b>", page)[:3] == ["What is lost", "Why", "What to change"]
    assert "lacks 2 gangs" in page


@pytest.mark.extended
@pytest.mark.parametrize("example", ["greedy-loses", "stranded-gpus"])
def test_only_a_terminal_names_options(example):
    result = gp.compare(ROOT / "examples" / example)
    assert "--policy" in str(result)
    assert "policies=" in result._repr_mimebundle_()["text/plain"]
    for text in (result.markdown(), result._repr_mimebundle_()["text/plain"]):
        assert not re.findall(r"(?<![\w-])--[a-z]+", text)
