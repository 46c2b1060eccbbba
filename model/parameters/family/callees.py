"""Which code a spec's function may give a stand-in to.

`probes` watches Python code, and the language knows its stand-ins. Compiled code could test a stand-in's type or
identity unseen, as ``operator.is_`` does, so it gets none unless it is listed here. Listed Python code is not watched.
"""

import functools
import gc
import operator
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from types import BuiltinFunctionType, CodeType, FrameType, FunctionType, MethodType, ModuleType, WrapperDescriptorType
from typing import Any, Final

from gangproof.runtime.owners import Owner, owner_of

# Each only stores its arguments, raises TypeError, or calls their methods, which a stand-in records.
_TRANSPARENT: Final = {
    "argparse": "Namespace.*",
    "builtins": (
        "__build_class__ abs all any bool divmod enumerate float format int len mappingproxy* next pow print range "
        "repr reversed round setattr str str.format str.join sum super vars zip *Error Exception BaseException.* "
        "dict dict.* frozenset frozenset.* list list.* set set.* tuple tuple.* "
        "classmethod property* staticmethod object object.__init__ object.__new__ object.__setattr__"
    ),
    "collections": "*",
    "collections.abc": "*",
    "contextlib": "*",
    "copy": "*",
    "dataclasses": "asdict astuple field fields replace",
    "functools": "cached_property.* update_wrapper wraps _??_from_??",  # the last are from `total_ordering`
    "heapq": "heap*",
    "inspect": "BoundArguments.* Signature.bind*",
    "logging": "*",
    "math": "*",
    "operator": "add and_ contains eq floordiv ge getitem gt invert itemgetter le lt mod mul ne neg not_ or_ sub xor",
    "types": "SimpleNamespace __create_fn__.*",  # the methods from `make_dataclass`
    "typing": "cast _BaseGenericAlias.__call__",
}
# Each may also call a function that it gets or holds, as in `map(type, gates)`. Then that one must be listed too.
_HIGHER_ORDER: Final = {
    "builtins": "filter iter list.sort map max min sorted",
    "functools": "_lru_* partial reduce",
    "itertools": "*",
    "types": "GenericAlias",
}
_PRODUCT: Final = (Owner.MODEL, Owner.PRODUCT)
_IMMUTABLE_TYPE: Final = 1 << 8  # in ``__flags__``; a class statement never sets it
_PROGRAM: Final = (type, ModuleType, FunctionType, CodeType, FrameType)
"""These are no containers, although they refer to the whole program."""


@functools.cache
def is_transparent(module: str, name: str) -> bool:
    """Whether the foreign function or class ``name`` may get a stand-in."""
    return _is_in(_TRANSPARENT, module, name)


def unlisted_code(callee: Any, arguments: Sequence[Any]) -> str | None:
    """The name of compiled code that this call runs, and that may get no stand-in. No tracer is told of such code."""
    name = compiled_name(callee)
    if name is None:
        return None
    names = [name]
    if _is_in(_HIGHER_ORDER, *name):
        functions = with_contents(filter(callable, [callee, *arguments]))
        names = [found for found in map(compiled_name, functions) if found and not _is_in(_HIGHER_ORDER, *found)]
    return next((".".join(found).lstrip("_") for found in names if not is_transparent(*found)), None)


def with_contents(values: Iterable[Any]) -> list[Any]:
    """``values``, and their items and fields at any depth."""
    found: dict[int, Any] = {}
    pending = list(values)
    while pending:
        value = pending.pop()
        kind = type(value)
        if id(value) not in found and not issubclass(kind, _PROGRAM) and owner_of(kind) not in _PRODUCT:
            pending += (part for part in gc.get_referents(value) if part is not kind)
        found[id(value)] = value
    return list(found.values())


def _is_in(table: Mapping[str, str], module: str, name: str) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in table.get(module.lstrip("_"), "").split())


def compiled_name(value: Any) -> tuple[str, str] | None:
    """The module and name of the compiled code that a call of ``value`` runs, or None if nothing runs unseen."""
    if type(value) in (MethodType, staticmethod):
        return compiled_name(value.__func__)
    if not callable(value) or type(value) is FunctionType or _gets_public_fields(value):
        return None
    is_class = issubclass(type(value), type)
    kind = value if is_class else type(value)
    if kind.__module__ == "builtins" and not is_class:  # a function, or a method of some class
        owner = getattr(value, "__objclass__", None) or getattr(value, "__self__", None)
        owner = owner if isinstance(owner, type) else type(owner)
        return getattr(value, "__module__", None) or owner.__module__, getattr(value, "__qualname__", kind.__name__)
    base = next(filter(_is_compiled, kind.__mro__))
    return base.__module__, base.__qualname__


def _is_compiled(kind: type) -> bool:
    """Some compiled classes are mutable, as is the encoder of `json`."""
    methods = (vars(kind).get(name) for name in ("__new__", "__init__", "__call__"))
    has_compiled_method = any(type(method) in (BuiltinFunctionType, WrapperDescriptorType) for method in methods)
    return has_compiled_method or bool(kind.__flags__ & _IMMUTABLE_TYPE)


def _gets_public_fields(value: Any) -> bool:
    """A stand-in records the reading of those, but not that of ``__class__``."""
    if type(value) is not operator.attrgetter:
        return False
    paths = value.__reduce__()[1]
    return not any(field.startswith("_") for path in paths for field in path.split("."))
