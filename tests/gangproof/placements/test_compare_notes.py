"""A comparison says which rules it drops, which gangs can never be placed, and what is not proved."""

import base64
import html
import json
import re
from dataclasses import replace

import pytest

import gangproof as gp
from gangproof.output.text import paragraph, table
from gangproof.placements.over_time.answer import notes
from gangproof.review.summary import placement_summary
from reference.manifests import to_native
from solver_placement.answer import Phase, left_out
from solver_placement.comparison.settings import Contender
from solver_placement.comparison.smallest_cases import with_witnesses
from solver_placement.routes import _best_of
from tests.helpers.gangproof.answers import printed
from tests.helpers.paths import ROOT

RACK = (gp.TopologyConstraint(("rack",)),)


def gang(name, members, **more):
    return gp.Application(name, "root.a", (gp.TaskGroup("w", members, gp.Resources(vcore=1000)),), **more)


def two_racks(*gangs, **maximum):
    nodes = tuple(gp.Node(rack, gp.Resources(vcore=2000), {"rack": rack}) for rack in "ab")
    queues = gp.QueueTree(gp.Queue("root", children=(gp.Queue("root.a", gp.Resources(maximum)),)))
    return gp.Cluster(nodes, queues, gangs)


WIDE = two_racks(gang("wide", 3, topology=RACK), gang("small", 1))


def idle(cluster):
    return {}


def anywhere(cluster):
    return {("wide", "w", "a"): 2, ("wide", "w", "b"): 1}


@pytest.mark.parametrize(
    ("policies", "left_out"),
    [(["kubernetes", "best-fit"], []), (["kubernetes", "fgd"], ["fgd"]), (["yunikorn", "kubernetes"], ["yunikorn"])],
)
def test_a_baseline_does_not_change_the_question(policies, left_out):
    result = gp.compare(WIDE, policies, witness=False)
    assert {row["policy"]: row["gangs"] for row in result.rows} == dict.fromkeys(
        {*policies, "optimal"} - {*left_out}, 1
    )
    assert [name for group in gp.to_json(result)["left_out"] for name in group["policies"]] == left_out
    assert all(group.text in " ".join(printed(result).split()) for group in result.left_out)
    assert (result.dropped_rules, result.exit_status) == ((), 0)


def test_a_policy_that_keeps_a_rule_without_knowing_it_takes_part():
    result = gp.compare(WIDE, idle, witness=False)
    assert (result.dropped_rules, result.left_out, result.comparison.solution.objective.weight) == ((), (), 1)


def test_the_optimum_keeps_elastic_sizes_beside_a_policy_without_them():
    jobs = [{"members": 4, "min_members": 1, "gpus": 2}]
    for policies in (["best-fit"], ["kubernetes", "best-fit"]):
        rows = gp.compare(jobs, policies, nodes="1:gpu=8", witness=False).rows
        assert [(row["started"], row["gap"]) for row in rows[-2:]] == [(2, 0.75), (8, 0)]


def test_a_rule_that_no_policy_keeps_is_dropped_and_leaves_the_answer_unknown():
    result = gp.compare(WIDE, ["fgd", "yunikorn"], witness=False)
    assert (result.comparison.solution.objective.weight, result.exit_status, list(result.doubts)) == (2, 3, ["wide"])
    (rule,) = gp.to_json(result)["dropped_rules"]
    assert (rule["feature"], rule["unsupported_by"]) == ("topology", ["fgd", "yunikorn"])
    assert " ".join(printed(result).split()).count(rule["text"]) == 1
    assert rule["text"] in html.unescape(result._repr_html_())
    assert "--option" not in rule["text"]


@pytest.mark.parametrize("others", [[], ["first-fit"]])
def test_the_suggested_option_keeps_the_rule(others):
    result = gp.compare(WIDE, [anywhere, *others], options={"features": "elastic"}, witness=False)
    (note,) = (*result.dropped_rules, *result.left_out)
    (features,) = re.findall(r"features=([\w,]+)", note.text)
    assert (features, result.exit_status) == ("topology,elastic", 3)
    result = gp.compare(WIDE, [anywhere, *others], options={"features": features}, witness=False)
    assert (result.dropped_rules, result.comparison.solution.objective.weight, result.exit_status) == ((), 1, 1)
    assert list(result.unplaceable) == ["wide"]


@pytest.mark.extended
def test_a_review_says_so_with_the_optimum(tmp_path):
    (file := tmp_path / "cluster.json").write_text(json.dumps(to_native(WIDE)))
    review = gp.review_cluster(file, policy="fgd", output=tmp_path / "page.html").review
    assert review.placed.dropped_text in (tmp_path / "page.html").read_text().partition('id="placements"')[2]
    assert review.placed.dropped_rules[0].text in placement_summary(review)


def test_over_time_each_policy_drops_its_own_rules():
    result = gp.compare_over_time(two_racks(gang("g", 2, topology=RACK)), ["fgd", "kubernetes", idle])
    rows = gp.to_json(result)["policies"]
    assert [[each["feature"] for each in row["dropped_rules"]] for row in rows] == [["topology"], [], ["topology"]]
    assert [row["ignores"] for row in result.rows] == ["topology", "", "topology"]
    assert sum("features=topology" in str(note) for note in notes(result)) == 1


def test_only_gangs_that_do_not_fit_alone_are_unplaceable():
    cluster = two_racks(gang("a", 2), gang("b", 2), gang("large", 4), gang("worthless", 1, weight=0), vcore=3000)
    result = gp.compare(cluster, "first-fit")
    assert list(gp.to_json(result)["unplaceable"]) == ["large"]
    assert "root.a: it needs 4 vcore, with 3 left" in " ".join(printed(result, verbose=True).split())


def test_a_better_start_keeps_the_causes_from_presolve():
    found = gp.Placement((), (), {"wide": "too wide", "small": left_out(proven=False)})
    start = gp.Placement((gp.Assignment("small", "w", "a", 1),), ("small",))
    best, _ = _best_of(WIDE, found, [Phase("admission", "maximise", 0, 1)], [start])
    assert best.pending == {"wide": "too wide"}


@pytest.mark.parametrize(("phase", "bound", "status"), [("nodes", 0, 0), ("admission", 2, 3)])
def test_only_the_tie_break_may_be_unproved_in_a_pass(monkeypatch, capsys, tmp_path, phase, bound, status):
    from gangproof.cli import run
    from solver_placement import Status, solve
    from solver_placement.comparison import baseline

    def out_of_time(*arguments, **options):
        best = solve(*arguments, **options)
        phases = tuple(replace(each, bound=bound) if each.name == phase else each for each in best.phases)
        return replace(best, phases=phases, status=Status.FEASIBLE)

    (file := tmp_path / "cluster.json").write_text(json.dumps(to_native(two_racks(gang("a", 1)))))
    assert "proved" not in printed(gp.compare(file, "first-fit"))
    monkeypatch.setattr(baseline, "solve", out_of_time)
    assert run(["compare", str(file), "--policy", "first-fit"]) == status
    assert ("Not proved" in capsys.readouterr().out) == bool(status)
    assert run(["compare", str(file), "--policy", "first-fit", "--verbose"]) == status
    assert "FEASIBLE" in capsys.readouterr().out


def test_a_witness_search_without_time_is_not_called_a_search():
    result = gp.compare(WIDE, idle, witness=False)
    contenders = dict.fromkeys(result.policies, Contender(result.cluster))
    found = with_witnesses(
        result.comparison, result.policies, contenders, seconds=0, seed=0, objectives=result.objectives
    )
    assert found.witness is None
    assert "time limit" in found.witness_note


def test_a_percent_sign_stays_with_its_number():
    for length in range(60, 80):
        text = f"{'x' * length} (gap 25.7 %)."
        assert "25.7 %" in paragraph(text)
        assert "25.7 %" in table(["a", "b"], [("a", text)])


@pytest.mark.extended
@pytest.mark.parametrize(
    "study",
    [
        lambda jobs: gp.rank(jobs, "first-fit", nodes="1:gpu=8", samples=3),
        lambda jobs: gp.worst_case(jobs, "first-fit", nodes="1:gpu=8", steps=5),
        lambda jobs: gp.allocation_curves(gp.schedule(jobs, nodes="1:gpu=8").snapshot, "first-fit"),
    ],
    ids=["rank", "worst_case", "allocation_curves"],
)
def test_a_study_of_shapes_that_were_not_read_in_full_is_unknown(study):
    assert study([{"gpus": 1}, {"gpus": 2}]).exit_status == 0
    result = study([{"gpus": 1, "replicas": 9}, {"gpus": 2, "replicas": 1}])
    assert result.exit_status == 3
    assert result.doubts
    assert str(result).startswith("UNKNOWN")


@pytest.mark.extended
def test_over_time_a_baseline_gets_the_jobs_of_the_clusters_own_scheduler():
    def jobs(*policies):
        rows = gp.compare_over_time(ROOT / "examples" / "spark-gangs", policies).job_rows
        return [(row["name"], row["arrival_ms"], row["duration_ms"], row["state"]) for row in rows]

    alone, with_baseline = jobs("yunikorn-current"), jobs("yunikorn-current", "easy")
    assert with_baseline == alone + [(*job[:3], "finished") for job in alone]


@pytest.mark.extended
def test_the_view_names_the_running_jobs_and_has_slurms_commands():
    folder = ROOT / "examples" / "busy-cluster"
    view = gp.compare(folder / "squeue.txt", "first-fit", nodes=folder / "scontrol.txt")._repr_html_()
    picture = base64.b64decode(re.findall(r'base64,([^"]+)', view)[0]).decode()
    assert {"4101", "4102", "4104"} <= set(re.findall(r"\b41\d\d\b", picture))
    assert re.findall(r"scontrol (\w+) (\d+)", view) == [("requeuehold", "4102"), ("release", "4102")]
