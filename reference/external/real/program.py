"""Talks to the Go program of an example."""

import json
import os
import shlex
from collections.abc import Mapping
from typing import Any, Final

from reference.errors import InputError
from reference.external.program import Program, ProgramProcess

_SECONDS: Final = 3600
"""The timeout of the driver or policy that asks ends a hang earlier."""
_IDLE: Final[dict[tuple[int, str], ProgramProcess]] = {}
"""By the process that started it, because a fork must not share its parent's program."""


def ask(program: str, **request: object) -> Any:
    """Return the answer to one request. The program stays alive, since its start takes longer than most answers."""
    key = os.getpid(), program
    process = _IDLE.pop(key, None) or ProgramProcess(Program.parse(shlex.quote(program)), {})
    try:
        answer = json.loads(process.ask(request, _SECONDS))
    except BaseException:
        process.close()  # its next line could be the answer to this request
        raise
    _IDLE[key] = process
    return answer


def require_defaults(parameters: Mapping[str, object], **defaults: object) -> None:
    """Raise InputError for a parameter of the spec that a driver cannot pass on to its scheduler."""
    for name, default in defaults.items():
        value = parameters.get(name, default)
        if getattr(value, "value", value) != default:
            raise InputError(f"this driver supports only {name}={str(default).lower()}", "")
