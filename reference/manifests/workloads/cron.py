"""Kinds that create a workload on a schedule."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, texts
from reference.manifests.core.templates import merged, patched, text_at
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
            yield replace(workload, caveats=(*workload.caveats, *caveats, *_replaced_runs(cron)))

    return next_run


def with_schedule(run: Workload, index: Index) -> Workload:
    """Return an existing run with the caveats of the object that has created it."""
    source = run.source
    if source.metadata.peek("ownerReferences") is None:
        return run
    owners = (index.find(source.group, *each, source.namespace) for each in source.owners() if each[0] in RUN_KINDS)
    caveats = [caveat for cron in filter(None, owners) for caveat in _replaced_runs(cron)]
    return replace(run, caveats=(*run.caveats, *caveats)) if caveats else run


def _replaced_runs(cron: Object) -> Iterator[Caveat]:
    if text_at(cron.spec, "concurrencyPolicy") == "Replace" and not cron.spec.mapping().get("suspend"):
        text = f"{cron.kind} {cron.full_name} replaces this run at its next scheduled time, which is not modelled"
        yield Caveat("spec.concurrencyPolicy", text, effects=Effect.NONE)
