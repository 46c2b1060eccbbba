"""Bounded channels of messages: what is sent waits until it is received, and the spec says in which order.

    to_core = m.channel("to_core", record(kind=Kind, app=App), capacity=3)                    # first in, first out
    to_core = m.channel("to_core", record(...), capacity=3, order=Order.ANY)                  # any order: a bag
    inbox = m.channel("inbox", record(...), capacity=2, over=Node)                            # one for each node
    to_core.send(kind=Kind.ASK, app=a)                     # in an action
    message = to_core.receive(kind=Kind.ASK)               # in an action: part of its guard; then message.app

A message into a full channel is a fault, with a trace (``to_core.length`` leaves its range); with ``blocking=True`` the
action that sends waits for room instead. With ``duplicates=True`` a message may stay in the channel when it is
received, to be received again; with ``lossy=True`` an action ``lose_to_core`` takes any message away. Equal contents
are equal states: a queue has nothing behind its last message, a bag counts messages of each content.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Any, NoReturn

from model.language.data.bag import Bag
from model.language.data.base import Derived, Handle, Indices, ReadOnly, at_top, elements_of, in_action
from model.language.data.fifo import Fifo
from model.language.data.records import RecordType, record_type
from model.language.data.store import Store
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Expr
from model.language.terms.operators import compare
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sizes import Opaque
from model.language.terms.tracing import OPEN

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class Order(enum.Enum):
    """In which order messages are received."""

    FIFO = "fifo"
    ANY = "any"


class Message(NoPythonValue, ReadOnly):
    """A received message: its fields by name. Fields over a sort are elements, and index variables."""

    def __init__(self, channel: str, of: RecordType, fields: dict[str, Any]) -> None:
        self._channel = channel
        self._type = of
        self._fields = fields

    def __repr__(self) -> str:
        refuse_text(f"a message of {self._channel}")
        return f"a message of {self._channel}"

    def __eq__(self, other: object) -> NoReturn:
        fields = ", ".join(self._fields)
        raise SpecError(f"{self!r} cannot be compared as a whole. Compare one of its fields: {fields}", where())

    def __bool__(self) -> NoReturn:
        raise SpecError(
            f"{self!r} is always there, since receive() waits for it. To test for a message, ask the channel's has() "
            "or is_empty()",
            where(),
        )

    __hash__ = NoPythonValue.__hash__

    def __getattr__(self, field: str) -> Any:
        if field.startswith("_"):
            raise AttributeError(field)
        if field not in self._fields:
            self._type.unknown(repr(self), field)
        return self._fields[field]


class Channel(NoPythonValue, Handle):
    """A channel, or the one of an element. Conditions read the state before the step."""

    def __init__(self, store: Store, over: Indices) -> None:
        self._store = store
        self._over = over
        self._name = store.name + (f"[{', '.join(map(repr, over))}]" if over else "")

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name

    def __eq__(self, other: object) -> bool:
        if OPEN.recording is not None:
            raise SpecError(f"the channel {self._name} cannot be compared. Ask its has(), count() or length()", where())
        return self is other

    __hash__ = NoPythonValue.__hash__

    @property
    def lose(self) -> Any:
        """The action by which a lossy channel loses a message, for fairness and ``any_enabled``."""
        return self._store.lose_action

    def send(self, **fields: Any) -> None:
        """Send a message, with a value for every field. Messages that one action sends keep their order.

        Args:
            fields: A value for every field of the message.

        Example:
            line.send(job=j, pods=2)
        """
        use = f"{self._name}.send()"
        current, of = in_action(use), self._store.type
        values = of.check(use, fields)
        missing = [f for f in of.fields if f not in values]
        if missing:
            raise SpecError(f"{use} needs a value for {', '.join(missing)}", where())
        self._store.pending(current, self._over).send(current, values)

    def receive(self, **fields: Any) -> Message:
        """Take a message out of a channel.

        If `line` is a channel, `message = line.receive(job=j)` takes a message about job `j` out of it, and you can
        read the other fields as in `message.pods`. The action that calls `receive` can happen only when such a message
        is there.

        By default, a channel delivers messages in the order of sending, so an action can receive only the oldest
        message. If you declared the channel with `order=Order.ANY`, the action can receive any matching message, and
        gangproof tries each one.

        Args:
            fields: Values that the message must have.

        Example:
            message = line.receive(job=j)
            free.next -= message.pods
        """
        use = f"{self._name}.receive()"
        current, of = at_top(use), self._store.type
        given = of.check(use, fields)
        return Message(self._name, of, self._store.receive(current, self._over, given))

    def length(self) -> Expr:
        """Return the number of messages in the channel.

        Example:
            require(line.length() < 2)
        """
        self._store.check_reads()
        return self._store.length_now(self._over)

    def is_empty(self) -> Expr:
        """Return whether the channel holds no message.

        Example:
            require(line.is_empty())
        """
        return compare("==", self.length(), 0)

    def is_full(self) -> Expr:
        """Return whether the channel holds as many messages as its capacity allows.

        Example:
            require(not line.is_full())
        """
        return compare("==", self.length(), self._store.capacity)

    def count(self, **fields: Any) -> Expr:
        """Return how many messages in the channel have these field values.

        Args:
            fields: Values that a message must have to count.

        Example:
            require(line.count(job=j) < 2)
        """
        given = self._store.type.check(f"{self._name}.count()", fields)
        self._store.check_reads()
        return self._store.count(self._over, given)

    def has(self, **fields: Any) -> Expr:
        """Return whether the channel holds a message with these field values.

        Args:
            fields: Values that the message must have.

        Example:
            require(not line.has(job=j))
        """
        return compare(">", self.count(**fields), 0)

    def consistent(self) -> Expr:
        """Tell the prover that a channel is well formed.

        gangproof stores a channel of messages in several internal variables, and some combinations of their values
        describe no real list of messages. Those combinations never occur, but the prover may not know that. If a proof
        about a channel `line` ends in UNKNOWN, try giving the prover this fact: return `line.consistent()` from a
        function with the decorator `@m.auxiliary`.

        Example:
            @m.auxiliary
            def line_is_consistent():
                return line.consistent()
        """
        return self._store.consistent(self._over)

    if not TYPE_CHECKING:

        def __contains__(self, _):
            raise SpecError(f"'in' does not work on a channel. Write {self._name}.has(...)", where())

        def __len__(self):
            raise SpecError(f"len() does not work on a channel. Write {self._name}.length()", where())

        def __iter__(self):
            raise SpecError(
                f"a loop cannot go through the messages of {self._name}. Write {self._name}.count(...) or "
                f"{self._name}.has(...)",
                where(),
            )


class ChannelFamily[I](Derived):
    """A channel for each element (or pair): ``inbox[n]``."""

    _hint = ". Index it to get one channel"

    def __init__(self, machine: Machine, name: str, store: Store) -> None:
        super().__init__(machine, name)
        self._store = store

    @property
    def lose(self) -> Any:
        """The action by which lossy channels lose a message."""
        return self._store.lose_action

    def __getitem__(self, index: I) -> Channel:
        given = index if isinstance(index, tuple) else (index,)
        return Channel(self._store, elements_of(f"{self.name}[...]", self._store.over, given))


def declare_channel(
    machine: Machine,
    name: str,
    fields: object,
    capacity: object,
    order: object,
    over: object,
    *,
    blocking: bool,
    duplicates: bool,
    lossy: bool,
) -> Any:
    """Implements `Machine.channel`."""
    of = record_type(name, fields)
    if isinstance(capacity, Opaque):
        raise SpecError(
            f"a proof needs a fixed capacity for each channel. Give {name} a capacity that does not depend on a "
            "parameter",
            where(),
        )
    if type(capacity) is not int or not 1 <= capacity <= Store.most:
        raise SpecError(f"the capacity of {name} must be a number from 1 to {Store.most}, not {capacity!r}", where())
    if not isinstance(order, Order):
        raise SpecError(f"the order of {name} must be Order.FIFO or Order.ANY, not {order!r}", where())
    for option, value in (("blocking", blocking), ("duplicates", duplicates), ("lossy", lossy)):
        if not isinstance(value, bool):
            raise SpecError(f"the option {option} of {name} must be True or False, not {value!r}", where())
    kind = Fifo if order is Order.FIFO else Bag
    store = kind(machine, name, of, capacity, over, blocking=blocking, duplicates=duplicates)
    if lossy:
        store.lose_action = machine.environment_action(f"lose_{name}", f"{name} loses a message.", store.lose)
    return ChannelFamily(machine, name, store) if store.over else Channel(store, ())
