"""One problem, as the remedies see it."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Final

from gangproof.analysis.editing.edits import Edit
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.work import Work, work_of
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, guarantee_price, number, quantity
from reference.cluster import Application, Cluster, GangStatus, Queue, Reason, ReasonCode, Resources, total
from reference.manifests import PlaceOf
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.index import Index
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_MAX_RIVALS: Final = 32
_MAX_SMALL: Final = 200


def size_of(cluster: Cluster) -> int:
    """Return the number of nodes, bound pods and waiting gangs, which the cost of a trial follows."""
    return len(cluster.nodes) + len(cluster.running) + len(cluster.foreign) + len(cluster.applications)


def is_small(cluster: Cluster) -> bool:
    """Return whether trials are cheap enough to look for alternatives and for the smallest amounts."""
    return size_of(cluster) <= _MAX_SMALL


@dataclass(frozen=True)
class Scope:
    """The gangs of one problem with their causes, in their input. ``question`` is None for a blocked gang."""

    source: Source
    question: Question | None
    causes: Mapping[str, Reason]
    named_queues: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    """The resources that run out, if the verdict names them."""
    is_present: bool = True
    """False if it takes a certain order of future events. Then the gangs are only an example."""
    _work: dict[str, Work] = field(default_factory=dict)

    @property
    def cluster(self) -> Cluster:
        """The cluster that has the problem."""
        return self.source.cluster

    @property
    def index(self) -> Index:
        """Its objects."""
        return self.source.collection.index

    @cached_property
    def statuses(self) -> dict[str, GangStatus]:
        """Every gang of the cluster."""
        return self.cluster.gangs()

    @cached_property
    def gangs(self) -> tuple[Application, ...]:
        """The gangs of the problem."""
        return tuple(self.statuses[name].definition for name in self.causes if name in self.statuses)

    @property
    def is_about_starting(self) -> bool:
        """Whether gangs do not start, as opposed to losing pods or exceeding a quota."""
        return self.question not in (Question.BELOW_MINIMUM, Question.QUOTA)

    def with_cause(self, *codes: ReasonCode) -> Iterator[tuple[Application, Reason]]:
        """Yield the gangs that have one of these causes."""
        for gang in self.gangs:
            reasons = (self.statuses[gang.name].hold, self.causes[gang.name])
            if reason := next((each for each in reasons if each is not None and each.code in codes), None):
                yield gang, reason

    @cached_property
    def queues(self) -> list[Queue]:
        """The named queues and those of the gangs, with their ancestors. Children come before their parents."""
        named = (str(each.details.get("queue", "")) for each in self.causes.values())
        names = (*self.named_queues, *(gang.queue for gang in self.gangs), *named)
        found = {queue.name: queue for name in names for queue in self.cluster.queues.path(name)}
        return sorted(found.values(), key=lambda each: -each.name.count("."))

    @cached_property
    def with_rivals(self) -> tuple[Application, ...]:
        """All gangs of a small cluster: a counterexample names some gangs, but others may share their fault."""
        everyone = tuple(each.definition for each in self.statuses.values())
        return everyone if len(everyone) <= _MAX_RIVALS else self.gangs

    @cached_property
    def holders(self) -> list[GangStatus]:
        """The gangs that have bound pods or quota, but not all that they need. The youngest comes first."""
        bound, waiting = self.cluster.pods_by_gang(), {app.name for app in self.cluster.applications}
        found = (
            g for g in self.statuses.values() if (g.holds_quota or g.name in bound) and (g.hold or g.name in waiting)
        )
        return sorted(found, key=lambda each: -each.definition.submitted)

    @cached_property
    def need(self) -> Resources:
        """The requests of the problem's gangs."""
        return total(map(_request, self.gangs))

    @cached_property
    def demand(self) -> Resources:
        """An amount that no limit needs to exceed: the requests of all gangs and running pods."""
        others = (pod.resources for pod in self.cluster.running if pod.application not in self.statuses)
        return total([*(_request(each.definition) for each in self.statuses.values()), *others])

    def field(self, queue: Queue) -> Field | None:
        """Return the definition of a queue, or None if the input has none."""
        return self.source.collection.diagnostics.source(PlaceOf.QUEUE, queue.name)

    def work(self, gang: str) -> Work:
        """Return the objects of a gang."""
        if gang not in self._work:
            self._work[gang] = work_of(self.source, gang)
        return self._work[gang]

    def resubmit(self, work: Work, text: str, risk: Risk, edits: Iterable[Edit] = (), price: str = "") -> SettingChange:
        """Return a change of a workload. One that exists must be submitted again, which ends its running pods."""
        if text and work.is_live:
            text += ", and submit it again"
        # A minimum that exceeds the number of its pods may be out of date.
        size = sum(pod.count for pod in work.pods if pod.is_active)
        is_useful = work.running >= max(min(self.statuses[work.gang].minimum, size), 1)
        return SettingChange(
            text or f"delete {work.title} and submit it again",
            Risk.EVICTION if is_useful else Risk.WORKLOAD if work.running else risk,
            tuple(edits),
            resubmits=(work,),
            evicts=(work.gang,) if work.running else (),
            price=price,
        )

    def raised(self, what: str, mapping: Field, key: str, resource: str, old: int) -> Iterator[Setting]:
        """Yield a setting for an upper limit, unless the demand is within it."""
        if (demand := self.demand.amount(resource)) > old:
            write = quantity(mapping, key, resource)
            yield from number(what, old, old + self.need.amount(resource), demand, write, resource)

    def all_raised(self, what: str, mapping: Field) -> Iterator[Setting]:
        """Yield a setting for each upper limit in a mapping of quantities."""
        for key, each in mapping.members():
            yield from self.raised(f"{key} in {what}", mapping, key, base_name(key), amount_of(each, key))

    def all_lowered(self, what: str, mapping: Field) -> Iterator[Setting]:
        """Yield a setting for each guarantee in a mapping of quantities."""
        for key, each in mapping.members():
            name = base_name(key)
            if not self.resources or name in map(base_name, self.resources):
                write = partial(_lower_guarantee, mapping, key)
                yield from number(f"{key} in {what}", amount_of(each, key), 0, 0, write, name)


def _lower_guarantee(mapping: Field, key: str, text: str, amount: int) -> SettingChange:
    change = quantity(mapping, key, base_name(key), Risk.GUARANTEE)(text, amount)
    return replace(change, price=guarantee_price(amount))


def _request(gang: Application) -> Resources:
    pods, least = (
        total(group.pod_resource * group.max_pods for group in gang.task_groups),
        gang.min_resources or Resources(),
    )
    return Resources({name: max(pods.amount(name), least.get(name, 0)) for name in (*pods, *least)})
