"""Kinds that create a workload on a schedule."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, texts
from reference.manifests.core.templates import patched, text_at
from reference.manifests.workloads.base import Adapter, Workload
from reference.parsing.document import Field

RUN_KINDS: Final = {"CronJob": "Job", "RayCronJob": "RayJob", "ScheduledSparkApplication": "SparkApplication"}
"""The kind of one run."""


def scheduled(adapter: Adapter, key: str = "jobTemplate", *, copies_labels: bool = False) -> Adapter:
    """Return an adapter for the next run, which ``spec.KEY`` defines. In a live cluster only existing runs count."""

    def next_run(cron: Object, index: Index) -> Iterator[Workload]:
        template = cron.field.need("spec", "a spec with a job template").need(key, "a job template")
        if cron.spec.optional("suspend", Field.boolean, False) or is_stored(cron.field):
            return
        # Spark's template is a bare spec, and so is KubeRay's before 1.8.
        if cron.kind != "CronJob" and template.get("spec") is None:
            template = replace(template, value={"spec": template.mapping()})
        labels = cron.labels() if copies_labels else texts(template.get("metadata"), "labels")
        annotations = {key: text for key, text in cron.annotations().raw.items() if key.startswith("gangproof.dev/")}
        annotations |= texts(template.get("metadata"), "annotations").raw
        metadata = patched(cron.metadata, labels=labels.raw, annotations=annotations)
        for workload in adapter(replace(cron, field=patched(template, metadata=metadata.value)), index):
            yield _as_run(workload, cron)

    return next_run


def with_schedule(run: Workload, index: Index) -> Workload:
    """Return an existing run with the caveats of the object that has created it."""
    source = run.source
    if source.metadata.peek("ownerReferences") is None:
        return run
    owners = (index.find(source.group, *each, source.namespace) for each in source.owners() if each[0] in RUN_KINDS)
    cron = next(filter(None, owners), None)
    return _as_run(run, cron) if cron else run


def _as_run(run: Workload, cron: Object) -> Workload:
    return replace(run, caveats=(*run.caveats, *_replaced_runs(cron)), schedule=cron)


def _replaced_runs(cron: Object) -> Iterator[Caveat]:
    if text_at(cron.spec, "concurrencyPolicy") == "Replace" and not cron.spec.mapping().get("suspend"):
        text = f"{cron.kind} {cron.full_name} replaces this run at its next scheduled time, which is not modelled"
        yield Caveat("spec.concurrencyPolicy", text, effects=Effect.NONE)
