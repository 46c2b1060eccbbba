"""A review of a configuration draws workloads. A plain review of their manifests is the second route."""

import itertools
import subprocess

import pytest

import gangproof
from gangproof.analysis.editing.source import Source
from gangproof.analysis.verification import Question
from gangproof.cli import run
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.judge import Judge, Summary
from gangproof.review.draws.results import DrawsOutcome
from gangproof.review.draws.search import Tally
from tests.helpers.gangproof import configurations as made
from tests.helpers.gangproof.command_line import answer
from tests.helpers.gangproof.configurations import FLAWED, GPU, SOUND, saved
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

FEW = 16
"""Draws that reach every pattern of two queues."""


def flaws(result):
    violated = {row["question"] for row in result.rows if row["verdict"] == "violated"}
    return violated | ({"eviction_loop"} if result.review.loops else set())


@pytest.mark.extended(only=["resource quota", "borrowing service", "no gang plugin"])
@pytest.mark.parametrize("name", FLAWED)
def test_the_written_workload_shows_the_flaw_in_a_plain_review(name, tmp_path):
    flaw, objects = FLAWED[name]
    file = saved(tmp_path, objects)
    result = gangproof.review_cluster(file, draws=FEW, workload=tmp_path / "jobs")
    assert result.draws.breaking.flaw == flaw
    assert len(result.draws.breaking.gangs) <= (4 if name == "quota above the nodes" else 3)
    assert flaw in flaws(result)
    assert not any(result.checks)
    plain = gangproof.review_cluster(file, tmp_path / "jobs")
    assert plain.draws is None
    assert flaw in flaws(plain)


@pytest.mark.extended(only=["one application", "pod groups"])
@pytest.mark.parametrize("name", SOUND)
def test_a_sound_configuration_passes_and_does_not_hold(name, tmp_path, capsys):
    file = saved(tmp_path, SOUND[name])
    status, found, _ = answer(capsys, "review", str(file), "--draws", str(FEW))
    assert (status, found["draws"]["outcome"], found["draws"]["tried"], found["workload"]) == (0, "passed", FEW, [])
    assert {(check["verdict"], check["by_design"]) for check in found["checks"]} == {("unknown", False)}
    assert found["lasting"] == []


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", ["yunikorn parent", "kueue above the nodes", "borrowing service", "resource quota"])
def test_each_drawn_gang_starts_alone(name, tmp_path):
    file = saved(tmp_path, FLAWED[name][1])
    judge = Judge(Source.read([str(file)]))
    gangs = {gang for workload in itertools.islice(Drawer(judge, seed=1).workloads(), FEW) for gang in workload}
    assert len(gangs) > 3
    for gang in gangs:
        alone = gangproof.explain_pending([file, saved(tmp_path, judge.manifests((gang,)), "gang")])
        assert (len(alone.starting), alone.pending) == (1, ())


@pytest.mark.slow
def test_the_seed_decides_the_workloads_and_the_answer(tmp_path):
    file = saved(tmp_path, FLAWED["volcano weights"][1])
    first, again = (gangproof.review_cluster(file, draws=FEW, seed=5) for _ in range(2))
    assert (gangproof.to_json(first), str(first)) == (gangproof.to_json(again), str(again))
    judge = Judge(Source.read([str(file)]))
    one, other = (list(itertools.islice(Drawer(judge, seed).workloads(), FEW)) for seed in (5, 6))
    assert one != other


@pytest.mark.slow
def test_the_workload_is_the_smallest(tmp_path):
    """Each of two gangs lacks a pod, and together they hold the parent's 4 GPUs: two pods of 2 GPUs each."""
    result = gangproof.review_cluster(saved(tmp_path, made.shared_parent()), draws=FEW)
    assert [(gang.pods, gang.pod) for gang in result.draws.breaking.gangs] == [(2, "2 GPUs")] * 2


@pytest.mark.extended(only=["resource quota"])
@pytest.mark.parametrize("name", ["kueue above the nodes", "volcano weights", "resource quota"])
def test_the_patch_of_the_setting_makes_other_draws_pass(name, tmp_path):
    file = saved(tmp_path, FLAWED[name][1])
    setting = gangproof.review_cluster(file, draws=FEW, fixes=tmp_path / "fixes").draws.breaking.settings.found
    assert setting.waits.workloads
    assert not any(change.startswith("raise") for change in setting.changes)
    subprocess.run(
        ["patch", "-p1", "-d", setting.instructions.base, "-i", tmp_path / "fixes" / "setting.diff"], check=True
    )
    assert gangproof.review_cluster(file, draws=2 * FEW, seed=9).draws.outcome is DrawsOutcome.PASSED


@pytest.mark.slow
def test_a_higher_limit_that_mends_one_workload_is_refuted(tmp_path):
    settings = gangproof.review_cluster(saved(tmp_path, made.shared_parent()), draws=FEW).draws.breaking.settings
    assert [setting.changes[0].split()[0] for setting in settings.refuted if setting.remaining] == ["raise"]


@pytest.mark.slow
def test_the_mildest_setting_that_ends_a_ring_is_found(tmp_path):
    """The real Kueue ends this ring without borrowWithinCohort. Showing that takes a longer search than a draw gets."""
    inputs = [saved(tmp_path, made.ring()), ROOT / "examples" / "kueue-cohort" / "version.yaml"]
    setting = gangproof.review_cluster(inputs, draws=FEW).draws.breaking.settings.found
    (change,) = setting.changes
    assert "preemption.borrowWithinCohort" in change.split()
    assert setting.is_sure


def test_undecided_draws_are_no_evidence_for_a_setting(tmp_path):
    result = gangproof.review_cluster(saved(tmp_path, FLAWED["memory without a LocalQueue"][1]), draws=FEW)
    setting, text = result.draws.breaking.settings.found, " ".join(str(result).split())
    assert 0 < setting.undecided < FEW
    assert "This setting may remove the flaw" in text
    assert f"in none of {FEW - setting.undecided} new random workload" in text


def test_a_milder_flaw_does_not_decide_whether_a_workload_deadlocks():
    tally = Tally()
    tally.add((), Summary(flaws=(Flaw.BELOW_MINIMUM,), unknown=(Question.DEADLOCK,)))
    assert (tally.undecided_about(Flaw.DEADLOCK), tally.undecided_about(Flaw.QUOTA)) == ({()}, set())


@pytest.mark.slow
def test_a_search_for_a_setting_that_reaches_its_limit_says_so(tmp_path, monkeypatch):
    monkeypatch.setattr("gangproof.review.draws.settings._MAX_TRIALS", 1)
    result = gangproof.review_cluster(saved(tmp_path, made.shared_parent()), draws=FEW)
    assert result.draws.breaking.settings.gave_up
    assert "gave up" in " ".join(str(result).split())


@pytest.mark.slow
def test_the_gangs_of_the_input_are_set_aside_and_their_shapes_are_drawn():
    example = ROOT / "examples" / "stuck-gangs"
    own, result = gangproof.review_cluster(example), gangproof.review_cluster(example, draws=FEW)
    assert result["no_deadlock"].result == own["no_deadlock"].result
    assert {gang.name for gang in result.draws.breaking.gangs} == {"sample-1", "sample-2"}
    assert "shapes" in gangproof.review_cluster(ROOT / "examples" / "kueue-cohort", draws=FEW).draws.kind


def test_a_violation_without_gangs_is_the_headline(tmp_path):
    guaranteed = {"resources": {"guaranteed": {GPU: "8"}}, "maxapplications": 1}
    queues = made.yunikorn({"name": "a", **guaranteed}, {"name": "b", **guaranteed}, maxapplications=1)
    result = gangproof.review_cluster(saved(tmp_path, [queues, *made.gpu_nodes()]), draws=4)
    assert flaws(result) == {"quotas_honoured"}
    assert result.workload == []
    assert "1 problem" in str(result).splitlines()[0]


@pytest.mark.parametrize(
    ("objects", "options", "reason"),
    [
        (SOUND["pod groups"], {"draws": 0}, "no random workload"),
        (SOUND["pod groups"], {"time_limit": 0}, "time limit"),
        (made.gpu_nodes(), {}, "--system"),
        ([*made.kueue_teams(4), *made.gpu_nodes(pool="other")], {}, "alone"),
        ([*made.kueue_teams(8, by_host=True), *made.gpu_nodes()], {"draws": FEW}, "no answer for"),
    ],
)
def test_a_test_that_shows_little_is_unknown(objects, options, reason, tmp_path):
    result = gangproof.review_cluster(saved(tmp_path, objects), **options)
    assert (result.exit_status, result.draws.outcome) == (3, DrawsOutcome.UNKNOWN)
    assert reason in result.draws.why_unknown
    assert not any(result.checks)


def test_rays_autoscaler_without_demand_holds_nothing():
    result = gangproof.review_cluster(ROOT / "examples" / "raycluster" / "cluster.yaml")
    assert (result.exit_status, any(result.checks)) == (3, False)


def test_a_queue_without_any_drawn_gang_is_in_the_headline(tmp_path):
    stopped = [made.cluster_queue("nlp", 4, stopPolicy="Hold"), made.kueue("LocalQueue", "q", "ml", clusterQueue="nlp")]
    result = gangproof.review_cluster(saved(tmp_path, [*SOUND["kueue by host"], *stopped]), draws=4)
    assert list(result.draws.unreached) == ["queue nlp", "2 nodes such as cpu-0"]
    assert "nlp" in str(result).partition("\n\n")[0]


def test_nodes_without_any_drawn_gang_are_in_the_headline(tmp_path):
    result = gangproof.review_cluster(
        saved(tmp_path, [*SOUND["kueue by host"], *made.gpu_nodes(1, pool="gpus")]), draws=4
    )
    assert "3 nodes" in " ".join(str(result).partition("\n\n")[0].split())


def teams_with_own_nodes(quotas):
    """Each team has a flavor of two nodes with 4 GPUs."""
    objects = []
    for number, quota in enumerate(quotas):
        team = f"team-{number}"
        flavor = made.kueue("ResourceFlavor", team, nodeLabels={"pool": team})
        objects += [flavor, made.cluster_queue(team, quota, flavor=team), *made.gpu_nodes(pool=team)]
    return objects


def test_draws_that_leave_out_a_queue_do_not_pass(tmp_path):
    file = saved(tmp_path, teams_with_own_nodes([1] * 9 + [16]))
    few = gangproof.review_cluster(file, draws=6)
    assert (few.exit_status, {row["verdict"] for row in few.rows}) == (3, {"unknown"})
    assert "--draws 21" in few.draws.why_unknown
    assert {gang.place for gang in gangproof.review_cluster(file, draws=21).draws.breaking.gangs} == {"queue team-9"}


def test_a_few_undecided_workloads_keep_the_test_from_passing(tmp_path):
    checked = made.cluster_queue(
        "checked", 1, flavor="team-0", admissionChecksStrategy={"admissionChecks": [{"name": "x"}]}
    )
    objects = [
        *teams_with_own_nodes([1] * 6),
        checked,
        made.kueue("AdmissionCheck", "x", controllerName="example.com/x"),
    ]
    draws = gangproof.review_cluster(saved(tmp_path, objects), draws=FEW).draws
    assert 2 * sum(undecided.workloads for undecided in draws.undecided) < draws.tried
    assert draws.outcome is DrawsOutcome.UNKNOWN


def test_a_side_of_a_comparison_without_gangs_holds_nothing(tmp_path):
    file = saved(tmp_path, made.shared_parent())
    drained = gangproof.what_if(file, drain=["gpu-0"])
    assert (drained.exit_status, drained.comparison.effects) == (0, ())
    assert not any((*drained.comparison.before.checks, *drained.comparison.after.checks))
    busy = saved(tmp_path, [*made.shared_parent(), *gangproof.review_cluster(file, draws=2).workload], "busy")
    emptied = gangproof.review_cluster(busy, file, require_pair=True)
    assert (emptied.exit_status, {row["verdict"] for row in emptied.rows}) == (0, {"no gangs"})
    assert gangproof.review_cluster(file, busy, require_pair=True).exit_status == 1


@pytest.mark.extended(only=["before1"])
@pytest.mark.parametrize(
    ("before", "after"),
    [
        (
            FLAWED["volcano weights"][1],
            [*made.volcano("proportion", speech={"weight": 3}, vision={"weight": 2}), *made.gpu_nodes()],
        ),
        (SOUND["one application"], made.shared_parent()),
        ([*made.kueue_teams(4, by_host=True, cohortName="all"), *made.gpu_nodes()], made.ring()),
    ],
)
def test_a_change_that_lets_a_workload_break_the_configuration_is_a_regression(before, after, tmp_path):
    good, bad = saved(tmp_path, before, "good"), saved(tmp_path, after, "bad")
    worse = gangproof.review_cluster(good, bad, require_pair=True, draws=FEW)
    assert (worse.exit_status, "sample-1" in worse.markdown()) == (1, True)
    assert gangproof.review_cluster(bad, good, require_pair=True, draws=FEW).exit_status == 0


@pytest.mark.slow
def test_the_page_and_the_notebook_have_the_answer_of_the_terminal(tmp_path):
    page = tmp_path / "page.html"
    result = gangproof.review_cluster(saved(tmp_path, FLAWED["volcano weights"][1]), draws=FEW, output=page)
    breaking = result.draws.breaking
    for view in (" ".join(str(result).split()), page.read_text(), result._repr_html_()):
        for fact in (breaking.summary, breaking.gangs[0].place, *breaking.settings.found.changes):
            assert fact in view
    assert "minAvailable: " in page.read_text()


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        (["{queues}"], "no Node"),
        (["{all}", "--draws", "-1"], "--draws"),
        (["{nodes}", "--draws", "5"], "--system"),
        (["{examples}/raycluster", "--draws", "5"], "exist only for"),
        (["{examples}/stuck-gangs", "--workload", "jobs"], "--draws"),
        (["{all}", "--workload", "."], "not empty"),
    ],
)
def test_bad_input_gets_one_message(words, cause, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    queues, *nodes = made.shared_parent()
    parts = {"queues": [queues], "nodes": nodes, "all": [queues, *nodes]}
    files = {name: saved(tmp_path, objects, name) for name, objects in parts.items()}
    assert run(["review", *(word.format(examples=ROOT / "examples", **files) for word in words)]) == 2
    output = capsys.readouterr()
    assert (output.out, cause in " ".join(output.err.split())) == ("", True)
