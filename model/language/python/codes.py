"""The codes of the warnings and notes of a machine. They appear in the JSON, so a value never changes."""

import enum


class MachineCode(enum.StrEnum):
    """What is wrong with the Python that has declared a machine."""

    LIKELY_MISTAKE = enum.auto()
    """A line probably does not mean what it seems to say."""
    OUT_OF_DATE = enum.auto()
    """The machine differs from the cells of its notebook."""
    MISSING_CHANGE = enum.auto()
    """A cell has changed an earlier machine, and has not run since."""
    UNUSED_REPLACEMENT = enum.auto()
    """The replacement of a helper changes no action or property."""
