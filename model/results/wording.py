"""How answers write parameters and lists. Results and engines share this, so it imports neither."""

import enum
import re
from collections.abc import Mapping, Sequence
from typing import Any, Final

from gangproof.runtime.english import counted

MAX_NAMES: Final = 3
HOW_TO_ADD_INVARIANT: Final = (
    "To add an invariant, write `@m.auxiliary` in the spec, above a function such as `def my_fact(): return "
    "CONDITION`. The prover first proves that the condition is always true, and then relies on it."
)


class NumberedMember(int):
    """An enum parameter whose value is a number. Stored files have that number, and people see the ``word``."""

    word: str

    @classmethod
    def of(cls, member: enum.Enum) -> NumberedMember:
        """Return the number of ``member``, with its name as it is typed."""
        number = cls(member.value)
        number.word = member.name.lower()
        return number


def typed(value: object) -> str:
    """A parameter's value as it is typed on the command line."""
    if isinstance(value, bool):
        return str(value).lower()
    return ",".join(map(str, value)) if isinstance(value, list | tuple) else str(value)


def assignment(name: str, value: object) -> str:
    """``NAME=VALUE`` for people."""
    word = typed(_with_words(value)).replace(
        ", ", ","
    )  # a shell would split a nested tuple; certificates store it with spaces
    return f"{name}={word}"


def _with_words(value: object) -> object:
    if isinstance(value, list | tuple):
        return [item.word if isinstance(item, NumberedMember) else item for item in value]
    return value.word if isinstance(value, NumberedMember) else value


def format_values(values: Mapping[str, Any]) -> str:
    """``values`` as on a command line."""
    return " ".join(assignment(name, value) for name, value in values.items())


def listed(items: Sequence[str]) -> str:
    """Return the items with commas, and "and" before the last."""
    return " and ".join([", ".join(items[:-1]), items[-1]] if len(items) > 1 else items)


def listed_briefly(names: Sequence[str]) -> str:
    """Return the first names, and the number of the others."""
    rest = len(names) - MAX_NAMES
    return listed(names if rest <= 1 else [*names[:MAX_NAMES], f"{rest} more"])


def elements(count: int, sort: str) -> str:
    """Return "3 pod groups" for the sort ``PodGroup``."""
    return counted(count, noun_of(sort), plural_of(sort))


def noun_of(sort: str) -> str:
    """Return "node pool" for the sort NodePool."""
    return re.sub(r"(?<=[a-z])(?=[A-Z])", " ", sort).lower()


def plural_of(sort: str) -> str:
    """Return what a user calls the elements of a sort, such as "node pools" for NodePool."""
    noun = noun_of(sort)
    if re.search(r"[^aeiou]y$", noun):
        return f"{noun[:-1]}ies"
    return f"{noun}es" if noun.endswith(("s", "x", "ch", "sh")) else f"{noun}s"


def with_subject(heading: str, subject: str) -> str:
    """Add what a spec models to its heading, if that is known."""
    return f"{heading} ({subject})" if subject else heading
