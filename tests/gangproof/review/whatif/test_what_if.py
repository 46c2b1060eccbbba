"""Questions about a changed snapshot, through the command line."""

import json

import pytest

import gangproof
from gangproof.cli import run
from reference.errors import InputError
from reference.manifests import load
from reference.simulation.traces import read_trace
from tests.helpers.gangproof.fix_objects import (
    job,
    node,
    obj,
    pod,
    pod_spec,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_job,
)
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

NOON = "2026-03-02T12:00:00Z"
MIN_MEMBER = "scheduling.volcano.sh/group-min-member"


def running(name, nodes, started="2026-03-02T11:30:00Z", **spec):
    one = stored(
        job(name, len(nodes), metadata={"annotations": {MIN_MEMBER: str(len(nodes))}}, schedulerName="volcano")
    )
    one["spec"] |= spec
    pods = pods_of(one, nodes, creationTimestamp=started if nodes[0] else NOON)
    return [one, *pods]


def finished(name, minutes):
    status = {
        "startTime": "2026-03-01T10:00:00Z",
        "completionTime": f"2026-03-01T{10 + minutes // 60}:{minutes % 60:02}:00Z",
        "conditions": [{"type": "Complete", "status": "True"}],
    }
    return stored(job(name, 1, schedulerName="volcano")) | {"status": status}


NODES = [node(2), node(2, "n2"), volcano_queue("default")]


@pytest.fixture
def ask(tmp_path, capsys):
    def ask(objects, *arguments, **files):
        for name, content in files.items():
            (tmp_path / f"{name}.json").write_text(content if isinstance(content, str) else json.dumps(content))
        words = [each.replace("@", f"{tmp_path}/") for each in arguments]
        status = run(["what-if", str(saved(tmp_path, objects)), *words, "--json"])
        out, err = capsys.readouterr()
        if status != 2:
            assert run(["what-if", str(tmp_path / "cluster.json"), *words]) == status
            assert max(map(len, capsys.readouterr().out.splitlines())) <= 80
        return status, json.loads(out) if out else err

    return ask


@pytest.mark.parametrize(
    ("pods", "flags", "status", "outlook"),
    [(2, [], 0, None), (3, [], 1, "wait"), (3, ["--may-wait"], 0, "wait"), (5, ["--may-wait"], 1, "never")],
)
def test_the_exit_status_says_whether_a_manifest_starts(ask, pods, flags, status, outlook):
    found, answer = ask(
        [*NODES, *running("old", ["n1", "n1"])], "--submit", "@new.json", *flags, new=volcano_job("x", pods)
    )
    (gang,) = answer["gangs"]
    assert (found, gang["gang"], gang["pending"] and gang["pending"]["outlook"]) == (status, "default/x", outlook)


def listed(*objects):
    return {"apiVersion": "v1", "kind": "List", "items": list(objects)}


def job_set(*schedulers):
    jobs = [
        {"name": f"r{i}", "template": {"spec": job("j", 1, schedulerName=s)["spec"]}} for i, s in enumerate(schedulers)
    ]
    return obj("jobset.x-k8s.io/v1alpha2", "JobSet", "y", spec={"replicatedJobs": jobs})


@pytest.mark.parametrize(
    ("second", "unanswered"),
    [
        (job("y", 4, cpu=1000), ["Job default/y"]),
        (job("x", 4, cpu=1000), ["Job default/x"]),
        (pod("y", "default-scheduler", {}), ["Pod default/y"]),
        (obj("example.com/v1", "Training", "y", spec=pod_spec()), ["Training default/y"]),
        (job_set("volcano", "default-scheduler"), ["JobSet default/y"]),
        (job_set("volcano", "volcano"), []),
        (job("y", 1, schedulerName="volcano") | {"metadata": {"generateName": "y-"}}, []),
        (pod("y", "volcano", {}), []),
        (obj("v1", "Service", "y"), []),
    ],
)
def test_a_workload_without_an_answer_is_unknown(ask, second, unanswered):
    objects = [*NODES, *running("old", ["n1"])]
    status, answer = ask(objects, "--submit", "@new.json", new=listed(volcano_job("x", 1), second))
    assert (status, answer["unanswered"]) == (3 if unanswered else 0, unanswered)


def test_the_function_takes_the_options_that_decide_the_status(tmp_path):
    cluster = saved(tmp_path, [*NODES, *running("old", ["n1", "n1"])])
    new = saved(tmp_path, [volcano_job("x", 3)], "new.json")
    answers = [gangproof.what_if(cluster, submit=[new], may_wait=each).is_acceptable() for each in (False, True)]
    assert answers == [False, True]


def test_a_stuck_gang_that_can_no_longer_start_alone_is_a_regression():
    example = ROOT / "examples" / "volcano-weights" / "after"
    found = gangproof.what_if(example, drain=["gpu-1", "gpu-2"])
    assert ("stuck", "never") in [(each.before, each.after) for each in found.comparison.regressions]
    assert found.is_acceptable() is False


def test_a_manifest_names_its_victims(ask):
    conf = volcano_conf("allocate, preempt", "priority", {"name": "gang", "enablePreemptable": False}, "predicates")
    high = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=100)
    objects = [*NODES, conf, high, *running("old", ["n1", "n1", "n2", "n2"])]
    new = volcano_job("x", 1, job_spec={"priorityClassName": "high"})
    status, answer = ask(objects, "--submit", "@new.json", "--no-evictions", new=new)
    assert (status, answer["gangs"][0]["evicts"]) == (1, [{"name": "default/old", "pods": 1, "running": 4}])


def test_the_work_of_a_drained_node_is_requeued(ask):
    status, answer = ask([*NODES, *running("a", ["n1", "n1"]), *running("b", ["n2", "n2"])], "--drain", "n1")
    worse = [(each["name"], each["before"], each["after"]) for each in answer["changes"] if each["regression"]]
    assert (status, answer["requeued"], ("default/a", "running", "pending") in worse) == (1, ["default/a"], True)


@pytest.mark.parametrize(("pods", "status"), [(1, 0), (3, 1)])
def test_the_services_of_another_scheduler_move_when_their_node_is_drained(ask, tmp_path, pods, status):
    owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}]}
    web = stored(pod("web-0", "default-scheduler", owner, cpu=2, nodeName="n1"))
    saved(tmp_path, [volcano_job("x", pods)], "job.json")
    objects = [node(4), node(4, "n2"), volcano_queue("default"), web]
    found, answer = ask(objects, "--drain", "n1", "--submit", "@job.json")
    assert (found, answer["requeued"], answer["lost"]) == (status, ["default/web-0"], [])


@pytest.mark.extended(only=["default"])
@pytest.mark.parametrize("scheduler", ["yunikorn", "default-scheduler"])
def test_the_replacements_of_a_drain_come_before_a_submitted_gang(ask, scheduler):
    owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}]}
    web = stored(pod("web-0", scheduler, owner, nodeName="n1"))
    new = yunikorn_job("x", 2, "root.default") if scheduler == "yunikorn" else job("x", 1, cpu=2)
    status, answer = ask([node(2), node(2, "n2"), web], "--drain", "n1", "--submit", "@new.json", new=new)
    assert (status, answer["requeued"], [each["starts"] for each in answer["gangs"]]) == (1, ["default/web-0"], [False])
    assert [each for each in answer["changes"] if each["kind"] == "gang" and "web" in each["name"]] == []


def test_a_generated_name_is_submitted_once_for_each_mention(ask):
    new = listed(job("x", 1, cpu=2) | {"metadata": {"generateName": "x-"}}, job("y", 1))
    _, answer = ask([node(3)], "--submit", "@new.json", "--submit", "@new.json", new=new)
    found = {each["gang"].removeprefix("default/"): each["starts"] for each in answer["gangs"]}
    assert found == {"x-1": True, "y": True, "x-2": False}


def test_new_nodes_start_a_gang_and_the_page_compares_both(ask, tmp_path):
    status, answer = ask([*NODES, volcano_job("x", 6)], "--add-nodes", "1", "n1", "--gang", "x", "-o", "@page.html")
    assert (status, "n1-new-1" in answer["gangs"][0]["nodes"]) == (0, True)
    assert 'id="changes"' in (tmp_path / "page.html").read_text()


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("argument", "patch"),
    [
        ("queue/team=@patch.json", [{"op": "add", "path": "/spec/capability/cpu", "value": "3"}]),
        ("queue/team=@patch.json", {"spec": {"capability": None}}),
        ("q/team=@patch.json", {"spec": {"capability": None}}),
        ("queues/team=@patch.json", "spec:\n  capability: null\n"),
        ("@patch.json", volcano_queue("team", capability={"cpu": "3"})),
    ],
)
def test_a_patch_in_each_form(ask, argument, patch):
    objects = [*NODES, volcano_queue("team", capability={"cpu": "2"}), volcano_job("x", 3, "team")]
    status, answer = ask(objects, "--patch", argument, patch=patch)
    assert (status, [(c["name"], c["after"]) for c in answer["changes"] if c["kind"] == "gang"]) == (
        0,
        [("default/x", "admitted")],
    )


BUSY = [*NODES, *running("etl-3", ["n1", "n1"]), *running("other", ["n2"]), *running("mine", ["", "", ""])]


@pytest.mark.parametrize(
    ("objects", "durations", "expected"),
    [
        (BUSY, None, None),
        (BUSY, {"etl-*": ["45m", "1h"]}, (900, 1800, "file")),
        (BUSY, {"etl-*": "10m"}, None),
        ([*BUSY, finished("etl-1", 40), finished("etl-2", 90)], None, (600, 3600, "finished_jobs")),
        ([*NODES, *running("etl-3", ["n1", "n1"], activeDeadlineSeconds=7200), *BUSY[6:]], None, (0, 5400, "deadline")),
    ],
)
def test_a_time_is_given_only_from_known_durations(ask, objects, durations, expected):
    _, answer = ask(objects, "--gang", "mine", *["--durations", "@d.json"] * bool(durations), d=durations)
    (gang,) = answer["gangs"]
    assert gang["waits_for"] == {"workloads": ["default/etl-3"], "is_minimal": True}
    time = gang["start_time"]
    assert (time and (time["earliest"], time["latest"], time["durations"][0]["source"])) == expected


def test_the_fewest_moves_for_a_manifest(ask):
    objects = [*NODES, *running("a", ["n1"]), *running("b", ["n2"])]
    _, answer = ask(objects, "--submit", "@new.json", "--moves", new=volcano_job("x", 1, cpu=2))
    moves = answer["gangs"][0]["moves"]
    assert (moves["fits"], moves["is_proved"], len(moves["moves"])) == (True, True, 1)


@pytest.mark.parametrize(
    ("arguments", "content"),
    [
        ([], None),
        (["--gang", "nobody"], None),
        (["--drain", "n9"], None),
        (["--submit", "@f.json"], job("mine", 1)),
        (["--submit", "@f.json"], volcano_queue("only-a-queue")),
        (["--submit", "@missing.json"], None),
        (["--patch", "@f.json"], [{"op": "remove", "path": "/spec"}]),
        (["--patch", "queue/default=@f.json"], [{"op": "remove", "path": "/spec/nothing"}]),
        (["--patch", "queue/default=@f.json"], [7]),
        (["--patch", "queue/other=@f.json"], {"spec": {}}),
        (["--patch", "@f.json"], volcano_queue("default") | {"kind": "Queu"}),
        (["--patch", "@f.json"], volcano_queue("default") | {"apiVersion": "scheduling.volcano.io/v1beta1"}),
        (["--patch", "@f.json"], obj("v1", "Service", "web")),
        (["--patch", "@f.json"], listed()),
        (["--submit", "@f.json"], listed()),
        (["--patch", "queue/default=@f.json"], {"kind": "Queu"}),
        (["--patch", "queue/default=@f.json"], [{"op": "replace", "path": "/kind", "value": "Queu"}]),
        (["--gang", "mine", "--durations", "@f.json"], {"etl-*": "soon"}),
    ],
)
def test_bad_input_gets_one_message(ask, arguments, content):
    status, message = ask(BUSY, *arguments, f=content)
    assert (status, "Traceback" in message) == (2, False)


def test_a_csv_trace_has_priorities_selectors_and_tolerations(tmp_path):
    taints = [{"key": "gpu", "effect": "NoSchedule"}]
    nodes = [node(2, name, {"pool": name}, taints=taints) for name in ("a", "b")]
    cluster = load(saved(tmp_path, [*nodes, volcano_queue("default")])).cluster
    path, head = tmp_path / "trace.csv", "name,arrival_ms,duration_ms,cpu,priority_value,node_selector,tolerations\n"
    path.write_text(head + "x,0,5,1000,7,pool=b,gpu\ny,0,5,1000,,,\n")
    trace = read_trace(path, cluster)
    x, y = (each.application for each in trace.workload.jobs)
    assert (x.priority, y.priority) == (7, 0)
    assert [each.name for each in cluster.nodes if each.admits(x.task_groups[0].constraints)] == ["b"]
    assert ["y cannot start" in str(each) for each in trace.warnings] == [True]
    path.write_text(head + "x,0,5,1000,7,pool,\n")
    with pytest.raises(InputError, match="node_selector"):
        read_trace(path, cluster)


def test_work_that_a_drain_ends_is_a_regression(tmp_path):
    bare = stored(pod("bare", "default-scheduler", {}, nodeName="n1")) | {"status": {"phase": "Running"}}
    path = saved(tmp_path, [*NODES, bare, *running("old", ["n1", "n2", "n2"])])
    found = gangproof.what_if(path, drain=["n1"]).comparison.regressions
    assert ("default/bare", "lost") in [(each.name, each.after) for each in found]


def test_a_duration_that_matches_nothing_gets_a_warning(tmp_path):
    (tmp_path / "durations.json").write_text('{"old": "1h", "odl": "1h"}')
    path = saved(tmp_path, [*NODES, *running("old", ["n1", "n1", "n2"]), volcano_job("x", 2)])
    found = gangproof.what_if(path, gangs=["x"], durations=tmp_path / "durations.json").warnings
    assert [each.rpartition(" ")[2] for each in found if "durations" in each] == ["odl"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("scheduler", ["yunikorn", "default-scheduler"])
@pytest.mark.parametrize(("sizes", "room"), [((2, 3), 4), ((3, 2), 4), ((2, 3), 8)])
def test_no_answer_rests_on_one_order_of_the_replacements(ask, scheduler, sizes, room):
    """With 4 CPUs, only one of the services finds room again, and the new gang fits only beside the smaller one."""
    objects = [node(5), node(room, "n2"), *([node(room, "n3")] if room > 4 else [])]
    for name, cpu in zip("ab", sizes, strict=True):
        owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "controller": True}]}
        objects.append(stored(pod(f"{name}-0", scheduler, owner, cpu=cpu, nodeName="n1")))
    new = yunikorn_job("x", 2, "root.default") if scheduler == "yunikorn" else job("x", 1, cpu=2)
    _, answer = ask(objects, "--drain", "n1", "--submit", "@new.json", new=new)
    (gang,) = answer["gangs"]
    assert gang["starts"] == (room > 4)
    assert gang["starts"] or gang["pending"]["outlook"] == "unknown"


def test_a_drained_gang_may_return_before_an_urgent_gang_is_submitted(ask):
    urgent = obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=10)
    new = volcano_job("x", 2, job_spec={"priorityClassName": "urgent"})
    _, answer = ask([*NODES, urgent, *running("old", ["n1", "n1"])], "--drain", "n1", "--submit", "@new.json", new=new)
    assert not answer["gangs"][0]["starts"]
