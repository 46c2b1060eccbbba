"""Finds the labels and annotations that ask for a queue or a gang where their scheduler does not look."""

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from reference.manifests import kai, kubernetes, volcano
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.pods import Pod
from reference.manifests.kai.grouper import MIN_MEMBER as KAI_MINIMUM
from reference.manifests.kai.grouper import stated_minimum
from reference.manifests.kueue.management import QUEUE_NAME as KUEUE_QUEUE
from reference.manifests.yunikorn import labels as yunikorn
from reference.parsing.document import Field


class _Setting(NamedTuple):
    keys: tuple[str, ...]
    """The right key, and then those that users take for it."""
    place: str
    read: Callable[[Pod], Field | None]


_POD_LABEL: Final = "a label of the pod template"
_POD_ANNOTATION: Final = "an annotation of the pod template"
_JOB_LABEL: Final = "a label of the job"
_SETTINGS: Final = {
    ("volcano", Request.GANG): [
        _Setting(volcano.GROUP_NAMES, _POD_ANNOTATION, lambda pod: pod.annotations.first(volcano.GROUP_NAME)),
        _Setting(
            (volcano.MIN_MEMBER,),
            "an annotation of the Job, Deployment or StatefulSet that creates the pods",
            lambda pod: pod.owner_annotation(volcano.MIN_MEMBER),
        ),
    ],
    ("yunikorn", Request.GANG): [
        _Setting((yunikorn.TASK_GROUPS,), _POD_ANNOTATION, lambda pod: pod.annotations.first(yunikorn.TASK_GROUPS))
    ],
    ("yunikorn", Request.QUEUE): [_Setting((yunikorn.DOMAIN + "queue",), _POD_LABEL, yunikorn.queue_label)],
    ("kai", Request.GANG): [_Setting((KAI_MINIMUM,), "an annotation of a Job that no CronJob owns", stated_minimum)],
    ("kai", Request.QUEUE): [_Setting(kai.QUEUE_LABELS, _JOB_LABEL, lambda pod: pod.label(*kai.QUEUE_LABELS))],
    ("kueue", Request.QUEUE): [_Setting((KUEUE_QUEUE,), _JOB_LABEL, lambda pod: pod.label(KUEUE_QUEUE))],
    ("coscheduling", Request.GANG): [
        _Setting(kubernetes.LABELS, _POD_LABEL, lambda pod: pod.labels.first(*kubernetes.LABELS))
    ],
}
"""The place of Volcano's queue depends on the operator, so its reader checks that."""
_KEYS: Final = frozenset(key for settings in _SETTINGS.values() for setting in settings for key in setting.keys)


def misplaced_settings(pod: Pod) -> Iterator[tuple[str, Request, Field, str]]:
    """Yield each value that differs from what its system reads: the system, the request, the value and the cause."""
    for stated in pod.stated_anywhere(_KEYS):
        key = stated.path[-1]
        if key in (volcano.MIN_MEMBER, KAI_MINIMUM) and stated.value in ("0", "1"):
            continue
        for (system, request), settings in _SETTINGS.items():
            for setting in (setting for setting in settings if key in setting.keys):
                read = setting.read(pod)
                if read is None or read.value != stated.value:
                    cause = f"{system} reads only {setting.keys[0]}, as {setting.place}"
                    yield system, request, stated, cause + _schedule_hint(pod, str(key))


def _schedule_hint(pod: Pod, key: str) -> str:
    cron = pod.workload.schedule if pod.workload else None
    if cron and (key in cron.labels() or key in cron.annotations()):
        return f", and a {cron.kind} does not pass it to its runs"
    return ""
