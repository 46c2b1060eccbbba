"""Every proposed fix, applied to the input files by ``git apply``, resolves its problem in a new review."""

import json
import shutil
import subprocess

import pytest
import yaml

from gangproof.analysis.editing.source import Source
from gangproof.analysis.verification import Question, Verdict
from gangproof.cli import run
from gangproof.review.fixes.forecast import Forecast
from gangproof.systems.remedies.setting import Risk
from tests.helpers.gangproof.fix_objects import node, obj, pod, volcano_job, volcano_queue
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.gangproof.step_clock import step_clock
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"


QUEUES = """partitions:
- name: default
  queues:
  - name: root
    submitacl: '*'
    queues:
    - name: team  # shared
      resources: {max: {vcore: 4}}
      queues: [{name: a}, {name: b}]
"""


def yunikorn():
    """Two Soft gangs of three under a quota of four."""
    groups = json.dumps([{"name": "w", "minMember": 3, "minResource": {"cpu": "1"}}])
    notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "w"}
    pods = [
        pod(x, "yunikorn", {"labels": {"applicationId": x, "queue": f"root.team.{x}"}, "annotations": dict(notes)})
        for x in "ab"
    ]
    return [node(8), obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": QUEUES}), *pods]


def volcano():
    """Two gangs of two in equal queues on three CPUs: neither queue deserves enough."""
    objects, api = [node(3)], "scheduling.volcano.sh/v1beta1"
    for x in "ab":
        objects += [
            obj(api, "Queue", x, spec={"weight": 1}),
            obj(api, "PodGroup", x, spec={"minMember": 2, "queue": x}),
        ]
        objects += [pod(f"{x}-{i}", "volcano", {"annotations": {"scheduling.k8s.io/group-name": x}}) for i in range(2)]
    return objects


def kueue():
    """A workload without quota."""
    api, flavor = "kueue.x-k8s.io/v1beta2", {"name": "f", "resources": [{"name": "cpu", "nominalQuota": "500m"}]}
    quota = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [flavor]}]}
    queues = [
        obj(api, "ResourceFlavor", "f"),
        obj(api, "ClusterQueue", "q", spec=quota),
        obj(api, "LocalQueue", "q", spec={"clusterQueue": "q"}),
    ]
    return [node(3), *queues, pod("p", "", {"labels": {"kueue.x-k8s.io/queue-name": "q"}})]


class BlockDumper(yaml.SafeDumper):
    def represent_scalar(self, tag, value, style=None):
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


FORMS = {
    "block.yaml": lambda objects: yaml.dump_all(objects, Dumper=BlockDumper),
    "from windows.yaml": lambda objects: (
        "\ufeff" + yaml.safe_dump({"kind": "List", "items": objects}).replace("\n", "\r\n")
    ),
    "list.json": lambda objects: json.dumps({"kind": "List", "items": objects}, indent=2),
}


def written(tmp_path, objects, form="block.yaml"):
    (tmp_path / "input").mkdir()
    (tmp_path / "input" / form).write_bytes(FORMS[form](objects).encode())
    return tmp_path / "input"


def apply_every_fix(source, tmp_path, capsys, seconds=600):
    """Return the changes that were proposed."""

    def review(folder, *more):
        assert run(["review", str(folder), "--json", "--time-limit", str(seconds), *more]) in (0, 1, 3)
        return json.loads(capsys.readouterr().out)

    original = {path: path.read_bytes() for path in source.iterdir()}
    before = review(source, "--fixes", str(tmp_path / "fixes"))
    assert {path: path.read_bytes() for path in source.iterdir()} == original
    changes = []
    for number, problem in enumerate(before["fixes"]):
        # A gang that only has to wait is searched last, with the time that is left.
        assert problem["alternatives"] or (problem["only_waits"] and not problem["complete"]), problem
        for fix in problem["alternatives"]:
            copy = shutil.copytree(source, tmp_path / f"{number}-{fix['name']}")  # problems may share a fix
            subprocess.run(
                ["git", "apply", tmp_path / "fixes" / f"{fix['name']}.diff"], cwd=copy, check=True, capture_output=True
            )
            after = review(copy)
            verdicts = {each["question"]: each["verdict"] for each in after["checks"]}
            assert fix["verdicts"].items() <= verdicts.items()
            waiting = {each["gang"] for each in after["outlooks"] if each["outlook"] == "wait"}
            assert set(fix["gains"]) <= set(after["greedy"]["admitted"])
            assert set(fix["unblocks"]) <= waiting | set(after["greedy"]["admitted"])
            if problem["check"]:
                assert verdicts[problem["check"]] == "holds"
            else:
                assert problem["gangs"][0] in (*fix["gains"], *fix["unblocks"])
            changes += fix["changes"]
    return " ".join(changes)


@pytest.mark.extended
@pytest.mark.parametrize(
    "form", ["block.yaml", *(pytest.param(each, marks=pytest.mark.slow) for each in list(FORMS)[1:])]
)
@pytest.mark.parametrize(
    ("objects", "settings"),
    [
        (yunikorn, ["resources.max", "maxapplications"]),
        (volcano, ["weight", "capacity", "node"]),
        (kueue, ["nominalQuota"]),
    ],
)
@pytest.mark.subset(4)
def test_every_fix_works_when_applied(objects, settings, form, tmp_path, capsys):
    changes = apply_every_fix(written(tmp_path, objects(), form), tmp_path, capsys)
    assert [each for each in settings if each not in changes] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "example",
    [
        "spark-gangs",
        "user-limits",
        "podgroup-topology",
    ],
)
def test_every_fix_of_an_example_works(example, tmp_path, capsys):
    source = shutil.copytree(EXAMPLES / example, tmp_path / "input")
    with step_clock():  # the search for alternatives goes on for as long as it may
        assert apply_every_fix(source, tmp_path, capsys, seconds=30)


@pytest.mark.slow
def test_the_change_is_the_smallest_and_keeps_the_rest_of_the_text(tmp_path):
    fixes = find_fixes(written(tmp_path, yunikorn())).problems[0].fixes
    (fix,) = [each for each in fixes if each.risk is Risk.LIMIT]
    (patch,) = fix.patches
    # With five CPUs one of two gangs of three always completes.
    assert patch.operations == ({"op": "add", "path": "/data/queues.yaml", "value": QUEUES.replace("4", '"5"')},)
    assert patch.target == ("configmap/yunikorn-configs",)


@pytest.mark.slow
def test_a_fix_of_helm_values_works_when_applied(tmp_path, capsys):
    first, _, *pods = yunikorn()
    source = written(tmp_path, [first, *pods])
    (source / "values.yaml").write_text(FORMS["block.yaml"]([{"yunikornDefaults": {"queues.yaml": QUEUES}}]))
    assert "from 4 to 5" in apply_every_fix(source, tmp_path, capsys)


def test_a_change_that_the_patched_files_do_not_confirm_is_no_fix(tmp_path, monkeypatch):
    monkeypatch.setattr(Source, "reloaded", lambda source, texts: source.cluster)
    assert [each.fixes for each in find_fixes(written(tmp_path, kueue())).problems] == [(), ()]


@pytest.mark.slow
def test_a_setting_of_a_derived_pod_is_not_edited(tmp_path):
    own = {"batchScheduler": "yunikorn", "batchSchedulerOptions": {"queue": "root.team.a"}, "driver": {"cores": 1}}
    own["executor"] = {"instances": 2}
    apps = [obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", name, spec=own) for name in "xy"]
    large = obj("v1", "Node", "n1", status={"allocatable": {"cpu": "8", "memory": "64Gi"}})
    deadlock, *_ = find_fixes(written(tmp_path, [large, yunikorn()[1], *apps])).problems
    assert (deadlock.complete, bool(deadlock.fixes)) == (True, True)


def under_two_small_queues():
    objects, api = volcano(), "scheduling.volcano.sh/v1beta1"
    conf = "actions: allocate\ntiers: [{plugins: [{name: gang}, {name: capacity, enableHierarchy: true}]}]"
    queues = [obj(api, "Queue", n, spec={"parent": p, "capability": {"cpu": "1"}}) for n, p in (("p", "root"), "ap")]
    config = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": conf})
    return [node(3), config, *queues, *objects[2:5]]


@pytest.mark.extended
def test_a_parent_queue_is_raised_before_its_child(tmp_path):
    fix = find_fixes(written(tmp_path, under_two_small_queues()), quick=True).problems[0].fixes[0]
    assert [patch.target[0].rpartition("/")[2] for patch in fix.patches] == ["p", "a"]


@pytest.mark.extended
def test_a_search_that_leaves_combinations_untried_says_so(tmp_path, monkeypatch):
    """The queue is closed, and once it is open it is too small."""
    queue = volcano_queue("a", "Closed", capability={"cpu": "1"})
    source = written(tmp_path, [node(3), queue, volcano_job("train", 2, "a")])
    assert find_fixes(source).problems[0].fixes
    monkeypatch.setattr("gangproof.review.fixes.candidates.MAX_CAUSES", 1)
    problem = find_fixes(source).problems[0]
    assert (problem.offered, problem.gave_up) == ((), True)


@pytest.mark.extended
def test_a_pod_group_without_pods_can_be_deleted(tmp_path):
    first, queue, group, *pods = volcano()[:5]
    queue["spec"]["capability"], group["spec"]["minResources"] = {"cpu": "2"}, {"cpu": "2"}
    old = obj(group["apiVersion"], "PodGroup", "old", spec=group["spec"], status={"phase": "Inqueue"})
    problem, *_ = find_fixes(written(tmp_path, [first, queue, old, group, *pods])).problems
    assert ("delete PodGroup default/old, which has no pods",) in [fix.manual for fix in problem.fixes]


@pytest.mark.parametrize(("seconds", "is_stopped"), [(0, True), (600, False)])
def test_the_searches_report_that_the_time_limit_stopped_them(seconds, is_stopped):
    forecast = Forecast(Source.read([str(EXAMPLES / "spark-gangs")], None), seconds)
    assert (forecast.result(Question.DEADLOCK).verdict is Verdict.UNKNOWN) is is_stopped
    assert (Question.DEADLOCK in forecast.timed_out) is is_stopped


def test_no_fix_is_claimed_after_the_time_limit(tmp_path):
    problems = find_fixes(written(tmp_path, kueue()), time_limit=0).problems
    assert [(each.fixes, each.complete) for each in problems] == [((), False)] * 2


def test_a_queue_above_its_maximum_gets_a_fix(tmp_path):
    objects = volcano()
    objects[1]["spec"]["capability"] = {"cpu": "1"}
    for each in objects[3:5]:
        each["spec"]["nodeName"] = "n1"
    (problem,) = find_fixes(written(tmp_path, objects[:5])).problems
    assert problem.fixes[0].patches[0].operations == ({"op": "add", "path": "/spec/capability/cpu", "value": "2"},)


@pytest.mark.slow
def test_the_page_lists_gangs_on_hold(tmp_path):
    objects, page = volcano(), tmp_path / "report.html"
    objects[2]["spec"]["queue"] = "no-such-queue"
    objects[-1]["spec"]["schedulingGates"] = [{"name": "example.com/wait"}]
    assert run(["review", str(written(tmp_path, objects)), "-o", str(page), "--fixes", str(tmp_path / "fixes")]) == 1
    assert all(each in page.read_text() for each in ("no-such-queue", "example.com/wait"))
