"""Calls the function of a spec, and records that call in the machine.

The function is the user's code, so it may raise anything, print, or forget its ``return``. None of that may look like
a fault of gangproof or end up in the answer. A division by zero in line 12 becomes a `SpecLoadError` that begins with
``mine.py:12: ZeroDivisionError``, and printed text goes to standard error.

The machine then learns its parameters and their defaults, which the heading of an answer and stored files need.
"""

import inspect
import sys
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from gangproof.runtime.cells import shown_file
from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import owner_of
from gangproof.runtime.streams import redirected
from model.language import Machine, SpecError, Variation
from model.language.python.explaining import explained
from model.language.terms.parameters import note_call
from model.language.variations.variation import UNNAMED
from model.results.wording import NumberedMember
from specs._support.editions import EDITION, of_edition
from specs._support.forwarding import (
    advice_on_missing_size,
    forwarded_values,
)
from specs._support.parameters import shown
from specs._support.unread import refuse_unread


class SpecLoadError(UserError):
    """An unknown spec, file or function, an error in the user's file, or a bad parameter."""


def call_spec(spec: str, function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    """Return the finished machine of ``function`` for ``values``. ``spec`` names it in errors."""
    return finished(function, values, run_spec(spec, function, values))


def run_spec(spec: str, function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    """Call ``function``. Whatever goes wrong in a user's code becomes a SpecLoadError with its line."""
    try:
        with redirected("stdout", sys.stderr):  # stdout is for the answer
            machine = function(**values)
    except KeyboardInterrupt:
        raise
    except SpecError as error:
        advice = advice_on_missing_size(function, error)
        if advice:
            error.add_advice(advice)
        raise
    except BaseException as error:
        if not owner_of(sys.modules.get(function.__module__, {})).is_shipped:  # the user's function may raise anything
            message = located_error(error, inspect.getsourcefile(inspect.unwrap(function)) or spec)
            advice = advice_on_missing_size(function, error)
            raise SpecLoadError(f"{message}. {advice}" if advice else message) from None
        if isinstance(error, ValueError):  # how a shipped spec rejects invalid sizes
            raise SpecLoadError(f"{spec}: {error}") from None
        raise
    if not isinstance(machine, Machine):
        raise SpecLoadError(
            f"{spec}: the function returns {type(machine).__name__}, but a spec must return a Machine. "
            "End the function with 'return m'"
        )
    return machine


def finished(function: Callable[..., Machine], values: Mapping[str, Any], machine: Machine) -> Machine:
    """Record in ``machine`` that ``function`` has returned it for ``values``."""
    used = {**forwarded_values(function, machine), **values}
    note_call(machine, function, used)
    machine.note_spec(inspect.unwrap(function))
    if isinstance(machine, Variation) and machine.name.endswith(UNNAMED) and function.__name__.isidentifier():
        machine.name = function.__name__
    machine.parameters = {name: shown(value) for name, value in of_edition(function, used).items()}
    machine.defaults = _defaults(function, values)
    refuse_unread(function, [name for name in values if not _has_its_default(machine, name)])
    return machine.finish()


def _has_its_default(machine: Machine, name: str) -> bool:
    """Return whether the parameter ``name`` has its default.

    A parameter that the spec never reads is refused, but not with its default: a stored file gives every parameter.
    """
    value = machine.parameters.get(name)
    items = value if type(value) is list else [value]
    # Comparing an open number would split its range.
    is_plain = all(type(item) in (int, bool, str, NumberedMember) for item in items)
    return is_plain and value == machine.defaults.get(name)


def _defaults(function: Callable[..., Machine], values: Mapping[str, Any]) -> dict[str, Any]:
    """The default edition, and the defaults that the other parameters have in the selected one."""
    selected = of_edition(function, {EDITION: values[EDITION]} if EDITION in values else {})
    if EDITION in selected:
        selected[EDITION] = of_edition(function, {})[EDITION]
    return {name: shown(value) for name, value in selected.items()}


def located_error(error: BaseException, file: str) -> str:
    """Format ``file:line: Kind: message``, using the innermost line of ``file`` in the traceback, if any."""
    if isinstance(error, SyntaxError) and error.filename:
        return f"{shown_file(error.filename)}:{error.lineno}: {type(error).__name__}: {error.msg}"
    name = Path(file).name
    frames = traceback.walk_tb(error.__traceback__)
    lines = [f":{line}" for frame, line in frames if Path(frame.f_code.co_filename).name == name]
    return f"{shown_file(file)}{lines[-1] if lines else ''}: {explained(error)}"
