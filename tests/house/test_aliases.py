"""Programs written for an earlier release keep working."""

import dataclasses
import json
import pickle
import pkgutil
import re
import subprocess
import sys
import tomllib
from fractions import Fraction
from importlib import import_module
from inspect import ismodule
from types import SimpleNamespace
from unittest import mock

import click
import numpy as np
import pytest
import yaml

import gangproof
from gangproof._aliases import REMOVED, ignores_released_argument, table
from reference.cluster import Cluster, InterPodConstraints, Node, Operator, Requirement, Resources
from reference.framework import get_policy
from reference.manifests import System, load
from reference.parsing.document import value_field
from reference.placement_metrics import measure
from reference.schedulers.kubernetes import Options, PodSpec
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.snapshot import Cache, Snapshot
from reference.schedulers.yunikorn.events import EventName
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated:DeprecationWarning")
SPARK = str(ROOT / "examples/spark-gangs")


@pytest.mark.parametrize("old", table())
def test_every_alias_resolves(old):
    for name, target in table()[old].items():
        if target.startswith(REMOVED):
            replacement = target.removeprefix(REMOVED)
            pkgutil.resolve_name(replacement)
            if name:
                with pytest.warns(DeprecationWarning, match=re.escape(replacement)):
                    assert not hasattr(import_module(old), name)
            else:
                with pytest.raises(ImportError, match=re.escape(replacement)):
                    import_module(old)
        elif name:
            assert getattr(import_module(old), name) is pkgutil.resolve_name(
                target if ":" in target else f"{target}:{name}"
            )
            assert not hasattr(import_module(old), "never_existed")
        else:
            module = import_module(old)
            exported = vars(module).get("__all__", [each for each in vars(module) if not each.startswith("_")])
            own_cases = {each for each in exported if f"{old}.{each}" in table() and ismodule(getattr(module, each))}
            for each in set(exported) - set(table()[old]) - own_cases:
                assert getattr(import_module(old), each) is getattr(import_module(target), each)


@pytest.mark.extended
def test_every_released_name_imports():
    gone = []
    for line in (ROOT / "tests/data/released_names.txt").read_text().splitlines()[1:]:
        path, *names = line.split()
        try:
            module = import_module(path)
        except ImportError:
            gone.append(line)
        else:
            gone += [f"{path}:{name}" for name in names if not hasattr(module, name)]
    assert not gone, "\n".join(["add these to gangproof/_aliases/names.txt:", *gone])


def test_a_patch_of_a_moved_module_reaches_the_code_that_runs():
    with mock.patch("gangproof.api.take_snapshot.take_snapshot") as collect:
        assert gangproof.snapshot() is collect.return_value
    assert gangproof.api.ranking.results.Ranking is import_module("gangproof.rankings.results").Ranking


def test_respelled_names():
    from model.export.graph import MAX_NODES, MOST_NODES
    from reference.cluster import Neighbours
    from reference.schedulers.volcano import KNOWS, SUPPORTED_FEATURES

    assert (MOST_NODES, Neighbours, KNOWS) == (MAX_NODES, InterPodConstraints, SUPPORTED_FEATURES)
    assert "Neighbours" in import_module("reference.cluster").__all__
    assert "MOST_NODES" in import_module("model.export.graph").__all__


@pytest.mark.extended
def test_a_moved_name_warns_at_the_users_line_and_a_current_one_never_does():
    script = """
import warnings
with warnings.catch_warnings(record=True) as caught:
    warnings.simplefilter("always", DeprecationWarning)
    from reference.cluster import *
    from reference.simulation.metrics import jain
    import model.proof_limits
    from gangproof.output import paragraph
    from reference.schedulers import volcano
    import gangproof.cli
print([(each.filename, each.lineno) for each in caught])
"""
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == str([("<string>", line) for line in (6, 7, 8)])


def test_calls_that_the_first_release_answered():
    cluster = gangproof.load(SPARK).cluster
    default, named = gangproof.schedule(cluster), gangproof.schedule(cluster, "yunikorn")
    for field in dataclasses.fields(named.log[0]):
        assert all(hasattr(step, field.name) for step in default.log)
    placed = [step.event.node for step in default.log if step.event.name is EventName.ALLOCATE_PLACEHOLDER]
    assert placed
    assert set(placed) <= {node.name for node in cluster.nodes}
    assert gangproof.schedule(cluster, options={"strict": True}).policy == "yunikorn"
    assert gangproof.schedule(cluster, options={"node_order": "fair"}).policy == default.policy
    pending = dict(named.placement.pending)
    assert pending
    assert yaml.safe_load(yaml.safe_dump(pending)) == yaml.safe_load(yaml.dump(pending)) == pending


@pytest.mark.extended
def test_type_checkers_see_the_documented_old_names(tmp_path):
    (tmp_path / "old.py").write_text(
        "from model.export.graph import MOST_NODES, MOST_STATES\n"
        "from reference.cluster import Neighbours\n"
        "from reference.schedulers.volcano import KNOWS\n"
        "from reference.strategies_rich import rich_clusters\n"
        "from solver_placement.explain import diagnose\n"
        "from solver_placement.verification import verify\n"
    )
    subprocess.run([sys.executable, "-m", "mypy", tmp_path / "old.py"], cwd=ROOT, check=True)


def test_tables_of_policies_merge_like_dictionaries():
    from reference.schedulers import POLICIES

    assert POLICIES | {"own": print} == {"own": print} | POLICIES == {**POLICIES.copy(), "own": print}


def test_an_unknown_module_is_not_found():
    with pytest.raises(ModuleNotFoundError):
        import_module("gangproof.text.never_existed")


def test_a_pickle_finds_a_class_under_its_old_name():
    from reference.parsing.position import Spot
    from reference.simulation.clock import Event

    assert pickle.loads(b"creference.manifests.position\nSpot\n.") is Spot
    assert pickle.loads(b"creference.simulation.clock\nHappening\n.") is Event


def test_the_table_is_shipped():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    assert "names.txt" in project["tool"]["setuptools"]["package-data"]["*"]


def test_a_users_package_is_left_alone(tmp_path):
    (tmp_path / "model").mkdir()
    (tmp_path / "model/__init__.py").touch()
    (tmp_path / "model/proof_limits.py").write_text("MAX_X = 1")
    script = """
import gangproof, model.proof_limits as own
assert own.MAX_X == 1 and not hasattr(own, "MOST_K")
from gangproof.interrupts import *
assert not Interrupts().asked
"""
    subprocess.run([sys.executable, "-c", script], cwd=tmp_path, check=True)


def test_a_released_argument_is_ignored_by_position_or_name():
    @ignores_released_argument("old", 1)
    def function(a, b, *, c=0):
        return a, b, c

    assert function(1, 2) == function(1, 9, 2) == function(1, 9, b=2) == function(1, old=9, b=2) == (1, 2, 0)
    assert function(1, 2, c=3) == (1, 2, 3)


def test_catalogue_and_argument_checks(tmp_path, monkeypatch):
    from gangproof.catalogue import catalogue
    from gangproof.commands.review_ import check_writable
    from gangproof.mistakes import USER_MISTAKES
    from gangproof.names import known_policy, known_property
    from gangproof.sizes import bytes_of
    from gangproof.sweeps.points import Options, digest_of, digests_of

    monkeypatch.setattr("gangproof.api.specs.SHIPPED", ["gang"])
    assert [each.to_json() for each in catalogue()] == gangproof.to_json(gangproof.list_specs())["specs"]
    machine = gangproof.machine("gang")
    assert digest_of(machine, Options()) in digests_of(machine, Options())
    known_policy("ray", "ray")
    known_property(machine, machine.properties[0].name)
    check_writable(tmp_path / "page.html")
    for call in (
        lambda: known_policy("x"),
        lambda: known_property(machine, "x"),
        lambda: check_writable(tmp_path),
        lambda: bytes_of(text="x"),
    ):
        with pytest.raises(click.BadParameter):
            call()
    with pytest.raises(USER_MISTAKES):
        gangproof.machine("no_such_spec")


def test_inputs_and_the_json_of_a_placement(capsys):
    from gangproof.answers import fraction_json, placement_json, refusals_json
    from gangproof.inputs import cluster_input, known_to, read_cluster, read_for_policies, solver
    from gangproof.namespace_usage import usage, usage_json
    from gangproof.output import print_json
    from gangproof.text.metrics import metrics_json
    from reference.cluster import Assignment, Placement
    from reference.validate import validate

    assert [each.name for each in click.command()(cluster_input(lambda: None)).params] == ["paths", "gang_seed"]
    cluster, _, policies = read_for_policies((SPARK,), 1, (), solver())
    assert cluster == read_cluster((SPARK,), 1, known_to(*policies) | solver())[0]
    result = gangproof.schedule(cluster, *policies)
    expected = gangproof.to_json(result)
    expected["pending"] = [
        {k: v for k, v in each.items() if k != "owner"} for each in expected["pending"]
    ]  # a newer key
    print_json(placement_json(result.placement) | {"usage": usage_json(usage(cluster, result.placement))})
    assert json.loads(capsys.readouterr().out).items() <= expected.items()
    wrong = validate(cluster, Placement((Assignment("nobody", "group", "nowhere", 1),), ()))
    assert {key for each in refusals_json(wrong) for key in each} == {"rule", "where", "message"}
    assert fraction_json(Fraction(1, 3)) == 0.333333
    metrics = measure(cluster, result.placement)
    assert metrics_json(metrics)["admission"] == fraction_json(metrics.admission)


def test_simulation_of_a_cluster(tmp_path, capsys):
    from gangproof.cluster_simulation import metrics_json, print_text, run_trace
    from reference.simulation import Settings

    nodes, trace = tmp_path / "nodes.csv", tmp_path / "jobs.csv"
    nodes.write_text("sn,cpu_milli,memory_mib,gpu,model\nn1,8000,1024,2,A\n")
    trace.write_text("name,arrival_ms,duration_ms,cpu\na,0,1000,1000\n")
    same = {"policy": "first-fit", "trace": str(trace)}
    rest = {"order": "fifo", "strict": False, "seed": 0, "settings_path": None, "steps_per_second": 10, "log": None}
    assert run_trace([str(nodes)], **same, **rest, as_json=True) == 0
    result = gangproof.simulate_cluster(nodes, **same)
    metrics = metrics_json(result.run.metrics)
    assert (metrics["finished"], "policy" in metrics) == (1, False)
    assert metrics.items() <= json.loads(capsys.readouterr().out).items()
    print_text(result.cluster, None, Settings(), result.run, 0.0)
    assert "1 of 1 gangs" in capsys.readouterr().out


def test_ray_decision(capsys):
    from gangproof.ray_decision import decide

    decide((str(ROOT / "examples/raycluster/cluster.yaml"), str(ROOT / "examples/raycluster/demand.json")), True)
    assert json.loads(capsys.readouterr().out)["policy"] == "ray"


def test_text_of_specs():
    from types import SimpleNamespace

    from gangproof.text.any_size import slice_json
    from gangproof.text.explain import explanation_text

    machine = gangproof.machine("gang")
    found = gangproof.explain(machine, action="submit(app1)")
    assert "submit" in explanation_text(machine, None, None, found.enabling, "at the start")
    family = SimpleNamespace(full=machine, slice_=SimpleNamespace(removed={"x": "unused"}))
    assert slice_json(family, None).items() >= {"of": "gang", "is_slice": None, "removed": {"x": "unused"}}.items()


def test_tables_and_native_rules():
    from reference.manifests import native_neighbours as native
    from reference.manifests.tables import header, rows

    for text, columns in (("A,b\n1,2\n", ["a", "b"]), ("A,b,c,Other\n1,2,3,4\n", ["a", "b", "c", "Other"])):
        assert header("f.csv", text, ("a", "b", "c")) == columns
        assert [row.value for row in rows("f.csv", text, columns)] == [dict(zip(columns, "1234", strict=False))]
    rule, rules = Requirement("app", Operator.EXISTS, ()), InterPodConstraints((("app", "a"),))
    assert native.neighbours_json(rules).items() >= {"labels": {"app": "a"}, "affinity": [], "spread": []}.items()
    assert native.read_native_neighbours(value_field(native.neighbours_json(rules))) == rules
    assert native.read_native_requirement(value_field(native.requirement_json(rule))) == rule


def test_strong_components():
    from model.explore.liveness.components import strong_components

    # A cycle 0 <-> 1, a cycle 1 <-> 2 across labels, and node 3, which is left out.
    component, count = strong_components(
        np.array([0, 1, 3, 5, 6]), np.array([1, 0, 2, 1, 3, 2]), np.array([0, 0, 1, -1])
    )
    assert (count, component[3]) == (2, -1)
    assert component[0] == component[1] != component[2]


def test_presolve():
    from reference.cluster import Application, Queue, QueueTree, TaskGroup
    from solver_placement.classes.hopeless import find_hopeless

    gang = Application("a", "root.default", (TaskGroup("g", 1, Resources(vcore=1)),))
    assert list(
        find_hopeless(Cluster((), QueueTree(Queue("root", children=(Queue("root.default"),))), (gang,)), [])
    ) == ["a"]


def test_filters_and_scores_of_kubernetes():
    from reference.schedulers.kubernetes import (
        PodAffinity,
        PodAffinityTerm,
        TopologySpreadConstraint,
        WhenUnsatisfiable,
    )
    from reference.schedulers.kubernetes.affinity import AffinityFilter, affinity_scores
    from reference.schedulers.kubernetes.algorithm import bin_packing_score
    from reference.schedulers.kubernetes.api import selects
    from reference.schedulers.kubernetes.findnode import Filters, feasible_nodes, find_node, total_scores
    from reference.schedulers.kubernetes.scores import preferred_affinity
    from reference.schedulers.kubernetes.spread import SpreadFilter, allows, spread_scores

    cache, snapshot, labels, selector = Cache(), Snapshot(), {"app": "a"}, (Requirement("app", Operator.IN, ("a",)),)
    for zone in "ab":
        cache.put_node(Node(zone, Resources(vcore=4000, memory=4000), labels={"zone": zone}))
    snapshot.update(cache)
    size, infos = Resources(vcore=1000, memory=1000), snapshot.infos
    near = PodAffinity(required=(PodAffinityTerm(selector=selector, topology_key="zone"),))
    snapshot.assume(Pod("first", PodSpec(size, labels=labels, pod_affinity=near)), "a")

    def spreading(when):
        rule = TopologySpreadConstraint(max_skew=1, topology_key="zone", when_unsatisfiable=when, selector=selector)
        return PodSpec(size, labels=labels, topology_spread_constraints=(rule,))

    def passing(rules):
        return [info.node.name for info in infos if rules.why_not(info) is None]

    apart, pod = spreading(WhenUnsatisfiable.DO_NOT_SCHEDULE), Pod("p", PodSpec(size, pod_anti_affinity=near))
    assert passing(AffinityFilter(pod.spec, infos)) == passing(SpreadFilter(apart, infos)) == ["b"]
    assert passing(AffinityFilter(apart, infos)) == passing(SpreadFilter(pod.spec, infos)) == ["a", "b"]
    assert passing(Filters(snapshot, pod, infos)) == ["b"]
    assert feasible_nodes(snapshot, pod, "", infos) == [find_node(snapshot, pod, "", infos, Options())] == infos[1:]
    assert total_scores(snapshot, pod, infos, infos, Options()) == total_scores(snapshot, pod, infos, Options())
    assert affinity_scores(apart, infos, infos) == [100, 0]
    assert spread_scores(spreading(WhenUnsatisfiable.SCHEDULE_ANYWAY), infos, infos) == [0, 100]
    assert (selects(selector, labels), selects(selector, {}), allows(apart, infos[0].node)) == (True, False, True)
    assert (preferred_affinity(apart, infos[0].node), bin_packing_score(infos, [pod])) == (0, 25)


def test_resource_scores_and_the_order_of_tasks():
    from types import SimpleNamespace as Bag

    from reference.schedulers.kubernetes import ScoringStrategy
    from reference.schedulers.kubernetes.scores import fit_score
    from reference.schedulers.volcano.actions.victims import tasks_on
    from reference.schedulers.volcano.plugins.nodeorder import balanced, least_allocated

    assert fit_score(ScoringStrategy.MOST_ALLOCATED, [(1, 4), (3, 4), (1, 0)]) == 50
    assert (least_allocated(-1, 4, 2, 4), balanced(4, 4, 0, 4)) == (25, 50)
    tasks = {name: Bag(job=Bag(number=job), number=0, name=name) for name, job in (("a", 2), ("b", 1))}
    assert [task.name for task in tasks_on(Bag(tasks=tasks))] == ["b", "a"]


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_the_replaced_remedies_still_edit_a_cluster():
    setting, remedies = import_module("gangproof.fixes.setting"), import_module("gangproof.fixes.remedies")
    source = import_module("gangproof.fixes.source").Source([str(ROOT / "examples/stuck-gangs")], None)
    scope = setting.Scope(source, source.cluster.applications)
    change = next(remedies.remedies(scope))[0].at(1)
    edits = import_module("gangproof.fixes.edits").outermost(change.edits)
    assert source.changed(edits, change.additions).queues != source.cluster.queues
    [host] = edits
    text = (ROOT / host.mapping.document.file).read_text()
    changed = import_module("gangproof.fixes.edits").edited_text(text, edits)
    assert host.value in [each["data"].get(host.key) for each in yaml.safe_load_all(changed) if "data" in each]


def test_the_replaced_searches_still_find_a_deadlock(tmp_path):
    from solver_placement.verification import Question, Verdict
    from solver_placement.verification.assumptions import qualified
    from solver_placement.verification.budget import Budget
    from solver_placement.verification.drivers import Drivers
    from solver_placement.verification.inventory import Inventory
    from solver_placement.verification.progress import Progress
    from solver_placement.verification.rules import KubernetesRules
    from solver_placement.verification.runs import Runs

    pod = {"cores": 1, "memory": "1g"}
    spark = {"apiVersion": "sparkoperator.k8s.io/v1beta2", "kind": "SparkApplication"}
    objects = [{**spark, "metadata": {"name": name}, "spec": {"driver": pod, "executor": pod}} for name in "ab"]
    room = {"allocatable": {"cpu": 2, "memory": "64Gi"}}
    objects.append({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": room})
    (tmp_path / "c.yaml").write_text(yaml.safe_dump_all(objects))
    now = Inventory(load(tmp_path / "c.yaml", system=System.KUBERNETES).cluster)
    policy, budget = get_policy("kubernetes"), Budget(60, 10_000)
    drivers, runs, rules = Drivers(now, policy), Runs(now, policy, budget), KubernetesRules(now)
    assert drivers.concern(Question.DEADLOCK)
    for result in (drivers.answer(Question.DEADLOCK, budget), Progress(rules, runs).deadlock()):
        assert qualified(result, rules, (), policy).verdict is Verdict.VIOLATED
    first = runs.initial.absent[0]
    state = runs.schedule(runs.arrive(runs.initial, [first]))
    assert len(state.now.pods[first]) == 2
    assert not runs.finish(state, [first]).now.pods
    assert any(len(each.pending) == 2 for each in {one.key(): one for one in runs.explore()}.values())
    assert not list(runs.play([[first]], drained=True))[-1].stuck


def test_a_renamed_argument_keeps_its_name():
    from reference.simulation.clock import EventQueue

    queue = EventQueue()
    with pytest.warns(DeprecationWarning, match="use event"):
        queue.put(happening=SimpleNamespace(time=7, rank=0, background=False))
    assert queue.next_time() == 7


def test_yunikorn_functions_accept_books():
    from reference.schedulers.yunikorn.current.timers import next_due

    partition = SimpleNamespace(applications={}, ended=[])
    with pytest.warns(DeprecationWarning, match="use partition"):
        assert next_due(books=partition) == next_due(partition)


def test_the_released_sample_runs_still_run():
    from gangproof.analysis.verification import Question, Verdict
    from gangproof.analysis.verification.analysis import Analysis
    from gangproof.analysis.verification.bounds import Room
    from gangproof.analysis.verification.budget import Budget
    from gangproof.analysis.verification.parts import isolated
    from gangproof.analysis.verification.progress import Progress
    from gangproof.analysis.verification.runs import NOT_SUBMITTED, Order, Runs
    from gangproof.analysis.verification.safety import below_minimum
    from gangproof.systems.yunikorn.placeholders.relaxation import behind_reservations

    analysis, budget = Analysis(gangproof.load(SPARK).cluster, "yunikorn-current"), Budget(60, 100_000)
    model, names = analysis.model, analysis.waiting(budget)
    runs = Runs(model, budget)
    assert names == analysis.waiting()
    for order in Order:
        *_, last = runs.play(model.unsubmitted(), order, [names[:1]])
        assert last.has_started(names[0])
        assert [last.failed[name] for name in names[1:]] == [NOT_SUBMITTED] * 2
        assert runs.rest(last).timeouts == ()
        assert list(runs.past_timeouts(last)) == []
    [part] = analysis.parts(model.initial)
    assert isolated(model, model.initial, part).gangs.keys() == part.gangs
    assert Progress(analysis, budget).deadlock().verdict is Verdict.VIOLATED
    assert below_minimum(analysis, budget, [last]).verdict is Verdict.VIOLATED
    room = Room(analysis.rules.inventory)
    alone = [room.claim(names[0])]
    assert behind_reservations(room, alone, alone, Question.DEADLOCK, 10) == []
