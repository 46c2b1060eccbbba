"""Kinds that create a workload on a schedule."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, texts
from reference.manifests.core.templates import merged, patched
from reference.manifests.workloads.base import Adapter, Workload
from reference.parsing.document import Field

RUN_KINDS: Final = {"CronJob": "Job", "RayCronJob": "RayJob", "ScheduledSparkApplication": "SparkApplication"}
"""The kind of one run."""
_QUEUE_LABELS: Final = ("kueue.x-k8s.io/queue-name", "kai.scheduler/queue")


def scheduled(adapter: Adapter, key: str = "jobTemplate", *, copies_labels: bool = False) -> Adapter:
    """Return an adapter for the next run, which ``spec.KEY`` defines. In a live cluster only existing runs count."""

    def next_run(cron: Object, index: Index) -> Iterator[Workload]:
        template = cron.field.need("spec", "a spec with a job template").need(key, "a job template")
        if cron.spec.optional("suspend", Field.boolean, False) or is_stored(cron.field):
            return
        if cron.kind != "CronJob":  # the template is a bare spec
            template = replace(template, value={"spec": template.mapping()})
        own = {part: texts(template.get("metadata"), part).raw for part in ("labels", "annotations")}
        caveats = [
            Caveat(label, f"the label {label} is applied, but a {cron.kind} does not pass its labels to its runs")
            for label in _QUEUE_LABELS
            if not copies_labels and label in cron.labels() and label not in own["labels"]
        ]
        run = replace(cron, field=patched(template, metadata=merged(cron.metadata, own).value))
        for workload in adapter(run, index):
            yield replace(workload, caveats=(*workload.caveats, *caveats))

    return next_run
