"""Compares the text of an old and a new spec, declaration by declaration, as `gangproof show` lists them.

The source files would be no use: a spec is a Python program, and may be a variation or come from a notebook. So we
print both machines, in two ways. A *helper* is a named expression that declarations can call.

    listed     require fits(job)                   what the user is shown
    expanded   require used + size[job] <= quota   what decides whether a declaration has changed

So renaming a helper is no edit. Changing its body is an edit of each declaration that calls it, and as their listed
lines are the same, we say "through fits".

`edits_between` is for the answer. `redefined_properties` decides which old statements the new spec must satisfy too. If
it misses one, a weakened property passes unnoticed, so in doubt it must report a difference.
"""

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
"""The name of a function where the printed spec calls it."""


class _Expanded(Wording):
    """Prints helpers expanded, but not ``enabled(action)``, which would change whenever its action does.

    The ``edited`` constants get another name, so that a statement that reads one differs from itself.
    """

    def __init__(self, machine: Machine, edited: Collection[str] = ()) -> None:
        super().__init__(machine)
        self._edited = edited

    def _text(self, expr: Expr, env: Mapping[int, int]) -> tuple[str, int]:
        if isinstance(expr, Lookup) and expr.table.name in self._edited:
            return self._indexed(former(expr.table.name), expr.indices, env), ATOM
        if expr.stands_for is not None:
            return enabled_text(self, expr.stands_for, env)
        return super()._text(expr, env)


class _Key(NamedTuple):
    """What identifies a declaration in both specs, such as ``("action", "evict")``."""

    kind: str
    name: str


class _Lines(NamedTuple):
    """The text of a declaration. Both fields are empty for one that a spec lacks."""

    listed: Sequence[str] = ()
    expanded: Sequence[str] = ()


def _declarations_of(machine: Machine, wording: HelperWording) -> dict[_Key, _Lines]:
    """Print each declaration. ``wording`` collects the definitions of the helpers on the way."""
    without_helpers = list(declarations(machine))  # sorts, variables and constants
    all_listed = [*without_helpers, *behaviour(machine, wording)]
    all_expanded = [*without_helpers, *behaviour(machine, _Expanded(machine))]
    return {
        _key_of(listed): _Lines(_lines_of(listed), _lines_of(expanded))
        for listed, expanded in zip(all_listed, all_expanded, strict=True)
    }


def _lines_of(part: Part) -> list[str]:
    return [part.head, *(f"  {line}" for line in part.lines)]


def _key_of(part: Part) -> _Key:
    """A property that turns from ``always`` into ``eventually`` is still the same declaration."""
    kinds_of_property = {kind.value for kind in PropertyKind} - {"terminal", "initially"}
    return _Key("property" if part.kind in kinds_of_property else part.kind, part.name)


def redefined_properties(old: Machine, new: Machine, constants: Collection[str] = ()) -> set[str]:
    """The properties that both machines have, and that they state differently or with one of the edited ``constants``.

    Terminal conditions say where a run may end, and so are the statement of `deadlock_free`.
    """
    before = _statements(old, _Expanded(old, constants))
    after = _statements(new, _Expanded(new))
    redefined = set()
    for key in before | after:
        if before.get(key) == after.get(key):
            continue
        if key.kind == "terminal":
            redefined.add(DEADLOCK)
        elif key.kind == "property" and key in before and key in after:
            redefined.add(key.name)
    return redefined


def _statements(machine: Machine, wording: Wording) -> dict[_Key, list[str]]:
    return {_key_of(part): _lines_of(part) for part in claims(machine, wording)}


def edits_between(old: Machine, new: Machine) -> Iterator[Edited]:
    """Yield the declarations whose meaning differs, and then the helpers that are new or have changed."""
    old_wording = HelperWording(old, constructs=True, python=True)
    new_wording = HelperWording(new, constructs=True, python=True)
    before = _declarations_of(old, old_wording)
    after = _declarations_of(new, new_wording)
    helpers = _edited_helpers(old_wording, new_wording)
    old_sources = _quoted_actions(old)
    new_sources = _quoted_actions(new)
    has_edit = False
    for key in before | after:
        was = before.get(key, _Lines())
        now = after.get(key, _Lines())
        if was.expanded == now.expanded:
            continue
        has_edit = True
        shows_source = key in new_sources and (key in old_sources or key not in before)
        in_source = _changed_lines(old_sources.get(key, ()), new_sources[key]) if shows_source else ()
        # The first of these that shows anything.
        lines = (
            in_source
            or _changed_lines(was.listed, now.listed)
            or _through_helpers(now.listed, helpers, new_wording.definitions)
            or _changed_lines(was.expanded, now.expanded)
        )
        yield Edited(key.kind, key.name, _change_of(was, now), lines)
    if has_edit:  # otherwise the helpers were only rearranged
        yield from helpers


def _quoted_actions(machine: Machine) -> dict[_Key, list[str]]:
    """Return the source of each action that `show` quotes, such as a cycle in plain Python."""
    quoted = {action.name for action in machine.actions if is_quoted(action)}
    if not quoted:
        return {}
    actions = (part for part in listing(machine).parts if part.kind == "action" and part.name in quoted)
    return {_key_of(part): _lines_of(part) for part in actions}


def _change_of(was: _Lines, now: _Lines) -> str:
    if not was.expanded:
        return "added"
    return "changed" if now.expanded else "removed"


def _edited_helpers(old: HelperWording, new: HelperWording) -> list[Edited]:
    """A helper has a definition for each computed argument that it was given. Those that read alike are listed once."""
    edits = []
    for key, body in sorted(new.definitions.items()):
        head = new.plain_heads[key]
        before = [f"{head} = {old.definitions[key]}"] if key in old.definitions else []
        if lines := _changed_lines(before, [f"{head} = {body}"]):
            edits.append(Edited("helper", head, "changed" if before else "added", lines))
    return list(dict.fromkeys(edits))


def _changed_lines(old: Sequence[str], new: Sequence[str]) -> tuple[str, ...]:
    """Return the removed lines after a ``-``, and the added ones after a ``+``.

    The answers count these lines to decide how much to show, and `gangproof.output.patches` shortens them by their
    sign, which drops any other line. The JSON has them as they are.
    """
    lines = []
    for tag, old_start, old_end, new_start, new_end in difflib.SequenceMatcher(None, old, new).get_opcodes():
        if tag != "equal":
            lines += [f"- {line}" for line in old[old_start:old_end]]
            lines += [f"+ {line}" for line in new[new_start:new_end]]
    return tuple(lines)


def _through_helpers(lines: Sequence[str], edits: list[Edited], definitions: Mapping[str, str]) -> tuple[str, ...]:
    """Return a line that names the changed helpers which ``lines`` call, also through other helpers."""
    called: set[str] = set()
    unread = list(lines)
    while unread:
        for name in set(_CALL.findall(unread.pop())) - called:
            called.add(name)
            unread += [body for head, body in definitions.items() if head.startswith(f"{name}(")]
    changed = {edit.name.partition("(")[0] for edit in edits if edit.change == "changed"}
    names = sorted(called & changed)
    return (f"    through {', '.join(names)}",) if names else ()
