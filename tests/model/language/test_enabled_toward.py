"""`any_enabled(toward=...)` counts the actions that may lead to a step or a write, and follows a variation."""

import pytest

from model.explore import explore
from model.language import Machine, Sort, SpecError, Variation, any_, require
from model.language.storage.digest import digest
from model.language.storage.serializing import from_nodes, to_nodes
from model.results.verdict import Outcome


def door():
    m = Machine("door")
    has_key = m.scalar("has_key", bool, init=False)
    is_unlocked = m.scalar("is_unlocked", bool, init=False)
    is_open = m.scalar("is_open", bool, init=False)

    @m.action
    def push():
        require(is_unlocked, ~is_open)
        is_open.next = True

    @m.action
    def fetch_key():
        has_key.next = True

    @m.action
    def unlock():
        require(has_key)
        is_unlocked.next = True

    @m.always
    def can_open():
        return is_open | m.any_enabled(but=[push], toward=[push, is_open])

    return m


def can_open(machine):
    return explore(machine)["can_open"].outcome is Outcome.HOLDS


def test_a_chain_of_steps_counts_only_while_it_is_whole():
    assert can_open(door())
    assert not can_open(Variation(door()).remove("unlock"))
    assert not can_open(Variation(door()).remove("push"))


def test_every_false_guard_needs_a_writer():
    new = Variation(door())
    is_jammed = new.scalar("is_jammed", bool, init=True)
    new.add_guard("push", lambda: ~is_jammed)
    assert not can_open(new)

    @new.extend("unlock")
    def oil():
        is_jammed.next = False

    assert can_open(new)


def test_another_action_may_write_the_result():
    new = Variation(door()).remove("push")

    @new.action
    def kick():
        new.state.is_open.next = True

    assert can_open(new)


def test_a_stored_machine_is_the_same():
    machine = door()
    assert digest(from_nodes(to_nodes(machine), machine)) == digest(machine)


def test_a_goal_must_be_an_action_or_a_variable():
    with pytest.raises(SpecError, match="toward"):
        door().any_enabled(toward=["push"])


def test_arguments_need_an_action_to_belong_to():
    class Key(Sort):
        pass

    m = door()
    m.sort(Key, 2)
    with pytest.raises(SpecError, match="toward"):

        @m.always
        def can_go_on():
            return any_(m.any_enabled(arguments=[key]) for key in Key)
