"""Converts the types of ``reference.cluster`` to JSON values and back, following their type annotations.

A new dataclass field needs no change here. ``_SPECIAL`` lists the fields that cluster/v1 spells or restricts in its
own way. ``msgspec.convert`` would accept a misspelled key of a dataclass, so reading goes through ``Field``.
"""

import functools
import itertools
import operator
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, Final

import msgspec
from msgspec import inspect

from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    CompositeGroup,
    Constraints,
    Effect,
    Limit,
    Node,
    NodeType,
    Queue,
    QueueTree,
    Reason,
    ReasonCode,
    Resources,
    RunningPod,
    Taint,
    TaskGroup,
    Toleration,
    Topology,
    User,
)
from reference.cluster.controller import Controller
from reference.cluster.loss_rules import LossRules
from reference.cluster.neighbours import InterPodConstraints
from reference.cluster.settings.kueue import PodSet
from reference.manifests.native.upgrade import upgraded_caveat, upgraded_reason
from reference.manifests.quantity import INT64_MAX
from reference.parsing.document import Field, only_keys

_MAX_SHARED: Final = 4096


@dataclass(frozen=True, slots=True)
class Codec:
    """Reads and writes the values of one type. ``read`` raises ManifestError."""

    expected: str
    read: Callable[[Field], Any]
    write: Callable[[Any], Any] = lambda value: value


@functools.cache
def codec_of(cls: type) -> Codec:
    """Return the codec of a type. Raise TypeError if the format cannot store it."""
    info = inspect.type_info(cls)
    if isinstance(info, inspect.DataclassType) and cls is Controller:
        return _shared(_flat_record(info))
    codec = _record(info) if isinstance(info, inspect.DataclassType) else _codec(info)
    return _shared(codec) if cls in (Constraints, InterPodConstraints, User) else codec


def _codec(info: inspect.Type) -> Codec:
    match info:
        case inspect.StrType():
            return _TEXT
        case inspect.IntType():
            return _integer(-INT64_MAX - 1)
        case inspect.BoolType():
            return Codec("true or false", Field.boolean)
        case inspect.EnumType(cls=enum):
            expected = "one of " + ", ".join(str(each.value) for each in enum)
            return Codec(expected, lambda field: field.choice(enum), lambda member: member.value)
        case inspect.LiteralType(values=values):
            return _literal(*values)
        case inspect.UnionType(types=(inner, inspect.NoneType()) | (inspect.NoneType(), inner)):
            return _optional(_codec(inner))
        case inspect.VarTupleType(item_type=item):
            return _sequence(_codec(item))
        case inspect.FrozenSetType(item_type=item):
            listed = _sequence(_codec(item))
            return Codec("a list", lambda f: frozenset(listed.read(f)), lambda v: sorted(listed.write(v), key=repr))
        case inspect.TupleType(item_types=items):
            return _tuple([_codec(item) for item in items])
        case inspect.DictType(key_type=inspect.StrType(), value_type=inspect.StrType()):
            return _LABELS
        case inspect.DictType(key_type=inspect.StrType(), value_type=value):
            return _mapping(_codec(value))
        case inspect.DataclassType(cls=cls):  # resolved on use, because a type can contain itself
            return Codec("a mapping", lambda field: codec_of(cls).read(field), lambda v: codec_of(cls).write(v))
        case inspect.CustomType(cls=cls) if cls in _CUSTOM:
            return _CUSTOM[cls]
    raise TypeError(f"the native format cannot store {info}")


def _record(info: inspect.DataclassType) -> Codec:
    cls = info.cls
    codecs = {each.name: _SPECIAL.get((cls, each.name)) or _codec(each.type) for each in info.fields}
    nullable = {each.name for each in info.fields if isinstance(each.type, inspect.UnionType)}
    required = [each.name for each in info.fields if each.required]
    defaults = _DEFAULTS.get(cls, {})

    def read(field: Field) -> Any:
        values = dict(defaults)
        for name, value in field.mapping().items():
            if name not in codecs:
                only_keys(field, *codecs)
            if value is not None or name in nullable:
                values[name] = codecs[name].read(field.child(name, value))
        for name in required:
            if name not in values:
                field.need(name, codecs[name].expected)
        try:
            made = cls(**values)
        except ValueError as error:
            raise field.invalid(str(error)) from None
        if isinstance(made, TaskGroup) and not made.max_pods:
            raise field.child("min_member", 0).error("a whole number, 1 or more")
        return upgraded_caveat(made, values) if isinstance(made, Caveat) else made

    return Codec("a mapping", read, lambda v: {name: each.write(getattr(v, name)) for name, each in codecs.items()})


def _flat_record(info: inspect.DataclassType) -> Codec:
    """Store a record and the records in its fields, which are its parts, as one mapping of all their fields."""
    nested = _record(info)
    parts = {each.name: each.type for each in info.fields if isinstance(each.type, inspect.DataclassType)}
    own_keys = [each.name for each in info.fields if each.name not in parts]
    keys_of_part = {name: [each.name for each in part.fields] for name, part in parts.items()}
    all_keys = list(itertools.chain(own_keys, *keys_of_part.values()))

    def read(field: Field) -> Any:
        only_keys(field, *all_keys)
        given = field.mapping()

        def only(keys: list[str]) -> Field:
            return Field(field.document, field.path, {key: given[key] for key in keys if key in given})

        read_parts = {name: codec_of(part.cls).read(only(keys_of_part[name])) for name, part in parts.items()}
        return replace(nested.read(only(own_keys)), **read_parts)

    def write(record: Any) -> dict[str, Any]:
        flat: dict[str, Any] = nested.write(record)
        for name in parts:
            flat |= flat.pop(name)
        return flat

    return Codec("a mapping", read, write)


def _shared(codec: Codec) -> Codec:
    """Read equal values once. The pods of one workload repeat their requests and constraints."""
    known: dict[bytes, Any] = {}
    encode = msgspec.json.Encoder(decimal_format="number").encode

    def read(field: Field) -> Any:
        key = encode(field.value)
        value = known.get(key)
        if value is None:
            if len(known) >= _MAX_SHARED:
                known.clear()
            value = known[key] = codec.read(field)
        return value

    return Codec(codec.expected, read, codec.write)


def _integer(least: int, expected: str = "") -> Codec:
    expected = expected or ("a whole number of 64 bits" if least < 0 else f"a whole number, {least} or more")
    return Codec(expected, lambda field: field.integer(least, INT64_MAX, expected))


def _literal(*values: object) -> Codec:
    expected = " or ".join(map(str, values))

    def read(field: Field) -> object:
        if field.value not in values:
            raise field.error(expected)
        return field.value

    return Codec(expected, read)


def _optional(inner: Codec) -> Codec:
    return Codec(
        inner.expected,
        lambda field: None if field.value is None else inner.read(field),
        lambda value: None if value is None else inner.write(value),
    )


def _sequence(item: Codec) -> Codec:
    return Codec("a list", lambda field: tuple(map(item.read, field.elements())), lambda v: list(map(item.write, v)))


def _tuple(items: list[Codec]) -> Codec:
    expected = f"a list of {len(items)} values"

    def read(field: Field) -> tuple[Any, ...]:
        elements = field.elements(expected)
        if len(elements) != len(items):
            raise field.error(expected)
        return tuple(item.read(each) for item, each in zip(items, elements, strict=True))

    return Codec(expected, read, lambda v: [item.write(each) for item, each in zip(items, v, strict=True)])


def _mapping(value: Codec) -> Codec:
    return Codec(
        "a mapping",
        lambda field: {key: value.read(field.child(key, each)) for key, each in field.mapping().items()},
        lambda mapping: {key: value.write(mapping[key]) for key in sorted(mapping)},
    )


def _sorted_pairs(mapping: Codec) -> Codec:
    return Codec("a mapping", lambda field: tuple(sorted(mapping.read(field).items())), dict)


def _read_selector(field: Field) -> tuple[str, str]:
    only_keys(field, "key", "value")
    return field.need("key", "a label").string(), field.need("value", "its value").string()


def _read_reason(field: Field) -> Reason:
    only_keys(field, "text", "code", "details")
    figure = Codec("text or a whole number", lambda f: f.value if type(f.value) is int else f.string())
    details: dict[str, int | str] = field.optional("details", _mapping(figure).read, {})
    text, code = field.need("text", "text").string(), field.need("code", "a code").choice(ReasonCode)
    return upgraded_reason(Reason(text, code, **details))


def _read_effects(field: Field) -> Effect:
    names = _sequence(_literal(*_EFFECTS)).read(field)
    return functools.reduce(operator.or_, map(_EFFECTS.__getitem__, names), Effect.NONE)


def _write_reason(reason: Reason) -> dict[str, Any]:
    return {"text": str(reason), "code": reason.code.value, "details": dict(reason.details)}


_EFFECTS: Final = {name.lower(): each for name, each in Effect.__members__.items() if each}
_TEXT: Final = Codec("text", Field.string)
_NAME: Final = Codec("a name", Field.name)
_COUNT: Final = _integer(0)
_LABELS: Final = Codec("a mapping", Field.string_map, _mapping(_TEXT).write)
_AMOUNTS: Final = _mapping(_integer(0, "a whole number in the resource's base unit, 0 or more"))
_CUSTOM: Final[dict[type, Codec]] = {
    Resources: _shared(Codec("a mapping of resources to amounts", lambda f: Resources(_AMOUNTS.read(f)), dict)),
    Reason: Codec("a reason", _read_reason, _write_reason),
}
_NAMED: Final = (Node, NodeType, Topology, Queue, Application, TaskGroup, CompositeGroup, RunningPod)
_SPECIAL: Final[dict[tuple[type, str], Codec]] = {
    **{(cls, "name"): _NAME for cls in _NAMED},
    (Cluster, "queues"): Codec(
        "the root queue", lambda f: QueueTree(codec_of(Queue).read(f)), lambda tree: codec_of(Queue).write(tree.root)
    ),
    (Caveat, "effects"): Codec("a list", _read_effects, lambda v: [name for name, e in _EFFECTS.items() if e in v]),
    (Cluster, "node_sort_policy"): _literal("fair", "binpacking"),
    (Cluster, "namespace_weights"): _sorted_pairs(_mapping(_integer(1))),
    (InterPodConstraints, "labels"): _sorted_pairs(_LABELS),
    (Constraints, "node_selector"): _sequence(
        Codec("a mapping", _read_selector, lambda pair: {"key": pair[0], "value": pair[1]})
    ),
    # A stored on_drain may have all keys of a controller. Only its reactions to lost pods have a meaning there.
    (LossRules, "on_drain"): _optional(
        Codec("a mapping", lambda f: codec_of(Controller).read(f).losses, lambda v: codec_of(LossRules).write(v))
    ),
    (Application, "weight"): _COUNT,
    (PodSet, "reclaim_size"): _integer(0),
    (Application, "placeholder_timeout_seconds"): _COUNT,
    (TaskGroup, "min_member"): _COUNT,
    (TaskGroup, "size"): _optional(_integer(1)),
    (NodeType, "price"): _COUNT,
    (Queue, "weight"): _COUNT,
    (Queue, "max_applications"): _optional(_COUNT),
    (Limit, "applications"): _COUNT,
    (Limit, "users"): _sequence(_NAME),
    (Limit, "groups"): _sequence(_NAME),
}
_DEFAULTS: Final[dict[type, dict[str, Any]]] = {
    Cluster: {"nodes": (), "applications": ()},
    Taint: {"value": ""},
    Toleration: {"key": ""},
}
"""Fields that a file may omit although their dataclass has no default."""
