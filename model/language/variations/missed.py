"""Refuses a replaced helper or a wider enum if some use of it cannot be read again."""

from __future__ import annotations

import ast
import contextlib
import functools
import sys
from collections import ChainMap
from collections.abc import Collection, Iterator, Mapping, Sequence
from types import CodeType, FrameType, FunctionType
from typing import TYPE_CHECKING, Any, NamedTuple

from model.language.amendments import unamended
from model.language.environments import Directory, Environment, is_library, names_in, spec_frames
from model.language.errors import Location, SpecError, is_diagnostic, line_of, where
from model.language.redirection import code_of
from model.language.source import source_of
from model.language.tracing import OPEN
from model.language.variations.outside import Finder, Stretch, Use, stretch_of

if TYPE_CHECKING:
    from model.language.variations.variation import Variation

Targets = Collection[FunctionType | type]


def check_earlier_code(
    machine: Variation, targets: Targets, environments: Sequence[Environment], last_changes: Mapping[int, int]
) -> None:
    """Raise SpecError if the code that has built ``machine`` has used one of ``targets`` outside a body.

    ``last_changes`` has the instruction at which each scope has last changed the machine.
    """
    scopes = machine._audit.scopes
    running = {id(frame.f_code): frame.f_lasti for frame in spec_frames()}
    stretches = [Stretch(*caller) for caller in machine._callers]
    for key, (code, values) in scopes.items():
        if is_library(_globals(values).get("__name__")):
            continue
        # What the variation has computed since its last change, as in ``before = s.limit()``, is meant to be old.
        offsets = range(last_changes.get(key, running[key])) if key in running else None
        stretches.append(Stretch(code, values, offsets))
    build = functools.cache(lambda: _built_again(machine))  # slow, and rarely needed
    for stretch in stretches:
        finder = Finder(targets, scopes)
        for use in finder.uses(stretch):
            if finder.has_met_a_cache or not _is_excluded(use, stretch.code, build()):
                raise _refusal(use)
        if finder.may_have_missed_a_call:
            _check_not_called(targets, build())
    check_environments(machine, targets, environments, [(stretch.code, stretch.values) for stretch in stretches])


def check_unused(machine: Variation, helper: FunctionType) -> None:
    """Raise SpecError if the spec calls ``helper``, which no body calls, in a way that its code does not show."""
    _check_not_called([helper], _built_again(machine))


def _check_not_called(targets: Targets, build: _Build) -> None:
    for target in targets:
        caller = build.callers.get(id(code_of(target))) if isinstance(target, FunctionType) else None
        if caller is not None and not is_diagnostic(caller, ast.Assert):
            raise _refusal(Use(target, caller))


def check_stretch(machine: Variation, targets: Targets, stretch: Stretch) -> None:
    """Raise SpecError if ``stretch``, which has run after ``targets`` were changed, has used the old ones."""
    for use in Finder(targets, machine._audit.scopes).uses(stretch):
        if not (use.is_escape and _is_bundled_change(machine, use.target)):
            raise _refusal(use)


def _is_bundled_change(machine: Variation, target: Any) -> bool:
    """Released programs hand the state of a bundled spec around, without knowing which helpers it has replaced."""
    if machine.bundled is None:
        return False
    bundled = machine.bundled.machine._amendments
    present = machine._amendments
    if isinstance(target, type):
        return bundled.enums == present.enums
    return target in bundled.helpers and bundled.helpers[target] is present.helpers.get(target)


def check_environments(
    machine: Variation,
    targets: Targets,
    environments: Sequence[Environment],
    scopes: Sequence[tuple[CodeType, Mapping[str, object]]] = (),
) -> None:
    """Raise SpecError if a cache or a global constant holds what one of ``targets`` gave."""
    for function in {found for environment in environments for found in environment.caching_functions()}:
        for use in Finder(targets, {}).uses(stretch_of(function)) if function not in targets else ():
            raise SpecError(
                f"{function.__name__} keeps its result, so the change of {use.target.__name__} would miss the use at "
                f"{use.at}; remove the cache",
                where(),
            )
    functions = {found for environment in environments for found in environment.functions()}
    readers = [*scopes, *((code_of(function), function.__globals__) for function in functions)]
    wanted = set[str]().union(*(names_in(code) for code, _ in readers))
    readers += [(code_of(target), target.__globals__) for target in targets if isinstance(target, FunctionType)]
    wanted.update(code.co_qualname.partition(".")[0] for code, _ in readers)  # for the defaults of parameters
    modules = {id(_globals(values)): (code, _globals(values)) for code, values in readers}
    scripts = {code.co_filename for code, _ in machine._audit.scopes.values() if code.co_name == "<module>"}
    for code, module in modules.values():
        is_searched = code.co_filename in scripts and "_ih" not in module
        if not is_searched and not is_library(module.get("__name__")):
            for stretch in _assignments(code, module, wanted.copy()):
                check_stretch(machine, targets, stretch)


def _refusal(use: Use) -> SpecError:
    name = use.target.__name__
    if use.is_escape:
        problem = f"{use.at} may use {name} outside any action or property, where the change would miss it"
        advice = f"move that expression into the bodies, or edit {name} in a copy of the spec"
    elif isinstance(use.target, type):
        problem = f"{use.at} lists the members of {name} outside any action or property, so it would miss the new ones"
        advice = "list them inside the bodies, or add the members to the enum's class"
    else:
        problem = f"{use.at} calls {name} outside any action or property, so its replacement would miss that call"
        advice = f"call {name} inside the bodies, or edit its def in a copy of the spec"
    return SpecError(f"{problem}; {advice}", where())


def _globals(values: Mapping[str, Any]) -> Mapping[str, Any]:
    return values.maps[-1] if isinstance(values, ChainMap) else values


class _Build(NamedTuple):
    """What has run outside bodies while a spec was built."""

    callers: dict[int, Location]
    """For the identity of each function's code, a line that has called it."""
    lines: set[Location]


def _built_again(machine: Variation) -> _Build:
    """Watch the spec's function run again. The result is empty if that function is unknown, or cannot run twice."""
    build = _Build({}, set())

    def note(frame: FrameType, *_: object) -> Any:
        if OPEN.recording is not None or is_library(frame.f_globals.get("__name__")):
            return None
        build.callers.setdefault(id(frame.f_code), line_of(frame.f_back or frame))
        build.lines.add(line_of(frame))
        return note

    if machine.sized_by is not None:
        tracer = sys.gettrace()
        sys.settrace(note)
        try:
            with unamended():
                machine.sized_by()
        except Exception:  # noqa: BLE001 - the user's function may raise anything
            return _Build({}, set())
        finally:
            sys.settrace(tracer)
    return build


def _is_excluded(use: Use, scope: CodeType, build: _Build) -> bool:
    """Return whether the parameters have kept ``scope`` from reaching ``use``."""
    if id(scope) not in build.callers:
        return False
    if isinstance(use.target, type):
        return use.at not in build.lines
    assert isinstance(use.target, FunctionType)
    return id(code_of(use.target)) not in build.callers


def _assignments(code: CodeType, module: Mapping[str, Any], wanted: set[str]) -> Iterator[Stretch]:
    """Yield the top-level statements of the module of ``code`` from which the names ``wanted`` have their values."""
    for file, statement in reversed(list(_statements(code, module))):
        assigned = {*_assigned_names(statement), *_filled_by_call(statement, module)} & wanted
        # Machines are left to the search of their own scopes.
        if all(isinstance(module.get(name), Directory) for name in assigned):
            continue
        with contextlib.suppress(SyntaxError):  # a notebook allows await here
            compiled = compile(ast.Module([statement], []), file, "exec")
            if isinstance(statement, ast.Assign) and isinstance(statement.targets[0], ast.Name):
                wanted -= assigned  # it overwrites what earlier statements gave
            wanted |= names_in(compiled) & _read_names(statement)
            yield Stretch(compiled, module)


def _statements(code: CodeType, module: Mapping[str, Any]) -> Iterator[tuple[str, ast.stmt]]:
    if "_ih" in module:  # the cells that IPython has run
        for number, cell in enumerate(module["_ih"]):
            with contextlib.suppress(SyntaxError):
                yield from ((f"In[{number}]", statement) for statement in ast.parse(cell).body)
    elif (source := source_of(code)) is not None:
        yield from ((source.file, statement) for statement in source.tree.body)


def _filled_by_call(statement: ast.stmt, module: Mapping[str, Any]) -> set[str]:
    """Return the global containers that a statement such as ``configure()`` may fill."""
    match statement:
        case ast.Expr(ast.Call(ast.Name(callee))) if isinstance(function := module.get(callee), FunctionType):
            names = names_in(code_of(function)) | _read_names(statement)
            if function.__globals__ is module:
                return {name for name in names if isinstance(module.get(name), list | dict | set)}
    return set()


def _read_names(statement: ast.AST) -> set[str]:
    return {node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)}


def _assigned_names(node: ast.AST) -> Iterator[str]:
    """Yield the global names that ``node`` defines, assigns or fills."""
    match node:
        case ast.FunctionDef(name=name) | ast.ClassDef(name=name) | ast.Name(id=name, ctx=ast.Store()):
            yield name
        case ast.Subscript(owner, ctx=ast.Store()) | ast.Attribute(owner, ctx=ast.Store()):
            yield from _read_names(owner)
        case ast.Expr(ast.Call(ast.Attribute(owner, "append" | "extend" | "add" | "update" | "setdefault"))):
            yield from _read_names(owner)
        case ast.comprehension() | ast.If(test=ast.Compare(ast.Name("__name__"))):
            return
        case _:
            for child in ast.iter_child_nodes(node):
                yield from _assigned_names(child)
