"""Finds a random number or the time of day that goes into a machine.

    bound[j] = random.choice([1, 2])    # in an action: drawn once, so every step binds the same number of pods
    m.scalar("free", range(5), init=random.randint(0, 4))      # outside: the next call checks another machine

In an action or a property, each such value is a slip, because `choose` was meant. Around them, a generator with a seed
is fine: it computes a constant, and the same one each time.

The search begins at the bodies and at the calls of the machine's methods. It follows each name to the statements that
give it its value, and each helper to its definition. So other code in the same file may use chance freely.
"""

from __future__ import annotations

import ast
import datetime
import functools
import os
import random
import sys
import time
from collections.abc import Iterator
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType
from typing import TYPE_CHECKING, Final, cast

from gangproof.runtime.owners import Owner, Source, owner_of
from model.language.python.errors import Location, quoted
from model.language.python.source import nodes_in, source_of
from model.language.slips.names import UNKNOWN, File, Names, opened
from model.language.terms.environments import Directory

if TYPE_CHECKING:
    from model.language.slips import Audit

_IN_A_BODY: Final = (
    "is evaluated once, while the spec is read, and not in each step. To let gangproof try every value, use "
    "choose(), as in choose(range(3)). For time that passes, use m.timer()"
)
_WITHOUT_SEED: Final = (
    "has no seed, so each call checks another spec. Use one_of() for any initial value, a parameter for a size, or a "
    "seeded generator such as random.Random(0)"
)
_CLOCKS: Final = (
    *(time.time, time.time_ns, time.monotonic, time.monotonic_ns, time.perf_counter, time.process_time),
    *(time.localtime, time.gmtime, datetime.datetime.now, datetime.datetime.today, datetime.date.today),
)
_CHANCE_MODULES: Final = ("random", "numpy.random")
_SEEDLESS_MODULES: Final = ("secrets", "uuid")


def findings(audit: Audit, names: Names) -> Iterator[tuple[Location, str]]:
    """Yield the lines that draw such a value."""
    search = _Search()
    for code, _ in audit.functions.values():
        if (source := source_of(code)) is not None and (body := source.function(code)) is not None:
            yield from search.through(body, names.of(source), is_in_body=True)
    for file in names.files.values():
        for declaration in _declarations(file):
            yield from search.through(declaration, file, is_in_body=False)


def _declarations(file: File) -> Iterator[ast.AST]:
    """Yield the calls of a machine's methods, and the conditions and loops under which they are made."""
    for scope in file.values:
        for node in nodes_in(scope):
            if isinstance(node, ast.Attribute) and issubclass(type(file.value(node.value)), Directory):
                around = list(file.source.ancestors(node))
                yield from around[:1] if isinstance(around[0], ast.Call) else ()
                yield from (outer.test for outer in around if isinstance(outer, ast.If))
                yield from (outer.iter for outer in around if isinstance(outer, ast.For))


class _Search:
    """Visits each piece of source once."""

    def __init__(self) -> None:
        self._seen: set[tuple[ast.AST | FunctionType, bool | str]] = set()

    def through(self, root: ast.AST, file: File, *, is_in_body: bool) -> Iterator[tuple[Location, str]]:
        """Yield the findings in ``root``, and in all that it gets values from."""
        inside = set(nodes_in(root))
        for node in nodes_in(root):
            if not isinstance(node, ast.Name | ast.Attribute) or (node, is_in_body) in self._seen:
                continue
            self._seen.add((node, is_in_body))
            value = _value(node, file)
            use = file.source.parents[node]
            if _is_chance_module(value) and not isinstance(use, ast.Attribute):  # passed on, as in flip(random)
                value = vars(value)["random"]
            call = use if isinstance(use, ast.Call) and use.func is node else None
            at = Location(file.source.file, node.lineno)
            if is_in_body and _varies(value, call):
                yield at, f"{quoted(call or node)} {_IN_A_BODY}"
            elif _lacks_seed(value, call, file):
                yield at, f"{quoted(call or node)} {_WITHOUT_SEED}"
            elif isinstance(node.ctx, ast.Load):
                owner = file.value(node.value) if isinstance(node, ast.Attribute) else UNKNOWN
                yield from self._through_helpers(value, owner, is_in_body=is_in_body)
                if isinstance(node, ast.Name) and file.owner(node) not in inside:
                    yield from self._through_assignments(node, file)

    def _through_assignments(self, name: ast.Name, file: File) -> Iterator[tuple[Location, str]]:
        variable = file.owner(name), name.id
        if variable not in self._seen and not issubclass(type(file.value(name)), Directory):
            self._seen.add(variable)
            for source in _giving_value(name, file):
                yield from self.through(source, file, is_in_body=False)

    def _through_helpers(self, value: object, owner: object, *, is_in_body: bool) -> Iterator[tuple[Location, str]]:
        """``value`` may be a method of ``owner``."""
        for helper in _helpers_in(value):
            if (helper, is_in_body) not in self._seen:
                self._seen.add((helper, is_in_body))
                if (found := opened(helper, {"self": owner})) is not None:
                    yield from self.through(*found, is_in_body=is_in_body)


def _helpers_in(value: object) -> list[FunctionType]:
    """Return the user's functions that ``value`` is, holds as a table, or as a class runs for a new object."""
    if issubclass(type(value), type):
        attributes = vars(value)
        factories = [field.default_factory for field in attributes.get("__dataclass_fields__", {}).values()]
        value = [attributes.get("__init__"), attributes.get("__post_init__"), *factories]
    if type(value) is dict:
        value = list(value.values())
    items = value if type(value) is list or type(value) is tuple else [value]
    return [item for item in items if type(item) is FunctionType and owner_of(item).is_users]


def _giving_value(name: ast.Name, file: File) -> Iterator[ast.AST]:
    """Yield what is assigned to ``name``, and the calls that may change it."""
    if (definition := file.definition(name)) is not None:
        yield definition
    for use in (*file.uses(name, ast.Store), *file.uses(name, ast.Load)):
        if file.source.enclosing(use) is not file.owner(name):
            continue
        statement = next(node for node in file.source.ancestors(use) if isinstance(node, ast.stmt))
        match statement:
            case ast.Assign(targets) if any(use in nodes_in(target) for target in targets):
                yield statement.value
            case ast.AnnAssign(target, _, ast.expr() as value) | ast.AugAssign(target, _, value):
                yield from [value] if use in nodes_in(target) else []
            case ast.For(target, items) if use in nodes_in(target):
                yield items
            case ast.Expr(ast.Call(ast.Attribute(owner, method)) as call):  # sizes.append(...), random.shuffle(sizes)
                yield from [call] if owner is use or method == "shuffle" else []


def _value(node: ast.AST, file: File) -> object:
    """Return what ``node`` names. Unlike `File.value`, this knows the methods of libraries, and every import."""
    if isinstance(node, ast.Attribute):
        owner = _value(node.value, file)
        is_namespace = issubclass(type(owner), ModuleType | type)
        is_library = is_namespace and owner_of(cast(Source, owner)) is Owner.LIBRARY
        return getattr(owner, node.attr, UNKNOWN) if is_library else file.value(node)
    value = file.value(node)
    imported = _imports(file.source.tree)
    if value is UNKNOWN and isinstance(node, ast.Name) and node.id in imported and not file.uses(node, ast.Store):
        return imported[node.id]
    return value


@functools.lru_cache(maxsize=100)
def _imports(tree: ast.Module) -> dict[str, object]:
    """Return the names that the file imports anywhere, also inside a function."""
    found: dict[str, object] = {}
    for node in nodes_in(tree):
        match node:
            case ast.Import(aliases):
                for alias in aliases:
                    module = alias.name if alias.asname else alias.name.partition(".")[0]
                    found[alias.asname or module] = sys.modules.get(module, UNKNOWN)
            case ast.ImportFrom(str(module), aliases, level=0):
                names = getattr(sys.modules.get(module), "__dict__", {})
                found.update({alias.asname or alias.name: names.get(alias.name, UNKNOWN) for alias in aliases})
    return found


def _varies(value: object, call: ast.Call | None) -> bool:
    """Whether ``value`` is a clock, a random generator or one of its methods, or makes a generator in ``call``."""
    is_clock = type(value) is BuiltinFunctionType and value in _CLOCKS
    return is_clock or _generator_of(value) is not None or (call is not None and _makes_chance(value))


def _lacks_seed(value: object, call: ast.Call | None, file: File) -> bool:
    generator = _generator_of(value)
    if isinstance(generator, random.SystemRandom):
        return True
    if generator is not None:
        # `random.choice` is a method of a generator that the library has made. Any other is judged where it is made.
        libraries = (sys.modules.get(name) for name in _CHANCE_MODULES)
        is_shared = any(library and _generator_of(library.random) is generator for library in libraries)
        return is_shared and not _sets_a_seed(file.source.tree)
    if call is None or not _makes_chance(value):
        return False
    return not (call.args or call.keywords) or value is os.urandom or _module_of(value) in _SEEDLESS_MODULES


def _generator_of(value: object) -> object | None:
    """Return the random generator that ``value`` is, or is a method of."""
    owner = value.__self__ if type(value) in (MethodType, BuiltinFunctionType) else value  # type: ignore[attr-defined]
    is_generator = issubclass(type(owner), random.Random) or _module_of(type(owner)) == "numpy.random"
    return owner if is_generator else None


def _is_chance_module(value: object) -> bool:
    return type(value) is ModuleType and value.__name__ in _CHANCE_MODULES


def _makes_chance(value: object) -> bool:
    """Whether ``value`` is a function or class such as ``random.Random``, ``default_rng`` or ``secrets.choice``."""
    return value is os.urandom or (callable(value) and _module_of(value) in (*_CHANCE_MODULES, *_SEEDLESS_MODULES))


def _module_of(value: object) -> str:
    """Return the public name of the module that defines ``value``, such as ``numpy.random``."""
    if owner_of(type(value)).is_shipped:  # a value of the state refuses to be asked
        return ""
    return ".".join(str(getattr(value, "__module__", "")).split(".")[:2])


def _sets_a_seed(tree: ast.Module) -> bool:
    calls = (node for node in nodes_in(tree) if isinstance(node, ast.Call))
    return any(ast.unparse(call.func).rpartition(".")[2] == "seed" and (call.args or call.keywords) for call in calls)
