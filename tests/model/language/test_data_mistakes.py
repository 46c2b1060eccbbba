"""Sets, elements and records used wrongly: the message and the line."""

import pytest

from model.language import Expr, all_, choose, count_, record, require, when
from tests.helpers.model.data_mistakes import rich
from tests.helpers.model.mistakes import App, Build, Ghost, Mistakes, Node, State, check_mistake

mistakes = Mistakes()


# ---- sets


@mistakes("waiting.add() takes an element of App, but got n, which is an element of Node")
def element_of_another_sort() -> None:
    s = rich()

    @s.m.action
    def act(n: Node) -> None:
        s.waiting.add(n)  # ERR


@mistakes("pairs.contains() takes App, Node as its elements, but got 1 values")
def half_a_pair() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return all_(s.pairs.contains(a) for a in App)  # ERR


@mistakes("'|' takes a set of App, but got pairs")
def union_of_different_sets() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return (s.waiting | s.pairs).is_empty()  # ERR


@mistakes("'==' takes a set of App, but got a")
def set_against_an_element() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return all_(s.waiting == a for a in App)  # ERR


@mistakes("Use <=, >=, == or !=")
def proper_subset() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return s.waiting < s.members  # ERR


@mistakes("Write members[...].assign(...)")
def family_in_place_of_a_set() -> None:
    s = rich()

    @s.m.action
    def act(a: App, n: Node) -> None:
        s.members[n] = a  # ERR


@mistakes("does not change the variable waiting of the machine")
def set_that_is_only_a_name() -> None:
    s = rich()
    waiting = s.waiting  # noqa: F841

    @s.m.action
    def act(a: App) -> None:
        waiting = s.members  # ERR  # noqa: F841
        s.waiting.add(a)


@mistakes("writing waiting is allowed only in an action")
def set_changed_in_a_property() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return all_(s.waiting.add(a) for a in App)  # ERR


@mistakes("waiting.clear() is allowed only in an action, not in a property")
def set_cleared_in_a_property() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        s.waiting.clear()  # ERR
        return s.waiting.is_empty()


@mistakes("late uses Ghost, which has no size yet")
def set_of_an_unknown_sort() -> None:
    rich().m.set("late", Ghost)  # ERR


@mistakes("the index of late must be a sort, which is a subclass of Sort, not <enum 'State'>")
def set_of_an_enum() -> None:
    rich().m.set("late", State)  # ERR


@mistakes("two variables or constants are named waiting")
def set_of_a_name_that_is_taken() -> None:
    rich().m.set("waiting", App)  # ERR


# ---- elements


@mistakes("holder takes an element of App, but got n, which is an element of Node")
def holder_of_another_sort() -> None:
    s = rich()

    @s.m.action
    def act(n: Node) -> None:
        s.holder.next = n  # ERR


@mistakes("holder == takes an element of App, but got 1")
def holder_against_a_number() -> None:
    s = rich()

    @s.m.always
    def claim() -> Expr:
        return s.holder == 1  # ERR


@mistakes("place[a] takes an element of Node, but got holder")
def place_of_another_element() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.place[a] = s.holder  # ERR


@mistakes("place[...] takes an element of App, but got n, which is an element of Node")
def place_by_another_sort() -> None:
    s = rich()

    @s.m.action
    def act(n: Node) -> None:
        s.place[n] = n  # ERR


@mistakes("does not change the variable holder of the machine")
def holder_that_is_only_a_name() -> None:
    s = rich()
    holder = s.holder  # noqa: F841

    @s.m.action
    def act(a: App) -> None:
        holder = a  # ERR  # noqa: F841
        s.waiting.add(a)


@mistakes("holder.next is only for writing")
def next_of_an_element() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.holder.next = a
        require(s.holder.next == a)  # ERR


# ---- records


@mistakes("pod has no field status. Its fields are state, tries, node")
def unknown_field() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.pod.status[a] = State.DONE  # ERR


@mistakes("pod.state cannot be set. Write one of its fields")
def field_without_an_index() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.pod.state = State.DONE  # ERR


@mistakes("pod_state holds a State, but this line assigns 1, which is an integer")
def field_of_another_type() -> None:
    s = rich()

    @s.m.action
    def act(a: App) -> None:
        s.pod.assign(a, state=1)  # ERR


@mistakes("the init of late has no value for tries")
def field_without_a_start() -> None:
    rich().m.record("late", App, record(state=State, tries=range(3)), init={"state": State.NEW})  # ERR


@mistakes("the init of late has a value for node, which starts as none. Give values only for state")
def start_of_an_element() -> None:
    rich().m.record("late", App, record(state=State, node=Node), init={"state": State.NEW, "node": 0})  # ERR


@mistakes("the fields of late must come from record(...), not {'state': <enum 'State'>}")
def record_from_a_dict() -> None:
    rich().m.record("late", App, {"state": State}, init={"state": State.NEW})  # ERR


@mistakes("the values of tries must be given as bool, an enum class or range(...), not int")
def field_that_is_any_integer() -> None:
    record(tries=int)  # ERR


@mistakes("a field cannot be named next")
def field_of_a_taken_name() -> None:
    record(next=bool)  # ERR


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_mistake(build: Build, words: tuple[str, ...]) -> None:
    check_mistake(build, words)


def test_names_of_constructs_in_a_body_are_fine() -> None:
    s = rich()

    @s.m.action
    def act(a: App, n: Node) -> None:
        message, mine = s.line.receive(app=a), s.members[n]
        size = choose(range(3))
        require(message.size == size, count_(mine.contains(b) for b in App) < 2, s.place[a] != n)
        for b in App:
            with when(s.pairs.contains((b, n))):
                mine.add(b)
        s.line.send(color=message.color, app=a, size=size)
        s.timer.start(a)

    assert [str(g.condition) for g in s.m.actions[1].guards][:2] == ["(line_length > 0)", "line_1_app[a]"]
    assert s.m.actions[1].guards[0].at.line == s.m.actions[1].at.line + 1
