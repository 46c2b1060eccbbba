"""Every way in which objects of Volcano, Kueue, Kubernetes and coscheduling are refused: one message each, with its
place; and that damaged ones are read or refused, never anything else."""
# ruff: noqa: E501  a line of the table is a manifest, its place and the message

import copy
import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.manifests import ManifestError, load
from tests.helpers.samples import example_count
from tests.reference.manifests.test_mutated_manifests import Tally, answered, change_a_number, damage

NODE = "{kind: Node, metadata: {name: n}, status: {allocatable: {cpu: 8, pods: 9}}}\n---\n"
VJ = "apiVersion: batch.volcano.sh/v1alpha1\nkind: Job\nmetadata: {name: j}\n"
VG = "apiVersion: scheduling.volcano.sh/v1beta1\nkind: PodGroup\nmetadata: {name: g}\n"
VQ = "apiVersion: scheduling.volcano.sh/v1beta1\nkind: Queue\nmetadata: {name: q}\n"
HN = "apiVersion: topology.volcano.sh/v1alpha1\nkind: HyperNode\nmetadata: {name: h}\n"
CQ = "apiVersion: kueue.x-k8s.io/v1beta2\nkind: ClusterQueue\nmetadata: {name: a}\n"
LQ = "apiVersion: kueue.x-k8s.io/v1beta2\nkind: LocalQueue\nmetadata: {name: lq}\nspec: {clusterQueue: a}\n"
CO = "apiVersion: kueue.x-k8s.io/v1beta2\nkind: Cohort\nmetadata: {name: c}\n"
KW = "apiVersion: kueue.x-k8s.io/v1beta2\nkind: Workload\nmetadata: {name: w}\n"
TO = "apiVersion: kueue.x-k8s.io/v1beta2\nkind: Topology\nmetadata: {name: t}\n"
PG = "apiVersion: scheduling.k8s.io/v1beta1\nkind: PodGroup\nmetadata: {name: g}\n"
CP = "apiVersion: scheduling.k8s.io/v1alpha3\nkind: CompositePodGroup\nmetadata: {name: c}\n"
EQ = "apiVersion: scheduling.x-k8s.io/v1alpha1\nkind: ElasticQuota\nmetadata: {name: q}\n"
PC = "apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata: {name: high}\n"
KQ = "apiVersion: scheduling.run.ai/v2\nkind: Queue\nmetadata: {name: q}\n"
KG = "apiVersion: scheduling.run.ai/v2alpha2\nkind: PodGroup\nmetadata: {name: g}\n"
POD = "template: {spec: {containers: [{resources: {requests: {cpu: 1}}}]}}"
QUEUES = f"{CQ}spec: {{}}\n---\n{LQ}---\n"
PODS = "{kind: Pod, metadata: {name: p, labels: {scheduling.x-k8s.io/pod-group: g}}, spec: {containers: [{}]}}\n---\n"


def tree(parent: str) -> str:
    return CP + f"spec: {{schedulingPolicy: {{basic: {{}}}}, parentCompositePodGroupName: {parent}}}\n"


# the text after the node; line, column and field; found and expected
BAD: list[tuple[str, str, str]] = [
    ("kind: PodGroup\nmetadata: {name: g}\n", "3:1", "apiVersion is missing"),
    (KQ + "spec: {resources: {disk: {limit: 1}}}\n", "document 2: spec.resources.disk", "unknown resource 'disk'"),
    (KQ + "spec: {resources: {gpu: {limit: -2}}}\n", "document 2: spec.resources.gpu.limit", "found -2, expected a number, 0 or more, or -1"),
    (KQ + "spec: {resources: {cpu: {limit: true}}}\n", "document 2: spec.resources.cpu.limit", "found true, expected a number"),
    (KQ + "spec: {resources: {cpu: {overQuotaWeight: -1}}}\n", "spec.resources.cpu.overQuotaWeight", "found -1, expected a weight"),
    (KG + "spec: {queue: q, subGroups: [{name: a}, {name: a}]}\n", "spec.subGroups[1].name", "'a' is"),
    (KG + "spec: {queue: q, subGroups: [{name: a, parent: b}]}\n", "spec.subGroups[0].parent", "'b' does not exist"),
    (KG + "spec: {queue: q, subGroups: [{name: c}, {name: a, parent: b}, {name: b, parent: a}]}\n", "spec.subGroups[1]",
     "form a cycle"),
    (KG + "spec: {queue: q, minSubGroup: 2, subGroups: [{name: a}]}\n", "spec.minSubGroup", "found 2, expected 1 to"),
    (VJ + "spec: {}\n", "6:7: document 2: spec.tasks", "missing (expected a list of tasks"),
    (VJ + "spec: {tasks: [{replicas: -1, " + POD + "}]}\n", "6:27: document 2: spec.tasks[0].replicas",
     "found -1, expected a whole number, 0 or more"),
    (VJ + "spec: {tasks: [{}]}\n", "6:16: document 2: spec.tasks[0].template", "missing (expected a pod template"),
    (VJ + "spec: {tasks: [{template: {}}]}\n", "6:27: document 2: spec.tasks[0].template.spec",
     "missing (expected the spec of the pods"),
    (VJ + "spec: {tasks: [{minAvailable: 2, replicas: 1, " + POD + "}]}\n", "6:31: document 2: spec.tasks[0].minAvailable",
     "found 2, expected at most"),
    (VJ + "spec: {minAvailable: 2, tasks: [{replicas: 1, " + POD + "}]}\n", "6:22: document 2: spec.minAvailable",
     "found 2, expected at most"),
    (VJ + "spec: {tasks: [{name: a, " + POD + "}, {name: a, " + POD + "}]}\n", "document 2: spec.tasks[1]",
     "'a' is "),
    (VJ + "spec: {tasks: [{replicas: 4, partitionPolicy: {totalPartitions: 3, partitionSize: 2}, " + POD + "}]}\n",
     "6:47: document 2: spec.tasks[0].partitionPolicy", "do not add up"),
    (VJ + "spec: {tasks: [{replicas: 20002, partitionPolicy: {totalPartitions: 10001, partitionSize: 2}, " + POD + "}]}",
     "6:51: document 2: spec.tasks[0].partitionPolicy", "10,001 slices"),
    (VJ + "spec: {networkTopology: {mode: firm}, tasks: [{replicas: 1, " + POD + "}]}\n",
     "6:32: document 2: spec.networkTopology.mode", "found 'firm', expected hard or soft"),
    (HN + "spec: {tier: 2, members: []}\n---\n" + VJ + "spec: {networkTopology: {highestTierAllowed: 1}, tasks: [{replicas: 1, "
     + POD + "}]}\n", "11:46: document 3: spec.networkTopology.highestTierAllowed",
     "the lowest is 2"),
    (HN + "spec: {tier: 2}\n---\n" + VJ + "spec: {networkTopology: {highestTierName: rack}, tasks: [{replicas: 1, " + POD + "}]}\n",
     "11:43: document 3: spec.networkTopology.highestTierName", "found 'rack', expected the tierName of a HyperNode"),
    (VQ + "spec: {parent: q}\n", "6:16: document 2: spec.parent",
     "form a cycle"),
    (VQ + "---\n" + VQ, "9:18: document 3: metadata.name", "'q' is "),
    (VQ + "spec: {weight: -1}\n", "6:16: document 2: spec.weight", "found -1, expected a whole number, 1 or more"),
    (VQ + "spec: {reclaimable: 1}\n", "6:21: document 2: spec.reclaimable", "found 1, expected true or false"),
    (VQ + "spec: {priority: x}\n", "6:18: document 2: spec.priority", "found 'x', expected a priority"),
    (VQ + "spec: {capability: {cpu: 1}, deserved: {cpu: 2}}\n", "6:40: document 2: spec.deserved",
     "exceeds"),
    (VQ + "spec: {capability: {cpu: 1Q}}\n", "6:26: document 2: spec.capability.cpu", "found '1Q' with the unknown suffix"),
    (VG + "spec: {minMember: two}\n", "6:19: document 2: spec.minMember", "found 'two', expected a whole number"),
    (HN + "spec: {}\n", "6:7: document 2: spec.tier", "is missing"),
    (HN + "spec: {tier: 1, members: [{type: Rack, selector: {}}]}\n", "6:34: document 2: spec.members[0].type",
     "found 'Rack', expected Node or HyperNode"),
    (HN + "spec: {tier: 1, members: [{type: Node, selector: {}}]}\n", "6:50: document 2: spec.members[0].selector",
     "found an empty mapping, expected one of exactMatch, regexMatch, labelMatch"),
    (HN + "spec: {tier: 1, members: [{type: Node, selector: {regexMatch: {pattern: '('}}}]}\n",
     "6:73: document 2: spec.members[0].selector.regexMatch.pattern", "found '(', expected a regular expression"),
    (HN + "spec: {tier: 1, members: [{type: HyperNode, selector: {exactMatch: {name: h}}}]}\n",
     "6:27: document 2: spec.members[0]", "lower tier"),
    (HN + "spec: {tier: 1, members: [{type: Node, selector: {exactMatch: {name: n}}}]}\n---\n"
     + HN.replace("h}", "i}") + "spec: {tier: 2, members: [{type: Node, selector: {exactMatch: {name: n}}}]}\n",
     "11:27: document 3: spec.members[0]", "both 'h' and 'i'"),
    (HN + "spec: {tier: 1, tierName: x}\n---\n" + HN.replace("h}", "i}") + "spec: {tier: 2, tierName: x}\n",
     "11:27: document 3: spec.tierName", "tier 1 and tier 2"),
    (QUEUES + KW + "spec: {queueName: lq}\n", "16:7: document 4: spec.podSets", "missing (expected a list of pod sets"),
    (QUEUES + KW + "spec: {queueName: lq, podSets: [{count: 2, minCount: 3, " + POD + "}]}\n",
     "16:54: document 4: spec.podSets[0].minCount", "found 3, expected 1 to 2, the count"),
    (QUEUES + KW + "spec: {queueName: lq, podSets: [{" + POD + "}, {" + POD + "}]}\n", "document 4: spec.podSets[1]",
     "found the pod set 'main' a second time"),
    (QUEUES + KW + "spec: {queueName: lq, podSets: [{count: 3, topologyRequest: {podSetSliceRequiredTopology: r, "
     "podSetSliceSize: 4}, " + POD + "}]}\n", "spec.podSets[0].topologyRequest.podSetSliceSize",
     "found 4, expected a divisor of the count (3)"),
    (CQ + "spec: {cohortName: c}\n---\n" + CO + "spec: {parentName: c}\n", "11:20: document 3: spec.parentName",
     "form a cycle"),
    (CQ + "spec: {resourceGroups: [{coveredResources: [cpu], flavors: [{name: f, resources: [{name: memory}]}]}]}\n",
     "6:90: document 2: spec.resourceGroups[0].flavors[0].resources[0].name",
     "found 'memory', expected one of the coveredResources (cpu)"),
    (CQ + "spec: {resourceGroups: [{flavors: [{name: f, resources: [{name: cpu}, {name: cpu}]}]}]}\n",
     "6:78: document 2: spec.resourceGroups[0].flavors[0].resources[1].name", "found cpu of 'f' a second time"),
    (CQ + "spec: {fairSharing: {weight: heavy}}\n", "6:30: document 2: spec.fairSharing.weight", "found 'heavy', expected"),
    (TO + "spec: {levels: []}\n", "6:16: document 2: spec.levels", "found an empty list, expected at least one level"),
    (TO + "spec: {levels: [{nodeLabel: a}, {nodeLabel: a}]}\n", "6:45: document 2: spec.levels[1].nodeLabel",
     "'a' is"),
    (QUEUES + "{apiVersion: batch/v1, kind: Job, metadata: {name: j, labels: {kueue.x-k8s.io/queue-name: lq}, annotations: "
     "{kueue.x-k8s.io/job-min-parallelism: '2'}}, spec: {" + POD + "}}\n", "job-min-parallelism",
     "found '2', expected 1 to 1, the parallelism"),
    (PG + "spec: {}\n", "6:7: document 2: spec.schedulingPolicy", "missing (expected basic or gang"),
    (PG + "spec: {schedulingPolicy: {}}\n", "6:26: document 2: spec.schedulingPolicy", "exactly one"),
    (PG + "spec: {schedulingPolicy: {basic: {}, gang: {minCount: 1}}}\n", "6:26: document 2: spec.schedulingPolicy",
     "exactly one"),
    (PG + "spec: {schedulingPolicy: {gang: {minCount: 0}}}\n", "6:44: document 2: spec.schedulingPolicy.gang.minCount",
     "found 0, expected a whole number from 1 to"),
    (PG + "spec: {schedulingPolicy: {basic: {}}, schedulingConstraints: {topology: [{key: a}, {key: b}]}}\n",
     "6:84: document 2: spec.schedulingConstraints.topology[1]", "only one topology key"),
    (tree("c"), "document 2: spec.parentCompositePodGroupName", "form a cycle"),
    (CP + "spec: {}\n", "6:7: document 2: spec.schedulingPolicy", "missing (expected basic or gang"),
    (PODS + PG + "spec: {schedulingPolicy: {basic: {}}, priority: 1.5}\n", "8:49: document 3: spec.priority",
     "found 1.5, expected a priority, a whole number of 32 bits"),
    (EQ + "spec: {min: {cpu: 2}, max: {cpu: 1}}\n", "6:13: document 2: spec.min", "min exceeds max"),
    (EQ + "---\n" + EQ.replace("q}", "r}"), "9:18: document 3: metadata.name", "already has"),
    (PC, "3:1: document 2: value", "missing (expected the priority, a whole number"),
    (PC + "value: 1\nglobalDefault: 2\n", "7:16: document 2: globalDefault", "found 2, expected true or false"),
    (VG + "---\n" + VG, "9:18: document 3: metadata.name", "'g' is "),
]  # fmt: skip


@pytest.mark.parametrize(("text", "place", "says"), BAD, ids=range(len(BAD)))
def test_refused_with_place_and_reason(text: str, place: str, says: str, tmp_path: Path) -> None:
    path = tmp_path / "objects.yaml"
    path.write_text(NODE + text, encoding="utf-8")
    with pytest.raises(ManifestError) as caught:
        load(path, require_applications=False)
    shown = str(caught.value).removeprefix(f"{path}:")
    assert shown != str(caught.value), "no line"
    assert place in shown
    assert says in shown
    assert caught.value.line
    assert shown.isprintable()


POD_OF_G = (
    "---\n{kind: Pod, metadata: {name: p, annotations: {scheduling.k8s.io/group-name: g}}, spec: {containers: [{}]}}\n"
)
# the text after the node; why gangs are on hold; the number of findings
UNTIDY = [
    (KQ + "spec: {parentQueue: p}\n", [], 1),
    (KG + "spec: {minMember: 1, queue: q}\n", ["SHORT_OF_PODS"], 0),
    (KG + "spec: {minMember: 1}\n", ["MISSING_QUEUE"], 1),
    (f"{KQ}---\n{KG}" + "spec: {queue: p}\n", ["MISSING_QUEUE"], 1),
    (f"{KG}spec: {{queue: q}}\n---\n{VQ}", [], 0),
    (VJ + "spec: {queue: x, tasks: [{replicas: 1, " + POD + "}]}\n---\n" + VQ, ["MISSING_QUEUE"], 1),
    (VQ + "spec: {parent: up}\n", [], 1),
    (VG + "spec: {minMember: 1, minTaskMember: {w: 1}}\n" + POD_OF_G, ["SHORT_OF_PODS"], 0),
    # An absent minMember is 0, and Volcano ignores the minima of tasks if their sum exceeds it.
    (VG + "spec: {minTaskMember: {w: 1}}\n" + POD_OF_G, [], 0),
    (QUEUES + "partitions: [{name: default, queues: [{name: root}]}]\n", [], 0),
    (KW + "spec: {queueName: lq, podSets: []}\n", ["MISSING_QUEUE"], 1),
    (LQ + "---\n" + KW + "spec: {queueName: lq, podSets: []}\n", ["MISSING_QUEUE"], 1),
    (PG + "spec: {schedulingPolicy: {basic: {}}, parentCompositePodGroupName: c}\n", ["MISSING_OBJECT"], 1),
]  # fmt: skip


@pytest.mark.parametrize(("text", "holds", "findings"), UNTIDY, ids=range(len(UNTIDY)))
def test_what_a_real_cluster_can_contain_is_answered(text, holds, findings, tmp_path):
    path = tmp_path / "objects.yaml"
    path.write_text(NODE + text, encoding="utf-8")
    result = load(path)
    assert [reason.code.name for reason in result.cluster.on_hold().values()] == holds
    assert len([each for each in result.findings if each.place and each.place.line]) == findings


CASES: list[dict[str, Any]] = yaml.safe_load((Path(__file__).parent / "data" / "systems" / "cases.yaml").read_text())


@pytest.mark.extended
def test_damaged_objects_are_read_or_refused(tmp_path: Path) -> None:
    tally = Tally()
    node = yaml.safe_load(NODE.split("\n")[0])
    path = tmp_path / "objects.json"

    @settings(max_examples=example_count(100))
    @given(data=st.data())
    def run(data: st.DataObject) -> None:
        case = data.draw(st.sampled_from(CASES))
        items = [copy.deepcopy(each) for each in (node, {**node, "metadata": {"name": "n1"}}, *case["objects"])]
        for _ in range(data.draw(st.sampled_from((1, 1, 1, 2)))):  # few objects stay valid when two things change
            data.draw(st.sampled_from([damage, damage, damage, change_a_number]))(data.draw, items)
        path.write_text(json.dumps({"kind": "List", "items": items}), encoding="utf-8")
        tally.add(answered([path], require_applications=False))

    run()
    tally.check()
