"""A parameter that is given and never read is an error."""

import pytest

from gangproof.cli import run
from specs._support.loading import load_spec

SPECS = """
import functools
import gangproof

def forgets(quota=3, **sizes):
    return gangproof.vary("gang", **sizes)

def scoped(quota=3):
    new = gangproof.vary("gang")
    new.scope("tight", "A small quota.", quota=2)
    return new

def passes(quota=3, **sizes):
    return gangproof.vary("gang", quota=quota, **sizes)

def nested(quota=3):
    return (lambda: gangproof.vary("gang", quota=quota))()

def by_locals(quota=3):
    return gangproof.vary("gang", **locals())

@functools.wraps(forgets)
def decorated(**sizes):
    return passes(**sizes)
"""


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "mine.py"
    path.write_text(SPECS)
    return path


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize(
    "words",
    [
        "check {}:forgets quota=5",
        "check {}:forgets quota=3",
        "check {}:forgets quota=2..3",
        "check {}:scoped --scopes",
        "check {}:forgets --draws 5",
        "diff gang {}:forgets quota=2..3",
        "show {}:forgets quota=5",
        "prove {}:forgets --any",
        "diff gang {}:scoped",
        "diff gang {}:forgets quota=2",
        "sweep {}:forgets quota=3..4 --workers 1",
    ],
)
def test_no_command_answers_for_a_value_that_has_no_effect(file, capsys, words):
    assert run(words.format(file).split()) == 2
    assert "never reads its parameter quota" in " ".join("".join(capsys.readouterr()).split())


@pytest.mark.parametrize(
    "call", ["forgets", "passes quota=5", "nested quota=5", "by_locals quota=5", "decorated quota=5"]
)
def test_a_parameter_that_is_read_or_not_given_is_accepted(file, capsys, call):
    name, *assignments = call.split()
    load_spec(f"{file}:{name}", assignments)
    assert capsys.readouterr().err == ""
