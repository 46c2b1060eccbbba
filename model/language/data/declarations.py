"""The methods of `Machine` that declare sets, elements, maps, queues, records, channels, timers and clocks."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, cast, overload

from model.language.data.base import View
from model.language.data.channels import Channel, ChannelFamily, Order, declare_channel
from model.language.data.elements import ElementArray, ElementScalar, declare_element
from model.language.data.mappings import FixedMapping
from model.language.data.named import NamedElement, declare_named_element
from model.language.data.queues import ElementQueue, QueueFamily, declare_queue
from model.language.data.records import Record, RecordType, record_type
from model.language.data.sets import BoundedSet, SetFamily, declare_set
from model.language.data.timers import Timer, declare_clock
from model.language.machine.decorators import add_action
from model.language.python.errors import Location, SpecError, where
from model.language.terms.expressions import Operand
from model.language.terms.sorts import Sort

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


@dataclass(eq=False)
class DataDeclarations:
    """Base of `Machine`. ``views`` define how constructs are shown. Every timer needs a clock."""

    views: list[View] = field(default_factory=list, init=False)
    timers_without_clock: dict[str, Location] = field(default_factory=dict, init=False)
    _handles: dict[str, tuple[object, object]] = field(default_factory=dict, init=False)
    """By name, each constant table that only encodes something, and the object by which a spec uses it."""

    @overload
    def set[S: Sort](self, name: str, of: type[S], over: None = None, *, full: bool = False) -> BoundedSet[S]: ...
    @overload
    def set[T, U](
        self, name: str, of: tuple[type[T], type[U]], over: None = None, *, full: bool = False
    ) -> BoundedSet[tuple[T, U]]: ...
    @overload
    def set[S: Sort, T](self, name: str, of: type[S], over: type[T], *, full: bool = False) -> SetFamily[T, S]: ...
    @overload
    def set[S: Sort, T, U](
        self, name: str, of: type[S], over: tuple[type[T], type[U]], *, full: bool = False
    ) -> SetFamily[tuple[T, U], S]: ...
    def set(self, name: str, of: Any, over: Any = None, *, full: bool = False) -> Any:
        """A set of elements of ``of`` (of pairs, for a pair of sorts), or one for each element of ``over``.

        Empty at the start, or ``full``.
        """
        return declare_set(self._machine, name, of, over, full)

    @overload
    def element[S: Sort](
        self, name: str, sort: type[S], over: None = None, *, init: int | None = None
    ) -> ElementScalar[S]: ...
    @overload
    def element[S: Sort, T](
        self, name: str, sort: type[S], over: type[T], *, init: int | None = None
    ) -> ElementArray[T, S]: ...
    @overload
    def element[S: Sort, T, U](
        self, name: str, sort: type[S], over: tuple[type[T], type[U]], *, init: int | None = None
    ) -> ElementArray[tuple[T, U], S]: ...
    def element(self, name: str, sort: Any, over: Any = None, *, init: int | None = None) -> Any:
        """A variable that holds an element of ``sort`` or none. It starts as none, or at position ``init``.

        Write ``holder.next = j`` or ``holder.next = None``; with ``over``, ``node[p] = n`` or ``node[p] = None``.

        Positions count from 0, and -1 is the last. The value can index variables, constants and sets: ``load[holder]``.
        An action or property NAME that does so gets the property ``NAME_is_well_defined``, which is violated if the
        index is none where it is evaluated. Conditions are evaluated from left to right,
        so write ``require(holder is not None, load[holder] < 3)``.
        """
        return declare_element(self._machine, name, sort, over, init=init)

    def mapping[T, S: Sort](
        self, name: str, index: type[T], sort: type[S], values: Sequence[int | str]
    ) -> FixedMapping[T, S]:
        """A fixed element of ``sort`` for each element of ``index``, given by its name or its position from 0.

            queue_of = m.mapping("queue_of", Job, Queue, [0, 0, 1])

        Compare a value, as in ``queue_of[j] == q``, or index with it, as in ``used[queue_of[j]] += 1``.
        """
        return FixedMapping(self._machine, name, index, sort, values)

    def named_element[S: Sort](self, name: str, sort: type[S], which: int | str | None = None) -> NamedElement[S]:
        """One fixed element of ``sort``. ``which`` is its name or its position from 0, and by default ``name``.

            gpu = m.named_element("gpu", Resource)
            root = m.named_element("root", Queue, 0)

        Compare it, as in ``q == root``, or index with it, as in ``request[j, gpu]``. Symmetry reduction exchanges only
        the other elements.
        """
        return declare_named_element(self._machine, name, sort, which)

    @overload
    def queue[S: Sort](self, name: str, of: type[S], over: None = None) -> ElementQueue[S]: ...
    @overload
    def queue[S: Sort, T](self, name: str, of: type[S], over: type[T]) -> QueueFamily[T, S]: ...
    def queue(self, name: str, of: Any, over: Any = None) -> Any:
        """A queue of distinct elements of ``of``, or one for each element of ``over``. It starts empty."""
        return declare_queue(self._machine, name, of, over)

    def record(self, name: str, index: Any, fields: RecordType, init: Mapping[str, Any]) -> Record:
        """A group of variables over ``index`` (a sort, several, or None), one for each of the ``fields``.

        ``init`` has the initial values of all fields but those over sorts, which hold none.
        """
        return Record(self._machine, name, index, record_type(name, fields), init)

    @overload
    def channel(
        self,
        name: str,
        message: RecordType,
        capacity: int,
        order: Order = Order.FIFO,
        over: None = None,
        *,
        blocking: bool = False,
        duplicates: bool = False,
        lossy: bool = False,
    ) -> Channel: ...
    @overload
    def channel[T](
        self,
        name: str,
        message: RecordType,
        capacity: int,
        order: Order = Order.FIFO,
        *,
        over: type[T],
        blocking: bool = False,
        duplicates: bool = False,
        lossy: bool = False,
    ) -> ChannelFamily[T]: ...
    @overload
    def channel[T, U](
        self,
        name: str,
        message: RecordType,
        capacity: int,
        order: Order = Order.FIFO,
        *,
        over: tuple[type[T], type[U]],
        blocking: bool = False,
        duplicates: bool = False,
        lossy: bool = False,
    ) -> ChannelFamily[tuple[T, U]]: ...
    def channel(
        self,
        name: str,
        message: RecordType,
        capacity: int,
        order: Order = Order.FIFO,
        over: Any = None,
        *,
        blocking: bool = False,
        duplicates: bool = False,
        lossy: bool = False,
    ) -> Any:
        """A channel of at most ``capacity`` messages, or one for each element of ``over``; see `data.channels`."""
        found = declare_channel(
            self._machine,
            name,
            message,
            capacity,
            order,
            over,
            blocking=blocking,
            duplicates=duplicates,
            lossy=lossy,
        )
        self._machine.reserve(name)
        return found

    @overload
    def timer[T](self, name: str, index: type[T], *, most: int, urgent: bool = True) -> Timer[T]: ...
    @overload
    def timer(self, name: str, index: None = None, *, most: int, urgent: bool = True) -> Timer[Any]: ...
    @overload
    def timer[T, U](
        self, name: str, index: tuple[type[T], type[U]], *, most: int, urgent: bool = True
    ) -> Timer[T | U]: ...
    def timer(self, name: str, index: Any = None, *, most: int, urgent: bool = True) -> Timer[Any]:
        """A timer of at most ``most`` units, or one for each element of ``index``. It needs a `clock`.

        An ``urgent`` timer that has expired stops its clock until an action turns it off or restarts it, so what is due
        happens on time. With ``urgent=False`` the clock goes on, and what is due may happen any time later.
        """
        return Timer(self._machine, name, index, most, urgent)

    def clock(
        self, *timers: Timer[Any], name: str = "tick", unless: Operand | Callable[[], Operand] | None = None
    ) -> Callable[[], None]:
        """Declare the action ``name``, which advances ``timers`` by one unit while any of them runs.

        ``unless`` is a condition, or a function that returns one. No time passes while it holds, as with
        ``unless=m.enabled(schedule)`` for a step that is quick. The result is the action, for use in ``weak(tick)``.
        """
        return cast("Callable[[], None]", declare_clock(self._machine, timers, name, unless))

    @property
    def _machine(self) -> Machine:
        return cast("Machine", self)

    def environment_action(self, name: str, doc: str, body: Callable[[], None]) -> Callable[[], None]:
        """Declare a construct's own action, located at the line that declares the construct."""
        at, machine = where(), self._machine
        if not name.isidentifier():
            raise SpecError(f"an action's name must be a Python identifier, not {name!r}", at)

        def act() -> None:
            body()

        act.__doc__, act.__name__ = doc, name
        machine._check_new_action(name, at)
        add_action(machine, name, (), act, at)
        return act
