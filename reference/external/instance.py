"""Calls one copy of a user's scheduling policy, which keeps its state from the first cycle of a run to the last.

A policy maps a cluster to a placement. The user's code is its *target*, and may be in four places:

    a function or a class   given in Python              it is called here
    LocalObject             in a file that we imported   it is called here, while its file is active
    HostedObject            in a file in its own process a second `PolicyInstance` there calls it, and we forward
    Program                 exec:COMMAND                 it gets JSON on its standard input

In Python, a policy has one of these forms. ``context`` is optional, and has the time and a dictionary for state.

    def place(cluster, context, weight=1): ...

    class Place:
        def __init__(self, weight=1): ...           # once in a run, with the options
        def __call__(self, cluster, context): ...   # or `schedule`

`check_options` tells before the first call whether the options fit that form, so it must agree with `_prepared`.
`guard` validates the result.
"""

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
type _Decide = Callable[[Cluster, Callable[[], Context]], object]
"""The user's function with its options bound. It gets a cluster, and a function that makes the context."""

_METHODS: Final = ("__call__", "schedule")
"""The names that the deciding method of a class may have. The first that it has is taken."""


def method_of(target: object) -> str:
    """Return the name of the method that decides if ``target`` is a policy class, or else ""."""
    if isinstance(target, type):
        for name in _METHODS:
            # `hasattr` would find the `__call__` of the metaclass, which every class has.
            if any(name in vars(base) for base in target.__mro__):
                return name
    return ""


def parameters_of(target: Callable[..., object] | Program) -> Mapping[str, inspect.Parameter]:
    """Return the parameters of a function or of a class's constructor. Compiled code and programs have none."""
    try:
        return {} if isinstance(target, Program) else signature_of(target).parameters
    except ValueError:
        return {}


def parameter_names(target: Target) -> tuple[str, ...]:
    """Return the names of `parameters_of`, wherever the target is."""
    if isinstance(target, HostedObject | LocalObject):
        return target.apply(parameter_names)
    return tuple(parameters_of(target))


def portable(options: Mapping[str, object]) -> dict[str, object]:
    """Wrap options, so that they arrive as themselves in the process of a file. Raises InputError."""
    wrapped: dict[str, object] = {}
    for name, value in options.items():
        pickled = Portable.of(value)
        if not pickled.data:
            raise InputError(f"the option {name} cannot be pickled; pass the policy itself instead of its file", "")
        wrapped[name] = pickled
    return wrapped


def check_options(name: str, target: Target, options: Mapping[str, object], reserved: tuple[str, ...]) -> None:
    """Raise InputError unless ``target`` can be called with these options. A message also offers those ``reserved``."""
    if isinstance(target, HostedObject | LocalObject):
        only_names = dict.fromkeys(options)  # the values do not matter, and need not be picklable
        target.apply(partial(check_options, name, options=only_names, reserved=reserved))
        return
    if isinstance(target, Program):
        return
    try:
        signature = signature_of(target)
    except ValueError:  # compiled code
        return

    # What we pass besides the options. A constructor gets nothing.
    is_class = bool(method_of(target))
    arguments = () if is_class else ("cluster",)
    keywords = {"context": None} if not is_class and _takes_context(signature.parameters, options) else {}

    parameters = list(signature.parameters.values())
    takes_any_option = any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters)
    if not takes_any_option:
        known = [parameter.name for parameter in parameters[len(arguments) :] if parameter.name not in keywords]
        check_names(name, options, [*known, *reserved])
    try:
        signature.bind(*arguments, **keywords, **options)
    except TypeError as error:
        how = "created" if is_class else "called with a cluster"
        rule = (
            "gangproof passes no arguments to the constructor"
            if is_class
            else "A policy takes a Cluster as its only required argument, and returns {(gang, task_group, node): pods}"
        )
        advice = "Give the parameter a default, set it with --option NAME=VALUE, or write a wrapper"
        if "free" in signature.parameters:
            advice = "To make a policy of a score, decorate it with @gangproof.by_score"
        raise InputError(f"the policy {name} cannot be {how}: {error}. {rule}. {advice}", "") from None


def _takes_context(parameters: Mapping[str, inspect.Parameter], options: Mapping[str, object]) -> bool:
    """A parameter ``context`` with a default is an option, unless it is annotated as a Context."""
    parameter = parameters.get("context")
    if parameter is None or "context" in options:
        return False
    if next(iter(parameters)) == "context":  # the first parameter gets the cluster, whatever its name is
        return False
    return parameter.default is parameter.empty or "Context" in str(parameter.annotation)


class PolicyInstance:
    """Creates the object or starts the process in the first cycle."""

    def __init__(self, name: str, target: Target) -> None:
        self._name = name
        self._target = target
        self.state: dict[str, Any] = {}
        """What the policy sees as ``context.state``. If it runs in another process, see `fetch_state`."""

        # The first cycle sets one of these three, depending on where the policy is.
        self._decide: _Decide | None = None
        self._process: ProgramProcess | None = None
        self._remote: Remote[PolicyInstance] | None = None

        self._last_cluster: Cluster | None = None
        """The latest that was sent to, or received in, the process of a file. The next is sent as a difference."""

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
        """Run one cycle. Raises PolicyError, and BadOutput and TimeoutError as ``Program`` does.

        ``context`` is called only if the policy may need one. ``hint`` is appended to the message of a timeout. With
        ``keep_alive``, a program is started only once.
        """
        target = self._target
        if isinstance(target, Program):
            if not keep_alive:
                return ScheduleResult(self._name, target.run(cluster, options, seconds))
            if self._process is None:
                self._process = ProgramProcess(target, options)
            return ScheduleResult(self._name, self._process.exchange(cluster, context(), seconds))
        if isinstance(target, HostedObject):
            return self._forward(target, cluster, context(), options, seconds=seconds, hint=hint)
        return self._decide_here(target, cluster, context, options, seconds=seconds, hint=hint)

    def _decide_here(
        self,
        target: Callable[..., object] | LocalObject,
        cluster: Cluster,
        context: Callable[[], Context],
        options: Mapping[str, object],
        *,
        seconds: float,
        hint: str,
    ) -> ScheduleResult:
        def call(function: Callable[..., object]) -> object:
            if self._decide is None:
                self._decide = _prepared(function, options)
            returned = self._decide(_with_own_labels(cluster), context)
            # The methods of a user's mapping are user code too, so they must run within the timeout.
            return dict(returned.items()) if isinstance(returned, Mapping) else returned

        if self._decide is None and not options:  # an option may give the name of the GPUs
            _apply(partial(check_gpu_name, self._name, cluster=cluster), target)
        returned = call_user_code(self._name, partial(_apply, call, target), seconds, hint)
        return to_result(self._name, cluster, returned)

    def _forward(
        self,
        target: HostedObject,
        cluster: Cluster,
        context: Context,
        options: Mapping[str, object],
        *,
        seconds: float,
        hint: str,
    ) -> ScheduleResult:
        """Have the instance in the file's process decide."""
        if self._remote is None:
            options = portable(options)
            self._remote = target.create(self._name, partial(PolicyInstance, self._name))
        else:
            options = {}  # only the first cycle reads them
        target.file.is_used = True
        delta = difference(self._last_cluster, cluster)
        self._last_cluster = cluster
        times = replace(context, state={})  # the state stays over there
        cycle = partial(
            PolicyInstance.decide_forwarded, delta=delta, times=times, options=options, seconds=seconds, hint=hint
        )
        result, wake_ms = self._remote.call(cycle, seconds, hint)
        context.wake_ms[:] = wake_ms  # as if the policy had called `wake_at` on this context
        return result

    def decide_forwarded(
        self, delta: Delta, times: Context, options: Mapping[str, object], seconds: float, hint: str
    ) -> tuple[ScheduleResult, list[int]]:
        """The other end of `_forward`, in the file's process. Return the result, and when the policy wants a cycle."""
        cluster = patched(self._last_cluster, delta)
        self._last_cluster = cluster
        context = replace(times, state=self.state)
        result = self.decide(cluster, lambda: context, options, seconds=seconds, hint=hint, keep_alive=False)
        # These may hold objects of the user's classes, which gangproof's process must not import.
        log = tuple(Portable.of(entry, str(entry)) for entry in result.log)
        state = None if result.state is None else Portable.of(result.state)
        return replace(result, log=log, state=state), context.wake_ms

    def fetch_state(self, seconds: float) -> None:
        """Bring ``state`` up to date if the policy runs in another process."""
        if self._remote:
            self.state.clear()
            self.state.update(self._remote.call(_portable_state, seconds))

    def close(self) -> None:
        """End the process of this run, if there is one."""
        self._remote = None
        self._last_cluster = None
        if isinstance(self._target, HostedObject) and self._target.is_disposable:
            self._target.file.close()
        if self._process:
            self._process.close()
            self._process = None


def _apply[R](function: Callable[[Any], R], target: Callable[..., object] | LocalObject) -> R:
    """Call ``function`` with the user's function or class."""
    return target.apply(function) if isinstance(target, LocalObject) else function(target)


def _portable_state(instance: PolicyInstance) -> list[tuple[Any, Portable]]:
    return [(Portable.of(key), Portable.of(value)) for key, value in instance.state.items()]


def _prepared(target: Callable[..., object], options: Mapping[str, object]) -> _Decide:
    """Bind the options to a function, or create an object of a class with them."""
    if method := method_of(target):
        function = getattr(target(**options), method)
        options = {}
    else:
        function = target
    if _takes_context(parameters_of(function), options):
        return lambda cluster, context: function(cluster, context=context(), **options)
    return lambda cluster, _: function(cluster, **options)


def _with_own_labels(cluster: Cluster) -> Cluster:
    """Copy the labels of nodes, which are mutable, so that a policy cannot change what it is validated against."""
    return replace(
        cluster,
        nodes=tuple(replace(node, labels=dict(node.labels)) for node in cluster.nodes),
        node_types=tuple(replace(node, labels=dict(node.labels)) for node in cluster.node_types),
    )
