"""A log: ordered records, and the steps that it omits."""

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from model.results.errors import FileError
from model.results.trace import Value

type Told = Value | list[object] | dict[str, object] | None
"""A logged value, as in the JSON of traces: sets and channels are lists. None means unknown."""


MAX_TIED: Final = 16
"""The most records of one time that are tried in every order."""


@dataclass(frozen=True, slots=True)
class Pattern:
    """Matches steps of one action. ``arguments`` has the allowed values of some parameters: the log's names for
    elements, or other values as traces show them."""

    action: str
    arguments: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def __str__(self) -> str:
        told = [f"{name}={'|'.join(values)}" for name, values in self.arguments.items()]
        return f"{self.action}({', '.join(told)})"


@dataclass(frozen=True, slots=True)
class Record:
    """One line of a log, at ``where`` ("line 7"), with its original text in ``told``.

    ``patterns``: a step that matches one of them happened. ``state``: cell values seen afterwards. ``gap``: records
    were lost, so any steps may have happened. ``forget``: these names are released for reuse. ``end``: the run ended in
    a terminal state. Records with the same ``time``, other than None, may have happened in any order.

    ``at_once``: no unobserved step precedes this record, which has no ``time``. In a log of changes, ``transient`` lets
    a later record of the same step overwrite the values, and ``new`` means that the values really changed. After a
    ``cut`` record, the log may lack the other records of its step.

    ``disabled``, in a record without ``patterns``: no step that matches one of them is enabled.
    """

    where: str
    patterns: tuple[Pattern, ...] = ()
    state: Mapping[str, Told] = field(default_factory=dict)
    time: str | None = None
    gap: bool = False
    forget: tuple[str, ...] = ()
    end: bool = False
    told: str = ""
    at_once: bool = False
    transient: bool = False
    new: bool = False
    cut: bool = False
    disabled: tuple[Pattern, ...] = ()

    def __str__(self) -> str:
        if self.told:
            return self.told
        told = [" or ".join(map(str, self.patterns))] if self.patterns else []
        told += [f"{cell} = {value}" for cell, value in self.state.items()]
        told += ["a gap"] if self.gap else []
        told += [f"{name} is gone" for name in self.forget]
        told += ["the end"] if self.end else []
        return ", ".join(told)

    @property
    def says_something(self) -> bool:
        """Whether it could be refused: a step, the end, or a value that is known."""
        return (
            bool(self.patterns or self.disabled) or self.end or any(value is not None for value in self.state.values())
        )


@dataclass(frozen=True, slots=True)
class Log:
    """A log. Steps that match ``unobserved`` may happen without a record; all others have one.

    With ``observed`` it is a log of changes: these variables change only as the records say, no record names an action,
    and one step may have several consecutive records.

    ``names`` binds names to elements, by sort. An element's own name means that element, and any other name is bound to
    an element that is still unnamed.
    """

    records: tuple[Record, ...]
    unobserved: tuple[Pattern, ...] = ()
    names: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    observed: tuple[str, ...] = ()
    not_checked: tuple[str, ...] = ()
    """The parts of the source that the spec cannot express, and that have no records."""


def groups(records: Sequence[Record]) -> list[list[Record]]:
    """Group the records that may have happened in any order. A gap, an end or a forget record is a group by itself.
    Raises FileError for more than `MAX_TIED`."""
    found: list[list[Record]] = []
    numbered = enumerate(records)
    for _, pairs in itertools.groupby(numbered, lambda pair: pair[0] if pair[1].time is None else pair[1].time):
        group = [record for _, record in pairs]
        for alone, part in itertools.groupby(group, lambda r: r.gap or bool(r.forget) or r.end):
            some = list(part)
            if alone:
                found += [[r] for r in some]
                continue
            if len(some) > MAX_TIED:
                raise FileError(
                    f"{some[0].where}: {len(some)} records share a timestamp, and at most {MAX_TIED} can be "
                    """reordered; set "ties": "file" to keep the file's order"""
                )
            found.append(some)
    return found
