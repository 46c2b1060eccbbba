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
        """Declare a variable that holds a set of elements.

        In an action or a property, use it like a Python set: ``j in waiting``, ``len(waiting)``, ``for j in waiting``.

        Args:
            name: The name that answers show.
            of: The sort of its members, or a pair of sorts for a set of pairs.
            over: A class such as ``Job``, to have one set for each of its elements, as in ``bound[n]``.
            full: Whether the set starts with all elements. By default it starts empty.

        Example:
            bound = m.set("bound", Job, over=Node)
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
        """Declare a variable that holds one element of a sort, or None.

        To set a variable `holder`, write `holder.next = j` or `holder.next = None`. If you declare it with `over`, it
        has an index, and you write `host[j] = n`.

        You can use the variable as an index, as in `size[holder]`. Doing that while it is None is an error, which
        gangproof reports as a violation of `NAME_is_well_defined`, where NAME is the action or the property. So test
        for None first, as in `require(holder is not None, size[holder] < 3)`.

        Args:
            name: The name that answers show.
            sort: The sort of its values.
            over: A class such as ``Job``, to have one value for each of its elements.
            init: The position of the initial element, where 0 is the first and -1 the last. By default it starts as
                None.

        Example:
            host = m.element("host", Node, over=Job)
        """
        return declare_element(self._machine, name, sort, over, init=init)

    def mapping[T, S: Sort](
        self, name: str, index: type[T], sort: type[S], values: Sequence[int | str]
    ) -> FixedMapping[T, S]:
        """Assign to each element of one sort a fixed element of another, such as the queue of each job.

        For example, if `home` gives each job its node, then `home[j] == n` tests whether job `j` belongs to node `n`.
        You can also use `home[j]` as an index, as in `load[home[j]] += 1`.

        Args:
            name: The name that answers show.
            index: The sort whose elements get a value.
            sort: The sort of the values.
            values: For each element of ``index``, the name of its value, or its position counted from 0.

        Example:
            home = m.mapping("home", Job, Node, [0, 1])
        """
        return FixedMapping(self._machine, name, index, sort, values)

    def named_element[S: Sort](self, name: str, sort: type[S], which: int | str | None = None) -> NamedElement[S]:
        """Give a name to one fixed element of a sort, such as the root of a tree of queues.

        For example, if `head` names one of the nodes, you can compare a node with it, as in `n == head`, or use it as
        an index, as in `pods[j, head]`. `check --symmetry`, which treats equal nodes as interchangeable, keeps the
        named node apart from the others.

        Args:
            name: The name that answers show.
            sort: The sort.
            which: The element's own name, or its position counted from 0. The default is ``name``.

        Example:
            head = m.named_element("head", Node, 0)
        """
        return declare_named_element(self._machine, name, sort, which)

    @overload
    def queue[S: Sort](self, name: str, of: type[S], over: None = None) -> ElementQueue[S]: ...
    @overload
    def queue[S: Sort, T](self, name: str, of: type[S], over: type[T]) -> QueueFamily[T, S]: ...
    def queue(self, name: str, of: Any, over: Any = None) -> Any:
        """Declare a variable that holds distinct elements in the order of their arrival. It starts empty.

        In an action or a property, read it like a Python list: ``j in pending``, ``len(pending)``,
        ``for j in pending``.

        Args:
            name: The name that answers show.
            of: The sort of its members.
            over: A class such as ``Job``, to have one queue for each of its elements.

        Example:
            backlog = m.queue("backlog", Job, over=Node)
        """
        return declare_queue(self._machine, name, of, over)

    def record(self, name: str, index: Any, fields: RecordType, init: Mapping[str, Any]) -> Record:
        """Declare a group of variables that a run shows as one value. Index a field as in ``driver.retries[j]``.

        Args:
            name: The name that answers show.
            index: A sort or a tuple of sorts, to have one record for each element. Give None for a single record.
            fields: The fields, from ``record(...)``.
            init: The initial value of each field, by its name. Leave out the fields that hold an element, which start
                as None.

        Example:
            driver = m.record("driver", Job, record(retries=range(3), node=Node), init={"retries": 0})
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
        """Declare a channel, which holds messages from the step that sends them until the step that receives them.

        Args:
            name: The name that answers show.
            message: The fields of a message, from ``record(...)``.
            capacity: The greatest number of messages that the channel holds.
            order: ``Order.FIFO`` if messages arrive in the order of sending, and ``Order.ANY`` if they can overtake
                each other.
            over: A class such as ``Job``, to have one channel for each of its elements.
            blocking: Whether an action that sends waits while the channel is full. By default, sending into a full
                channel violates ``values_in_range``.
            duplicates: Whether a received message may stay in the channel, and be received again.
            lossy: Whether messages can get lost. This adds the action ``lose_NAME``.

        Example:
            inbox = m.channel("inbox", record(job=Job), capacity=2, order=Order.ANY, over=Node, lossy=True)
        """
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
        """Declare a timer, which is off, counts down, or has expired. Each timer needs a clock from ``m.clock``.

        Args:
            name: The name that answers show.
            index: A class such as ``Job``, to have one timer for each of its elements.
            most: The greatest number of time units with which the timer can start.
            urgent: Whether an expired timer stops its clock until an action turns it off or restarts it, so that the
                timeout is handled on time. With ``urgent=False``, the timeout may be handled any time later.

        Example:
            lease = m.timer("lease", Job, most=3)
            m.clock(lease)
        """
        return Timer(self._machine, name, index, most, urgent)

    def clock(
        self, *timers: Timer[Any], name: str = "tick", unless: Operand | Callable[[], Operand] | None = None
    ) -> Callable[[], None]:
        """Declare and return an action that lets one unit of time pass. It can happen while any of its timers runs.

        Args:
            timers: The timers that count down.
            name: The name of the action.
            unless: A function that returns a condition, or the condition itself. No time passes while it is true. Use
                it to say that a step is quick.

        Example:
            lease = m.timer("lease", Job, most=3)
            tick = m.clock(lease, unless=lambda: m.enabled(start))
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
