"""Settings side by side: each row equals the same run alone, and no setting is dropped silently."""

import json

import pytest

import gangproof as gp
from reference.errors import InputError
from reference.manifests import to_native
from tests.helpers.gangproof.answers import printed

pytestmark = pytest.mark.extended


def thing(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def pod(name, cpus, scheduler="default-scheduler"):
    container = {"name": "c", "image": "c", "resources": {"requests": {"cpu": str(cpus)}}}
    return thing("v1", "Pod", name, spec={"schedulerName": scheduler, "containers": [container]})


def kubernetes(strategy):
    fit = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": strategy}}}
    head = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    return {**head, "profiles": [{"pluginConfig": [fit]}]}


def volcano(scoring):
    conf = {
        "actions": "enqueue, allocate",
        "tiers": [{"plugins": [{"name": n} for n in ("predicates", scoring, "proportion")]}],
    }
    return thing("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": json.dumps(conf)})


def yunikorn(order="fair", **limits):
    root = {"name": "root", "submitacl": "*", "queues": [{"name": "default", **limits}]}
    return {"partitions": [{"name": "default", "nodesortpolicy": {"type": order}, "queues": [root]}]}


def kueue(kind, name, **spec):
    return thing("kueue.x-k8s.io/v1beta2", kind, name, spec=spec)


def cluster_queue(name, cpus):
    flavor = {"name": "plain", "resources": [{"name": "cpu", "nominalQuota": cpus}]}
    groups = [{"coveredResources": ["cpu"], "flavors": [flavor]}]
    return kueue("ClusterQueue", name, namespaceSelector={}, resourceGroups=groups)


NODES = [thing("v1", "Node", f"n{cpus}", status={"allocatable": {"cpu": cpus, "pods": 9}}) for cpus in (32, 8)]
KUEUE = [kueue("ResourceFlavor", "plain"), cluster_queue("all", 40), kueue("LocalQueue", "team", clusterQueue="all")]
SETTINGS = [
    ("kubernetes", "default-scheduler", kubernetes("LeastAllocated"), kubernetes("MostAllocated")),
    ("volcano", "volcano", volcano("nodeorder"), volcano("binpack")),
]


@pytest.fixture
def save(tmp_path):
    def saved(name, *documents):
        (file := tmp_path / name).write_text("\n---\n".join(map(json.dumps, documents)))
        return str(file)

    return saved


@pytest.fixture
def trace(tmp_path):
    (file := tmp_path / "jobs.csv").write_text("name,arrival_s,duration_s,cpus\na,0,100,6\nb,1,100,28\n")
    return file


def work(scheduler):
    return [*NODES, pod("a", 6, scheduler), pod("b", 28, scheduler)]


@pytest.mark.parametrize("form", ["files", "loaded", "native"])
@pytest.mark.parametrize(("policy", "scheduler", "old", "new"), SETTINGS)
def test_a_configuration_gives_what_the_edited_input_gives(save, policy, scheduler, old, new, form):
    source = save("old.yaml", *work(scheduler), old)
    if form != "files":
        source = gp.load(source) if form == "loaded" else save("old.json", to_native(gp.load(source).cluster))
    result = gp.compare(source, [policy, f"{policy}:config={save('new.yaml', new)}"], witness=False)
    before, after = result.comparison.policies
    assert after.placement == gp.schedule(save("edited.yaml", *work(scheduler), new)).placement
    assert (before.admitted_gangs, after.admitted_gangs, after.own_optimum) == (1, 2, None)


@pytest.mark.parametrize(("policy", "scheduler", "old", "new"), SETTINGS)
def test_a_configuration_applies_over_time(save, trace, policy, scheduler, old, new):
    rows = [policy, (policy, {"config": save("new.yaml", new)})]
    result = gp.compare_over_time(save("old.yaml", *NODES, old), rows, trace=trace)
    alone = gp.simulate_cluster(save("edited.yaml", *NODES, new), policy, trace=trace)
    assert result.policies[1].first.run.metrics == alone.run.metrics
    assert result.policies[0].wait.mean > result.policies[1].wait.mean == 0


def test_a_grid_of_options_has_a_row_for_each_value(save):
    result = gp.compare(
        save("in.yaml", *work("default-scheduler")), "kubernetes:scoring_strategy=LeastAllocated,MostAllocated"
    )
    assert [(row.name.rpartition("=")[2], row.admitted_gangs) for row in result.comparison.policies] == [
        ("LeastAllocated", 1),
        ("MostAllocated", 2),
    ]


def test_another_quota_has_its_own_optimum(save):
    source = save("in.yaml", *work("yunikorn"), yunikorn("binpacking"))
    limited = save("queues.yaml", yunikorn("binpacking", resources={"max": {"vcore": 10}}))
    result = gp.compare(source, ["yunikorn-current", ("yunikorn-current", {"config": limited})])
    free, bounded = result.comparison.policies
    assert (result.comparison.solution.objective.weight, free.own_optimum) == (2, None)
    assert (bounded.admitted_gangs, bounded.gap, bounded.own_optimum.objective.weight) == (1, 0, 1)
    assert "optimal for" in printed(result)
    assert "optimal for" in result._repr_html_()


def test_another_quota_has_its_own_optimum_over_time(save, trace):
    rows = ["kueue", f"kueue:config={save('less.yaml', cluster_queue('all', 30))}", "optimal"]
    _, limited, best, own_best = gp.compare_over_time(save("in.yaml", *NODES, *KUEUE), rows, trace=trace).policies
    assert limited.completion == own_best.completion != best.completion
    assert (limited.gap.mean, own_best.label.partition("=")[0]) == (0, "optimal:config")


def test_a_file_without_settings_of_the_scheduler_is_refused(save):
    with pytest.raises(InputError, match=r"other\.yaml"):
        gp.compare(save("in.yaml", *work("volcano")), f"volcano:config={save('other.yaml', yunikorn())}")


def test_each_scheduler_gets_its_own_queues(save, trace):
    queue = thing("scheduling.volcano.sh/v1beta1", "Queue", "default", spec={"capability": {"cpu": 30}})
    own = [*NODES, volcano("binpack"), queue]
    both = save("both.yaml", *own, *KUEUE)
    row, _ = gp.compare_over_time(both, ["volcano", "kueue"], trace=trace).policies
    assert row.first.run.metrics == gp.simulate_cluster(save("own.yaml", *own), trace=trace).run.metrics
    assert row.wait.mean > 0
    forced = gp.simulate_cluster(both, "volcano", trace=trace, system="kueue")
    assert any("--system volcano" in caveat.text for caveat in forced.caveats)


@pytest.mark.parametrize(
    ("queue", "leaf", "warnings"), [("team", "root.all", 0), ("default/team", "root.all", 0), ("x", None, 1)]
)
def test_a_job_may_name_a_local_queue(save, tmp_path, queue, leaf, warnings):
    (file := tmp_path / "log.csv").write_text(f"at,run,n,q\n0,9,1,{queue}\n0,9,1,{queue}\n")
    columns = {"arrival": "at:s", "duration": "run:s", "cpus": "n", "queue": "q"}
    result = gp.simulate_cluster(
        save("in.yaml", *NODES, *KUEUE, cluster_queue("other", 1)), trace=file, columns=columns
    )
    assert {job.job.application.queue for job in result.run.jobs} == ({leaf} if leaf else {"root.all", "root.other"})
    assert sum("log.csv" in warning for warning in result.warnings) == warnings


KUEUE_CONFIGURATION = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration"}


@pytest.mark.parametrize(
    ("scheduler", "old", "new"),
    [
        *(each[1:] for each in SETTINGS),
        ("default-scheduler", KUEUE_CONFIGURATION, {**KUEUE_CONFIGURATION, "fairSharing": {}}),
    ],
)
def test_a_second_definition_is_not_dropped_silently(save, scheduler, old, new):
    source = save("in.yaml", *work(scheduler), old)
    assert any("copy.yaml" in str(warning) for warning in gp.load(source, save("copy.yaml", new)).warnings)
    assert gp.load(source, save("copy.yaml", old)).cluster == gp.load(source).cluster


def without_queue_plugin():
    conf = {"actions": "enqueue, allocate", "tiers": [{"plugins": [{"name": "predicates"}, {"name": "binpack"}]}]}
    return thing("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": json.dumps(conf)})


CAPPED = [*work("volcano"), thing("scheduling.volcano.sh/v1beta1", "Queue", "default", spec={"capability": {"cpu": 9}})]
PACKING = {**kubernetes("MostAllocated")["profiles"][0], "schedulerName": "packing"}
REREAD = [
    ("volcano", CAPPED, volcano("binpack"), without_queue_plugin()),
    ("volcano", CAPPED, without_queue_plugin(), volcano("binpack")),
    (
        "kueue",
        [*NODES, *KUEUE, pod("a", 6)],
        KUEUE_CONFIGURATION,
        {**KUEUE_CONFIGURATION, "manageJobsWithoutQueueName": True, "integrations": {"frameworks": ["pod"]}},
    ),
    (
        "kubernetes",
        work("packing"),
        {**kubernetes(""), "profiles": [{}, {"schedulerName": "packing"}]},
        {**kubernetes(""), "profiles": [{}, PACKING]},
    ),
]


@pytest.mark.parametrize(("policy", "objects", "old", "new"), REREAD)
def test_settings_that_change_the_reading_are_right_or_refused(save, policy, objects, old, new):
    loaded = gp.load(save("old.yaml", *objects, old), system=policy)
    options = {"config": save("new.yaml", new)}
    expected = gp.schedule(save("edited.yaml", *objects, new), system=policy).placement
    assert expected.admitted != gp.schedule(loaded).placement.admitted
    assert gp.schedule(loaded, policy, options=options).placement == expected
    save("old.yaml", *objects[1:], old)
    for source in (loaded, loaded.cluster, save("old.json", to_native(loaded.cluster))):
        with pytest.raises(InputError, match=r"new\.yaml.*need manifests"):
            gp.schedule(source, policy, options=options)


def test_a_cluster_says_that_its_gangs_keep_their_queues(save):
    cluster = gp.load(save("in.yaml", *work("yunikorn"), yunikorn())).cluster
    result = gp.compare(cluster, ("yunikorn-current", {"config": save("queues.yaml", yunikorn("binpacking"))}))
    assert any("placement rules" in caveat.text for caveat in result.caveats)


def test_a_preference_of_one_configuration_is_measured_in_its_row(save):
    queue = thing("scheduling.volcano.sh/v1beta1", "Queue", "default", spec={"weight": 3})
    weighted = ("volcano", {"config": save("weighted.yaml", queue)})
    source = save("in.yaml", *work("volcano"), pod("c", 30, "volcano"))
    (alone,) = gp.compare(source, [weighted], witness=False).comparison.policies
    for rows in (["volcano", weighted], [weighted, "volcano"]):
        found = {row.name: row.preferences for row in gp.compare(source, rows, witness=False).comparison.policies}
        assert found == {"volcano": (), alone.name: alone.preferences}
    assert alone.preferences
