"""Lists of nodes, such as ``gpu[01-04,07],login1`` or ``n1 n2``."""

import itertools
import math
import re
from typing import Final

from reference.errors import InputError, shorten
from reference.simulation.traces.machine import MAX_NODES

_HOST: Final = re.compile(r"(?:[^\s,;\[\]]|\[[0-9]{1,9}(?:-[0-9]{1,9})?(?:,[0-9]{1,9}(?:-[0-9]{1,9})?)*\])+")


def hosts_of(text: str, file: str, line: int) -> list[str]:
    """Return the names in their order, with any repeats. Raises InputError."""
    if re.fullmatch(r"\[\s*['\"].*['\"]\s*\]|\[\]", text):  # a list in a DataFrame
        text = re.sub(r"['\"]", " ", text[1:-1])
    if _HOST.sub("", text).strip(",; "):
        raise InputError(repr(shorten(text)), "a list of nodes such as gpu[01-04,07]", file, line)
    hosts: list[str] = []
    for pattern in _HOST.findall(text):
        parts = re.split(r"[\[\]]", pattern)
        brackets = [[_range(each) for each in part.split(",")] for part in parts[1::2]]
        count = math.prod(sum(len(numbers) for numbers, _ in bracket) for bracket in brackets)
        if not 0 < count <= MAX_NODES - len(hosts):
            raise InputError(repr(shorten(text)), f"a list of 1 to {MAX_NODES:,} nodes", file, line)
        choices = [[f"{number:0{width}}" for numbers, width in bracket for number in numbers] for bracket in brackets]
        for chosen in itertools.product(*choices):
            parts[1::2] = chosen
            hosts.append("".join(parts))
    return hosts


def _range(text: str) -> tuple[range, int]:
    """Return the numbers of ``01-04``, and the width to which they are padded."""
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1), len(first)
