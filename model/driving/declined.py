"""Finds the inputs that a driver never applies, so that the answer does not claim to have tested them.

A driver is the user's adapter to the scheduler under test. It may decline an input that it cannot apply just now, and
that is harmless if it takes the input at other times. But a driver with room for two gangs declines every
``submit(app3)``, and then nothing was tested with three.

An input is a tuple of an action and its arguments. There are too many inputs for each to be tried, so we group them
into *kinds*. The input ``("replace", "app3", "node1")`` is of three kinds:

    ("replace",)                  the whole action
    ("replace", "app3", "*")      the action with one of its arguments
    ("replace", "*", "node1")

A kind is reported if no input of it was ever applied, and that is unlikely to be chance.
"""

from collections import Counter
from dataclasses import dataclass, field
from typing import Final

from model.driving.protocol import Call
from model.driving.vocabulary import ANY, call_text

_MIN_REFUSALS: Final = 10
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
        """Return the kinds of input that were always declined."""
        applied_kinds = {kind for call in self.applied for kind in _kinds_of(call)}
        applied_arguments = {argument for call in self.applied for argument in call[1:]}

        refusals = Counter[Call]()
        for call, count in self.declined.items():
            whole_action = call[:1]
            # An action that was never applied is reported once, and not for each argument.
            kinds = _kinds_with_one_argument(call) if whole_action in applied_kinds else [whole_action]
            for kind in kinds:
                refusals[kind] += count

        never = []
        for kind, count in refusals.items():
            if kind in applied_kinds:
                continue
            has_unused_argument = any(argument != ANY and argument not in applied_arguments for argument in kind[1:])
            if count >= _MIN_REFUSALS or has_unused_argument:
                never.append(kind)
        return sorted(never, key=repr)  # arguments may be of different types

    def has_applied(self, kind: Call) -> bool:
        """Whether an input of this kind was applied. The kind may be from `never_applied` of another search."""
        return any(kind in _kinds_of(call) for call in self.applied)


def kind_text(kind: Call) -> str:
    """Return ``timeout`` or ``replace(app3, *)``."""
    return call_text(kind) if len(kind) > 1 else str(kind[0])


def _kinds_of(call: Call) -> list[Call]:
    return [call[:1], *_kinds_with_one_argument(call)]


def _kinds_with_one_argument(call: Call) -> list[Call]:
    action, *arguments = call
    kinds: list[Call] = []
    for position, argument in enumerate(arguments):
        before = [ANY] * position
        after = [ANY] * (len(arguments) - position - 1)
        kinds.append((action, *before, argument, *after))
    return kinds
