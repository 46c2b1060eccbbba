"""Recognises the few container commands that say when a workload ends."""

import enum
import functools
import re
from typing import Any, Final


class Command(enum.Enum):
    """A kind of command. Its value is a command of that kind that holds none of the user's data."""

    ENDLESS = "sleep infinity"
    ELASTIC_LAUNCH = "horovodrun --min-np"
    FIXED_LAUNCH = "mpirun"


_PATTERNS: Final = {
    Command.ENDLESS: re.compile(r"\b(sleep inf(inity)?|tail -[fF] /dev/null)\b"),
    Command.ELASTIC_LAUNCH: re.compile(r"--min-np|--min-num-proc|--host-discovery-script|discover_hosts\.sh"),
    Command.FIXED_LAUNCH: re.compile(r"\b(mpirun|mpiexec|horovodrun|deepspeed)\b"),
}


def recognised(container: Any) -> list[Command]:
    """Return the kinds that the container's command and arguments contain."""
    if type(container) is not dict or not ("command" in container or "args" in container):
        return []
    parts = container.get("command"), container.get("args")
    return list(_kinds(" ".join(str(word) for part in parts if type(part) is list for word in part)))


@functools.lru_cache(maxsize=256)  # replicas follow each other
def _kinds(text: str) -> tuple[Command, ...]:
    return tuple(kind for kind, pattern in _PATTERNS.items() if pattern.search(text))


def stand_in(container: Any) -> dict[str, list[str]]:
    """Return the fields that are recognised like the container's command, for a copy without it."""
    kinds = recognised(container)
    return {"command": [kind.value for kind in kinds]} if kinds else {}
