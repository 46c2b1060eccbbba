"""The policy `kubernetes` gives the answers of kube-scheduler 1.37.2: recorded ones, and live ones if it is built."""

import itertools
import json
from collections import Counter
from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st

import gangproof
from bench.peers.kubernetes.agreement import predicted_outcome, real_outcomes, recordings
from bench.peers.kubernetes.clusters import Case, random_case
from bench.peers.kubernetes.drivers import IN_PROCESS, Driver, in_process
from bench.peers.kubernetes.experiments import EXAMPLE, SNAPSHOTS, group, node, pod
from gangproof.systems.kubernetes import freed_room
from reference.manifests import load
from reference.schedulers import schedule
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

DATA = ROOT / "tests" / "data" / "kubernetes"
OBSERVED = json.loads((DATA / "experiments.json").read_text())


@pytest.mark.extended
def test_recorded_clusters_get_the_real_gangs_nodes_and_victims() -> None:
    recorded = list(recordings(DATA / "recorded.jsonl"))
    assert sum(bool(outcomes[0]["victims"]) for *_, outcomes in recorded) > 20
    assert [seed for seed, case, outcomes in recorded if predicted_outcome(case) not in outcomes] == []


@pytest.mark.parametrize("name", SNAPSHOTS)
def test_minimal_preemptions_end_as_on_the_real_control_plane(name: str) -> None:
    before, after = OBSERVED[name]["before"], OBSERVED[name]["after"]
    new = Counter(f"{p.partition('-')[0]}@{at}" for p, at in after.items() if p not in before and at in ("n1", "n2"))
    predicted = predicted_outcome(SNAPSHOTS[name])
    assert (predicted["nodes"], predicted["victims"]) == (new, sorted(before.keys() - after.keys()))


@pytest.mark.parametrize(("name", "bound"), [("terminating pods", 1), ("terminating pods, control", 0)])
def test_terminating_pods_count_for_min_count(name: str, bound: int) -> None:
    before, after = OBSERVED[name]["urgent preempts train"], OBSERVED[name]["replacements are created"]
    objects = [node("n1"), node("n2"), node("n3"), group("train", "low", 2), group("urgent", "top", 2)]
    for each, state in before.items():
        if not state.startswith("nominated"):
            objects.append(pod(each, "low" if "train" in each else "top", nodeName=state[-2:]))
            if state.startswith("terminating"):
                objects[-1]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    predicted = predicted_outcome(Case({}, objects, [[pod("train-2", "low"), pod("train-3", "low")]]))
    assert predicted["nodes"].get("train@n3", 0) == list(after.values()).count("n3") == bound


def test_the_example_places_the_pods_that_the_real_scheduler_places() -> None:
    placement = schedule(load([str(EXAMPLE)]).cluster, "kubernetes").placement
    ours = Counter((a.task_group, a.node[:2]) for a in placement.assignments for _ in range(a.count))
    real = OBSERVED["example"]["after"]
    assert ours == Counter((name.rpartition("-")[0], at[:2]) for name, at in real.items() if at != "pending")


def racing_gangs(case, folder):
    (folder / "cluster.json").write_text(case.snapshot())
    caveats = gangproof.schedule(folder / "cluster.json").caveats
    return {caveat.gang.removeprefix("default/") for caveat in caveats if caveat.subject == freed_room.SUBJECT}


@pytest.mark.parametrize(("free_nodes", "racing"), [([], {"polite", "pushy"}), ([node("n2")], set())])
def test_a_gang_that_needs_the_room_of_a_lesser_preemptor_is_in_doubt(free_nodes, racing, tmp_path) -> None:
    waiting = [pod("polite", "top", preemptionPolicy="Never"), pod("pushy", "high")]
    case = Case({}, [node("n1"), *free_nodes, pod("victim", "low", nodeName="n1")], [waiting])
    assert racing_gangs(case, tmp_path) == racing
    assert ("default/polite" in gangproof.explain_pending(tmp_path / "cluster.json").starting) == (not racing)


@pytest.fixture(scope="module")
def scheduler() -> Iterator[Driver]:
    if not IN_PROCESS.exists():
        pytest.skip("needs `make peer-kubernetes`")
    with in_process() as driver:
        yield driver


@pytest.mark.slow
@settings(max_examples=example_count(60, full=450), deadline=None, suppress_health_check=list(HealthCheck))
@given(random=st.randoms(use_true_random=False))
def test_random_clusters_admit_what_the_real_scheduler_admits(scheduler, tmp_path_factory, random) -> None:
    case = random_case(random)
    note(case.snapshot())
    predicted = predicted_outcome(case)
    assert "violations" not in predicted
    differences = []
    for real in itertools.islice(real_outcomes(scheduler, case), 30):
        if real["gangs"] == predicted["gangs"]:
            return
        differences.append(set(real["gangs"]) ^ set(predicted["gangs"]))
    # The real scheduler may never take our side of a race. Then our answer must name each gang that differs.
    racing = racing_gangs(case, tmp_path_factory.mktemp("race"))
    assert any(difference <= racing for difference in differences), differences
