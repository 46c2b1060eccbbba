"""Runs a user's own simulation adapter with a timeout, and validates the pods that it binds."""

from __future__ import annotations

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
"""An adapter reports neither reasons nor reservations."""


class HostedLocation(str):
    """A ``module:Class`` that is imported in the process of ``file``."""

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
    try:
        return pkgutil.resolve_name(location)
    except Exception as error:
        raise InputError(f"the simulator {location} of {policy} cannot be loaded: {describe(error)}", "") from error


class _Adapter:
    """An instance of the user's class, in the process that has the class."""

    def __init__(self, name: str, cluster: Cluster, arguments: Mapping[str, object], adapter: Any) -> None:
        self._name, self._seconds = name, default_timeout(cluster)
        reserved = set(RESERVED_OPTIONS) - parameters_of(adapter).keys()
        own = {key: value for key, value in arguments.items() if key not in reserved}
        self._inner = call_user_code(name, partial(adapter, cluster, **own), self._seconds)

    def features(self) -> frozenset[Feature]:
        return _features(self._inner)

    def tell(self, method: str, *arguments: object) -> object:
        def call() -> object:
            result = getattr(self._inner, method)(*arguments)
            if method == "cycle":
                return list(result or ())
            return result if method == "next_timer" else None

        if method in ("expect", "group_ended") and not getattr(self._inner, method, None):
            return None
        return call_user_code(self._name, call, self._seconds)


class GuardedScheduler:
    """An ``OnlineScheduler`` that raises PolicyError for every failure of the adapter at ``location``."""

    def __init__(self, name: str, location: str, cluster: Cluster, arguments: Mapping[str, object]) -> None:
        self.name, self._cluster, self._seconds = name, cluster, default_timeout(cluster)
        guard = name.policy.schedule if isinstance(name, PolicyName) else None
        self._saves_input = not isinstance(guard, Guard) or guard.saves_input
        self._location, self._arguments = location, arguments
        self._nodes: dict[str, Node] = {}
        self._gangs: dict[str, Application] = {}
        self._pods: dict[str, dict[int, Bound]] = {}
        self._incomplete: set[str] = set()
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
        self._nodes[node.name] = replace(node, labels=dict(node.labels))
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
            is_known = isinstance(change, Bound | Released | Closed) and change.application in self._gangs
            if not is_known and not isinstance(change, SchedulerEvent):
                raise PolicyError(
                    f"the policy {self.name} returned {change!r} at {now} ms, expected a change of a gang"
                )
            if isinstance(change, Bound):
                self._pods.setdefault(change.application, {})[change.pod] = change
            elif isinstance(change, Released):
                self._pods.get(change.application, {}).pop(change.pod, None)
            elif isinstance(change, Closed):
                self._forget(change.application)
        new = {each for each in changes if isinstance(each, Bound) and each.pod in self._pods.get(each.application, ())}
        if new:
            self._check_pods(new, now)
        if not changes:
            self._check_gangs(now)
        return changes

    def _forget(self, gang: str) -> None:
        self._pods.pop(gang, None)
        self._incomplete.discard(gang)
        self._may_be_partial.discard(gang)

    def _check_pods(self, new: set[Bound], now: int) -> None:
        names = sorted({each.application for each in new})
        cluster = self._snapshot(names, new)
        found = [each for each in validate(cluster, _as_partial(new)) if each.rule not in _NOT_PER_POD]
        # A topology domain also holds the pods of earlier cycles.
        if near := {pod for name in names if self._gangs[name].all_topology for pod in self._pods[name].values()}:
            found += [each for each in validate(cluster, _as_partial(near)) if each.rule is Rule.TOPOLOGY]
        if found:
            raise self._invalid(cluster, found, now)
        self._may_be_partial |= {each.application for each in new if each.placeholder}
        self._incomplete |= {name for name in names if self._gangs[name].is_gang} - self._may_be_partial

    def _check_gangs(self, now: int) -> None:
        """Once nothing changes, a gang with pods must have its minimum."""
        for name in sorted(self._incomplete):
            pods = self._pods.get(name, {}).values()
            if pods and not is_whole(self._gangs[name], Counter(each.task_group for each in pods)):
                partial = Violation(Rule.PARTIAL_GANG, name, f"only {len(pods)} of its pods are bound")
                raise self._invalid(self._snapshot([name], set(pods)), [partial], now)
            if pods:
                self._may_be_partial.add(name)
        self._incomplete.clear()

    def _snapshot(self, waiting: Sequence[str], new: set[Bound]) -> Cluster:
        """Return the cluster before the pods ``new`` were bound."""
        bound = (self._as_running(each) for pods in self._pods.values() for each in pods.values() if each not in new)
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
        group = next(each for each in gang.task_groups if each.name == pod.task_group)
        name = f"{gang.name}-{pod.pod}"
        running = RunningPod(name, pod.node, gang.queue, group.pod_resource, gang.counts_as, group.name, gang.priority)
        return replace(running, neighbours=group.neighbours, user=gang.user)

    def _invalid(self, cluster: Cluster, violations: Sequence[Violation], now: int) -> InvalidPlacement:
        error = InvalidPlacement.of(f"{self.name} at {now} ms", violations)
        error.input_file = save_input(cluster) if self._saves_input else ""
        return error


def _as_partial(pods: set[Bound]) -> Placement:
    counts = Counter((each.application, each.task_group, each.node) for each in pods)
    return Placement((), (), partial=tuple(Assignment(*cell, count) for cell, count in sorted(counts.items())))
