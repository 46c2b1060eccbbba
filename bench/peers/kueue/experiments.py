"""Run examples/kueue-cohort and the findings of specs/kueue on the real Kueue.

python -m bench.peers.kueue.experiments > tests/data/recorded/kueue-experiments.json
"""

import json
from pathlib import Path

import yaml

from bench.peers.kueue.agreement import real_outcome
from bench.peers.kueue.clusters import Object, config_map, kueue_object, pod_spec
from bench.peers.kueue.driver import api_server, create, run_kueue

EXAMPLE = Path(__file__).parents[3] / "examples" / "kueue-cohort"
Row = tuple[str, str, int, int, bool]
"""A Workload's name, ClusterQueue, CPUs and priority, and whether it is admitted."""


def cohort(quotas: dict[str, int], *workloads: Row, strict_fifo: str = "") -> list[Object]:
    """Return one cohort with fair sharing, a node with room for everything, and Workloads from oldest to newest."""
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": {"allocatable": {"cpu": "64"}}}
    strategies = ["LessThanOrEqualToFinalShare", "LessThanInitialShare"]
    objects = [config_map(fairSharing={"preemptionStrategies": strategies}), node]
    objects.append(kueue_object("ResourceFlavor", "f", {}))
    for name, quota in quotas.items():
        flavors = [{"name": "f", "resources": [{"name": "cpu", "nominalQuota": quota}]}]
        spec = {
            "cohortName": "all",
            "namespaceSelector": {},
            "queueingStrategy": "StrictFIFO" if name == strict_fifo else "BestEffortFIFO",
            "resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}],
            "preemption": {"withinClusterQueue": "LowerPriority", "reclaimWithinCohort": "Any"},
        }
        objects.append(kueue_object("ClusterQueue", name, spec))
        objects.append(kueue_object("LocalQueue", name, {"clusterQueue": name}, namespace="default"))
    for minute, (name, queue, cpus, priority, is_admitted) in enumerate(workloads):
        time = f"2020-01-01T00:{minute:02}:00Z"
        pod_sets = [{"name": "main", "count": 1, "template": {"spec": pod_spec({"cpu": cpus})}}]
        spec = {"queueName": queue, "priority": priority, "podSets": pod_sets}
        objects.append(kueue_object("Workload", name, spec, namespace="default", creationTimestamp=time))
        if is_admitted:
            own = {"name": "main", "count": 1, "flavors": {"cpu": "f"}, "resourceUsage": {"cpu": cpus}}
            since = {"status": "True", "message": "", "lastTransitionTime": time}
            objects[-1]["status"] = {
                "admission": {"clusterQueue": queue, "podSetAssignments": [own]},
                "conditions": [{"type": kind, "reason": kind, **since} for kind in ("QuotaReserved", "Admitted")],
            }
    return objects


_OVERTAKEN = ("small", "a", 1, 0, True), ("other", "b", 4, 1, False), ("large", "a", 4, 1, False)
FINDINGS = {
    "preemptor_does_not_go_first": cohort({"a": 2, "b": 2}, *_OVERTAKEN, strict_fifo="b"),
    "preemptor_does_not_go_first, BestEffortFIFO": cohort({"a": 2, "b": 2}, *_OVERTAKEN),
    "targets_are_illegal_in_the_end": cohort(
        {"a": 4, "b": 3}, ("other", "b", 4, 1, True), ("small", "a", 2, 0, True), ("large", "a", 4, 1, False)
    ),
    "three_workloads_in_a_ring": cohort(
        {"a": 4, "b": 2}, ("other", "a", 5, 0, True), ("small", "b", 2, 0, False), ("large", "b", 5, 1, False)
    ),
    "three_workloads_in_a_ring, equal priorities": cohort(
        {"a": 4, "b": 2}, ("other", "a", 5, 0, True), ("small", "b", 2, 0, False), ("large", "b", 5, 0, False)
    ),
}


def _workload_of(job: Object) -> Object:
    """The peer has no job controllers, so this creates the Workload of a Job."""
    metadata, spec = job["metadata"], job["spec"]
    pod_sets = [{"name": "main", "count": spec["parallelism"], "template": spec["template"]}]
    queue = metadata["labels"]["kueue.x-k8s.io/queue-name"]
    return kueue_object("Workload", metadata["name"], {"queueName": queue, "podSets": pod_sets}) | {
        "metadata": metadata
    }


def main() -> None:
    """Print the outcome of the example, and the admissions and evictions of each finding."""
    documents = (each for path in sorted(EXAMPLE.glob("*.yaml")) for each in yaml.safe_load_all(path.read_text()))
    example = [item for each in documents for item in each.get("items", [each]) if item["kind"] != "ConfigMap"]
    with api_server() as plane:
        for each in example:
            if each["kind"] in ("Namespace", "Job"):
                create(plane, each)
        objects = [_workload_of(o) if o["kind"] == "Job" else o for o in example if o["kind"] != "Namespace"]
        found: Object = {"example": real_outcome(objects, run_kueue(plane, objects))}
        for name, objects in FINDINGS.items():
            for mode in ("stepped", "free-running"):
                answer = run_kueue(plane, objects, free_running=mode == "free-running")
                found.setdefault(name, {})[mode] = {
                    "settled": answer["settled"],
                    "history": "; ".join(answer["history"]),
                }
    print(json.dumps(found, indent=1))


if __name__ == "__main__":
    main()
