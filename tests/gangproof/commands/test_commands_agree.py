"""Two routes to one answer about a generated cluster must agree."""

import copy
import json
import random
from itertools import product

import pytest
import yaml

import gangproof
from gangproof.review.problems import problems
from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.collect import collected_kinds
from gangproof.review.snapshots.redact import redacting
from gangproof.review.whatif.record import may_start_now
from tests.helpers.gangproof.generated_clusters import SYSTEMS, TAKEN_AT, generated
from tests.helpers.gangproof.review_objects import written
from tests.helpers.gangproof.step_clock import step_clock
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

SEEDS = range(example_count(3))
every_cluster = pytest.mark.parametrize(("system", "seed", "has_policy"), list(product(SYSTEMS, SEEDS, (False, True))))
SECONDS = 0.1
"""Of the step clock."""
CUT = "cut"


@pytest.fixture(autouse=True)
def _counted_time():
    with step_clock():
        yield


def outlook_of(diagnosis):
    """A search that was cut contradicts nothing. Any other unknown answer must be so on each route."""
    if diagnosis is None:
        return "starts"
    is_cut = diagnosis.likely is not None or "time limit" in diagnosis.advice
    return CUT if is_cut else diagnosis.outlook.value


def agree(first, second):
    return first == second or CUT in (first, second)


def outlooks(*paths, system):
    report = gangproof.explain_pending(paths, system=system, time_limit=SECONDS)
    return dict.fromkeys(report.starting, "starts") | {each.gang: outlook_of(each) for each in report.pending}


def copies_of_node(cluster, name):
    """The objects that appear when a node like this one joins."""
    own = [each for each in cluster.objects if each["metadata"]["name"] == name]
    return json.loads(json.dumps(own).replace(name, f"{name}-new-1"))


def without_node(cluster, name):
    return [
        each for each in cluster.objects if name not in (each["metadata"]["name"], each.get("spec", {}).get("nodeName"))
    ]


def changes(cluster, rng, folder):
    """Yield the arguments of `what_if`, each with the objects after that change."""
    name = rng.choice(cluster.of_kind("Node"))["metadata"]["name"]
    yield {}, cluster.objects
    yield {"add_nodes": {name: 1}}, cluster.objects + copies_of_node(cluster, name)

    patch = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": {"allocatable": {"cpu": "6"}}}
    patched = copy.deepcopy(cluster.objects)
    node = next(each for each in patched if each["kind"] == "Node" and each["metadata"]["name"] == name)
    node["status"]["allocatable"]["cpu"] = "6"
    yield {"patches": [written(folder / "patch.json", [patch])]}, patched

    busy = {pod["spec"]["nodeName"] for pod in cluster.of_kind("Pod") if "namespace" not in pod["metadata"]}
    if idle := sorted({node["metadata"]["name"] for node in cluster.of_kind("Node")} - busy):
        yield {"drain": idle[:1]}, without_node(cluster, idle[0])


@pytest.mark.extended(cases=1)
@every_cluster
def test_what_if_equals_the_edited_objects(system, seed, has_policy, tmp_path):
    cluster = generated(system, seed, has_policy=has_policy)
    path = written(tmp_path / "cluster.json", cluster.objects)
    job = written(tmp_path / "job.json", cluster.new_job)
    for change, objects in changes(cluster, random.Random(seed), tmp_path):
        result = gangproof.what_if(path, submit=[job], system=system, time_limit=SECONDS, **change)
        expected = outlooks(written(tmp_path / "edited.json", objects), job, system=system)
        assert result.gangs
        for answer in result.gangs:
            found = outlook_of(answer.diagnosis)
            # A change meets races that a snapshot of its result has behind it.
            is_racing = (
                change and answer.diagnosis and (may_start_now(answer.diagnosis) or answer.diagnosis.depends_on_order)
            )
            assert is_racing or agree(found, expected[answer.gang]), (change, answer.diagnosis)


@pytest.mark.extended(cases=3)
@every_cluster
def test_review_explain_pending_and_schedule_do_not_contradict(system, seed, has_policy, tmp_path):
    cluster = generated(system, seed, has_policy=has_policy)
    path = written(tmp_path / "cluster.json", cluster.objects + cluster.new_job)
    review = gangproof.review_cluster(path, system=system, time_limit=SECONDS * 50, check_time_limit=SECONDS).review
    explained = outlooks(path, system=system)
    placement = gangproof.schedule(path, system=system).placement
    with_problems = {name for problem in problems(review) for name in problem.gangs}

    reviewed = {each.gang: outlook_of(each) for each in review.diagnoses}
    for name, outlook in explained.items():
        assert agree(reviewed.get(name, "starts"), outlook)
        if outlook == "starts":
            assert name in placement.admitted
        if outlook == "never":
            assert name not in placement.admitted
            assert name in with_problems
    assert set(review.placed.greedy.admitted) == set(placement.admitted)

    bare = {
        f"default/{pod['metadata']['name']}" for pod in cluster.of_kind("Pod") if not pod["metadata"]["ownerReferences"]
    }
    for victim in bare.intersection(each.victim for each in placement.evictions):
        application = victim.removeprefix("default/").rpartition("-")[0]
        assert any(application in name for name in with_problems), f"the review does not name the loss of {victim}"

    reasons = [*placement.pending.values(), *(each.reason for each in review.diagnoses)]
    for term in ("gangproof.dev", "node affinity", "_selection"):  # no generated pod has node affinity
        assert not [reason for reason in reasons if term in reason]


def said_of_placement(placement, doubts):
    said = dict.fromkeys(placement["admitted"], "starts") | {each["gang"]: "waits" for each in placement["pending"]}
    return said | dict.fromkeys(placement["after_timeouts"], "waits") | dict.fromkeys(doubts, "open")


def said_of_diagnosis(diagnosis):
    if diagnosis is None:
        return "starts"
    return "open" if diagnosis.status.is_open else "waits"


@pytest.mark.extended(cases=1)
@every_cluster
def test_every_command_gives_a_gang_the_same_start_status(system, seed, has_policy, tmp_path):
    cluster = generated(system, seed, has_policy=has_policy)
    path = written(tmp_path / "cluster.json", cluster.objects + cluster.new_job)
    scheduled = gangproof.to_json(gangproof.schedule(path, system=system))
    one_run = said_of_placement(scheduled, scheduled["doubts"])
    comparison = gangproof.compare(path, system=system, witness=False, regrets=False)
    [compared] = gangproof.to_json(comparison)["policies"]
    assert said_of_placement(compared, compared["doubts"]) == one_run
    assert "open" not in one_run.values() or comparison.exit_status == 3

    report = gangproof.explain_pending(path, system=system, time_limit=SECONDS)
    searched = dict.fromkeys(report.starting, "starts") | {
        gang.gang: said_of_diagnosis(gang) for gang in report.pending
    }
    review = gangproof.to_json(gangproof.review_cluster(path, system=system, check_time_limit=SECONDS))
    reviewed = said_of_placement(review["greedy"], review["doubts"])
    assert one_run
    for name, said in one_run.items():
        one = gangproof.explain_pending(path, name, system=system, time_limit=SECONDS * 2).explanation.status.name
        [supposed] = gangproof.what_if(path, gangs=[name], system=system, time_limit=SECONDS * 4).gangs
        assert {"FITS": "starts", "BLOCKED": "waits", "UNKNOWN": "open"}[one] == searched[name]
        assert said_of_diagnosis(supposed.diagnosis) == searched[name]
        assert said == searched[name] or "open" in (said, searched[name])  # a search may raise or lift a doubt
        assert reviewed[name] == ("open" if said == "open" else searched[name])


def snapshot_of(objects, path):
    listed = [each for each in objects if (each["apiVersion"].rpartition("/")[0], each["kind"]) in collected_kinds()]
    with redacting() as redact:
        kept = list(filter(None, map(redact, copy.deepcopy(listed))))
    path.write_text("".join(Snapshot({"all": kept}, (), TAKEN_AT).lines()))
    return path


def folder_of(objects, path):
    path.mkdir()
    for kind in {each["kind"] for each in objects}:
        own = [each for each in objects if each["kind"] == kind]
        (path / f"{kind.lower()}.yaml").write_text(yaml.safe_dump_all(json.loads(json.dumps(own))))
    (path / "notes.txt").write_text("Taken before the upgrade.\n")
    return path


@pytest.mark.extended(cases=3)
@every_cluster
def test_a_snapshot_its_objects_and_their_folder_give_the_same_answers(system, seed, has_policy, tmp_path):
    cluster = generated(system, seed, has_policy=has_policy)
    objects = written(tmp_path / "objects.json", cluster.objects)
    forms = snapshot_of(cluster.objects, tmp_path / "snapshot.json"), folder_of(cluster.objects, tmp_path / "folder")
    job = written(tmp_path / "job.json", cluster.new_job)
    for later in ([], [job]):
        expected = outlooks(objects, *later, system=None)
        assert expected
        for form in forms:
            found = outlooks(form, *later, system=None)
            assert found.keys() == expected.keys()
            assert all(agree(found[name], expected[name]) for name in found), (form.name, found, expected)
