"""A user's policy with its own simulation adapter is validated like any other."""

import json
from dataclasses import replace

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster import Constraints, TopologyConstraint
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.framework import get_policy
from reference.framework.online import Bound
from reference.manifests.native.write import to_native

GROUP = TaskGroup("w", 3, Resources(vcore=1000))
NODES = tuple(Node(name, Resources(vcore=16000), {"rack": name}) for name in ("n1", "n2"))
QUEUES = QueueTree(Queue("root", children=(Queue("root.ml", Resources(vcore=4000)),)))


class Adapter:
    """Binds one pod of each gang in each cycle, to the next of ``nodes``."""

    name, knows = "adapter", frozenset({Feature.TOPOLOGY})

    def __init__(self, cluster, nodes):
        self.nodes, self.waiting = nodes, []

    def submit(self, application, now):
        self.waiting += [(application.name, node) for node in self.nodes]

    def cycle(self, now):
        if not self.waiting:
            return []
        gang, node = self.waiting.pop(0)
        return [Bound(gang, "w", len(self.waiting) + 1, node)]

    def ignore(self, *arguments):
        return None

    add_node = pod_ended = next_timer = ignore


def simulate(folder, policy, *groups):
    gangs = tuple(Application(f"g{i}", "root.ml", (group,)) for i, group in enumerate(groups))
    native = to_native(Cluster(NODES, QUEUES, gangs))["applications"]
    jobs = [{"arrival_ms": 0, "durations_ms": {"w": 60000}, "application": each} for each in native]
    (folder / "trace.json").write_text(json.dumps({"gangproof": "trace/v1", "jobs": jobs}))
    return gangproof.simulate_cluster(Cluster(NODES, QUEUES, ()), policy=policy, trace=folder / "trace.json")


def binding_to(nodes):
    return gangproof.Policy("own", lambda c: {}, simulator=f"{__name__}:Adapter", simulator_arguments={"nodes": nodes})


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))


@pytest.mark.parametrize(
    ("nodes", "groups", "rule"),
    [
        (["n1"] * 3, [GROUP] * 2, "queue maximum"),
        (["n1"] * 2, [GROUP], "gang not whole"),
        (["n1"] * 3, [replace(GROUP, constraints=Constraints((("rack", "n2"),)))], "node constraint"),
        (["n1", "n1", "n2"], [replace(GROUP, topology=(TopologyConstraint(("rack",)),))], "topology"),
        (["n3"], [GROUP], "unknown name"),
    ],
)
def test_a_broken_rule_is_an_invalid_placement(tmp_path, nodes, groups, rule):
    with pytest.raises(gangproof.InvalidPlacement) as caught:
        simulate(tmp_path, binding_to(nodes), *groups)
    assert caught.value.violations[0].rule.value == rule
    assert gangproof.load(caught.value.input_file).cluster.applications


class Repeating(Adapter):
    def cycle(self, now):
        return [replace(bound, pod=1) for bound in super().cycle(now)]


def test_a_pod_that_is_bound_twice_is_an_error_of_the_users_policy(tmp_path):
    policy = replace(binding_to(["n1"] * 3), simulator=f"{__name__}:Repeating")
    with pytest.raises(gangproof.PolicyError):
        simulate(tmp_path, policy, GROUP)


def test_a_crash_and_a_missing_adapter_are_user_errors(tmp_path):
    with pytest.raises(gangproof.PolicyError, match=r"crashed at .*test_user_simulators\.py"):
        simulate(tmp_path, binding_to(None), GROUP)
    with pytest.raises(InputError, match="cannot be loaded"):
        simulate(tmp_path, replace(binding_to([]), simulator="no_such_module:Adapter"), GROUP)


@pytest.mark.extended
@pytest.mark.parametrize("name", ["yunikorn", "yunikorn-current", "volcano", "kubernetes", "first-fit"])
def test_a_correct_adapter_gives_the_same_run_as_a_users_policy(tmp_path, name):
    runs = (simulate(tmp_path, policy, GROUP, GROUP).run for policy in (name, get_policy(name)))
    bundled, own = ([(job.started, job.ended) for job in run.jobs] for run in runs)
    assert own == bundled
    assert bundled[1][0] >= 60000
