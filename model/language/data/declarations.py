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
        """Declare a set of jobs or nodes.

        To keep track of a group of jobs, such as those that are waiting, declare `waiting = m.set("waiting", Job)`. You
        can then use it like a Python set, as in `j in waiting`, `len(waiting)` and `for j in waiting`. If you add
        `over=Node`, each node gets its own set of jobs, and `waiting[n]` is the set of node `n`.

        Args:
            name: The set's name in the output.
            of: The type of the members, such as `Job`, or two types for a set of pairs.
            over: A type such as `Node`, to have one set for each node.
            full: Whether the set starts with all possible members. By default it starts empty.

        Example:
            waiting = m.set("waiting", Job)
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
        """Declare a variable that holds a job, a node or None.

        To remember one job, such as the job that holds a lock, declare `holder = m.element("holder", Job)`. The
        variable starts as None. An action sets it with `holder.next = j`, and clears it with `holder.next = None`.

        To remember a node for each job, such as the node on which the job runs, declare
        `host = m.element("host", Node, over=Job)`. An action then places job `j` on node `n` with `host[j] = n`.

        If the variable `holder` holds a job, you can look up that job's size as `size[holder]`. That lookup is an error
        while `holder` is None, and gangproof reports the steps that lead to the error. So test for None first, as in
        `require(holder is not None, size[holder] < 3)`.

        Args:
            name: The variable's name in the output.
            sort: The type of what the variable holds, such as `Node`.
            over: A type such as `Job`, to have one value for each job.
            init: The position of the job or node that it holds at first: 0 for the first, -1 for the last. By default,
                it holds None.

        Example:
            holder = m.element("holder", Job)
            host = m.element("host", Node, over=Job)
        """
        return declare_element(self._machine, name, sort, over, init=init)

    def mapping[T, S: Sort](
        self, name: str, index: type[T], sort: type[S], values: Sequence[int | str]
    ) -> FixedMapping[T, S]:
        """Give each job a fixed node or queue.

        Use `m.mapping` for a relation that never changes, such as the node to which each job is pinned. For example,
        `home = m.mapping("home", Job, Node, [0, 1])` pins the first job to the first node, and the second job to the
        second. `home[j]` is then the node of job `j`, so you can write `home[j] == n` or `load[home[j]] += 1`.

        Args:
            name: The mapping's name in the output.
            index: The type of the keys, such as `Job`.
            sort: The type of the values, such as `Node`.
            values: The node of each job, as a name such as `"node1"` or a position counted from 0.

        Example:
            home = m.mapping("home", Job, Node, [0, 1])
        """
        return FixedMapping(self._machine, name, index, sort, values)

    def named_element[S: Sort](self, name: str, sort: type[S], which: int | str | None = None) -> NamedElement[S]:
        """Refer to one particular job or node.

        Some designs treat one node specially, such as the head node of a Ray cluster. To refer to that node, give it a
        name: `head = m.named_element("head", Node, 0)` names the first node. You can then use `head` like any other
        node, as in `n == head` or `pods[j, head]`.

        Args:
            name: The name to show in the output.
            sort: A type such as `Node`.
            which: Which node is meant: a position counted from 0, or a name such as `"node1"`. By default, the node
                that is called `name`.

        Example:
            head = m.named_element("head", Node, 0)
        """
        return declare_named_element(self._machine, name, sort, which)

    @overload
    def queue[S: Sort](self, name: str, of: type[S], over: None = None) -> ElementQueue[S]: ...
    @overload
    def queue[S: Sort, T](self, name: str, of: type[S], over: type[T]) -> QueueFamily[T, S]: ...
    def queue(self, name: str, of: Any, over: Any = None) -> Any:
        """Declare a first-in, first-out queue.

        To keep jobs in the order of their arrival, declare `pending = m.queue("pending", Job)`. The queue starts empty,
        and holds each job at most once. You can read it like a Python list, as in `j in pending`, `len(pending)` and
        `for j in pending`. If one action changes the queue several times, the changes apply in the order of your code.

        Args:
            name: The queue's name in the output.
            of: The type of the members, such as `Job`.
            over: A type such as `Node`, to have one queue for each node.

        Example:
            pending = m.queue("pending", Job)
            backlog = m.queue("backlog", Job, over=Node)
        """
        return declare_queue(self._machine, name, of, over)

    def record(self, name: str, index: Any, fields: RecordType, init: Mapping[str, Any]) -> Record:
        """Group related variables into a record.

        If several variables describe one thing, such as whether a job's pod is bound and to which node, group them into
        a record. gangproof's output then shows them together, as one value. Each field works like a variable of its
        own, so if the record `pod` has a field `node`, you read the node of job `j` as `pod.node[j]`.

        Args:
            name: The record's name in the output.
            index: What has a record: a type such as `Job`, or a tuple of types. Give None for a single record.
            fields: The fields, from `record(...)`.
            init: The initial value of each field, by name. Leave out fields that hold a job or a node, which start as
                None.

        Example:
            pod = m.record("pod", Job, record(is_bound=bool, node=Node), init={"is_bound": False})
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
        """Declare a channel for messages between components.

        Many faults arise because a message, such as a scheduler's request to a node, arrives late. To model that delay,
        let one action send the message into a channel, and another action receive it. gangproof then tries every order
        in which other events can come between the two.

        By default, a channel delivers each message once, in the order of sending. To test a design against a worse
        network, pass `order=Order.ANY` to let messages overtake each other, `lossy=True` to let them get lost, or
        `duplicates=True` to let them arrive more than once.

        If a channel has `duplicates=True`, receiving a message may leave a copy behind. gangproof's output marks a
        received message with `Delivery.KEPT` if a copy stayed in the channel and can arrive again, and with
        `Delivery.TAKEN` if not.

        A channel holds at most `capacity` messages. If an action sends a message into a full channel, gangproof reports
        a violation, so that you notice that the capacity is too small. If the real sender would wait until there is
        room, declare the channel with `blocking=True`.

        Args:
            name: The channel's name in the output.
            message: The fields of a message, from `record(...)`.
            capacity: The most messages that the channel can hold.
            order: `Order.FIFO` or `Order.ANY`.
            over: A type such as `Node`, to have one channel for each node.
            blocking: Whether a sender waits while the channel is full.
            duplicates: Whether a message can be received more than once.
            lossy: Whether messages can get lost. This adds the action `lose_NAME`.

        Example:
            line = m.channel("line", record(job=Job, pods=range(3)), capacity=2)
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
        """Declare a timer for a timeout.

        To model a timeout, such as the time that a gang may wait for its pods, declare a timer. One action starts the
        timer, a clock that you declare with `m.clock` counts it down, and another action handles the timeout when the
        timer has expired.

        By default, gangproof assumes that the system reacts to a timeout at once: when a timer has expired, no more
        time passes until an action stops or restarts that timer. If the real system may react late, for example because
        it polls only now and then, declare the timer with `urgent=False`.

        Args:
            name: The timer's name in the output.
            index: A type such as `Job`, to have one timer for each job.
            most: The longest time for which the timer can be set, in ticks of its clock.
            urgent: Whether an expired timer must be handled before its clock ticks again.

        Example:
            timeout = m.timer("timeout", Job, most=3)
            m.clock(timeout)
        """
        return Timer(self._machine, name, index, most, urgent)

    def clock(
        self, *timers: Timer[Any], name: str = "tick", unless: Operand | Callable[[], Operand] | None = None
    ) -> Callable[[], None]:
        """Let time pass for timers.

        A spec has no real time, so each timer needs a clock that counts it down. For a timer `lease`, `m.clock(lease)`
        declares and returns an action named `tick`, which takes one unit of time off that timer. The clock ticks only
        while one of its timers is running.

        By default, any amount of time may pass before an action happens, so a timeout can expire even though a job
        could have started. If the real scheduler is much faster than the timeout, pass
        `unless=lambda: m.enabled(start)`. The clock then stands still whenever the action `start` can happen.

        Args:
            timers: The timers that this clock counts down.
            name: The name of the clock's action.
            unless: A condition, or a function that returns one. No time passes while it is true.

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
