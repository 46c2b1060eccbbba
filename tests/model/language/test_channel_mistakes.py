"""Channels and timers used wrongly: the message and the line."""

import pytest

from model.language import Expr, Machine, Order, all_, record, require, when
from tests.helpers.model.data_mistakes import rich
from tests.helpers.model.mistakes import App, Build, Color, Mistakes, Node, State, check_mistake

mistakes = Mistakes()


@mistakes("two variables or constants are named line")
def a_variable_named_as_a_channel() -> None:
    rich().m.scalar("line", range(2), init=0)  # ERR


@mistakes("two variables or constants are named clock")
def a_channel_named_as_a_variable() -> None:
    m = Machine("m")
    m.sort(App, 2)
    m.scalar("clock", range(2), init=0)
    m.channel("clock", record(app=App), 2)  # ERR


# ---- channels


@mistakes("line.send() needs a value for size")
def message_without_a_field() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.line.send(color=Color.RED, app=a)  # ERR


@mistakes("line.send() has no field colour. Its fields are color, app, size")
def message_with_an_unknown_field() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.line.send(colour=Color.RED, app=a, size=1)  # ERR


@mistakes("in line.send(), color takes a Color, but got State.NEW, which is a State")
def message_of_another_enum() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.line.send(color=State.NEW, app=a, size=1)  # ERR


@mistakes("in line.send(), size must lie within 0..2, but got 3")
def message_of_a_number_too_large() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.line.send(color=Color.RED, app=a, size=3)  # ERR


@mistakes("in bag.send(), app takes an element of App, but got n, which is an element of Node")
def message_of_another_sort() -> None:
    s = rich()

    @s.m.action
    def act(n: Node) -> None:
        s.bag.send(color=Color.RED, app=n)  # ERR


@mistakes("line.send() is allowed only in an action")
def message_sent_by_a_property() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        s.line.send(color=Color.RED, app=None, size=1)  # ERR
        return s.line.is_empty()


@mistakes("line.receive() cannot stand inside a for statement, a when block or a generator")
def message_received_under_a_condition() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        with when(s.waiting.contains(a)):
            s.line.receive(app=a)  # ERR


@mistakes("line.send() stands inside a for statement over App, so the order of the messages is undefined")
def queue_filled_in_a_loop() -> None:
    s = rich()

    @s.m.action
    def act() -> None:
        for a in App:
            s.line.send(color=Color.RED, app=a, size=1)  # ERR


@mistakes("a message of line has no field colour. Its fields are color, app, size")
def unknown_field_of_a_message() -> None:
    s = rich()

    @s.m.action
    def act() -> None:
        message = s.line.receive()
        require(message.colour == Color.RED)  # ERR


@mistakes("inbox[...] takes Node as its elements, but got 2 values")
def channel_by_two_elements() -> None:
    s = rich()

    @s.m.action
    def act(a: App, n: Node) -> None:
        s.inbox[n, n].send(app=a)  # ERR


@mistakes("Write line.length()")
def length_of_a_channel() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return len(s.line) < 2  # ERR


@mistakes("the capacity of late must be a number from 1 to 64, not 0")
def channel_without_room() -> None:
    rich().m.channel("late", record(app=App), 0)  # ERR


@mistakes("the order of late must be Order.FIFO or Order.ANY, not 'fifo'")
def channel_of_an_unknown_order() -> None:
    rich().m.channel("late", record(app=App), 2, "fifo")  # ERR


@mistakes(
    "the channel late has 2,000 distinct messages once size is counted, but order=Order.ANY allows at most 256",
    "at most 256",
)
def bag_of_too_many_contents() -> None:
    rich().m.channel("late", record(color=Color, size=range(1000)), 2, Order.ANY)  # ERR


@mistakes("two actions are named lose_late")
def lossy_channel_beside_an_action_of_its_name() -> None:
    s = rich()

    @s.m.action
    def lose_late(a: App) -> None:
        s.waiting.add(a)

    s.m.channel("late", record(app=App), 2, lossy=True)  # ERR


# ---- timers


@mistakes("timer late belongs to no clock, so it would never expire. Declare m.clock(late)")
def timer_without_a_clock() -> None:
    s = rich()
    s.m.timer("late", most=2)  # ERR
    s.m.finish()


@mistakes("timer timer already has a clock")
def timer_with_two_clocks() -> None:
    s = rich()
    s.m.clock(s.timer, name="tick2")  # ERR


@mistakes("clock tick needs the timers that it advances")
def clock_without_timers() -> None:
    Machine("m").clock()  # ERR


@mistakes("the units of timer must be within 0..3, not 4")
def timer_started_too_high() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.timer.start(a, units=4)  # ERR


@mistakes("timer.start() takes App as its elements, but got 0 values")
def timer_without_its_element() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.timer.start()  # ERR


@mistakes("timer.expire() cannot stand inside a for statement, a when block or a generator")
def timer_that_expires_for_all() -> None:
    s = rich()

    @s.m.action
    def act() -> None:
        for a in App:
            s.timer.expire(a)  # ERR


@mistakes("timer is not indexed. Ask its running(), expired() or left()")
def timer_as_a_variable() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return all_(s.timer[a] == 0 for a in App)  # ERR


@mistakes("the option most of late must be a number of units, at least 1, not 0")
def timer_of_no_time() -> None:
    rich().m.timer("late", App, most=0)  # ERR


@mistakes("clock second's unless takes a boolean, but got 1, which is an integer")
def clock_with_a_number() -> None:
    s = rich()
    late = s.m.timer("late", most=2)
    s.m.clock(late, name="second", unless=lambda: 1)  # ERR


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_mistake(build: Build, words: tuple[str, ...]) -> None:
    check_mistake(build, words)
