"""The results of workload adapters, from which queue systems build gangs."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from reference.cluster import Caveat, Effect, Reason, Resources, total
from reference.cluster.controller import Controller
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, Texts
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import text_at
from reference.manifests.volcano import GROUP_NAME
from reference.parsing.document import Field

MAX_GROUPS: Final = 100_000
"""The most groups or child Jobs that one object may have."""
VOLCANO_QUEUE: Final = "scheduling.volcano.sh/queue-name"
EVICTION_CODES: Final = (137, 143)
"""An evicted container ends with SIGKILL or SIGTERM."""


@dataclass(slots=True, unsafe_hash=True)
class PodSet:
    """``count`` pods made from one template."""

    name: str
    count: int
    template: Field
    """A PodTemplateSpec with all that the controller adds: containers, labels, annotations and schedulerName."""
    minimum: int | None = None
    """How many of them must run. None means all."""
    selector: Mapping[str, str] = field(default_factory=dict)
    """Labels that distinguish this set's pods from the other pods of the same object."""
    partition_policy: Field | None = None
    """Volcano's partitionPolicy."""
    starts_late: bool = False
    """Whether the controller creates these pods only after others run."""
    in_order: bool = False
    """Whether the controller creates each of these pods only after the previous one is ready."""
    elastic_minimum: int | None = None
    """The size to which it may scale down, if it states one."""
    completed: bool = False
    """Whether the workload's status says that all of these pods have succeeded."""
    may_have_ended: bool = False
    """Whether late pods that are missing beside started ones may have come and gone."""
    job_size: int = 1
    """In a JobSet, how many of them belong to one Job."""
    runs_in_waves: bool = False
    """Whether their Job has more completions than parallelism."""
    peer_labels: tuple[str, ...] = ()
    """The labels by which the Service and the StatefulSet that its operator creates select these pods."""
    job_restart_policy: str | None = None
    """If a Job of batch/v1 creates these pods, the ``restartPolicy`` that it states for them, which may be empty."""
    owner_metadata: Field | None = None
    """The metadata of the Job, ReplicaSet or StatefulSet that owns them. A ReplicaSet gets that of its Deployment."""
    job_parallelism: int = 0
    """In a JobSet, the ``parallelism`` of each Job. With fewer completions, it exceeds ``job_size``."""

    @property
    def names_volcano_group(self) -> bool:
        """Whether the template puts its pods in a Volcano PodGroup that exists on its own."""
        return bool(text_at(self.template, "metadata", "annotations", GROUP_NAME))

    @property
    def required(self) -> int:
        """How many of the pods must run."""
        return self.count if self.minimum is None else self.minimum


@dataclass(slots=True, unsafe_hash=True)
class VolcanoGroup:
    """How an operator other than Volcano's own builds a PodGroup. None of them states a minimum for each role."""

    queue: Field | None
    """The only field from which it takes the queue."""
    source: str
    """Where that field is, in words."""
    awaits_enqueue: bool = False
    """Whether it creates the pods only once the PodGroup is enqueued."""
    needs_driver: bool = False
    """Whether its minimum of one pod can only be the driver, which creates the others."""


@dataclass(slots=True, unsafe_hash=True)
class GangRequest:
    """The PodGroup, or YuniKorn task groups, that the workload's controller creates."""

    system: str = ""
    """A value of ``System``. Empty if the controller serves whichever gang scheduler the pods name."""
    minimum: int | None = None
    """Pods that must run in all. None means the sum of the pod sets' minima."""
    queue: Field | None = None
    priority_class: Field | None = None
    min_resources: Resources | None = None
    """None means the requests of the pods that must run."""
    topology: Field | None = None
    """Volcano's networkTopology, or Kubernetes' schedulingConstraints."""
    volcano: VolcanoGroup | None = None
    """None means that each role has its minimum, and that only ``queue`` is read."""
    disruption_mode: Field | None = None
    """Kubernetes' disruptionMode."""
    default_for: str = ""
    """The field that would state the minimum, if the user has left it out."""


@dataclass(frozen=True)
class Workload:
    """Pods that belong together. Most objects are one workload, and a LeaderWorkerSet is one for each group."""

    source: Object
    name: str
    """Its name within the namespace."""
    pod_sets: tuple[PodSet, ...]
    gang: GangRequest | None = None
    selector: Mapping[str, str] = field(default_factory=dict)
    """Labels that the controller puts on this workload's pods and on no others in the namespace."""
    independent: bool = False
    """Whether each pod is useful alone, as in a Deployment."""
    suspended: bool = False
    finished: bool = False
    keeps_pods: bool = False
    """Whether its controller leaves pods running after it has finished."""
    succeeded: int = 0
    """The pods that its status reports as succeeded. They may have been deleted since."""
    hold: Reason | None = None
    """Why the controller cannot create the pods, for example a missing TrainingRuntime."""
    caveats: tuple[Caveat, ...] = ()
    refusals: tuple[Caveat, ...] = ()
    """Why its operator refuses it, or does so in some releases."""
    embedded: tuple[Object, ...] = ()
    """The workload objects that its controller creates from templates. Their caveats apply too."""
    controller: Controller = field(default_factory=Controller)
    """Its ``late`` is left empty, because the pod sets say that."""
    is_open_ended: bool = False
    """Whether its pods may stay until someone steps in, although its kind usually finishes."""
    is_invalid: bool = False
    """Whether its operator has refused it. It then gets no pods, and never reports an end."""
    leaves_failed_pods: bool = False
    """Whether a failed pod keeps its place, so that the controller creates no other."""
    failed: int = 0
    """The pods that its status reports as failed."""
    later: int = 0
    """How many more pods it creates as the present ones succeed."""
    lingering_seconds: int = 0
    """How long its controller leaves the pods after it has finished, unless it ``keeps_pods``."""
    schedule: Object | None = None
    """The CronJob, or the like, of which it is a run."""

    @property
    def full_name(self) -> str:
        """``namespace/name``."""
        return f"{self.source.namespace}/{self.name}"

    @cached_property
    def labels(self) -> Texts:
        """The labels of its object."""
        return self.source.labels()


Adapter = Callable[[Object, Index], Iterable[Workload]]
"""Reads one object. Raises ManifestError if the object is invalid."""


def kept_pods(field: str) -> Caveat:
    """Return the caveat of a workload whose ``field`` does not ask for its pods to be removed."""
    return Caveat(
        field,
        f"{field} is not enabled, so its pods keep their resources after the job until it is deleted",
        effects=Effect.NONE,
    )


def needs_more(why: str) -> Caveat:
    """Return the caveat of a workload that cannot finish with only its gang's minimum."""
    return Caveat(
        "job minimum",
        f"{why}, so it may need more pods than the gang's minimum",
        effects=Effect.BLOCKS_WITHOUT_CONTROLLER,
    )


def unique(pod_sets: Iterable[tuple[Field, PodSet]], what: str) -> tuple[PodSet, ...]:
    """Return the pod sets, each given with its position. Raises ManifestError if two have the same name."""
    found: dict[str, PodSet] = {}
    for position, each in pod_sets:
        if found.setdefault(each.name, each) is not each:
            raise position.invalid(f"{what} {each.name!r} is defined twice")
    return tuple(found.values())


def requests_of(
    counts: Iterable[tuple[PodSet, int]], most: int = 2**62, request: Callable[[Field], Resources] = effective_request
) -> Resources:
    """Sum the requests of the given number of pods of each pod set, stopping after ``most`` pods."""
    amounts: list[Resources] = []
    for pod_set, count in counts:
        amounts.append(request(pod_set.template.need("spec", "the spec of the pods")) * min(count, most))
        most -= min(count, most)
    return total(amounts)
