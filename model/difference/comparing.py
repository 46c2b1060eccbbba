"""Explores two machines and compares them."""

from __future__ import annotations

import difflib
import re
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from model.difference.effect import have_same_graph
from model.difference.inclusion import Search, Side, Unfinished, Witness
from model.difference.observing import Observer, RefinementMapping, observer
from model.difference.restating import DEADLOCK, former, with_old_statements
from model.difference.result import NEVER_FIRES, NO_EFFECT, SLIP, Change, Difference, Edited, Inclusion, PropertyChange
from model.explain.evidence import with_evidence
from model.explain.listing import declarations
from model.explain.scenes import illustrated
from model.explain.stepping import Run
from model.explore import INTERRUPTED, Exploration, Progress
from model.explore.search.limits import out_of_time
from model.explore.traces.steps import Numbers, Steps
from model.language import Action, Expr, Location, Machine, PropertyKind
from model.language.printing.helpers import HelperWording, enabled_text
from model.language.printing.statements import Part, behaviour, claims
from model.language.printing.wording import Wording
from model.language.terms.walking import walk
from model.results.trace import Trace
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import typed
from model.semantics import Semantics

MAX_PAIRS = 20_000_000
"""The default limit of the search for a run, which takes about 100 bytes for each pair of states."""

_STATEMENTS = ("property", "terminal")
_CALL = re.compile(r"\b(\w+)\(")


def difference(
    old: Machine,
    new: Machine,
    mapping: RefinementMapping | None = None,
    *,
    max_states: int | None = None,
    max_memory: int | None = None,
    time_limit: float | None = None,
    time_spent: float = 0.0,
    progress: Callable[[Progress], None] | None = None,
    stop: Callable[[], bool] | None = None,
) -> Difference:
    """Compare two machines. With a ``mapping``, check that ``new`` refines ``old``. Raises QueryError for a bad one.

    ``max_states`` and ``max_memory`` apply to each machine, and ``time_limit`` to everything together. Earlier
    comparisons have used ``time_spent`` of it.
    """
    observed = observer(old.finish(), new.finish(), mapping)
    started = time.perf_counter() - time_spent

    def explore(machine: Machine) -> Exploration:
        return Exploration(
            machine,
            max_states=max_states,
            max_memory=max_memory,
            time_limit=time_limit,
            time_spent=time.perf_counter() - started,
            progress=progress,
            stop=stop,
        )

    def check(pairs: int) -> None:
        if why := why_to_end(time.perf_counter() - started, time_limit, stop):
            raise Unfinished(why)
        if pairs > max(max_states or 0, MAX_PAIRS):
            raise Unfinished(f"there are more than {pairs:,} pairs of states")

    edits = list(edits_between(old, new)) if mapping is None else []
    redefined = redefined_properties(old, new) if any(edit.kind in _STATEMENTS for edit in edits) else set()
    # With other parameters, a property is expected to say something else.
    doubtful = redefined if is_same_scope(old, new) else set()
    _ = new.warnings  # of the machine itself, which its copy then shares
    before = explore(old)
    after = explore(with_old_statements(old, new, doubtful))
    runs = Runs({"old": before, "new": after}, observed, mapping is not None, check)
    generated = {each.name for each in old.properties if each.is_generated}
    old_verdict, new_verdict = (
        replace(side.audited, properties=with_evidence(side.program.machine, side.audited.properties))
        for side in (before, after)
    )
    olds, news = ({each.name: each for each in side.properties} for side in (old_verdict, new_verdict))
    own = {each.name for each in new.properties}
    restated = {
        name: _as_old_statement(name, news.pop(former(name))) for name in doubtful if former(name) in news.keys() - own
    }
    verdict = replace(new_verdict, properties=tuple(news.values()))
    for name, each in restated.items():
        if news[name].outcome is not Outcome.VIOLATED and each.outcome is not Outcome.HOLDS:
            news[name] = each
    properties = tuple(
        PropertyChange(
            name,
            olds.get(name),
            news.get(name),
            name in redefined,
            (name in doubtful - restated.keys()) if name in news else mapping is None and name not in generated,
            is_excused=name in verdict.excused_goals,
            old_statement=restated.get(name),
            new_statement=verdict[name] if name in restated else None,
            has_lost_a_trigger=_has_lost_a_trigger(before, after, name, former(name) if name in restated else name),
        )
        for name in olds | news
    )
    warnings = [*dict.fromkeys((*old_verdict.warnings, *new_verdict.warnings)), *_other_parameters(old, new)]
    warnings += no_longer_firing(before.verdict, after.verdict)
    only_old = _with_pictures(old, runs.inclusion("old", "new")) if mapping is None else None
    only_new = _with_pictures(new, runs.inclusion("new", "old"))
    found = Difference(
        old_verdict,
        verdict,
        properties,
        tuple(edits),
        only_new,
        only_old,
        tuple(warnings),
        (old, new),
        tuple(never_run(old, new, edits, new_verdict)),
        names=(old.name, new.name),
    )
    # Even without edits: a change from `quota` to `2` gives the same machine at quota=2.
    if mapping is None and _has_same_properties(found) and runs.are_the_same():
        return replace(found, has_no_effect=True, warnings=(*found.warnings, NO_EFFECT))
    return found


def _has_lost_a_trigger(before: Exploration, after: Exploration, name: str, name_after: str) -> bool:
    """Whether the old spec violates a `leads_to` for arguments whose trigger never occurs in the new one."""
    if not (before.program.live and after.program.live and before.search.complete and after.search.complete):
        return False
    violated = (arguments for other, arguments in before.liveness.violated if other == name)
    return any((name_after, arguments) in after.liveness.never_triggered for arguments in violated)


def _as_old_statement(name: str, result: PropertyVerdict) -> PropertyVerdict:
    trace = replace(result.trace, violated=name) if result.trace and result.trace.violated else result.trace
    return replace(result, name=name, how=f"as the old spec states it: {result.how}", trace=trace)


def _has_same_properties(found: Difference) -> bool:
    """A property that mentions a size, such as the quota, is still the same one at another size."""
    old, new = (machine.parameters for machine in found.machines)
    other_values = [value for name, value in new.items() if old.get(name, value) != value]
    is_resized = bool(other_values) and all(map(is_size, other_values))
    return all(
        change.change is Change.UNCHANGED and (is_resized or not change.is_redefined) for change in found.properties
    )


def is_size(value: object) -> bool:
    """Return whether the value of a parameter is a number or a list of numbers, and so no switch."""
    return isinstance(value, int | tuple | list) and not isinstance(value, bool)


def why_to_end(seconds: float, time_limit: float | None, stop: Callable[[], bool] | None) -> str | None:
    """Return the reason to give up after so many ``seconds``, if there is one."""
    if stop is not None and stop():
        return INTERRUPTED
    return out_of_time(time_limit) if time_limit is not None and seconds >= time_limit else None


def is_same_scope(old: Machine, new: Machine) -> bool:
    """Whether each parameter that both machines have has the same value in both."""
    return all(new.parameters.get(name, value) == value for name, value in old.parameters.items())


def _with_pictures(machine: Machine, found: Inclusion) -> Inclusion:
    return found if found.trace is None else replace(found, trace=illustrated(machine, found.trace))


def never_run(old: Machine, new: Machine, edits: Sequence[Edited], verdict: Verdict) -> Iterator[str]:
    """Yield the new and changed actions that never fire, and their new ``when`` blocks that no step enters."""
    if not verdict.coverage.complete:
        return
    has_same_parameters = is_same_scope(old, new)
    changes = {each.name: each.change for each in edits if each.kind == "action"}
    edited = [each for each in new.actions if each.name in changes]
    has_any_fired = any(verdict.coverage.actions[each.name] for each in edited)
    for action in edited:
        # Other sizes change the text of an action too.
        is_proposed = has_same_parameters or changes[action.name] == "added"
        is_excused = not action.must_fire and (has_any_fired or not has_same_parameters)
        if is_proposed and not is_excused and not verdict.coverage.actions[action.name]:
            yield action.name
    if verdict.never_entered:
        added = _added_blocks(old, new, edited)
        yield from (f"the when block at {at}" for at in verdict.never_entered if at in added)


def _added_blocks(old: Machine, new: Machine, edited: Sequence[Action]) -> set[Location]:
    """Return where ``edited`` have ``when`` blocks that ``old`` lacks. An edited copy has its blocks on other lines."""
    old_blocks = _block_texts(old, old.actions)
    old_texts = set(old_blocks.values())
    return {at for at, text in _block_texts(new, edited).items() if at not in old_blocks and text not in old_texts}


def _block_texts(machine: Machine, actions: Sequence[Action]) -> dict[Location, frozenset[tuple[str, ...]]]:
    """Return the conditions and the writes of each ``when`` block, as they are listed."""
    wording = HelperWording(machine, constructs=True)
    texts: dict[Location, set[tuple[str, ...]]] = defaultdict(set)
    for action in actions:
        for block in action.blocks:
            texts[block.at].add((action.name, *(wording.text(condition, {}) for condition in block.conditions)))
            for update in action.updates:
                if any(part is block.conditions[-1] for part in walk(update.condition, update.value)):
                    operands = (wording.text(part, {}) for part in (*update.indices, update.value))
                    texts[block.at].add((update.variable.name, "+=" if update.adds else "=", *operands))
    return {at: frozenset(lines) for at, lines in texts.items()}


def no_longer_firing(old: Verdict, new: Verdict) -> list[str]:
    """Return a warning for each action that fires only in the old spec."""
    names = new.never_fired if new.coverage.complete else ()
    return [f"{name} {NEVER_FIRES}" for name in names if name not in old.never_fired]


def _other_parameters(old: Machine, new: Machine) -> Iterator[str]:
    """A variation that was made with other sizes than the old spec differs from it for that reason too."""
    base = getattr(new, "base", None)
    if base is not None and base.name == old.name:
        for name, value in base.parameters.items():
            if old.parameters.get(name, value) != value:
                before = f"{name}={typed(old.parameters[name])}"
                yield f"the new spec varies {old.name} with {name}={typed(value)}, but the old one has {before}"


# ---- declarations


class _Meaning(Wording):
    """Expands helpers, but not ``enabled``, which changes with its action."""

    def _text(self, expr: Expr, env: Mapping[int, int]) -> tuple[str, int]:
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


def redefined_properties(old: Machine, new: Machine) -> set[str]:
    """The properties that both machines have, and state differently. Terminal conditions state `deadlock_free`."""
    before, after = (
        {(_kind_of(part), part.name): (part.head, part.lines) for part in claims(machine, _Meaning(machine))}
        for machine in (old, new)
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
    is_changed = False
    for key in before | after:
        was = before.get(key, _Lines())
        now = after.get(key, _Lines())
        if was.meant != now.meant:
            is_changed = True
            lines = _changed_lines(was.listed, now.listed) or _uses(now.listed, helpers, new_wording.definitions)
            change = "added" if not was.meant else "removed" if not now.meant else "changed"
            yield Edited(*key, change, lines or _changed_lines(was.meant, now.meant))
    yield from helpers if is_changed else ()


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


# ---- runs


class Runs:
    """The state graphs of both machines. Steps match by action, parameters and effect; in a refinement, by effect."""

    def __init__(
        self, explored: Mapping[str, Exploration], observed: Observer, is_refinement: bool, check: Callable[[int], None]
    ) -> None:
        self._explored, self._observed, self._is_refinement, self._check = explored, observed, is_refinement, check
        self._semantics = {name: Semantics(each.program.machine) for name, each in explored.items()}
        self._labels: dict[object, int] = {}
        classes: dict[bytes, int] = {}
        self._sides = {
            name: Side(Steps(explored[name].search), self._numbered(self._semantics[name]), observe, classes)
            for name, observe in (("old", observed.of_old), ("new", observed.of_new))
        }

    def _numbered(self, semantics: Semantics) -> Numbers:
        if self._is_refinement:
            return np.zeros(len(semantics.instances), np.int64)
        calls = (
            (each.action.name, *(value for _, value in semantics.arguments(each)[: len(each.action.parameters)]))
            for each in semantics.instances
        )
        return np.array([self._labels.setdefault(call, len(self._labels)) for call in calls], np.int64)

    def inclusion(self, leader: str, follower: str) -> Inclusion:
        """Search for a run of ``leader`` that ``follower`` lacks."""
        for each in self._explored.values():
            if each.verdict.what_to_run:
                return Inclusion(leader, Outcome.UNKNOWN, why=each.verdict.what_to_run)
            if not each.search.complete:
                return Inclusion(leader, Outcome.UNKNOWN, why=str(each.search.budget))
        try:
            found = self.run_of_only(leader, follower)
        except Unfinished as limit:
            return Inclusion(leader, Outcome.UNKNOWN, why=str(limit))
        if found is None:
            slips = [text for each in self._semantics.values() for text in each.machine.warnings]
            return Inclusion(leader, Outcome.UNKNOWN, why=SLIP) if slips else Inclusion(leader, Outcome.HOLDS)
        return found

    def are_the_same(self) -> bool:
        """Return whether both machines are known to have the same states, and the same steps that change a state."""
        if not all(each.search.complete for each in self._explored.values()):
            return False
        try:
            return have_same_graph(self._sides["old"], self._sides["new"], self._check)
        except Unfinished:
            return False

    def run_of_only(self, leader: str, follower: str) -> Inclusion | None:
        """Return a shortest run of ``leader`` that ``follower`` lacks, if there is one. Raises Unfinished."""
        found = Search(
            self._sides[leader], self._sides[follower], stutter=self._is_refinement, check=self._check
        ).witness()
        if found is None:
            return None
        trace = self._semantics[leader].run(self._raw(leader, found.start), found.instances)
        return Inclusion(leader, Outcome.VIOLATED, trace, self._why(leader, follower, found, trace))

    def _raw(self, side: str, state: int) -> tuple[int, ...]:
        return tuple(self._sides[side].steps.raw(np.array([state]))[0].tolist())

    def _seen(self, side: str, raw: tuple[int, ...]) -> dict[str, str]:
        return self._observed.named(self._sides[side].observe(np.array([raw], np.int64))[0])

    def _why(self, leader: str, follower: str, found: Witness, trace: Trace) -> str:
        semantics, wanted = self._semantics[follower], self._seen(leader, self._raw(leader, found.end))

        def differing(raw: tuple[int, ...]) -> list[tuple[str, str, str]]:
            return [
                (cell, value, wanted[cell])
                for cell, value in self._seen(follower, raw).items()
                if value != wanted[cell]
            ]

        if found.stuck is None:
            nearest = min(map(differing, semantics.initial_states()[:1000]), key=len)
            return (
                f"The {follower} spec does not start with "
                + ", ".join(f"{cell} = {value}" for cell, _, value in nearest)
                + "."
            )
        state, step = self._raw(follower, found.stuck), trace.steps[-1]
        if self._is_refinement:
            changes = "; ".join(f"{cell}: {a} -> {b}" for cell, a, b in differing(state))
            return f"Under the mapping, the last step is {changes}. No action of the {follower} spec does that."
        if all(each.name != step.action for each in semantics.machine.actions):
            return f"The {follower} spec has no action {step.action}."
        label = self._sides[leader].labels[found.instances[-1]]
        same = [semantics.instances[each] for each in np.flatnonzero(self._sides[follower].labels == label).tolist()]
        if not same:
            return f"In the {follower} spec, {step.action} does not take these arguments."
        results = [semantics.fire(each, state) for each in same if semantics.is_enabled(each, state)]
        if not results:
            arguments = [value for _, value in semantics.arguments(same[0])[: len(same[0].action.parameters)]]
            return (
                f"In the {follower} spec, {Run.from_state(semantics.machine, state).why_not(step.action, *arguments)!r}"
            )
        states = [each for each in results if isinstance(each, tuple)]
        if not states:
            return f"In the {follower} spec, the last step is an error: {results[0].message}."  # type: ignore[union-attr]
        values = ", ".join(f"{cell} = {a} instead of {b}" for cell, a, b in min(map(differing, states), key=len))
        return f"In the {follower} spec, the last step gives {values}."
