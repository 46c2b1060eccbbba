"""Tells a spec that rejects values from one that crashes on them. Only rejected values are outside a claim."""

import ast
import dis
import linecache
from collections.abc import Sequence
from types import TracebackType

from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import Owner, owner_of
from model.language import SpecError
from model.language.python.errors import Location, is_language, nodes_at
from model.language.terms.sizes import Record, Size, Use


def is_crash(error: BaseException) -> bool:
    """Whether ``error`` comes from neither a ``raise`` or ``assert`` of the spec, nor a check of its values."""
    error = original_error(error)
    if isinstance(error, SpecError):
        return error.__cause__ is not None and is_crash(error.__cause__)
    place = _innermost(error)
    if place is None or isinstance(error, UserError):
        return True
    code = place.tb_frame.f_code
    if dis.opname[code.co_code[place.tb_lasti]] != "RAISE_VARARGS":
        return True
    if is_language(code):
        return not isinstance(error, ValueError | ZeroDivisionError)
    owner = owner_of(place.tb_frame)
    has_parameter = any(issubclass(type(value), Size) for value in place.tb_frame.f_locals.values())
    is_validator = owner is Owner.LIBRARY and has_parameter and not isinstance(error, LookupError | ArithmeticError)
    return not owner.is_spec and not is_validator


def is_rejection(error: BaseException, record: Record) -> bool:
    """Whether ``error`` rejects all values on its path. The language may reject the value that a stand-in carries, and
    Python the stand-in itself, where other values would pass."""
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, SpecError | TypeError | AttributeError):
        cause = cause.__context__
    return not is_crash(error) and (record.failed or cause is None)


def outside_message(uses: Sequence[Use], rejection: BaseException) -> list[Use]:
    """The ``uses`` that are not in the ``raise`` statement of ``rejection``, which raises whatever they give."""
    place = _innermost(original_error(rejection))
    if not uses or place is None:
        return list(uses)
    file = place.tb_frame.f_code.co_filename
    lines: list[Location] = []
    for node in nodes_at(Location(file, place.tb_lineno)):
        if isinstance(node, ast.Raise) and linecache.getline(file, node.lineno).lstrip().startswith("raise "):
            lines += [Location(file, line) for line in range(node.lineno, (node.end_lineno or node.lineno) + 1)]
    return [use for use in uses if use.at not in lines]


def original_error(error: BaseException) -> BaseException:
    """A spec's loader turns each error into a message for the user, and a family's builder that into a ValueError."""
    while error.__context__ is not None and (_is_message(error) or _is_message(error.__cause__)):
        error = error.__context__
    return error


def _is_message(error: BaseException | None) -> bool:
    return isinstance(error, UserError) and not isinstance(error, SpecError) and error.__suppress_context__


def _innermost(error: BaseException) -> TracebackType | None:
    place = error.__traceback__
    while place is not None and place.tb_next is not None:
        place = place.tb_next
    return place
