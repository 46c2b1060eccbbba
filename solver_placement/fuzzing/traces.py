"""Writes a history in the format trace/v1."""

from collections.abc import Mapping
from typing import Any

from reference.cluster import Cluster, Queue, QueueTree
from reference.manifests.native.read import MARK
from reference.manifests.native.write import to_native
from reference.simulation.traces.native import FORMAT
from reference.simulation.workload import Workload


def to_native_trace(trace: Workload) -> Mapping[str, Any]:
    """Return the JSON that ``simulate --trace`` reads."""
    added = tuple(each.node for each in trace.node_changes if each.node)
    parts = Cluster(added, QueueTree(Queue("root")), tuple(job.application for job in trace.jobs))
    written = to_native(parts, omit_defaults=True)
    nodes = iter(written["nodes"])
    jobs = [
        {
            "arrival_ms": job.arrival,
            "durations_ms": dict(zip((each.name for each in job.application.task_groups), job.durations, strict=True)),
            "application": application,
        }
        for job, application in zip(trace.jobs, written["applications"], strict=True)
    ]
    changes = [
        {"time_ms": c.time, **({"add": next(nodes)} if c.node else {"remove": c.name})} for c in trace.node_changes
    ]
    failures = [{"time_ms": each.time, "job": each.job, "task_group": each.task_group} for each in trace.pod_failures]
    return {MARK: FORMAT, "jobs": jobs, "nodes": changes, "pod_failures": failures}
