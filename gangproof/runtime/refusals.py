"""Tells a ValueError with which a user's code refuses its parameters from one that Python raises by itself.

A spec or a driver may refuse a set of values with ``raise ValueError``, and that set is then left out. But
``first, second = nodes`` and ``max([])`` raise the same error. They are crashes, and must not shrink a test unnoticed.
"""

import dis


def is_deliberate(error: BaseException) -> bool:
    """Return whether ``error`` is a ValueError from a ``raise`` statement, or from a validator."""
    if type(error) is not ValueError:
        return isinstance(error, ValueError)  # a validator may be compiled code, but has its own subclass
    place = error.__traceback__
    while place is not None and place.tb_next is not None:
        place = place.tb_next
    return place is None or dis.opname[place.tb_frame.f_code.co_code[place.tb_lasti]] == "RAISE_VARARGS"
