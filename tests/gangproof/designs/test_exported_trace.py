"""Readers get the run of a main property first, and programs get the shortest run."""

import pytest

from gangproof.cli import run

SPEC = """
from model.language import Machine, ite

def counter() -> Machine:
    m = Machine("counter")
    x = m.scalar("x", range(9), init=0)

    @m.action
    def up():
        x.next = ite(x < 7, x + 1, 0)

    @m.always
    def below_one():
        return x < 1

    @m.always
    def below_five():
        return x < 5

    return m.main(below_five)
"""


@pytest.mark.parametrize(("form", "name"), [("table", "below_five"), ("json", "below_one"), ("itf", "below_one")])
def test_the_default_trace_of_each_format(tmp_path, capsys, form, name):
    (tmp_path / "counter.py").write_text(SPEC)
    command = ["check", str(tmp_path / "counter.py"), "--trace-format", form]
    assert run(command) == 1
    default = capsys.readouterr().out
    run([*command, "--property", name])
    assert default == capsys.readouterr().out
