"""A diagnostic is text for users, and values for our code."""

import copy
import enum
import pickle

import pytest

from gangproof.runtime.diagnostic import Diagnostic, first_doubt, with_code
from model.language import Location


class Code(enum.StrEnum):
    UNUSED = enum.auto()
    DISK_FULL = enum.auto()


UNUSED = Diagnostic(Code.UNUSED, "x is never used", place=Location("mine.py", 12), name="x")
DISK_FULL = Diagnostic.note(Code.DISK_FULL, "no space left")


def test_the_text_begins_with_the_place():
    assert UNUSED == "mine.py:12: x is never used"
    assert DISK_FULL == "no space left"


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda value: pickle.loads(pickle.dumps(value))])
@pytest.mark.parametrize("diagnostic", [UNUSED, DISK_FULL])
def test_a_copy_keeps_every_field(diagnostic, duplicate):
    copied = duplicate(diagnostic)
    assert (copied, vars(copied)) == (diagnostic, vars(diagnostic))


def test_rewording_changes_only_the_message():
    reworded = UNUSED.reworded("nothing reads x")
    assert reworded.to_json() == UNUSED.to_json() | {"message": "nothing reads x"}
    assert reworded.details == {"name": "x"}


def test_a_note_is_no_doubt():
    assert first_doubt([DISK_FULL, UNUSED]) is UNUSED
    assert first_doubt([DISK_FULL, UNUSED.as_note()]) is None


def test_diagnostics_are_selected_by_code():
    assert with_code([DISK_FULL, UNUSED], Code.UNUSED) == [UNUSED]
