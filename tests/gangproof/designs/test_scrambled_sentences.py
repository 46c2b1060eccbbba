"""No answer about a spec depends on the wording of our own sentences."""

import pytest

from tests.helpers.scrambling import run_commands

SPECS = '''
from model.language import Machine, implies, require, when


def counter(limit: int = 2, start: int = 0):
    """With limit=1, the when block is never entered, and the goal is not reached."""
    m = Machine("counter")
    count = m.scalar("count", range(4), init=start)
    is_done = m.scalar("is_done", bool, init=False)

    @m.action
    def add():
        require(count < limit)
        with when(count == 1):
            is_done.next = True
        count.next += 1

    @m.terminal
    def full():
        return count >= limit

    @m.sometimes
    def finishes():
        return is_done

    @m.always
    def ends_late():
        return implies(is_done, count >= 2)

    @m.always
    def says_nothing():
        return count + 1 > count

    return m


def mistaken(limit: int = 2):
    m = Machine("counter")
    count = m.scalar("count", range(4), init=0)

    @m.action
    def add():
        require(count < limit)
        count.next += 1

    @m.action
    def reset():
        count.next = 0

    def forgotten():
        require(count > 0)
        count.next -= 1

    @m.always
    def is_small():
        return count <= limit

    return m
'''
KEPT = [
    "model.language.python.redirection",
    "model.language.printing",
    "model.prove.any_size.certificate.notation",
    "model.language.translation.operators:is not",
    "model.language.translation.operators:not in",
    "model.language.translation.syntax:is not",
    "model.language.translation.syntax:not in",
]
"""These constants look like sentences, but are Python or the text of a digest."""

OWN = [
    "check counters.py:counter limit=1",
    "check counters.py:counter limit=1..2",
    "check counters.py:counter limit=1..4",
    "check counters.py:mistaken",
    "prove counters.py:counter",
    "diff counters.py:mistaken counters.py:counter",
    "mutants counters.py:counter --generated --workers 1",
    "check gang --max-states 5",
    "explain gang --state false",
]
BUNDLED = [
    "check reservation",
    "check yunikorn",
    "check volcano",
    "check kubernetes",
    "check ray",
    "check kueue",
    "check predicate_cache",
    "check composite",
    "check coscheduling",
    "check autoscaled_gang",
    "check gang size=1..3 quota=1..3",
    "check reservation --scopes",
    "check gang --draws 10",
    "prove gang",
    "prove gang --any --certificate gang.smt2",
    "verify-certificate gang.smt2",
    "diff gang gang",
    "mutants gang",
    "sweep gang apps=1..2 --workers 1",
]


@pytest.mark.slow
@pytest.mark.parametrize("commands", [OWN, BUNDLED], ids=["own", "bundled"])
def test_scrambled_sentences_change_no_answer(commands, tmp_path):
    (tmp_path / "counters.py").write_text(SPECS)
    commands = [f"{command} --json" for command in commands]
    plain = run_commands(commands, is_scrambled=False, cwd=tmp_path)
    assert all(output.status in (0, 1, 3, 4) for output in plain)
    assert run_commands(commands, is_scrambled=True, kept=KEPT, cwd=tmp_path) == plain
