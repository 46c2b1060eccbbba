"""Accepts a ``Cluster`` as people write it in Python."""

import enum
import functools
import reprlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import MISSING, fields, is_dataclass, replace
from numbers import Number
from types import NoneType, UnionType
from typing import Any, get_args, get_origin, get_type_hints

from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster, Constraints, Queue, QueueTree, Resources
from reference.cluster.gang import User
from reference.cluster.topology import TopologyConstraint
from reference.manifests.resource_names import cpu_name_warning, gpu_unit_warning, resource_warnings

_Convert = Callable[[Any], Any]
_PLAIN = (str, int, bool, Resources)
_DESCRIPTIONS: Mapping[object, str] = {
    Constraints: "Constraints, such as gangproof.Constraints(node_selector={'pool': 'a100'})",
    Mapping: "a dict",
    QueueTree: "a QueueTree or the root Queue",
    Resources: "Resources, such as Resources(vcore=1000)",
    TopologyConstraint: "TopologyConstraint, such as [gangproof.TopologyConstraint(('rack',))]",
}


class _WrongType(Exception):
    """A value cannot be converted. The object that holds it writes the message."""


def normalised(cluster: Cluster) -> Cluster:
    """Convert each value to the type of its field, such as a list to a tuple, or raise UsageError."""
    converted: Cluster = _record(Cluster, cluster)
    return converted


def _record(kind: type, value: Any) -> Any:
    if kind is QueueTree and isinstance(value, Queue):
        value = QueueTree(value)
    elif kind is User and isinstance(value, str):
        value = User(value)
    elif not issubclass(type(value), kind):
        raise _WrongType
    changed = {}
    for name, default, hint, convert in _fields(kind):
        if (given := getattr(value, name)) is default or (type(given) is hint and hint in _PLAIN):
            continue
        try:
            new = convert(given)
        except _WrongType:
            if default is not MISSING and given in (None, "", (), [], {}):
                changed[name] = default
                continue
            owner = f"{kind.__name__} {value.name!r}" if hasattr(value, "name") else f"a {kind.__name__}"
            raise UsageError(f"the {name} of {owner} must be {_expected(hint)}, not {reprlib.repr(given)}") from None
        if new is not given:
            changed[name] = new
    return replace(value, **changed) if changed else value


@functools.cache
def _fields(kind: Any) -> list[tuple[str, object, Any, _Convert]]:
    hints = get_type_hints(kind)
    return [(f.name, f.default, hints[f.name], _converter(hints[f.name])) for f in fields(kind) if f.init]


def _converter(hint: Any) -> _Convert:
    """Return a function that converts a value to this type. It returns the same object if that has the type."""
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is UnionType and arguments[1:] == (NoneType,):
        convert = _converter(arguments[0])
        return lambda value: None if value is None else convert(value)
    if origin is tuple and arguments[-1] is Ellipsis:
        return functools.partial(_sequence, _converter(arguments[0]), get_origin(arguments[0]) is tuple)
    if origin is tuple:
        return functools.partial(_row, list(map(_converter, arguments)))
    if origin is Mapping:
        return _mapping
    if hint is Resources:
        return _resources
    if hint is int:
        return _number
    if hint is str:
        return functools.partial(_instance, (str, Number))
    if isinstance(hint, type) and issubclass(hint, enum.Enum):
        return functools.partial(_member, hint)
    if isinstance(hint, type) and is_dataclass(hint):
        return functools.partial(_record, hint)
    return lambda value: tuple(value) if isinstance(value, list) else value


def _instance(kinds: tuple[type, ...], value: object) -> object:
    if not isinstance(value, kinds):
        raise _WrongType
    return value


def _number(value: Any) -> object:
    """NumPy's integers become Python's, which JSON can hold."""
    return int(value) if hasattr(value, "__index__") and not isinstance(value, int) else _instance((Number,), value)


def _mapping(value: Any) -> object:
    try:
        return value if isinstance(value, Mapping) else dict(value or ())
    except TypeError, ValueError:
        raise _WrongType from None


def _sequence(convert: _Convert, has_pairs: bool, value: object) -> object:
    if has_pairs and isinstance(value, Mapping):
        value = value.items()
    if isinstance(value, str | Mapping) or not isinstance(value, Iterable):
        raise _WrongType
    return _same_or(value, tuple(map(convert, value)))


def _row(converters: list[_Convert], value: object) -> object:
    if not isinstance(value, tuple | list) or len(value) != len(converters):
        raise _WrongType
    return _same_or(value, tuple(convert(each) for convert, each in zip(converters, value, strict=True)))


def _same_or(value: object, items: tuple[object, ...]) -> object:
    return value if isinstance(value, tuple) and all(a is b for a, b in zip(items, value, strict=True)) else items


def _resources(value: object) -> Resources:
    if not isinstance(value, Mapping):
        raise _WrongType
    try:
        return value if isinstance(value, Resources) else Resources(value)
    except TypeError as error:
        raise UsageError(str(error)) from None


def _member(kind: type[enum.Enum], value: object) -> enum.Enum:
    if isinstance(value, kind):
        return value
    for member in kind:
        if str(value).lower() in (member.name.lower(), str(member.value).lower()):
            return member
    raise _WrongType


def _expected(hint: Any) -> str:
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is UnionType:
        return _expected(arguments[0])
    if origin is tuple and arguments[-1] is Ellipsis:
        return f"a list of {_expected(arguments[0])}"
    if origin is tuple:
        return f"({', '.join(map(_expected, arguments))})"
    if isinstance(hint, type) and issubclass(hint, enum.Enum):
        return f"{hint.__name__} ({', '.join(repr(member.value) for member in hint)})"
    return _DESCRIPTIONS.get(origin or hint) or str(getattr(hint, "__name__", hint))


def missing_names(cluster: Cluster) -> dict[str, str]:
    """Return each queue and node that is named but does not exist, with a message."""
    queues, nodes = {queue.name for queue in cluster.queues}, {node.name for node in cluster.nodes}
    found = {}
    for app in cluster.applications:
        if app.queue not in queues:
            found[app.queue] = f"application {app.name!r} is in the queue {app.queue!r}, which the cluster lacks"
    for pod in (*cluster.running, *cluster.foreign):
        if pod.node not in nodes:
            found[pod.node] = f"pod {pod.name!r} runs on the node {pod.node!r}, which the cluster lacks"
    return found


def name_warnings(cluster: Cluster) -> Iterator[str]:
    """Yield the warnings about resources that a native file gets when it is read."""
    yield from filter(None, (cpu_name_warning(cluster), gpu_unit_warning(cluster)))
    yield from (each.text for each in resource_warnings(cluster, is_native=True))
