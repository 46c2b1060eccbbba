"""Sorts: the kinds of entities that a spec quantifies over, such as applications and nodes.

A sort is a class, and each machine sets its size. ``for a in App`` yields one bound variable: a quantifier ranges over
it, and a ``for`` statement in an action writes for all its values. Any other iteration is an error.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from types import FrameType
from typing import TYPE_CHECKING, NoReturn

from model.language.python import bytecode
from model.language.python.blocks import Names
from model.language.python.errors import SpecError, line_of
from model.language.terms.expressions import Symbol
from model.language.terms.per_element import LoopState
from model.language.terms.tracing import OPEN, Kind, record

_MEANT = (
    "only your own code in an action or a property can go through {0}, as in 'for a in {0}'. Elsewhere, use a "
    "generator inside sum_, count_, all_, any_, min_ or max_"
)


class SortMeta(type):
    """Makes a sort class iterable in quantifiers and ``for`` statements."""

    def __iter__[S](cls: type[S]) -> Iterator[S]:
        frame = sys._getframe(1)
        # list(App), enumerate(App), *App and zip(App, ...) do not come from GET_ITER.
        if not bytecode.begins_loop(frame):
            raise _no_elements(cls, frame)
        return _one_symbol(cls)  # type: ignore[type-var]  # with a bound on S, mypy would refuse sorted(Job)

    def __reversed__[S](cls: type[S]) -> Iterator[S]:
        message = f"{cls.__name__} has no elements while the spec is read. Write reversed(in_order({cls.__name__}))"
        raise SpecError(message, line_of(sys._getframe(1)))

    def __len__(cls) -> int:
        message = f"len({cls.__name__}) works only in an action or a property. Here, use the spec's own parameter"
        raise SpecError(message, line_of(sys._getframe(1)))

    def __contains__(cls, item: object) -> bool:
        message = f"'in {cls.__name__}' has no meaning here, because {_MEANT.format(cls.__name__)}"
        raise SpecError(message, line_of(sys._getframe(1)))

    def __getitem__(cls, item: object) -> NoReturn:
        message = f"{cls.__name__}[...] has no meaning in a spec. {how_to_name(cls, item)}"
        raise SpecError(message, line_of(sys._getframe(1)))

    def __bool__(cls) -> bool:
        return True


def how_to_name(sort: type, given: object) -> str:
    """Return advice for a spec that has ``given`` a number or a text where an element of ``sort`` belongs."""
    is_name = isinstance(given, str) and given.isidentifier()
    name = given if is_name else f"the_{sort.__name__.lower()}"
    which = "" if is_name else f", {given if type(given) in (int, str) else 0!r}"
    declaration = f'{name} = m.named_element("{name}", {sort.__name__}{which})'
    return (
        f"Elements are not numbered. Use a parameter or a loop variable, as in 'for x in {sort.__name__}'. To single "
        f"out one element, declare {declaration}"
    )


def _no_elements(cls: type, frame: FrameType) -> SpecError:
    message = f"{cls.__name__} has no elements here, because {_MEANT.format(cls.__name__)}"
    return SpecError(message, line_of(frame))


class Sort(Symbol, metaclass=SortMeta):
    """Base of all sorts: ``class App(Sort): "An application."``. Instances are symbols for one element."""

    __slots__ = ()

    def __init__(self, name: str) -> None:
        if type(name) is not str:
            message = f"{type(self).__name__}({name!r}) makes no element. {how_to_name(type(self), name)}"
            raise SpecError(message, line_of(sys._getframe(1)))
        super().__init__(name, type(self))

    if not TYPE_CHECKING:  # a type checker would then let any attribute be set

        def __setattr__(self, name, value):
            if OPEN.recording is not None and not hasattr(Symbol, name):
                sort, element = type(self).__name__, self._name
                raise SpecError(
                    f"{element}.{name} cannot be set, because an element has no fields. Declare {name} = "
                    f'm.variable("{name}", {sort}, ...) and write {name}[{element}] = ...',
                    line_of(sys._getframe(1)),
                )
            super().__setattr__(name, value)


def _one_symbol[S: Sort](cls: type[S]) -> Iterator[S]:
    frame = sys._getframe(1)
    kind = frame.f_code.co_name
    symbol = cls(_loop_name(frame) or cls.__name__.lower())
    if bytecode.in_comprehension(frame):
        message = f"a list, set or dict over {cls.__name__} cannot be made here, because {_MEANT.format(cls.__name__)}"
        raise SpecError(message, line_of(frame))
    if kind == "<genexpr>":
        if not OPEN.quantifiers or OPEN.quantifiers[-1].frame is not frame:
            raise SpecError(
                f"this generator over {cls.__name__} is not closed by sum_, count_, all_, any_, min_ or max_ "
                "(built-in sum, any, max, list, ... see one symbol, not the elements)",
                line_of(frame),
            )
        state, bound = LoopState(frame, cls.__name__), OPEN.quantifiers[-1].symbols
        OPEN.quantifiers[-1].has_sort = True
        bound.append(symbol)
        yield symbol
        bound.pop()
        state.check()
    else:
        yield from _for_statement(symbol, frame)


def _loop_name(frame: FrameType) -> str | None:
    """The variable name of the loop that ``frame`` is running."""
    instructions, i = bytecode.executing(frame)
    store = instructions[i + 1]
    return str(store.argval) if store.opname == "STORE_LOCAL" else None


def _for_statement[S: Sort](symbol: S, frame: FrameType) -> Iterator[S]:
    recording = OPEN.recording
    at = line_of(frame)
    if recording is None or recording.kind is not Kind.ACTION or OPEN.quantifiers:
        raise SpecError(
            f"a for statement over {type(symbol).__name__} writes for all elements and belongs in an action. To "
            "compute a value use sum_, count_, all_, any_, min_ or max_",
            at,
        )
    names, state = Names(frame, record.__code__), LoopState(frame, type(symbol).__name__)
    recording.loops.append(symbol)
    try:
        yield symbol
    except GeneratorExit:
        recording.left_early = recording.left_early or at
        recording.loops.pop()
        raise
    recording.loops.pop()
    recording.ended.append(symbol)
    name = names.changed(new_ones=False, spent=recording.spent_names())
    if name is not None:
        raise SpecError(
            f"{name} is changed inside a for statement over {type(symbol).__name__}: its body runs once, for a "
            f"symbol, so {name} would not accumulate over the elements. Use sum_, count_, min_ or max_",
            at,
        )
    state.check()


def is_sort(value: object) -> bool:
    """Whether ``value`` is a sort class."""
    return isinstance(value, type) and issubclass(value, Sort) and value is not Sort
