"""Loads a spec from its command-line name: a shipped spec, its slice, or ``FILE.py:FUNCTION``.

An exception in the user's file is reported with its file and line, not as an internal error.
"""

from __future__ import annotations

import functools
import importlib.util
import inspect
import linecache
import sys
import traceback
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, Final

from gangproof._streams import redirected
from gangproof._user_files import SourceOnly, neighbours_in
from gangproof.errors import UserError
from model.language import Machine, SpecError, Variation
from model.language.python.errors import explained
from model.language.python.marks import BUNDLED
from model.language.terms.parameters import converted_arguments, note_call, takes_any_keyword
from model.language.variations.variation import UNNAMED
from specs._support.editions import EDITION, of_edition
from specs._support.forwarding import (
    advice_on_missing_size,
    forwarded_values,
    remembering_calls,
    with_forwarded_parameters,
)
from specs._support.legacy import LEGACY, has_legacy, rebuild, with_frozen_variations
from specs._support.parameters import ParameterError, check_known, parameters_of, parse_assignments, shown
from specs._support.unread import warn_of_unread
from specs.registry import SHIPPED, SLICED, slice_of, spec_function

if TYPE_CHECKING:
    from specs._support.slices import Slice


_SLICE: Final = ":slice"
"""The suffix that selects the slice of a shipped spec."""


class SpecLoadError(UserError):
    """An unknown spec, file or function, an error in the user's file, or a bad parameter."""


def load_spec(spec: str, assignments: Sequence[str] = ()) -> Machine:
    """Build ``spec`` with ``name=value`` parameters. Raise SpecLoadError or SpecError."""
    return spec_builder(spec, assignments)()


def spec_builder(spec: str | Callable[..., Machine], assignments: Sequence[str] = ()) -> Callable[[], Machine]:
    """Return a function that builds a new machine on each call. The spec's file is read once."""
    function = find_function(spec)
    spec = spec if isinstance(spec, str) else spec.__name__
    try:
        values = parse_assignments(parameters_of(function), assignments)
    except ParameterError as error:
        raise SpecLoadError(f"{spec}: {error}") from None
    return functools.partial(_call, spec, function, values)


def build_spec(spec: str | Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    """Build ``spec`` from Python values. A string is parsed as on the command line."""
    function = _named_function(spec) if isinstance(spec, str) else spec
    name = spec if isinstance(spec, str) else function.__name__
    machine = None
    with remembering_calls() as calls:
        if takes_any_keyword(function) and not values:  # the run that shows its parameters also gives the machine
            machine = _run(name, function, {})
            calls[spec] = machine.sized_by
        function = _with_signature(spec, function)
    try:
        known = {p.name: p for p in parameters_of(function)}
        for given in values:
            check_known(known, given)
        values = converted_arguments(function, values)
    except (ParameterError, ValueError) as error:
        raise SpecLoadError(f"{name}: {error}") from None
    return _call(name, function, values) if machine is None else _finished(name, function, values, machine)


def find_function(spec: str | Callable[..., Machine]) -> Callable[..., Machine]:
    """Return the function that ``spec`` names. Its signature lists the parameters that ``**sizes`` stands for."""
    return _with_signature(spec, _named_function(spec) if isinstance(spec, str) else spec)


def _with_signature(spec: str | Callable[..., Machine], function: Callable[..., Machine]) -> Callable[..., Machine]:
    if not takes_any_keyword(function):
        return function
    name = spec if isinstance(spec, str) else spec.__name__
    with remembering_calls() as calls:
        if spec not in calls:
            calls[spec] = _run(name, function, {}).sized_by
        return with_forwarded_parameters(function, calls[spec], calls)


def _named_function(spec: str) -> Callable[..., Machine]:
    if spec in SHIPPED:
        return spec_function(spec)
    sliced = spec.removesuffix(_SLICE)
    if spec != sliced and sliced in SHIPPED:
        return _slice(sliced).small
    path, colon, name = spec.rpartition(":")
    if not colon and spec.endswith(".py"):
        path, name = spec, ""
    if not path.endswith(".py"):
        raise SpecLoadError(f"no spec is named {spec!r}: expected one of {', '.join(SHIPPED)}, or FILE.py:FUNCTION")
    module = _load_file(Path(path))
    candidates = _functions(module) or {
        name: _returning(each, name, module) for name, each in vars(module).items() if isinstance(each, Machine)
    }
    if not name and len(candidates) == 1:
        return next(iter(candidates.values()))
    offered = ", ".join(f"{path}:{n}" for n in candidates) or "none: a spec function is annotated '-> Machine'"
    own = [n for n, each in vars(module).items() if inspect.isfunction(each) and each.__module__ == module.__name__]
    if not name and not candidates and own:
        raise SpecLoadError(f"{path}: name the function, as in {path}:{own[-1]}; the file has {', '.join(own)}")
    if not name:
        raise SpecLoadError(f"{path}: say which function: {offered}")
    found = getattr(module, name, None)
    if isinstance(found, Machine):
        return _returning(found, name, module)
    if not inspect.isfunction(found):
        raise SpecLoadError(f"{path} has no function {name!r}; it has {offered}")
    return found


def _returning(machine: Machine, name: str, module: ModuleType) -> Callable[..., Machine]:
    """Return a spec function for a machine that a file builds at its top level."""

    def build() -> Machine:
        if machine.rebuild is not None:
            machine.rebuild = functools.partial(rebuild, lambda: getattr(_load_file(Path(str(module.__file__))), name))
        return machine

    build.__name__, build.__module__, build.__doc__ = name, module.__name__, machine.doc
    return build


def load_sliced(spec: str, assignments: Sequence[str] = ()) -> tuple[Slice, Machine, Machine]:
    """Return the slice of the shipped ``spec``, the full machine and the slice's machine."""
    found = _slice(spec)
    full = load_spec(spec, assignments)
    given = parse_assignments(parameters_of(found.full), assignments)
    try:
        scaled = found.scale(found.parameters(given))
    except ValueError as error:
        raise SpecLoadError(f"{spec}: {error}") from None
    return found, full, build_spec(spec + _SLICE, scaled)


def _slice(spec: str) -> Slice:
    if spec not in SLICED:
        raise SpecLoadError(f"{spec} has no slice; these specs have one: {', '.join(SLICED)}")
    return slice_of(spec)


def _functions(module: ModuleType) -> dict[str, Callable[..., Machine]]:
    """Return the module's own functions that are annotated to return a Machine."""
    found: dict[str, Callable[..., Machine]] = {}
    for name, value in vars(module).items():
        if inspect.isfunction(value) and value.__module__ == module.__name__:
            annotation = value.__annotations__.get("return")
            if annotation is Machine or annotation == "Machine":
                found[name] = value
    return found


def _load_file(path: Path) -> ModuleType:
    if not path.is_file():
        raise SpecLoadError(f"{path}: no such file")
    name = f"gangproof_user_spec_{path.stem}"
    loader = importlib.util.spec_from_file_location(name, path, loader=SourceOnly(name, str(path.absolute())))
    if loader is None or loader.loader is None:
        raise SpecLoadError(f"{path}: not a Python file")
    module = importlib.util.module_from_spec(loader)
    linecache.checkcache(str(path.absolute()))  # the language's checks read the source
    sys.modules[name] = module  # type hints are resolved through it
    try:
        with neighbours_in(path.resolve().parent), redirected("stdout", sys.stderr):  # stdout is for the answer
            loader.loader.exec_module(module)
    except (SpecError, KeyboardInterrupt):
        raise
    except BaseException as error:  # noqa: BLE001 - the user's file may raise anything
        sys.modules.pop(name, None)
        raise SpecLoadError(_located(error, str(path))) from None
    return module


def _run(spec: str, function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    try:
        with redirected("stdout", sys.stderr):  # stdout is for the answer
            machine = function(**values)
    except KeyboardInterrupt:
        raise
    except SpecError as error:
        if advice := advice_on_missing_size(function, error):
            error.add_advice(advice)
        raise
    except BaseException as error:
        if not str(function.__module__).startswith("specs."):  # the user's function may raise anything
            message = _located(error, inspect.getsourcefile(inspect.unwrap(function)) or spec)
            advice = advice_on_missing_size(function, error)
            raise SpecLoadError(f"{message}. {advice}" if advice else message) from None
        if isinstance(error, ValueError):  # how a shipped spec rejects invalid sizes
            raise SpecLoadError(f"{spec}: {error}") from None
        raise
    if not isinstance(machine, Machine):
        raise SpecLoadError(
            f"{spec}: the function returns {type(machine).__name__}, expected a Machine (is 'return m' missing?)"
        )
    return machine


def _call(spec: str, function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    return _finished(spec, function, values, _run(spec, function, values))


def _finished(spec: str, function: Callable[..., Machine], values: Mapping[str, Any], machine: Machine) -> Machine:
    """Record in ``machine`` that ``function`` has returned it for ``values``."""
    used = {**forwarded_values(function, machine), **values}
    note_call(machine, function, values)
    warn_of_unread(function, values)
    written = inspect.unwrap(function)
    machine.note_spec(written)
    if machine.rebuild and inspect.isfunction(written) and not written.__code__.co_filename.startswith(BUNDLED):
        machine.rebuild = functools.partial(rebuild, lambda: _call(spec, with_frozen_variations(function), values))
    if isinstance(machine, Variation) and machine.name.endswith(UNNAMED) and function.__name__.isidentifier():
        machine.name = function.__name__
    machine.parameters = {n: shown(v) for n, v in of_edition(function, used).items()}
    machine.defaults = _defaults(function, values)
    if has_legacy(function) and not values.get(LEGACY):
        del machine.parameters[LEGACY]  # it concerns only old files, so other answers do not show it
    return machine.finish()


def _defaults(function: Callable[..., Machine], values: Mapping[str, Any]) -> dict[str, Any]:
    """The default edition, and the defaults that the other parameters have in the selected one."""
    selected = of_edition(function, {EDITION: values[EDITION]} if EDITION in values else {})
    if EDITION in selected:
        selected[EDITION] = of_edition(function, {})[EDITION]
    return {name: shown(value) for name, value in selected.items()}


def _located(error: BaseException, file: str) -> str:
    """Format ``file:line: Kind: message``, using the innermost line of ``file`` in the traceback, if any."""
    if isinstance(error, SyntaxError) and error.filename:
        return f"{error.filename}:{error.lineno}: {type(error).__name__}: {error.msg}"
    frames = traceback.extract_tb(error.__traceback__)
    lines = [f":{f.lineno}" for f in frames if Path(f.filename).name == Path(file).name]
    return f"{file}{lines[-1] if lines else ''}: {explained(error)}"


__all__ = ["SpecLoadError", "build_spec", "find_function", "load_sliced", "load_spec", "spec_builder"]
