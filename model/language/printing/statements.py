"""Prints the lines of actions and properties."""

import ast
import copy
import itertools
import operator
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from model.language.machine.machine import Machine
from model.language.printing.constructs import assignment_text
from model.language.printing.helpers import HelperWording
from model.language.printing.wording import Wording
from model.language.python.errors import Location
from model.language.python.origins import Site, source_node
from model.language.terms.components import Action
from model.language.terms.definitions import as_written, expressions_of, stage_of, uses_in
from model.language.terms.expressions import Const, Expr, Let, Op, Read, Symbol
from model.language.terms.fairness import Fairness
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.tracing import Guard, Stage, Update
from model.language.terms.types import describe_domain
from model.language.terms.variables import VariableBase
from model.language.terms.walking import children, conjunction, free_symbols, with_children

_INDENT = "  "


@dataclass(frozen=True, slots=True)
class Part:
    """One declaration. ``kind`` is sort, enum, constant, variable, action, helper, or the kind of a property."""

    kind: str
    name: str
    head: str
    lines: tuple[str, ...] = ()
    doc: str = ""
    at: Location | None = None


def behaviour(machine: Machine, wording: Wording) -> Iterator[Part]:
    """Yield the actions and properties."""
    for action in machine.actions:
        head = f"action {action.name}({_typed(action.parameters)})"
        yield Part("action", action.name, head, tuple(_body(action, wording)), doc_summary(action.doc), action.at)
    yield from claims(machine, wording)


def claims(machine: Machine, wording: Wording) -> Iterator[Part]:
    """Yield the properties, and the conditions on the first and the last states."""
    for claim in (*machine.initial_constraints, *machine.terminals, *machine.properties, *machine.auxiliaries):
        if not claim.is_generated:
            kind = "auxiliary" if claim.remarks.is_auxiliary else claim.kind.value
            head = f"{kind} {claim.name}" + (f"({_typed(claim.parameters)})" if claim.parameters else "")
            yield Part(kind, claim.name, head, tuple(_claim(machine, claim, wording)), doc_summary(claim.doc), claim.at)


def _typed(symbols: tuple[Symbol, ...]) -> str:
    return ", ".join(f"{each.name}: {describe_domain(each.domain)}" for each in symbols)


def doc_summary(doc: str) -> str:
    """Return the first paragraph of a docstring, in one line."""
    return " ".join(doc.partition("\n\n")[0].split())


def _claim(machine: Machine, claim: Property, wording: Wording) -> Iterator[str]:
    yield from _lets((each for each in (claim.trigger, claim.condition) if each is not None), wording)
    if claim.kind is PropertyKind.FINITELY_OFTEN:
        yield f"only finitely often {', '.join(claim.counted) or wording.text(claim.event, {})}"
    else:
        if claim.trigger is not None:
            yield f"whenever {wording.text(claim.trigger, {})}"
        yield ("eventually " if claim.kind.is_liveness else "") + wording.text(claim.condition, {})
    yield from (f"assuming {fairness_text(machine, fairness)}" for fairness in claim.fairness)


def fairness_text(machine: Machine, fairness: Fairness) -> str:
    """Return one assumption of a liveness property."""
    if not fairness.progress:
        return str(fairness)
    named = {action.name for action in fairness.actions}
    others = ", ".join(action.name for action in machine.actions if action.name not in named)
    return f"progress(but {others})" if others else "progress()"


def _body(action: Action, wording: Wording) -> Iterator[str]:
    for choice in action.choices:
        yield f"choose {_typed((choice,))}"
    loops: tuple[Symbol, ...] = ()
    stages = {stage: list(_stage(action, stage, wording)) for stage in (None, *action.later_stages)}
    helpers = wording.definitions.values() if isinstance(wording, HelperWording) else ()
    for update in reversed(action.updates):
        if update.is_copy and isinstance(update.value, Read):
            if update.variable.name in re.findall(r"\w+", " ".join(itertools.chain(*stages.values(), helpers))):
                stages[update.stage].insert(0, f"let {update.variable.name} = {update.value.variable.label}")
    is_first = True
    for stage, lines in stages.items():
        if stage is None:
            yield from lines
        elif lines:
            yield from (each for each in _headings(stage, loops) if not is_first or each != "then")
            yield from (_INDENT * len(stage.symbols) + line for line in lines)
            loops = stage.symbols
        is_first = is_first and not lines


class _Statement(NamedTuple):
    """A line of an action, inside the ``for`` and ``when`` lines of ``blocks``. ``number`` orders the source."""

    number: int
    blocks: list[str]
    text: str


def _number(site: Site | None) -> int:
    return site.number if site else 0


def _stage(action: Action, stage: Stage | None, wording: Wording) -> Iterator[str]:
    guards = [each for each in action.guards if _stage_in(action, each) is stage]
    last_guard = max((_number(each.origin) for each in guards), default=0)
    statements = list(_named_values(action, stage, wording))
    for guard in guards:
        statements += [_Statement(last_guard, [], text) for text in _require(action, guard, wording)]
    updates = [each for each in action.updates if each.stage is stage and not each.variable.is_generated]
    statements += [each._replace(number=max(each.number, last_guard)) for each in _writes(updates, wording)]
    opened: list[str] = []
    for _, blocks, text in sorted(statements, key=lambda each: each.number):
        common = sum(1 for _ in itertools.takewhile(bool, map(operator.eq, opened, blocks, strict=False)))
        yield from (_INDENT * depth + blocks[depth] for depth in range(common, len(blocks)))
        yield _INDENT * len(blocks) + text
        opened = blocks


def _stage_in(action: Action, guard: Guard) -> Stage | None:
    stage = stage_of(guard.condition)
    return stage if stage in action.later_stages else None


def _headings(stage: Stage, loops: tuple[Symbol, ...]) -> Iterator[str]:
    """Open the loops of ``stage`` that the stage before it, which is inside ``loops``, does not have."""
    common = sum(1 for _ in itertools.takewhile(bool, map(operator.is_, loops, stage.symbols, strict=False)))
    if common == len(stage.symbols):
        yield _INDENT * common + "then"
    picked = {each.turn.uid: each.element for each in stage.picks}
    for depth, symbol in enumerate(stage.symbols[common:], common):
        order = "that order" if symbol.uid in picked else "order"
        yield f"{_INDENT * depth}for {_typed((picked.get(symbol.uid, symbol),))}, in {order}:"


def _lets(roots: Iterable[Expr], wording: Wording) -> Iterator[str]:
    for each in uses_in(roots):
        if not each.is_encoding and each.stage is None:
            yield f"let {wording.text(each(), {})} = {wording.text(each.body, {})}"


def _named_values(action: Action, stage: Stage | None, wording: Wording) -> Iterator[_Statement]:
    """Yield each ``let`` of ``stage`` once, and the source of the statements that name elements and sets."""
    written = (each for each in action.updates if not each.variable.is_generated)
    roots = [*(as_written(each.condition) for each in action.guards), *expressions_of(written)]
    updates = [each for each in action.updates if each.stage is stage]
    saved = {id(u.variable): u.value.variable for u in updates if u.is_copy and isinstance(u.value, Read)}
    shown: set[object] = set()
    for each, uses in uses_in(roots).items():
        home = each.body.stage if each.is_encoding else uses[0].stage
        if each.stage is not None or (home if home in action.later_stages else None) is not stage:
            continue
        if each.is_encoding:
            text = assignment_text(each.body.origin) if isinstance(wording, HelperWording) else None
            if text is not None and text not in shown:
                shown.add(text)
                yield _Statement(_number(each.body.origin), [], text)
        elif (each.name, each.origin) not in shown:
            shown.add((each.name, each.origin))
            body = _without_copies(each.body, saved) if saved else each.body
            if isinstance(wording, HelperWording):
                wording.add(body, each.origin)
            blocks = _blocks((), conjunction(_conditions_around(each.origin, updates)), wording)
            yield _Statement(_number(each.origin), blocks, f"let {wording.text(each(), {})} = {wording.text(body, {})}")


def _without_copies(expr: Expr, saved: Mapping[int, VariableBase]) -> Expr:
    """Read variables in place of their copies, which equal them in the stage that saves them."""
    if isinstance(expr, Read) and id(expr.variable) in saved:
        expr = copy.copy(expr)
        expr.variable = saved[id(expr.variable)]
    if isinstance(expr, Read | Let):
        return expr
    return with_children(expr, [_without_copies(each, saved) for each in children(expr)])


def _conditions_around(site: Site | None, updates: list[Update]) -> tuple[Expr, ...]:
    """Return the ``when`` conditions of a ``let`` as a write of its stage has them: these read the right copies."""
    wanted = [each.origin for each in site.conditions] if site else []
    found = (each.origin.conditions[: len(wanted)] for each in updates if each.origin and not each.origin.loops)
    return next((conditions for conditions in found if [each.origin for each in conditions] == wanted), ())


def _require(action: Action, guard: Guard, wording: Wording) -> Iterator[str]:
    condition = as_written(guard.condition)
    as_source = isinstance(wording, HelperWording)
    is_in_statement = _source(guard.origin) and any(each.origin is guard.origin for each in action.updates)
    if not (isinstance(condition, Const) and condition.raw) and not (as_source and is_in_statement):
        yield f"require {f'{guard.name}: ' if guard.name and as_source else ''}{printed_guard(action, guard, wording)}"


def _writes(updates: list[Update], wording: Wording) -> Iterator[_Statement]:
    shown: set[Site] = set()
    # A channel records its writes at the end of the body.
    for update in sorted(updates, key=lambda each: _number(each.origin)):
        site, loops, condition = update.origin, update.binders, update.condition
        text = _statement(site, wording)
        if text is not None and site is not None:
            if site in shown:
                continue
            shown.add(site)
            loops, condition = site.loops, conjunction(site.conditions)
        yield _Statement(_number(site), _blocks(loops, condition, wording), text or _write(update, wording))


def _source(site: Site | None) -> ast.AST | None:
    """Return the source of an operation on a set, channel or timer, whose writes are only its encoding."""
    return source_node(site) if site is not None and site.is_construct else None


def _statement(site: Site | None, wording: Wording) -> str | None:
    node = _source(site)
    return wording.construct(node, site, {}) if node is not None and isinstance(wording, HelperWording) else None


def _blocks(loops: tuple[Symbol, ...], condition: Expr, wording: Wording) -> list[str]:
    heads = [f"for {each.name} in {describe_domain(each.domain)}:" for each in loops]
    if not (isinstance(condition, Const) and condition.raw):
        free = {each.uid for each in free_symbols(condition)}
        depth = max((number for number, each in enumerate(loops, 1) if each.uid in free), default=0)
        heads.insert(depth, f"when {wording.text(condition, {})}:")
    return heads


def _write(update: Update, wording: Wording) -> str:
    indices = ", ".join(wording.text(each, {}) for each in update.indices)
    cell = f"{update.variable.label}[{indices}]" if indices else update.variable.label
    match update.value:
        case Const(value=int(amount)) if update.adds and amount < 0:
            return f"{cell} -= {-amount}"
        case Op(op="-", args=(Const(raw=0), amount)) if update.adds:
            return f"{cell} -= {wording.text(amount, {})}"
    return f"{cell} {'+=' if update.adds else '='} {wording.text(update.value, {})}"


def wording_of_listing(machine: Machine, last: Action) -> HelperWording:
    """Return the wording of a listing that has come as far as ``last``. It numbers helpers in order of appearance."""
    wording = HelperWording(machine, constructs=True)
    next(part for part in behaviour(machine, wording) if part.name == last.name)
    return wording


def printed_guard(action: Action, guard: Guard, wording: Wording) -> str:
    """Return the condition of ``guard`` as a listing has it."""
    return wording.text(as_written(guard.condition) if _stage_in(action, guard) else guard.condition, {})


def printed_write(update: Update, wording: Wording) -> str:
    """Return the line of ``update`` as a listing has it."""
    return _statement(update.origin, wording) or _write(update, wording)
