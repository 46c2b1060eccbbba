"""Every function about a cluster takes every kind of input, and gives the same answer for each."""

import json

import pandas as pd
import pytest
import yaml

import gangproof

POD = {
    "restartPolicy": "Never",
    "containers": [{"name": "main", "image": "train", "resources": {"limits": {"nvidia.com/gpu": 6}}}],
}
NODE = {
    "apiVersion": "v1",
    "kind": "Node",
    "metadata": {"name": "n1"},
    "status": {"allocatable": {"nvidia.com/gpu": "8", "pods": "110"}},
}
JOBS = [
    {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "namespace": "ml"},
        "spec": {"template": {"spec": POD}},
    }
    for name in ("first", "second")
]
ROWS = [{"name": f"ml/{name}", "gpus": 6, "arrival_s": 0, "duration_s": 9} for name in ("first", "second")]
TRACE = [{**row, "name": row["name"].removeprefix("ml/")} for row in ROWS]


def _simulated(function, *given, **options):
    """A table is its own trace."""
    return function(*given, "first-fit", **options, **({} if options else {"trace": TRACE}))


ANSWERS = {
    "schedule": lambda *given, **options: len(gangproof.schedule(*given, **options).placement.admitted),
    "place": lambda *given, **options: len(gangproof.place(*given, **options).placement.admitted),
    "compare": lambda *given, **options: gangproof.compare(*given, "first-fit", **options).rows[0]["gangs"],
    "rank": lambda *given, **options: len(gangproof.rank(*given, ["first-fit"], samples=1, **options).policies),
    "worst_case": lambda *given, **options: gangproof.worst_case(*given, "first-fit", steps=1, **options).loss + 1,
    "allocation_curves": lambda *given, **options: bool(gangproof.allocation_curves(*given, "first-fit", **options)),
    "simulate_cluster": lambda *given, **options: bool(_simulated(gangproof.simulate_cluster, *given, **options)),
    "compare_over_time": lambda *given, **options: len(_simulated(gangproof.compare_over_time, *given, **options).rows),
    "explain_pending": lambda *given, **options: len(gangproof.explain_pending(*given, **options).pending),
    "review_cluster": lambda *given, **options: bool(gangproof.review_cluster(*given, **options)),
    "load": lambda *given, **options: len(gangproof.load(*given, **options).cluster.applications) // 2,
    "what_if": lambda *given, **options: gangproof.what_if(*given, gangs=["ml/second"], **options).exit_status,
    "lint": lambda *given, **options: bool(gangproof.lint(*given, **options)),
}
"""Each gives 1 for one node with room for one of two jobs."""


@pytest.fixture
def manifests(tmp_path):
    """The kinds of input that have Kubernetes objects."""
    (tmp_path / "nodes.yaml").write_text(yaml.safe_dump(NODE))
    (tmp_path / "jobs.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": JOBS}))
    return {
        "path": tmp_path,
        "paths": [str(tmp_path / "nodes.yaml"), tmp_path / "jobs.json"],
        "loaded": gangproof.load(tmp_path),
        "objects": [NODE, *JOBS],
        "List": {"apiVersion": "v1", "kind": "List", "items": [NODE, *JOBS]},
        "documents": yaml.safe_load_all(yaml.safe_dump_all([NODE, None, *JOBS])),
        "path and objects": [tmp_path / "nodes.yaml", JOBS],
    }


@pytest.mark.extended(cases=6)
@pytest.mark.parametrize("name", ANSWERS)
def test_each_function_takes_each_kind_of_input(manifests, tmp_path_factory, name):
    for kind, given in {**manifests, "Cluster": manifests["loaded"].cluster}.items():
        assert ANSWERS[name](given) == 1, kind
    file = tmp_path_factory.mktemp("table") / "jobs.csv"
    pd.DataFrame(ROWS).to_csv(file)
    all_nodes = ["1:gpu=8", pd.DataFrame({"gpus": [8]}), [NODE], manifests["paths"][0], gangproof.load(NODE).cluster]
    for jobs, nodes in zip([ROWS, pd.DataFrame(ROWS), file, ROWS, ROWS], all_nodes, strict=True):
        assert ANSWERS[name](jobs, nodes=nodes) == 1, nodes


@pytest.mark.extended
def test_load_and_what_if_take_each_kind_of_manifests(manifests):
    more = {**NODE, "metadata": {"name": "n2"}}
    cluster = manifests["loaded"].cluster
    for kind, given in manifests.items():
        given = list(given) if kind == "documents" else given
        assert gangproof.load(given).cluster == cluster, kind
        assert gangproof.what_if(given, patches=more, gangs=["ml/second"], durations={"*": "1h"}), kind
    assert gangproof.load(cluster).cluster == cluster
    with pytest.raises(gangproof.UserError, match="Kubernetes objects"):
        gangproof.what_if(cluster, drain=["n1"])


@pytest.mark.extended
def test_a_loaded_table_keeps_its_scheduler_and_its_doubts():
    one, both = (gangproof.load(rows, nodes="1:gpu=8") for rows in (ROWS[:1], ROWS))
    assert gangproof.review_cluster(one, both).review.placed.policy == "kubernetes"
    doubtful = gangproof.load([{"name": "a", "gpus": 1, "replicas": 9}], nodes="1:gpu=8")
    assert gangproof.schedule(doubtful).exit_status == gangproof.what_if(doubtful, gangs=["a"]).exit_status == 3


@pytest.mark.parametrize("function", [gangproof.review_cluster, gangproof.explain_pending])
def test_a_doubt_about_a_table_reaches_a_review(function):
    assert function([{"gpus": 1}], nodes="1:gpu=8")
    assert not function([{"gpus": 1, "replicas": 9}], nodes="1:gpu=8")


def test_settings_may_be_a_mapping(tmp_path):
    settings = {"generator": {"jobs": 3}}
    (tmp_path / "settings.json").write_text(json.dumps({"gangproof": "simulation/v1", **settings}))
    of_file, of_mapping = (
        gangproof.simulate_cluster([NODE, *JOBS], "first-fit", settings=given).rows
        for given in (tmp_path / "settings.json", settings)
    )
    assert of_mapping == of_file
    with pytest.raises(gangproof.UserError, match="generater"):
        gangproof.simulate_cluster([NODE, *JOBS], "first-fit", settings={"generater": {}})


def test_a_schedulers_configuration_may_be_a_mapping():
    strategy = {"type": "MostAllocated", "resources": [{"name": "nvidia.com/gpu", "weight": 1}]}
    profile = {"pluginConfig": [{"name": "NodeResourcesFit", "args": {"scoringStrategy": strategy}}]}
    config = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "profiles": [profile],
    }
    jobs = [{"gpus": 1}] * 2
    result = gangproof.compare(jobs, [("kubernetes", {"config": config})], nodes="2:gpu=8")
    assert {cell.node for cell in result.comparison.policies[0].placement.assignments} == {"node-1"}
    queues = {"partitions": [{"name": "default", "queues": [{"name": "root", "queues": [{"name": "ml"}]}]}]}
    assert gangproof.load([NODE, queues]).cluster.queues.find("root.ml")


@pytest.mark.parametrize(
    ("given", "cause"), [({"gpus": [1]}, "Kubernetes object"), (7, "int"), ([NODE, {**NODE, "spec": {1, 2}}], "set")]
)
def test_another_kind_is_refused_with_its_cause(given, cause):
    with pytest.raises(gangproof.UserError, match=cause):
        gangproof.lint(given)


def test_a_message_about_an_object_has_its_number():
    with pytest.raises(gangproof.UserError, match="<objects>:2:"):
        gangproof.load([JOBS[0], {**NODE, "status": {"allocatable": {"cpu": "many"}}}])
