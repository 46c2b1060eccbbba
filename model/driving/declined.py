"""Finds the inputs that a driver never applies, so that the answer does not claim to have tested them.

A driver may decline an input that it cannot apply just now, and that is harmless if it takes the input at other times.
But a rig with room for two gangs declines every ``submit(app3)``, and then nothing was tested with three.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

from model.driving.protocol import Call
from model.driving.vocabulary import ANY, call_text

_OFTEN: Final = 10
"""Fewer refusals may only have come at a bad time, unless no input at all was applied for their element."""


@dataclass
class Acceptance:
    """The inputs that a driver has ``applied``, and how often it has ``declined`` each."""

    applied: set[Call] = field(default_factory=set)
    declined: Counter[Call] = field(default_factory=Counter)

    @property
    def declined_actions(self) -> set[object]:
        """The names of the inputs that were declined at least once."""
        return {call[0] for call in self.declined}

    def include(self, other: Acceptance) -> None:
        """Add the inputs of another run or search."""
        self.applied |= other.applied
        self.declined += other.declined

    def never_applied(self) -> list[Call]:
        """The kinds of input that were always declined: a whole action, or else an action with one argument.

        They are like ``("timeout",)`` and ``("replace", "app3", "*")``.
        """
        applied_kinds = {kind for call in self.applied for kind in (call[:1], *_with_one_argument(call))}
        applied_arguments = {argument for call in self.applied for argument in call[1:]}
        refusals = Counter[Call]()
        for call, count in self.declined.items():
            kinds = _with_one_argument(call) if call[:1] in applied_kinds else [call[:1]]
            for kind in kinds:
                refusals[kind] += count
        never = []
        for kind, count in refusals.items():
            has_unused_argument = any(argument != ANY and argument not in applied_arguments for argument in kind[1:])
            if kind not in applied_kinds and (count >= _OFTEN or has_unused_argument):
                never.append(kind)
        return sorted(never, key=repr)

    def has_applied(self, kind: Call) -> bool:
        """Whether an input of a kind from `never_applied` was applied here."""
        return any(kind in (call[:1], *_with_one_argument(call)) for call in self.applied)


def kind_text(kind: Call) -> str:
    """Return ``timeout`` or ``replace(app3, *)``."""
    return call_text(kind) if len(kind) > 1 else str(kind[0])


def _with_one_argument(call: Call) -> Iterator[Call]:
    for kept in range(1, len(call)):
        yield (call[0], *(argument if place == kept else ANY for place, argument in enumerate(call[1:], 1)))
