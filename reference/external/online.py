"""Runs a user's event-driven scheduler in a simulation, with a timeout, and validates the pods that it binds.

Most users write a function from a cluster to a placement. One who wants events writes a class instead, the *adapter*,
and names it as in ``Policy(..., simulator="module:Class")``. See `reference.framework.online` for its methods.

`GuardedScheduler` passes each event on to the adapter, which may be in another process. It also keeps its own picture
of the nodes, gangs and pods, and checks two things against that:

    cycle() -> [Bound(a, pod 1, n1)]   Do the new pods fit? The validator gets them as a partial placement.
    cycle() -> [Bound(a, pod 2, n1)]
    cycle() -> []                      Is each gang that got pods whole? This waits until nothing changes any more,
                                       because a scheduler may bind a gang over several cycles of one instant.

A failure of either check raises InvalidPlacement, with a saved cluster that shows it. That is a violation, whereas a
plain PolicyError counts as bad input. The simulation itself checks every scheduler too, as for a pod bound twice.
It raises SchedulerError, which `runs.monitored` turns into a PolicyError.
"""

import pkgutil
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from operator import methodcaller
from types import SimpleNamespace
from typing import Any, Final

from reference.cluster import Application, Assignment, Cluster, Node, Placement, RunningPod
from reference.cluster.features import Feature
from reference.cluster.status import is_whole
from reference.errors import InputError
from reference.external.calls import call_user_code
from reference.external.errors import InvalidPlacement, PolicyError, describe
from reference.external.files import HostedObject, Remote, UserFile
from reference.external.guard import RESERVED_OPTIONS, Guard, default_timeout, save_input
from reference.external.instance import parameters_of, portable
from reference.framework.online import Bound, Change, Closed, Released, SchedulerEvent
from reference.framework.policy import PolicyName
from reference.validate import Rule, Violation, validate

_NOT_PER_POD: Final = frozenset({Rule.PENDING, Rule.FLAVOR})
"""The validator's rules that are skipped, because an adapter reports neither reasons nor reservations."""
_OPTIONAL_METHODS: Final = ("expect", "group_ended")
"""An adapter that lacks one of these is not told of its event."""


class HostedLocation(str):
    """A ``module:Class`` that is imported in the process of ``file``. It is a string, as `Policy.simulator` must be."""

    file: UserFile

    def hosted(self, policy: str) -> HostedObject:
        """Return the class."""
        return HostedObject(self.file, partial(_import_adapter, str(policy), str(self)))


def adapter_of(policy: str, location: str) -> Any:
    """Return the class at ``module:Class``, or only its ``knows`` if it is in another process. Raises InputError."""
    if isinstance(location, HostedLocation):
        return SimpleNamespace(knows=location.hosted(policy).apply(_features))
    return _import_adapter(policy, location)


def _features(adapter: object) -> frozenset[Feature]:
    known = getattr(adapter, "knows", ())
    return frozenset(known if isinstance(known, Iterable) else ())


def _import_adapter(policy: str, location: str, _module: object = None) -> Any:
    """``_module`` is there because a `HostedObject` passes the file's module to the function that finds it."""
    try:
        return pkgutil.resolve_name(location)
    except Exception as error:
        raise InputError(f"the simulator {location} of {policy} cannot be loaded: {describe(error)}", "") from error


class _Adapter:
    """An object of the user's class, in the process that has the class. Each call has a timeout."""

    def __init__(self, name: str, cluster: Cluster, arguments: Mapping[str, object], adapter_class: Any) -> None:
        self._name = name
        self._seconds = default_timeout(cluster)
        for_gangproof = set(RESERVED_OPTIONS) - parameters_of(adapter_class).keys()
        keywords = {key: value for key, value in arguments.items() if key not in for_gangproof}
        self._inner = call_user_code(name, partial(adapter_class, cluster, **keywords), self._seconds)

    def features(self) -> frozenset[Feature]:
        return _features(self._inner)

    def tell(self, method: str, *arguments: object) -> object:
        """Call a method. Only those with a result return one, because it may have to be pickled."""
        if method in _OPTIONAL_METHODS and not getattr(self._inner, method, None):
            return None

        def call() -> object:
            result = getattr(self._inner, method)(*arguments)
            if method == "cycle":
                return list(result or ())  # a generator must run within the timeout
            return result if method == "next_timer" else None

        return call_user_code(self._name, call, self._seconds)


class GuardedScheduler:
    """An ``OnlineScheduler`` that raises PolicyError for every failure of the adapter at ``location``."""

    def __init__(self, name: str, location: str, cluster: Cluster, arguments: Mapping[str, object]) -> None:
        self.name = name
        self._location = location
        self._cluster = cluster
        self._arguments = arguments
        self._seconds = default_timeout(cluster)
        guard = name.policy.schedule if isinstance(name, PolicyName) else None
        self._saves_input = guard.saves_input if isinstance(guard, Guard) else True

        self._nodes: dict[str, Node] = {}
        self._gangs: dict[str, Application] = {}
        self._pods: dict[str, dict[int, Bound]] = {}
        """The bound pods, by gang and number."""
        self._must_become_whole: set[str] = set()
        """The gangs that have got their first pods since the last cycle without changes."""
        self._may_be_partial: set[str] = set()
        """The gangs that have started, or have had placeholders, after which a Soft gang is placed pod by pod."""

        self._adapter: _Adapter | Remote[_Adapter]
        if isinstance(location, HostedLocation):
            self._adapter = location.hosted(name).create(name, partial(_Adapter, name, cluster, portable(arguments)))
        else:
            self._adapter = _Adapter(name, cluster, arguments, adapter_of(name, location))
        self.knows: frozenset[Feature] = self._call(_Adapter.features)

    def fresh(self) -> GuardedScheduler:
        """Return a scheduler with a new adapter."""
        return GuardedScheduler(self.name, self._location, self._cluster, self._arguments)

    def _call(self, function: Callable[[_Adapter], Any]) -> Any:
        if isinstance(self._adapter, Remote):
            return self._adapter.call(function, self._seconds)
        return function(self._adapter)

    def _tell(self, method: str, *arguments: object) -> Any:
        return self._call(methodcaller("tell", method, *arguments))

    def add_node(self, node: Node, now: int) -> None:
        self._nodes[node.name] = replace(node, labels=dict(node.labels))  # the adapter may change its own
        self._tell("add_node", node, now)

    def remove_node(self, node: str, now: int) -> None:
        del self._nodes[node]
        self._tell("remove_node", node, now)

    def expect(self, application: str, arrival: int, durations: tuple[int, ...]) -> None:
        self._tell("expect", application, arrival, durations)

    def submit(self, application: Application, now: int) -> None:
        self._forget(application.name)
        self._gangs[application.name] = application
        self._tell("submit", application, now)

    def withdraw(self, application: str, now: int) -> None:
        self._forget(application)
        self._tell("withdraw", application, now)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._pods.get(application, {}).pop(pod, None)
        if not self._pods.get(application):
            self._pods.pop(application, None)
        self._tell("pod_ended", application, pod, now)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        self._tell("group_ended", application, task_group, now)

    def next_timer(self) -> int | None:
        timer: int | None = self._tell("next_timer")
        return timer

    def cycle(self, now: int) -> Sequence[Change]:
        changes: list[Change] = self._tell("cycle", now)
        for change in changes:
            self._apply(change, now)
        bound = (change for change in changes if isinstance(change, Bound))
        still_bound = {pod for pod in bound if pod.pod in self._pods.get(pod.application, ())}
        if still_bound:
            self._check_pods(still_bound, now)
        if not changes:
            self._check_gangs(now)
        return changes

    def _apply(self, change: Change, now: int) -> None:
        """Update our picture of the cluster. The adapter may have returned anything."""
        is_about_known_gang = isinstance(change, Bound | Released | Closed) and change.application in self._gangs
        if not is_about_known_gang and not isinstance(change, SchedulerEvent):
            raise PolicyError(f"the policy {self.name} returned {change!r} at {now} ms, expected a change of a gang")
        if isinstance(change, Bound):
            self._pods.setdefault(change.application, {})[change.pod] = change
        elif isinstance(change, Released):
            self._pods.get(change.application, {}).pop(change.pod, None)
        elif isinstance(change, Closed):
            self._forget(change.application)

    def _forget(self, gang: str) -> None:
        self._pods.pop(gang, None)
        self._must_become_whole.discard(gang)
        self._may_be_partial.discard(gang)

    def _check_pods(self, new: set[Bound], now: int) -> None:
        """Raise InvalidPlacement unless the ``new`` pods may be where they are. Note which gangs must become whole."""
        names = sorted({pod.application for pod in new})
        cluster = self._snapshot(names, new)
        violations = [found for found in validate(cluster, _as_partial(new)) if found.rule not in _NOT_PER_POD]
        # A gang that must stay in one rack or zone is judged with its pods of earlier cycles too.
        with_topology = {pod for name in names if self._gangs[name].all_topology for pod in self._pods[name].values()}
        if with_topology:
            of_whole_gangs = validate(cluster, _as_partial(with_topology))
            violations += [found for found in of_whole_gangs if found.rule is Rule.TOPOLOGY]
        if violations:
            raise self._invalid(cluster, violations, now)
        self._may_be_partial |= {pod.application for pod in new if pod.placeholder}
        self._must_become_whole |= {name for name in names if self._gangs[name].is_gang} - self._may_be_partial

    def _check_gangs(self, now: int) -> None:
        """Once nothing changes, a gang with pods must have its minimum."""
        for name in sorted(self._must_become_whole):
            pods = self._pods.get(name, {}).values()
            if not pods:  # the scheduler has taken them back
                continue
            if not is_whole(self._gangs[name], Counter(pod.task_group for pod in pods)):
                violation = Violation(Rule.PARTIAL_GANG, name, f"only {len(pods)} of its pods are bound")
                raise self._invalid(self._snapshot([name], set(pods)), [violation], now)
            self._may_be_partial.add(name)
        self._must_become_whole.clear()

    def _snapshot(self, waiting: Sequence[str], new: set[Bound]) -> Cluster:
        """Return the cluster before the pods ``new`` were bound."""
        bound = (self._as_running(pod) for pods in self._pods.values() for pod in pods.values() if pod not in new)
        return replace(
            self._cluster,
            nodes=tuple(self._nodes.values()),
            applications=tuple(self._gangs[name] for name in waiting),
            statuses=(),
            running=tuple(pod for pod in (*self._cluster.running, *bound) if pod.node in self._nodes),
            settings=replace(self._cluster.settings, kueue=None),  # a simulation adds up the flavors
        )

    def _as_running(self, pod: Bound) -> RunningPod:
        gang = self._gangs[pod.application]
        group = next(group for group in gang.task_groups if group.name == pod.task_group)
        return RunningPod(
            name=f"{gang.name}-{pod.pod}",
            node=pod.node,
            queue=gang.queue,
            resources=group.pod_resource,
            application=gang.counts_as,
            task_group=group.name,
            priority=gang.priority,
            neighbours=group.neighbours,
            user=gang.user,
        )

    def _invalid(self, cluster: Cluster, violations: Sequence[Violation], now: int) -> InvalidPlacement:
        error = InvalidPlacement.of(f"{self.name} at {now} ms", violations)
        error.input_file = save_input(cluster) if self._saves_input else ""
        return error


def _as_partial(pods: set[Bound]) -> Placement:
    """Return a placement of these pods that does not claim their gangs to be whole."""
    counts = Counter((pod.application, pod.task_group, pod.node) for pod in pods)
    assignments = (Assignment(gang, group, node, count) for (gang, group, node), count in sorted(counts.items()))
    return Placement(assignments=(), admitted=(), partial=tuple(assignments))
