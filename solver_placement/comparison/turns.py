"""The order of a policy's decisions, and the state of the cluster whenever it tried a gang in vain.

A final placement does not show whether a pending gang ever had a chance, since later gangs may have filled the room. So
we record its *turns*: the moments at which the policy tried it, each with what took up room then. If a policy starts
``a``, fails on ``b`` and starts ``c``, the order is a, b, c, and ``b`` has the one turn ``Turn(started=1)``.

``TurnRecorder`` follows a scheduler's own steps. For a policy that reports none, ``with_turns`` assumes that it decides
about one whole gang after the other. A *cell* is an ``Assignment``: the pods of one task group on one node.
"""

from collections import Counter, defaultdict
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster import Assignment, Cluster, EvictionRule, Placement
from reference.cluster.status import required_pods
from reference.framework.neighbourhood import company


@dataclass(frozen=True, slots=True)
class Turn:
    """A moment at which the first ``started`` of the admitted gangs have their nodes."""

    started: int
    grown: frozenset[str] = frozenset()
    """Those of them that already have pods above their minimum."""
    held_pods: frozenset[Assignment] = frozenset()
    """The pods and placeholders of other gangs that have not started. The node is empty if it is not known."""
    quota_holders: frozenset[str] = frozenset()
    """The other gangs that have quota of Kueue, and stay pending."""
    victims: frozenset[str] = frozenset()
    """The running pods that are evicted only later."""

    def is_as_easy_as(self, other: Turn) -> bool:
        """Return whether everything that takes room at this turn also does at the other."""
        return (
            self.started <= other.started
            and self.grown <= other.grown
            and self.held_pods <= other.held_pods
            and self.quota_holders <= other.quota_holders
            and self.victims <= other.victims
        )

    def without_holders(self, pending: Container[str]) -> Turn:
        """Return the turn as it would be if pending gangs held nothing."""
        others = frozenset(cell for cell in self.held_pods if cell.application not in pending)
        return replace(self, held_pods=others, quota_holders=frozenset())


@dataclass(frozen=True, slots=True)
class DecisionOrder:
    """The gangs in the order in which a policy decides about them, and what that order is in words."""

    gangs: tuple[str, ...]
    text: str
    turns: Mapping[str, tuple[Turn, ...]] | None = field(default=None, kw_only=True)
    """By pending gang. One that waits behind another has none. None stands for one turn each, in order."""
    is_assumed: bool = field(default=False, kw_only=True)
    unused_shares: Mapping[str, Mapping[str, int]] = field(default_factory=dict, kw_only=True)
    """As in `reference.framework.result.Obstacles`."""


def order_of_submission(cluster: Cluster) -> DecisionOrder:
    """Return the order for a policy whose own is not known."""
    gangs = sorted(cluster.applications, key=lambda app: (app.submitted, app.name))
    return DecisionOrder(tuple(app.name for app in gangs), "the order of submission", is_assumed=True)


def cells_by_gang(cells: Iterable[Assignment]) -> defaultdict[str, list[Assignment]]:
    """Group assignments by their gang."""
    grouped = defaultdict[str, list[Assignment]](list)
    for cell in cells:
        grouped[cell.application].append(cell)
    return grouped


class TurnRecorder:
    """Follows the steps by which a policy arrives at ``placement``. Names of other gangs are ignored."""

    def __init__(self, cluster: Cluster, placement: Placement) -> None:
        self._cluster = cluster
        self._gangs = {app.name: app for app in cluster.applications}
        self._needing_company = {
            app.name for app in cluster.applications if any(company(group.neighbours) for group in app.task_groups)
        }
        """The gangs with pod affinity or spread, for which another pod's arrival can make room."""
        self._admitted = set(placement.admitted)
        self._cells = cells_by_gang((*placement.assignments, *placement.partial))

        # The result
        self._order: dict[str, None] = {}
        self._turns: dict[str, list[Turn]] = {}

        # The present moment, as the fields of a ``Turn``
        self._started: set[str] = set()
        self._grown: frozenset[str] = frozenset()
        self._held = Counter[tuple[str, str, str]]()
        """By gang, task group and node, the pods of gangs that have not started."""
        self._quota_holders: frozenset[str] = frozenset()
        self._victims = _victims_by_cause(cluster, placement)
        # A gang asks again for the pods that it loses, so they must not also be in its way.
        self._own_pods = {gang: {pod.name for pod in pods} for gang, pods in cluster.pods_by_gang().items()}
        self._failed_since_release: set[str] = set()
        """The gangs that have had a turn since room was last freed."""

    def start(self, gang: str) -> None:
        """An admitted gang takes its place in the order."""
        self._order.setdefault(gang)
        if gang not in self._started:
            self.release(gang)
        self._started.add(gang)
        self.evict_for(gang)

    def grow(self, gang: str) -> None:
        """An admitted gang gets the pods above its minimum, if it has any."""
        if gang not in self._grown and sum(cell.count for cell in self._cells[gang]) > required_pods(self._gangs[gang]):
            self._grown |= {gang}

    def hold(self, cell: Assignment) -> None:
        """A gang that has not started gets pods, or loses them if the count is negative."""
        if cell.application not in self._admitted:
            self._order.setdefault(cell.application)
        key = cell.application, cell.task_group, cell.node
        self._held[key] += cell.count
        if self._held[key] <= 0:
            del self._held[key]
        if cell.count < 0:
            self._failed_since_release.clear()

    def release(self, gang: str) -> None:
        """A gang loses all that ``hold`` gave it."""
        for key in [key for key in self._held if key[0] == gang]:
            self.hold(Assignment(*key, -self._held[key]))

    def reserve_quota(self, gang: str) -> None:
        """Kueue gives quota to a gang."""
        if gang not in self._admitted:
            self._quota_holders |= {gang}

    def evict_for(self, gang: str) -> None:
        """The victims of a gang go, and so do its placeholders that time out."""
        if self._victims.pop(gang, None):
            self._failed_since_release.clear()

    def place(self, gang: str) -> None:
        """A gang gets all the pods that it has in the end."""
        if gang in self._admitted:
            self.start(gang)
            self.grow(gang)
            return
        self.release(gang)
        self.evict_for(gang)
        for cell in self._cells[gang]:
            self.hold(cell)

    def refuse(self, gang: str) -> None:
        """A gang is tried in vain. Another attempt is a new turn only if something may have become easier."""
        if gang in self._admitted or gang not in self._gangs:
            return
        needs_company = gang in self._needing_company
        if gang in self._failed_since_release and not needs_company:
            return
        self._failed_since_release.add(gang)
        self._order.setdefault(gang)
        later_victims = frozenset(pod for pods in self._victims.values() for pod in pods)
        turn = Turn(
            started=len(self._started),
            grown=self._grown,
            held_pods=frozenset(Assignment(*key, count) for key, count in self._held.items() if key[0] != gang),
            quota_holders=self._quota_holders - {gang},
            victims=later_victims - self._own_pods.get(gang, set()),
        )
        turns = self._turns.setdefault(gang, [])
        if turn not in turns and (needs_company or not any(earlier.is_as_easy_as(turn) for earlier in turns)):
            turns.append(turn)

    def finish(self, text: str, *, retried: Container[str] = (), blocked: Iterable[str] = ()) -> DecisionOrder:
        """Let the gangs without a step come last. The ``retried`` gangs get a last turn too.

        Those that are ``blocked`` by the head of a strict queue get none.
        """
        submitted = order_of_submission(self._cluster).gangs
        for gang in submitted:
            if gang in self._admitted:
                self.place(gang)
        for cause in list(self._victims):
            self.evict_for(cause)
        for gang in submitted:
            if gang in retried or gang not in self._turns:
                self.refuse(gang)
        turns = {gang: tuple(own) for gang, own in self._turns.items()} | dict.fromkeys(blocked, ())
        return DecisionOrder(tuple(self._order), text, turns=turns)


def _victims_by_cause(cluster: Cluster, placement: Placement) -> dict[str, list[str]]:
    """Group the victims by preemptor, and placeholders by owner. Kueue's victims go before any pod is placed."""
    owners = {pod.name: pod.application or pod.name for pod in cluster.running} if placement.evictions else {}
    released = set(placement.released)
    victims: dict[str, list[str]] = {}
    for eviction in placement.evictions:
        owner = owners.get(eviction.victim, "")
        if eviction.rule is not EvictionRule.DRAIN and owner not in released:
            victims.setdefault(eviction.preemptor or owner, []).append(eviction.victim)
    return victims


def with_turns(
    order: DecisionOrder, cluster: Cluster, placement: Placement, blocked: Iterable[str] = ()
) -> DecisionOrder:
    """Give an order that has no turns those of a policy that decides about one whole gang after the other."""
    if order.turns is not None:
        return order
    recorder = TurnRecorder(cluster, placement)
    reserving = {flavor.application for flavor in placement.flavors}
    for gang in order.gangs:
        recorder.refuse(gang)
        recorder.place(gang)
        if gang in reserving:
            recorder.reserve_quota(gang)
    retried = placement.pending if order.is_assumed else ()
    return replace(recorder.finish(order.text, retried=retried, blocked=blocked), is_assumed=order.is_assumed)
