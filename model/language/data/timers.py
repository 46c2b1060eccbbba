"""Timers that count down, and the clock that moves them: discrete time, without a number that grows.

    timeout = m.timer("timeout", App, most=3)       # timeout.start(a), timeout.stop(a), timeout.running(a)
    tick = m.clock(timeout)                         # declares the action tick: one unit of time passes

    @m.action
    def on_timeout(a: App) -> None:
        timeout.expire(a)                           # happens only where the timer of a has expired; it is off then

A timer is off, or has some units left, or has expired. An urgent timer that has expired stops the clock until it is
handled or stopped: what is due happens in time. A lazy one (``urgent=False``) does not: what is due happens at some
time. The clock stands still where no timer runs, so that waiting for nothing is a deadlock and not a step.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from model.language.data.base import (
    CellValues,
    Derived,
    Indices,
    Shown,
    View,
    at_top,
    before,
    either,
    elements_of,
    fresh,
    in_action,
    negation,
    quantified,
    read,
    sorts_of,
    variable_over,
    write,
)
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Const, Expr, Op, Operand, ite
from model.language.terms.open_values import Open, OpenRange, is_open, unrecorded
from model.language.terms.operators import boolean, compare, integer
from model.language.terms.sizes import within
from model.language.terms.tracing import Guard
from model.language.terms.types import BOOL, LARGEST

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


OFF = -1
EXPIRED = 0


class Timer[I](Derived):
    """A timer, or one for each element. Its variable holds the units left, 0 for expired, -1 for off."""

    _hint = ". Ask its running(), expired() or left()"

    def __init__(self, machine: Machine, name: str, index: object, most: Any, urgent: object) -> None:
        super().__init__(machine, name)
        largest = most if is_open(most) else LARGEST  # a proof has unbounded integers
        if type(most) not in (int, Open) or not within((most,), 1, largest):
            raise SpecError(f"the option most of {name} must be a number of units, at least 1, not {most!r}", where())
        if not isinstance(urgent, bool):
            raise SpecError(f"the option urgent of {name} must be True or False, not {urgent!r}", where())
        self.sorts = sorts_of(machine, name, index, 2)
        self.most = most
        self.urgent = urgent
        domain: Any = range(OFF, unrecorded(most) + 1)
        if is_open(most):
            domain = OpenRange(most._name, domain, most._record, (OFF, most))
        self.variable = variable_over(machine, name, self.sorts, domain, OFF)
        machine.views.append(View((self.variable,), self.show, is_timer=True))
        machine.timers_without_clock[name] = self.at

    def _indices(self, elements: tuple[I, ...], use: str) -> Indices:
        return elements_of(f"{self.name}.{use}()", self.sorts, elements)

    # ---- conditions

    def running(self, *elements: I) -> Expr:
        """Return whether the timer has started and has time left.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            require(timeout.running(j))
        """
        return compare(">", read(self.variable, self._indices(elements, "running")), EXPIRED)

    def expired(self, *elements: I) -> Expr:
        """Return whether the timer has expired and has not been turned off yet.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            require(not timeout.expired(j))
        """
        return compare("==", read(self.variable, self._indices(elements, "expired")), EXPIRED)

    def off(self, *elements: I) -> Expr:
        """Return whether the timer is neither running nor expired.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            require(timeout.off(j))
        """
        return compare("==", read(self.variable, self._indices(elements, "off")), OFF)

    def left(self, *elements: I) -> Expr:
        """Return the units of time that are left, or 0 if the timer is not running.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            require(timeout.left(j) >= 2)
        """
        value = read(self.variable, self._indices(elements, "left"))
        return ite(compare(">", value, EXPIRED), value, 0)

    # ---- in an action

    def start(self, *elements: I, units: Operand | None = None) -> None:
        """Start or restart a timer.

        If each job has a timer named `timeout`, then `timeout.start(j, units=2)` sets the timer of job `j` to expire
        after two ticks of the clock. Without `units`, the timer runs for the longest time that you declared for it with
        `most=`. With `units=0`, it expires at once.

        Args:
            elements: The job or node whose timer starts. A single timer takes none.
            units: The time until the timer expires. A value outside 0 to `most` is a violation.

        Example:
            timeout.start(j, units=2)
        """
        indices = self._indices(elements, "start")
        given: Any = self.most if units is None else units
        value = integer(given, f"{self.name}.start()")
        if isinstance(value, Const) or is_open(given):
            number = value.raw if isinstance(value, Const) else given
            if not within((number,), EXPIRED, self.most):
                raise SpecError(f"the units of {self.name} must be within 0..{self.most}, not {number}", where())
        else:  # -1 would be a timer that is off
            value = ite(compare("<", value, EXPIRED), OFF - 1, value)
        self.variable._write(indices, value)

    def stop(self, *elements: I) -> None:
        """Turn the timer off.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            timeout.stop(j)
        """
        self.variable._write(self._indices(elements, "stop"), OFF)

    def expire(self, *elements: I) -> None:
        """Let the action happen only if the timer has expired, and turn the timer off.

        Args:
            elements: The elements that select the timer, if it has an index.

        Example:
            timeout.expire(j)
        """
        current = at_top(f"{self.name}.expire()")
        current.guards.append(Guard(self.expired(*elements), where()))
        self.stop(*elements)

    # ---- showing

    def show(self, values: CellValues) -> Shown:
        """``off``, ``2 left``, ``expired``."""
        names = [self.machine.sorts[s].names for s in self.sorts]
        shown = {}
        for index in itertools.product(*(range(len(n)) for n in names)):
            label = ", ".join(n[i] for n, i in zip(names, index, strict=True))
            value = values[self.name, index]
            words = {OFF: "off", EXPIRED: "expired"}
            shown[f"{self.name}[{label}]" if label else self.name] = words.get(value, f"{value} left")
        return shown


class NotOverdue(Op):
    """An urgent timer has not expired, so it lets its clock go on."""

    __slots__ = ()


def declare_clock(
    machine: Machine, timers: tuple[Any, ...], name: str, unless: Operand | Callable[[], Operand] | None
) -> Any:
    """Implements `Machine.clock`."""
    if not timers:
        raise SpecError(f"clock {name} needs the timers that it advances, as in m.clock(timeout)", where())
    for timer in timers:
        if not isinstance(timer, Timer) or timer.machine is not machine:
            raise SpecError(
                f"clock {name} takes timers that m.timer has declared on this machine, but got {timer!r}", where()
            )
        if timer.name not in machine.timers_without_clock:
            raise SpecError(f"timer {timer.name} already has a clock. Leave it out of clock {name}", where())
        del machine.timers_without_clock[timer.name]

    def tick() -> None:
        current = in_action(name)
        running, urgent = [], []
        for timer in timers:
            symbols = fresh(timer.sorts)
            running.append(quantified("any", symbols, timer.running(*symbols)))
            if timer.urgent:
                symbols = fresh(timer.sorts)
                urgent.append(quantified("all", symbols, NotOverdue("~", BOOL, timer.expired(*symbols))))
        conditions = [either(running), *urgent]
        if unless is not None:
            is_stopped = unless() if callable(unless) else unless
            conditions.append(negation(boolean(is_stopped, f"clock {name}'s unless")))
        current.guards.extend(Guard(c, where()) for c in conditions)
        for timer in timers:
            symbols = fresh(timer.sorts)
            condition = compare(">", before(timer.variable, symbols), EXPIRED)
            write(current, timer.variable, symbols, Const(-1), adds=True, binders=symbols, condition=condition)

    doc = f"A unit of time passes: {', '.join(t.name for t in timers)} count down."
    return machine.environment_action(name, doc, tick)
