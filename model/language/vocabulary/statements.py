"""``require``, ``when`` and ``choose`` for actions, and ``after`` for step properties."""

import enum
import itertools
import sys
from collections.abc import Sequence
from types import CodeType, TracebackType
from typing import Any, NoReturn, overload

from gangproof.runtime.owners import owner_of
from model.language.python import bytecode
from model.language.python.blocks import Names
from model.language.python.errors import SpecError, line_of, user_frame, where
from model.language.python.leaving import skips_code, way_out_of_block
from model.language.python.marks import is_header_marked
from model.language.python.origins import current_site
from model.language.terms.expressions import After, Const, Expr, Operand, Symbol, among, lift
from model.language.terms.open_values import Open, unrecorded
from model.language.terms.operators import boolean
from model.language.terms.sizes import Size
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import OPEN, Block, Guard, Kind, record, recording
from model.language.terms.types import check_value_domain
from model.language.terms.walking import operands


def require(*conditions: object, **named: object) -> None:
    """Say when an action can happen.

    An action can happen only if all of its `require` conditions are true. For example, `require(size[j] <= free)` lets
    a job start only if it fits into the free quota. Such a condition is called a *guard*. A false guard is not an
    error: the action simply does not happen at that moment.

    You can call `require` anywhere in an action. Inside an `if` or a loop, it applies only when that line is reached.
    If a condition is false, the whole action does not happen, so even the assignments above the `require` have no
    effect.

    To give a condition a name, pass it as a keyword argument, as in `require(has_room=size[j] <= free)`. gangproof's
    output then calls the condition `has_room`, and you can use that name to remove or replace the condition when you
    try out a change to the design.

    Args:
        conditions: Conditions without a name.
        named: Conditions with a name.

    Example:
        require(phase[j] is Phase.WAITING, has_room=size[j] <= free)
    """
    current = recording("require()", Kind.ACTION)
    if current.loops or current.conditions:
        raise SpecError(
            "require() inside a for statement or a when block. Use all_() or implies() in one require()", where()
        )
    if not conditions and not named:
        raise SpecError("require() takes at least one condition", where())
    for position, (name, condition) in enumerate([*(("", each) for each in conditions), *named.items()]):
        current.guards.append(Guard(boolean(condition, "require()"), where(), name, current_site(), position))


class when:
    """Write an `if` in the core language.

    The core language, which is gangproof's lower-level notation for specs, has `with when(condition):` in place of
    Python's `if`. For example, the assignments under `with when(size[j] <= free):` take effect only if job `j` fits.
    You can nest such blocks.

    If the condition of a `with when(...)` block is never true, the block has gone untested, and `gangproof check`
    answers VACUOUS to warn you. If that is deliberate, end the `with` line with the comment `# intended`. You need no
    comment if one of the spec's parameters switches the block off, such as `preempts=False`.

    Args:
        condition: When the block's assignments happen. It reads the values from before the step.

    Example:
        with when(phase[j] == Phase.RUNNING):
            free.next += size[j]
    """

    def __init__(self, condition: Operand) -> None:
        self._recording = recording("when()", Kind.ACTION)
        self._condition = boolean(condition, "when()")
        self._recording.unentered[id(self)] = (self, where())

    def __bool__(self) -> NoReturn:
        raise SpecError(
            "a when block has no truth value. Join its conditions, as in when(a | b) or when(a & b)", where()
        )

    def __eq__(self, other: object) -> NoReturn:
        raise SpecError("a when block cannot be compared. Put the comparison inside, as in when(a == b)", where())

    def __enter__(self) -> None:
        self._recording.unentered.pop(id(self), None)
        self._recording.conditions.append(self._condition)
        frame = user_frame(sys._getframe(1))
        self._at, self._entered = line_of(frame), bytecode.executing(frame)[1]
        if (way_out := way_out_of_block(frame)) is not None:
            raise self._left_early(f"'{way_out}'")
        self._names = Names(frame, record.__code__)
        self._open_block(frame.f_code)

    def _open_block(self, code: CodeType) -> None:
        current = self._recording
        outer = current.open_blocks[-1] if current.open_blocks else None
        conditions = tuple(current.conditions)
        # A literal False is a parameter that has switched the block off.
        is_off = any(isinstance(each, Const) and not each.raw for c in conditions for each in operands(c, "&"))
        is_audited = not (is_off or owner_of(self._at.file).is_shipped or is_header_marked(code, self._at.line))
        block = Block(
            conditions, tuple(current.loops), self._at, outer.at if outer else None, is_audited, current.stage
        )
        current.blocks.append(block)
        current.open_blocks.append(block)

    def _left_early(self, how: str) -> SpecError:
        return SpecError(
            f"{how} inside a when block: the body always runs while the spec is read, so the code after the block "
            "would always be skipped. Put the other case in its own when block",
            self._at,
        )

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self._recording.conditions.pop()
        self._recording.open_blocks.pop()
        if error is None and sys._getframe(1) is self._names.frame and skips_code(self._names.frame, self._entered):
            raise self._left_early("'return', 'break' or 'continue'")
        name = self._names.changed(new_ones=True, spent=self._recording.spent_names()) if error is None else None
        if name is not None:
            raise SpecError(
                f"{name} is set inside a when block and read after it: the body always runs while the spec is read, "
                f"so {name} does not depend on the condition. Use ite()",
                line_of(sys._getframe(1)),
            )


@overload
def choose[S: Sort](domain: type[S], name: str = ...) -> S: ...
@overload
def choose(domain: type[enum.Enum] | range | type[bool] | Sequence[enum.Enum | int], name: str = ...) -> Expr: ...
def choose(domain: Any, name: str = "choice") -> Expr:
    """Try every outcome of an uncertain event.

    Some outcomes are not up to the scheduler, such as whether a pod's launch succeeds. Use `choose` for such a value,
    where a simulation would use a random number. For example, with `if choose(bool):`, gangproof checks both what
    follows from a success and what follows from a failure.

    Args:
        domain: The possible values: `bool`, an enum class, a `range`, a type such as `Node`, or a list of integers or
            of members of one enum.
        name: The name under which the output shows the chosen value.

    Example:
        if choose(bool, "succeeds"):
            phase[j] = Phase.RUNNING
    """
    current = recording("choose()", Kind.ACTION)
    if current.loops or current.conditions:
        raise SpecError("choose() cannot stand inside a for statement or a when block. Choose once, before it", where())
    if OPEN.quantifiers:
        raise SpecError("choose() inside a generator would choose once for all elements. Choose before it", where())
    if not name.isidentifier():
        raise SpecError(f"the name of a choice must be a Python identifier, not {name!r}", where())
    taken = {s.name for s in (*current.arguments, *current.choices)}
    unique = next(n for n in itertools.chain([name], (f"{name}{i}" for i in itertools.count(2))) if n not in taken)
    if isinstance(domain, list | tuple):
        options = [_fixed(option) for option in domain]
        symbol = Symbol(unique, check_value_domain(_domain_around(options), "choose()"))
        current.guards.append(Guard(among(symbol, *options), where()))  # see `listed`
    elif is_sort(domain):
        symbol = domain(unique)
    else:
        symbol = Symbol(unique, check_value_domain(domain, "choose()"))
    current.choices.append(symbol)
    return symbol


def _fixed(option: Any) -> Any:
    """A proof cannot leave an option open, because the options decide which instances there are."""
    if type(option) in (Size, Open):
        option._used("is in the list of a choose()")
    return unrecorded(option)


def _domain_around(options: Sequence[Any]) -> object:
    """Return the smallest domain that has all ``options``."""
    if options and all(isinstance(option, enum.Enum) for option in options):
        return type(options[0])
    if options and all(type(option) is int for option in options):
        return range(min(options), max(options) + 1)
    raise SpecError(
        f"choose() takes a list with members of one enum, or with integers, not {options!r}. For other values, write "
        "'a if choose(bool) else b'",
        where(),
    )


def after(value: Operand) -> Expr:
    """Read a value as it is after a step.

    A property with the decorator `@m.step` compares the system before and after each step. In such a property, `free`
    is the free quota before the step, and `after(free)` is the free quota after it. You cannot call `after` anywhere
    else.

    Args:
        value: A variable, or any expression of variables.

    Example:
        @m.step
        def one_job_at_a_time():
            return abs(after(free) - free) <= 2
    """
    recording("after()", Kind.STEP)
    return After(lift(value))
