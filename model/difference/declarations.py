"""Compares the declarations of two machines, as `show` lists them."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from model.difference.evidence import Edited
from model.difference.restating import DEADLOCK, former
from model.explain.listing import declarations, listing
from model.explain.quoting import is_quoted
from model.language import Expr, Lookup, Machine, PropertyKind
from model.language.printing.helpers import HelperWording, enabled_text
from model.language.printing.statements import Part, behaviour, claims
from model.language.printing.wording import ATOM, Wording

_CALL = re.compile(r"\b(\w+)\(")


class _Meaning(Wording):
    """Expands helpers, but not ``enabled``, which changes with its action. It marks the ``edited`` constants."""

    def __init__(self, machine: Machine, edited: Collection[str] = ()) -> None:
        super().__init__(machine)
        self._edited = edited

    def _text(self, expr: Expr, env: Mapping[int, int]) -> tuple[str, int]:
        if isinstance(expr, Lookup) and expr.table.name in self._edited:
            return self._indexed(former(expr.table.name), expr.indices, env), ATOM
        return super()._text(expr, env) if expr.stands_for is None else enabled_text(self, expr.stands_for, env)


class _Lines(NamedTuple):
    """A declaration as it is listed, and with its helpers expanded."""

    listed: Sequence[str] = ()
    meant: Sequence[str] = ()


def _parts(machine: Machine, wording: HelperWording) -> dict[tuple[str, str], _Lines]:
    fixed = list(declarations(machine))
    listed = [*fixed, *behaviour(machine, wording)]
    expanded = [*fixed, *behaviour(machine, _Meaning(machine))]

    def lines(part: Part) -> list[str]:
        return [part.head, *(f"  {each}" for each in part.lines)]

    return {(_kind_of(a), a.name): _Lines(lines(a), lines(b)) for a, b in zip(listed, expanded, strict=True)}


def _kind_of(part: Part) -> str:
    properties = {kind.value for kind in PropertyKind} - {"terminal", "initially"}
    return "property" if part.kind in properties else part.kind


def redefined_properties(old: Machine, new: Machine, constants: Collection[str] = ()) -> set[str]:
    """The properties that both machines have, and that they state differently or with one of the edited ``constants``.

    Terminal conditions state `deadlock_free`.
    """
    before, after = (
        {(_kind_of(part), part.name): (part.head, part.lines) for part in claims(machine, wording)}
        for machine, wording in ((old, _Meaning(old, constants)), (new, _Meaning(new)))
    )
    differing = [key for key in before | after if before.get(key) != after.get(key)]
    names = {name for kind, name in differing if kind == "property" and (kind, name) in before.keys() & after.keys()}
    return names | {DEADLOCK for kind, _ in differing if kind == "terminal"}


def edits_between(old: Machine, new: Machine) -> Iterator[Edited]:
    """Yield the declarations whose meaning differs, and then the helpers that are new or have changed."""
    old_wording = HelperWording(old, constructs=True)
    new_wording = HelperWording(new, constructs=True)
    before = _parts(old, old_wording)
    after = _parts(new, new_wording)
    helpers = _changed_helpers(old_wording.definitions, new_wording.definitions)
    old_sources, new_sources = _quoted_actions(old), _quoted_actions(new)
    is_changed = False
    for key in before | after:
        was = before.get(key, _Lines())
        now = after.get(key, _Lines())
        if was.meant != now.meant:
            is_changed = True
            lines = _changed_lines(was.listed, now.listed) or _uses(now.listed, helpers, new_wording.definitions)
            if key in new_sources and (key in old_sources or key not in before):
                lines = _changed_lines(old_sources.get(key, ()), new_sources[key]) or lines
            change = "added" if not was.meant else "removed" if not now.meant else "changed"
            yield Edited(*key, change, lines or _changed_lines(was.meant, now.meant))
    yield from helpers if is_changed else ()


def _quoted_actions(machine: Machine) -> dict[tuple[str, str], list[str]]:
    """Return the source of each action that `show` quotes, such as a cycle in plain Python."""
    quoted = {action.name for action in machine.actions if is_quoted(action)}
    if not quoted:
        return {}
    actions = (part for part in listing(machine).parts if part.kind == "action" and part.name in quoted)
    return {("action", part.name): [part.head, *(f"  {line}" for line in part.lines)] for part in actions}


def _changed_helpers(old: Mapping[str, str], new: Mapping[str, str]) -> list[Edited]:
    found = []
    for head, body in sorted(new.items()):
        before = [f"{head} = {old[head]}"] if head in old else []
        if lines := _changed_lines(before, [f"{head} = {body}"]):
            found.append(Edited("helper", head, "changed" if before else "added", lines))
    return found


def _changed_lines(old: Sequence[str], new: Sequence[str]) -> tuple[str, ...]:
    return tuple(f"{each[0]} {each[1:]}" for each in list(difflib.unified_diff(old, new, n=0))[2:] if each[0] != "@")


def _uses(lines: Sequence[str], changed: list[Edited], definitions: Mapping[str, str]) -> tuple[str, ...]:
    """Return a line that names the changed helpers which ``lines`` call, also through other helpers."""
    called: set[str] = set()
    texts = list(lines)
    while texts:
        for name in set(_CALL.findall(texts.pop())) - called:
            called.add(name)
            texts += [body for head, body in definitions.items() if head.startswith(f"{name}(")]
    names = sorted(called & {each.name.partition("(")[0] for each in changed if each.change == "changed"})
    return (f"    through {', '.join(names)}",) if names else ()
