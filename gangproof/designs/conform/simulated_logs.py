"""Reads a log of `gangproof simulate --policy yunikorn` as records of the spec."""

import json
from collections.abc import Iterable, Iterator

from model.conform import Log, Pattern, Record
from model.conform.stream import no_half_characters, whole_number
from model.language import Machine
from model.results.errors import FileError
from reference.simulation.log import FORMAT
from reference.simulation.schedulers.yunikorn import record_of
from specs.yunikorn.conformance.binding import calls
from specs.yunikorn.parameters import Edition

UNOBSERVED = ("complete",)
"""The core completes an application with its last confirmed release. The spec takes a separate step."""


def looks_like(text: str) -> bool:
    """Return whether ``text`` is the beginning of a simulation log."""
    first = text.partition("\n")[0]
    return '"gangproof"' in first and f'"{FORMAT}"' in first


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the log in ``lines``. Raises FileError, which calls the file ``name``."""
    if Edition(machine.parameters["edition"]) is not Edition.DESIGN:
        raise FileError(f"{name}: a log of a simulation needs edition=design")
    return Log(tuple(_records(machine, lines, name)), tuple(map(Pattern, UNOBSERVED)))


def _records(machine: Machine, lines: Iterable[str], name: str) -> Iterator[Record]:
    parameters = {a.name: [s.name for s in a.symbols] for a in machine.actions}
    for number, text in enumerate(lines, 1):
        where = f"line {number}"
        try:
            line = json.loads(text, parse_int=whole_number)
            no_half_characters(text)
            if not isinstance(line, dict) or (number == 1 and line.get("gangproof") != FORMAT):
                raise ValueError(f"each line must be an object, and the first must have gangproof: {FORMAT}")
            if number == 1 and line.get("policy", "yunikorn") != "yunikorn":  # every line would be skipped
                raise ValueError(f"the log is of the policy {line['policy']!r}, not yunikorn")
            steps = calls(record_of(line)) if line.get("by") == "yunikorn" else []
            _check_names(steps)
        except (KeyError, RecursionError, TypeError, ValueError) as error:
            raise FileError(f"{name}: {where}: not an event of a simulation: {error}") from None
        for action, arguments in steps:
            if action not in parameters:
                raise FileError(f"{name}: {where}: the spec with these parameters has no action {action}")
            pairs = zip(parameters[action], arguments, strict=False)
            yield Record(where, (Pattern(action, {p: (a,) for p, a in pairs}),))


def _check_names(steps: Iterable[tuple[str, tuple[object, ...]]]) -> None:
    for action, arguments in steps:
        for each in arguments:
            if not isinstance(each, str):
                raise ValueError(f"the argument {each!r} of {action} is not a name")
