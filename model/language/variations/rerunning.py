"""Runs the bodies of a variation again after a helper or an enum has changed.

Each action and property has a ``rerun``, which records its body again and repeats the edits that it has had since.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import replace
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from model.language.machine.costs import with_charges
from model.language.python.errors import SpecError, where
from model.language.python.origins import Call
from model.language.python.redirection import code_of
from model.language.terms.amendments import AMENDING, Amendments, amending
from model.language.terms.components import Action
from model.language.terms.environments import Environment, Rerun
from model.language.terms.expressions import Expr
from model.language.terms.properties import Property
from model.language.terms.shapes import Shapes, ShapesByName, is_enabled_of, roots_of
from model.language.terms.types import EnumType
from model.language.terms.walking import children, walk

if TYPE_CHECKING:
    from model.language.variations.variation import Variation


def edited[Part: (Action, Property)](old: Part, change: Callable[[Part], Part]) -> Part:
    """Return ``change(old)``, whose ``rerun`` repeats the change."""
    environment = Environment(change)
    new = environment.run(lambda: change(old))
    if new is old or old.rerun is None:
        return new
    before: Rerun[Any] = old.rerun
    environments = (*before.environments, environment)
    return replace(new, rerun=Rerun(lambda: environment.run(functools.partial(change, before())), environments))


def environments_of(part: Action | Property, amendments: Amendments) -> list[Environment]:
    """Return the environments of the body and the edits of ``part``, and of the replacements that they may call."""
    found = [] if part.rerun is None else list(part.rerun.environments)
    unreached = dict(amendments.helpers)
    for environment in found:  # which grows
        for helper in list(filter(environment.may_call, unreached)):
            found += unreached.pop(helper).environments()
    return found


def run_again[Part: (Action, Property)](
    machine: Variation, part: Part, amendments: Amendments, helpers: Collection[FunctionType]
) -> Part:
    """Return ``part`` as it is with ``amendments``, which differ from the machine's in ``helpers`` or in an enum."""
    if part.rerun is None:
        return part
    environments = environments_of(part, machine._amendments)
    # A replacement may call any method of an object that it is passed.
    passes_objects = len(environments) > len(part.rerun.environments) and any(env.has_objects for env in environments)
    if helpers and not passes_objects and not any(env.may_call(helper) for env in environments for helper in helpers):
        return part
    with amending(machine, amendments) as run:
        new = part.rerun()
    if helpers and run.called.isdisjoint(helpers):
        return part
    if not all(environment.is_bundled for environment in environments):
        _check_repeats(machine, part, part.rerun)
    if isinstance(new, Action):
        return replace(new, must_fire=part.must_fire, rerun=part.rerun)
    premises = () if part.remarks.is_auxiliary else new.premises
    restated = replace(part, condition=new.condition, trigger=new.trigger, premises=premises, counted=new.counted)
    return restated.with_remarks(rank=new.remarks.rank)


def differ(machine: Variation, first: Action | Property, second: Action | Property) -> bool:
    """Return whether two readings of one part state something else."""
    if first is second:
        return False
    shapes = Shapes(first.name, machine._successors)
    if isinstance(first, Action) and isinstance(second, Action) and (first.charges or second.charges):
        return shapes.differ(replace(first, updates=with_charges(first)), replace(second, updates=with_charges(second)))
    return shapes.differ(first, second)


def compared(old: Action, new: Action) -> Callable[[Expr], bool] | None:
    """If the actions differ, return a test of whether ``old`` has an expression. They may be of unrelated machines."""
    shapes = ShapesByName(old.name, {})
    if old is new or not shapes.differ(old, new):
        return None
    known = set(map(shapes.number_of, _own_expressions(old)))
    return lambda expr: shapes.number_of(expr) in known


def _check_repeats[Part: (Action, Property)](machine: Variation, part: Part, rerun: Rerun[Part]) -> None:
    """An environment restores names and containers, but not an iterator, a random number or a file."""
    with amending(machine, machine._amendments):
        as_before = rerun()
    if differ(machine, part, as_before):
        raise SpecError(
            f"{part.name} at {part.at} must be read again for this change, but it uses a Python value that has "
            "changed since it was declared, such as an iterator. Compute that value before the declaration",
            where(),
        )


def in_place_of(old: Action, new: Action) -> Action:
    """Return ``new``. If its guard is ``enabled`` of the action that it replaces, ``rerun`` keeps that meaning."""
    before, own = old.rerun, new.rerun
    refers_to_old = any(is_enabled_of(each, new.name) for guard in new.guards for each in walk(guard.condition))
    if before is None or own is None or not refers_to_old:
        return new

    def rerun() -> Action:
        run = AMENDING.get()
        assert run is not None
        run.replaced[new.name] = before()
        return own()

    return replace(new, rerun=Rerun(rerun, before.environments + own.environments))


def check_is_current(part: Action | Property, amendments: Amendments) -> None:
    """Raise SpecError if ``part`` has an expression that was built without ``amendments``, and kept."""
    codes = {id(code_of(helper)): code_of(helper) for helper in amendments.helpers}
    checked: set[Call] = set()
    for expr in _own_expressions(part):
        if (code := _builder(expr, codes, checked)) is not None:
            raise SpecError(
                f"{part.name} uses a result of {code.co_name} that was computed outside it, so the helper cannot be "
                f"replaced there. Call {code.co_name} inside {part.name}",
                where(),
            )
        if isinstance(expr.type, EnumType) and expr.type.cls in amendments.enums:
            raise SpecError(
                f"{part.name} uses {expr!r}, which was computed outside it, so {expr.type.cls.__name__} cannot gain "
                f"members. Compute it inside {part.name}",
                where(),
            )


def _own_expressions(part: Action | Property) -> Iterator[Expr]:
    """Yield each expression of ``part``, but not the guards that ``enabled`` has copied."""
    seen: set[int] = set()
    todo = roots_of(part)
    while todo:
        expr = todo.pop()
        if id(expr) not in seen and expr.stands_for is None:
            seen.add(id(expr))
            todo += children(expr)
            yield expr


def _builder(expr: Expr, codes: Mapping[int, CodeType], checked: set[Call]) -> CodeType | None:
    """Return the one of ``codes`` that has built ``expr``. Calls that are ``checked`` have none of them."""
    if expr.origin is None:
        in_file = (code for code in codes.values() if expr.stage is None and code.co_filename == expr.at.file)
        return next((code for code in in_file if any(line == expr.at.line for _, _, line in code.co_lines())), None)
    if expr.origin.call in checked:
        return None
    checked.add(expr.origin.call)
    return next((call.code for call in expr.origin.call.stack() if id(call.code) in codes), None)
