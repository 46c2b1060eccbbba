"""One copy of a user's policy, which keeps its state from the first cycle of a run to the last."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, Final

from gangproof.runtime.signatures import signature_of
from reference.cluster import Cluster
from reference.errors import InputError
from reference.external.calls import call_user_code
from reference.external.deltas import Delta, difference, patched
from reference.external.files import HostedObject, Remote
from reference.external.gpu_names import check_gpu_name
from reference.external.imports import LocalObject
from reference.external.messages import Portable
from reference.external.program import Program, ProgramProcess
from reference.external.results import to_result
from reference.framework.context import Context
from reference.framework.options import check_names
from reference.framework.result import ScheduleResult

type Target = Callable[..., object] | Program | HostedObject | LocalObject
_METHODS: Final = ("__call__", "schedule")


def method_of(target: object) -> str:
    """Return the name of the method that decides if ``target`` is a policy class, or else ""."""
    classes = target.__mro__ if isinstance(target, type) else ()
    return next((name for name in _METHODS if any(name in vars(each) for each in classes)), "")


def parameters_of(target: Callable[..., object] | Program) -> Mapping[str, inspect.Parameter]:
    """Return the parameters of a function or of a class's constructor. Compiled code and programs have none."""
    try:
        return {} if isinstance(target, Program) else signature_of(target).parameters
    except ValueError:
        return {}


def parameter_names(target: Target) -> tuple[str, ...]:
    """Return the names of `parameters_of`."""
    return (
        target.apply(parameter_names)
        if isinstance(target, HostedObject | LocalObject)
        else tuple(parameters_of(target))
    )


def portable(options: Mapping[str, object]) -> dict[str, object]:
    """Prepare options for the process of a file. Raises InputError."""
    found = {name: Portable.of(value) for name, value in options.items()}
    for name, value in found.items():
        if not value.data:
            raise InputError(f"the option {name} cannot be pickled; pass the policy itself instead of its file", "")
    return {**found}


def check_options(name: str, target: Target, options: Mapping[str, object], reserved: tuple[str, ...]) -> None:
    """Raise InputError unless ``target`` can be called with these options."""
    if isinstance(target, HostedObject | LocalObject):
        target.apply(partial(check_options, name, options=dict.fromkeys(options), reserved=reserved))
        return
    if isinstance(target, Program):
        return
    try:
        signature = signature_of(target)
    except ValueError:
        return
    arguments = () if method_of(target) else ("cluster",)
    supplied = {"context": None} if arguments and _takes_context(signature.parameters, options) else {}
    parameters = list(signature.parameters.values())
    if not any(each.kind is each.VAR_KEYWORD for each in parameters):
        own = (each.name for each in parameters[len(arguments) :] if each.name not in supplied)
        check_names(name, options, [*own, *reserved])
    try:
        signature.bind(*arguments, **supplied, **options)
    except TypeError as error:
        how = "called with a cluster" if arguments else "created"
        hint = "; to make a policy of a score, decorate it with @gangproof.by_score" * ("free" in signature.parameters)
        raise InputError(f"the policy {name} cannot be {how}: {error}{hint}", "") from None


def _takes_context(parameters: Mapping[str, inspect.Parameter], options: Mapping[str, object]) -> bool:
    """A parameter ``context`` with a default is an option, unless it is annotated as a Context."""
    found = parameters.get("context")
    if found is None or "context" in options or next(iter(parameters)) == "context":
        return False
    return found.default is found.empty or "Context" in str(found.annotation)


class PolicyInstance:
    """Creates the object or starts the process in the first cycle."""

    def __init__(self, name: str, target: Target) -> None:
        self._name, self._target = name, target
        self._decide: Callable[[Cluster, Callable[[], Context]], object] | None = None
        self._process: ProgramProcess | None = None
        self._remote: Remote[PolicyInstance] | None = None
        self.last: Cluster | None = None
        """The cluster that was last sent to, or received in, the process of a file."""
        self.state: dict[str, Any] = {}

    def decide(
        self,
        cluster: Cluster,
        context: Callable[[], Context],
        options: Mapping[str, object],
        *,
        seconds: float,
        hint: str,
        keep_alive: bool,
    ) -> ScheduleResult:
        """Run one cycle. Raises PolicyError, and BadOutput and TimeoutError as ``Program`` does."""
        target = self._target
        if isinstance(target, Program):
            if not keep_alive:
                return ScheduleResult(self._name, target.run(cluster, options, seconds))
            self._process = self._process or ProgramProcess(target, options)
            return ScheduleResult(self._name, self._process.exchange(cluster, context(), seconds))
        if isinstance(target, HostedObject):
            # Only the first cycle reads the options.
            options = {} if self._remote else portable(options)
            self._remote = self._remote or target.create(self._name, partial(PolicyInstance, self._name))
            target.file.is_used, times = True, context()
            delta, self.last = difference(self.last, cluster), cluster
            cycle = partial(_hosted_cycle, delta, replace(times, state={}), options, seconds, hint)
            result, times.wake_ms[:] = self._remote.call(cycle, seconds, hint)
            return result

        def call(function: Callable[..., object]) -> object:
            self._decide = self._decide or _bound(function, options)
            returned = self._decide(_with_own_labels(cluster), context)
            return dict(returned.items()) if isinstance(returned, Mapping) else returned  # its methods may be lazy

        if self._decide is None and not options:  # an option may give the name
            check = partial(check_gpu_name, self._name, cluster=cluster)
            if isinstance(target, LocalObject):
                target.apply(check)
            else:
                check(target)
        run = partial(target.apply, call) if isinstance(target, LocalObject) else partial(call, target)
        return to_result(self._name, cluster, call_user_code(self._name, run, seconds, hint))

    def fetch_state(self, seconds: float) -> None:
        """Bring ``state`` up to date if the policy runs in another process."""
        if self._remote:
            self.state.clear()
            self.state.update(self._remote.call(_portable_state, seconds))

    def close(self) -> None:
        """End the process of this run, if there is one."""
        self._remote = self.last = None
        if isinstance(self._target, HostedObject) and self._target.is_disposable:
            self._target.file.close()
        if self._process:
            self._process.close()
            self._process = None


def _hosted_cycle(
    delta: Delta, times: Context, options: Mapping[str, object], seconds: float, hint: str, instance: PolicyInstance
) -> tuple[ScheduleResult, list[int]]:
    cluster = instance.last = patched(instance.last, delta)
    context = replace(times, state=instance.state)
    result = instance.decide(cluster, lambda: context, options, seconds=seconds, hint=hint, keep_alive=False)
    log = tuple(Portable.of(each, str(each)) for each in result.log)
    return replace(result, log=log, state=None if result.state is None else Portable.of(result.state)), context.wake_ms


def _portable_state(instance: PolicyInstance) -> list[tuple[Any, Portable]]:
    return [(Portable.of(key), Portable.of(value)) for key, value in instance.state.items()]


def _bound(
    target: Callable[..., object], options: Mapping[str, object]
) -> Callable[[Cluster, Callable[[], Context]], object]:
    if method := method_of(target):
        target, options = getattr(target(**options), method), {}
    if _takes_context(parameters_of(target), options):
        return lambda cluster, context: target(cluster, context=context(), **options)
    return lambda cluster, _: target(cluster, **options)


def _with_own_labels(cluster: Cluster) -> Cluster:
    """Copy the labels of nodes, which are mutable, so that a policy cannot change what it is validated against."""
    return replace(
        cluster,
        nodes=tuple(replace(each, labels=dict(each.labels)) for each in cluster.nodes),
        node_types=tuple(replace(each, labels=dict(each.labels)) for each in cluster.node_types),
    )
