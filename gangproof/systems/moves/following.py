"""A plan as a transition model: the operator's steps, between those of the schedulers and the controllers.

No work arrives or ends, and no timeout passes. An evicted pod is gone at once, because nobody can use its cordoned node
anyway. Its replacement comes at any later time, as a Job's does, so that other gangs may get its quota first.
"""

import enum
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from gangproof.analysis.deletions import with_late_pods
from gangproof.analysis.reductions import Immediate
from gangproof.systems.moves.batches import Batches
from gangproof.systems.moves.other_scheduler import replacements
from gangproof.systems.moves.pods import BoundPods
from reference.cluster import Assignment, Move, Placement, Reason, RunningPod
from reference.cluster.edits import with_foreign
from reference.cluster.status import is_whole
from reference.dynamics import Action, Event, Gang, Model, State, Transitions
from reference.dynamics.recreated import original_name, recreated_name
from reference.errors import series


class _Operator(enum.Enum):
    EVICT = enum.auto()
    UNCORDON_ALL = enum.auto()
    UNCORDON_ONE = enum.auto()
    """kubectl changes one node after another, and a smaller gang can start in between."""


_Choice = Action | _Operator | tuple[RunningPod, ...]
"""A tuple stands for another scheduler, which places the replacements of these pods."""


class Evicted(NamedTuple):
    """A batch evicts ``pods``. With them, controllers may delete others. All those are ``returning`` or ``lost``."""

    pods: tuple[RunningPod, ...]
    returning: tuple[RunningPod, ...]
    lost: tuple[RunningPod, ...]


class Failure(NamedTuple):
    """Why a run does not start the gang. It may help to keep the ``pods``, or to make room for the ``rivals`` too."""

    text: str
    pods: tuple[str, ...] = ()
    rivals: tuple[str, ...] = ()
    cause: str = ""
    """What the scheduler says about the first of the pods."""


@dataclass(frozen=True, slots=True)
class Progress:
    """A point in a run. ``before`` has the gangs as they were before the first batch."""

    state: State
    batches: tuple[Evicted, ...] = ()
    cordoned: tuple[str, ...] = ()
    for_other_scheduler: tuple[RunningPod, ...] = ()
    is_uncordoning: bool = False
    before: Mapping[str, Gang] = field(default_factory=dict)
    failure: Failure | None = None


class Following:
    """The runs of some batches. Without ``nodes_matter``, replacements get only their likeliest order and nodes."""

    def __init__(
        self, model: Model, bound: BoundPods, gang: str, batches: Batches, *, nodes_matter: bool = True
    ) -> None:
        self._model = model
        self._bound = bound
        self._gang = gang
        self._batches = batches
        self._nodes_matter = nodes_matter
        self._runs = Immediate(Transitions(model, staying=model.workloads.keys()))
        self._marks = self._node_marks()

    def _node_marks(self) -> dict[str, Hashable]:
        """Two nodes that are equal now may differ for a later batch."""
        pods = [self._bound.by_name[name] for batch in self._batches for name in batch.pods]
        constraints = {pod.constraints for pod in pods}
        special = {node for batch in self._batches for node in batch.cordoned}
        if len(self._batches) > 1 and any(
            pod.neighbours.default_spread or pod.constraints.preferred_terms for pod in pods
        ):
            special.update(self._model.labels)
        return {
            node.name: node.name if node.name in special else tuple(map(node.admits, constraints))
            for node in self._model.cluster.nodes
        }

    def initial_states(self) -> Iterator[Progress]:
        """The scheduler first starts what it can without any step."""
        return map(Progress, self._runs.initial_states())

    def key(self, point: Progress) -> Hashable:
        """Return a value that is equal for points with the same future."""
        steps = len(point.batches), point.for_other_scheduler, point.is_uncordoning, point.failure
        return self._runs.key(point.state), steps

    def actions(self, point: Progress) -> Sequence[_Choice]:
        """Return all that can happen next, the likeliest first. There is nothing at the end of a run."""
        if point.failure:
            return []
        found = self._cluster_actions(point)
        if point.is_uncordoning:
            return [*self._uncordonings(point), *found]
        if found or self._unplaced(point):
            return found
        return [_Operator.EVICT] if len(point.batches) < len(self._batches) else self._uncordonings(point)

    def _uncordonings(self, point: Progress) -> list[_Choice]:
        groups = sum(len(gang.left.task_groups) for gang in point.state.gangs.values() if gang.left)
        if len(point.cordoned) > 1 and groups > 1:
            return [_Operator.UNCORDON_ALL, _Operator.UNCORDON_ONE]
        return [_Operator.UNCORDON_ALL] if point.cordoned else []

    def _cluster_actions(self, point: Progress) -> list[_Choice]:
        state = point.state
        scheduler = self._model.scheduler
        own = self._runs.actions(state)
        others = [point.for_other_scheduler] if point.for_other_scheduler else []
        if point.is_uncordoning:
            if scheduler.interleaves and not state.is_idle and sum(bool(g.left) for g in state.gangs.values()) > 1:
                own += scheduler.single_bindings(state)  # each waiting pod has a back-off of its own
        elif not self._nodes_matter:
            retries = [action for action in own if action.event is Event.RETRY]
            own = retries[:1] + [action for action in own if not (action.subjects or action.pods)]
        elif not state.is_idle and any(gang.losses and gang.waiting for gang in state.gangs.values()):
            # Replacements that come together are placed in some order, which another run has.
            return [action for action in own if action.event is not Event.RETRY]
        else:
            others += [(pod,) for pod in point.for_other_scheduler]
        return list(dict.fromkeys([*others, *own]))

    def successors(self, point: Progress, action: _Choice) -> Iterator[Progress]:
        """Yield each point that an action can lead to, the likeliest first."""
        marks = {} if point.is_uncordoning and not point.cordoned else self._marks
        self._model.node_marks = marks
        for after in self._successors(point, action):
            yield after
            if not (self._nodes_matter or after.is_uncordoning):
                return
            self._model.node_marks = marks  # the search has been at other points since

    def _successors(self, point: Progress, action: _Choice) -> Iterator[Progress]:
        if isinstance(action, Action):
            for state in self._runs.successors(point.state, action):
                yield replace(point, state=state, failure=self._preemption(point, state))
        elif isinstance(action, tuple):
            waiting = tuple(pod for pod in point.for_other_scheduler if pod not in action)
            for placed in replacements(point.state, action):
                state = replace(point.state, base=with_foreign(point.state.base, placed))
                failure = _no_node({pod.name for pod in action} - {pod.name for pod in placed})
                yield replace(point, state=state, for_other_scheduler=waiting, failure=failure)
        elif action is _Operator.EVICT:
            yield self._evict(point)
        else:
            point = _with_cordons(point, point.cordoned[1:] if action is _Operator.UNCORDON_ONE else ())
            for state in self._model.scheduler.after_change(point.state, has_new_nodes=True, is_restarted=False):
                yield replace(point, state=state, is_uncordoning=True)

    def _evict(self, point: Progress) -> Progress:
        batch = self._batches[len(point.batches)]
        point = _with_cordons(point, batch.cordoned)
        old = point.state
        present = _pods_in(old)
        pods = tuple(present[name] for name in batch.pods if name in present)
        state = self._model.lose(old, {pod.name for pod in pods}, Reason("its pods are evicted"), is_drain=True)
        gone = [present[name] for name in sorted(present.keys() - _pods_in(state).keys())]
        grown = {name for name, gang in state.gangs.items() if _missing(gang) > _missing(old.gangs.get(name))}
        returning = tuple(pod for pod in gone if _next_gang(state, pod) in grown)
        lost = tuple(pod for pod in gone if _next_gang(state, pod) not in grown)
        outside = tuple(pod for pod in returning if pod.name in self._bound.of_other_schedulers)
        dropped = {_next_gang(state, pod) for pod in outside}
        state = replace(state, gangs={name: gang for name, gang in state.gangs.items() if name not in dropped})
        return replace(
            point,
            state=with_late_pods(self._model, state, grown),
            batches=(*point.batches, Evicted(pods, returning, lost)),
            for_other_scheduler=outside,
            before=point.before or old.gangs,
        )

    def _preemption(self, point: Progress, after: State) -> Failure | None:
        """Pods that have only just been bound may be preempted, but the plan must not cost any others."""
        if not point.batches:
            return None
        for eviction in after.evictions[len(point.state.evictions) :]:
            victim = point.state.pods.get(eviction.victim)
            gang = point.state.gangs.get(victim.application) if victim else None
            if eviction.preemptor and (eviction.victim in self._bound.by_name or (gang and gang.losses)):
                names = (eviction.preemptor, gang.name if gang else eviction.victim)
                return Failure(" preempts ".join(map(original_name, names)))
        return None

    def _unplaced(self, point: Progress) -> Failure | None:
        def lacks_node(pod: RunningPod) -> bool:
            name = _next_gang(point.state, pod)
            return _missing(point.state.gangs.get(name)) > _missing(point.before.get(name))

        pods = {pod.name: pod for batch in point.batches for pod in batch.returning if lacks_node(pod)}
        cause = point.state.causes.get(_next_gang(point.state, pods[min(pods)]), "") if pods else ""
        return _no_node(pods, Reason.of(cause).first_clause)

    def failure(self, end: Progress) -> Failure | None:
        """Return None if the run that ends here has placed every replacement and started the gang."""
        if failure := end.failure or self._unplaced(end):
            return failure
        gangs = end.state.gangs
        if self._has_started(end.state, self._gang):
            return None
        grown = (name for name, old in end.before.items() if name in gangs and len(gangs[name].pods) > len(old.pods))
        if rivals := tuple(name for name in grown if name != self._gang):
            return Failure(f"the room goes to {series(rivals, 2)}", rivals=rivals)
        cause = Reason.of(end.state.causes.get(self._gang, "it lacks pods")).first_clause
        return Failure(f"{self._gang} still waits: {cause}")

    def _has_started(self, state: State, name: str) -> bool:
        old = self._model.snapshot.gangs[name]
        gang = state.gangs.get(name)
        if gang is None or name in state.looping or any(pod.is_placeholder and pod.task_group for pod in gang.pods):
            return False
        added = Counter(pod.task_group for pod in gang.pods) - Counter(pod.task_group for pod in old.pods)
        return not gang.lacks_pods or is_whole(old.left or old.definition, added)

    def placement(self, end: Progress) -> Placement:
        """Return where a run has put the replacements, and the gangs that waited."""
        state = end.state
        new: dict[tuple[str, str], list[str]] = {}
        for gang in state.gangs.values():
            for pod in (pod for pod in gang.pods if pod.name not in self._bound.by_name):
                new.setdefault((gang.name, pod.task_group), []).append(pod.node)
        outside = {pod.name: pod.node for pod in state.base.foreign}
        moves = []
        for pod in (pod for batch in end.batches for pod in batch.pods):
            name = _next_gang(state, pod)
            nodes = new.get((name, pod.task_group if name == pod.application else "pod"))
            moves.append(Move(pod.name, pod.node, nodes.pop(0) if nodes else outside.get(pod.name, "")))
        waiting = sorted(gang.name for gang in self._model.cluster.applications)
        started = {name for name in waiting if self._has_started(state, name)}
        cells = Counter(
            (name, group, node) for (name, group), nodes in new.items() if name in started for node in nodes
        )
        return Placement(
            tuple(sorted(Assignment(*cell, count) for cell, count in cells.items())),
            tuple(sorted(started)),
            {name: "it still waits" for name in waiting if name not in started},
            moves=tuple(moves),
            evictions=tuple(eviction for eviction in state.evictions if eviction.victim in self._bound.by_name),
        )


def _with_cordons(point: Progress, cordoned: tuple[str, ...]) -> Progress:
    changing = set(cordoned).symmetric_difference(point.cordoned)
    base = point.state.base
    nodes = (replace(node, schedulable=not node.schedulable) if node.name in changing else node for node in base.nodes)
    state = replace(point.state, base=replace(base, nodes=tuple(nodes))) if changing else point.state
    return replace(point, state=state.changed(), cordoned=cordoned)


def _pods_in(state: State) -> dict[str, RunningPod]:
    return {**state.pods, **{pod.name: pod for pod in state.base.foreign}}


def _next_gang(state: State, pod: RunningPod) -> str:
    """Return the gang of the pod's replacement. That of a single pod is a new one."""
    single = recreated_name(pod.name)
    return single if single in state.gangs else pod.application


def _missing(gang: Gang | None) -> int:
    return sum(gang.waiting.values()) + sum(gang.uncreated.values()) if gang else 0


def _no_node(pods: Collection[str], cause: str = "") -> Failure | None:
    return (
        Failure(f"the replacement of {min(pods)} gets no node", pods=tuple(sorted(pods)), cause=cause) if pods else None
    )
