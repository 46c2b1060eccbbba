"""Explores two machines and compares them."""

from __future__ import annotations

import contextlib
import copy
import time
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from gangproof.runtime.deadline import INTERRUPTED, OutOfBudget, out_of_time
from gangproof.runtime.diagnostic import Diagnostic
from model.difference.costs import figures_of
from model.difference.declarations import edits_between, redefined_properties
from model.difference.evidence import NO_EFFECT, SLIP, Edited, Effect, Inclusion, MostCalls
from model.difference.inclusion import MAX_PAIRS, RunComparison
from model.difference.observing import Observer, RefinementMapping, observer
from model.difference.property_change import Change, Failures, PropertyChange, Trend
from model.difference.restating import former, with_old_statements
from model.difference.result import Difference
from model.difference.same_values import Restatement, is_same_scope, restatement_of
from model.difference.sides import CheckLimits
from model.difference.trends import Trends
from model.explain.evidence import with_evidence
from model.explain.scenes import illustrated
from model.explore import Exploration, Progress
from model.language import Action, Location, Machine
from model.language.printing.helpers import HelperWording
from model.language.terms.walking import walk
from model.results.doubts import ResultCode, hidden_deadlocks
from model.results.merging import without_blocks
from model.results.trace import in_steps
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import NumberedMember, assignment

_STATEMENTS = ("property", "terminal", "constant")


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

    ``max_states`` applies to each machine, and ``max_memory`` and ``time_limit`` to everything together. Earlier
    comparisons have used ``time_spent`` of the time.
    """
    observed = observer(old.finish(), new.finish(), mapping)
    started = time.perf_counter() - time_spent

    def explore(machine: Machine, memory_held: int) -> Exploration:
        return Exploration(
            machine,
            max_states=max_states,
            max_memory=max_memory,
            memory_held=memory_held,
            time_limit=time_limit,
            time_spent=time.perf_counter() - started,
            progress=progress,
            stop=stop,
        )

    def check(pairs: int) -> None:
        if why := why_to_end(time.perf_counter() - started, time_limit, stop):
            raise OutOfBudget(why)
        if pairs > max(max_states or 0, MAX_PAIRS):
            raise OutOfBudget(f"there are more than {pairs:,} pairs of states")

    edits = list(edits_between(old, new)) if mapping is None else []
    may_restate = any(edit.kind in _STATEMENTS for edit in edits)
    restatement = restatement_of(old, new) if may_restate else Restatement(standard=old)
    standard, doubtful = restatement.standard, restatement.doubtful
    _ = new.warnings  # of the machine itself, which its copy then shares
    before = explore(old, memory_held=0)
    held = 0 if max_memory is None else max_memory - before.budget.spare
    after = explore(new if standard is None else with_old_statements(standard, new, doubtful), memory_held=held)
    comparison = _Comparison(before, after, observed, check, max_states)
    failures = comparison.failures(doubtful, _only_fairer(old, new, restatement)) if mapping is None else {}
    generated = {each.name for each in old.properties if each.is_generated}
    # In each story, "the change" is the one from the old spec to the new one, even if the old one is a variation.
    old_verdict = _explained(before, {}, base=old)
    new_verdict = _explained(after, failures, base=old if mapping is None else new)
    olds, news = ({each.name: each for each in side.properties} for side in (old_verdict, new_verdict))
    own = {each.name for each in new.properties}
    restated = {
        name: _as_old_statement(name, news.pop(former(name))) for name in doubtful if former(name) in news.keys() - own
    }
    verdict = replace(new_verdict, properties=tuple(news.values()))
    for name, each in restated.items():
        has_new_run = former(name) in failures and failures[former(name)].added is not None
        if has_new_run or (news[name].outcome is not Outcome.VIOLATED and each.outcome is not Outcome.HOLDS):
            news[name] = each
    # A weaker statement fails in fewer runs, so without the old one only a new fault means something.
    for name in (doubtful - restated.keys()) & failures.keys():
        trend = Trend.SAME if failures[name].trend is Trend.BETTER else failures[name].trend
        failures[name] = replace(failures[name], trend=trend, removed=None)
    properties = tuple(
        PropertyChange(
            name,
            olds.get(name),
            news.get(name),
            name in restatement.redefined,
            (name in doubtful - restated.keys()) if name in news else mapping is None and name not in generated,
            old_statement=restated.get(name),
            new_statement=verdict[name] if name in restated else None,
            has_lost_a_trigger=_has_lost_a_trigger(before, after, name, former(name) if name in restated else name),
            failures=failures.get(former(name), failures.get(name)),
        )
        for name in olds | news
    )
    warnings = [
        *warnings_of_both(old_verdict, new_verdict),
        *(Diagnostic.note(ResultCode.OTHER_PARAMETERS, text) for text in _other_parameters(old, new)),
    ]
    only_old = _with_pictures(old, comparison.inclusion("old", "new")) if mapping is None else None
    only_new = _with_pictures(new, comparison.inclusion("new", "old"))
    most_calls, totals = comparison.figures() if mapping is None else ({}, {})
    found = Difference(
        old=old_verdict,
        new=verdict,
        machines=(old, new),
        properties=properties,
        warnings=tuple(warnings),
        effect=Effect(edits=tuple(edits), never_run=tuple(never_run(old, new, edits, new_verdict))),
        only_new=only_new,
        only_old=only_old,
        most_calls=most_calls,
        totals=totals,
    )
    # Even without edits: a change from `quota` to `2` gives the same machine at quota=2.
    has_same_totals = not any(figures.increase for figures in totals.values())
    if mapping is None and _has_same_properties(found) and has_same_totals and comparison.has_same_graph():
        return replace(found, effect=replace(found.effect, is_none=True), warnings=(*found.warnings, NO_EFFECT))
    return found


class _Comparison:
    """Compares the state graphs. A limit makes each answer unknown that it has cut short."""

    def __init__(
        self, old: Exploration, new: Exploration, observed: Observer, check: CheckLimits, max_states: int | None
    ) -> None:
        self._explored = old, new
        self._runs = RunComparison(old, new, observed, check)
        self._trends = Trends(self._runs, check, max_states)
        self._budget = old.search.budget or new.search.budget

    def failures(self, restated: Collection[str], only_fairer: Collection[str]) -> dict[str, Failures]:
        """Compare each property that both specs violate, by the name of the statement that counts in the new spec.

        That is the old statement, unless the new spec satisfies it, or only adds fairness for its new actions.
        """
        before, after = (
            [result.name for result in explored.audited.properties if result.outcome is Outcome.VIOLATED]
            for explored in self._explored
        )
        found = {}
        for name in before:
            statements = [former(name), name] if name in restated and name not in only_fairer else [name]
            name_after = next((statement for statement in statements if statement in after), None)
            if name_after is None:
                if name in only_fairer and former(name) in after:
                    found[former(name)] = Failures(Trend.SAME)
            elif self._budget:
                found[name_after] = Failures(Trend.UNKNOWN, limit=self._budget)
            else:
                found[name_after] = self._trends.of(name, name_after)
        return found

    def inclusion(self, leader: str, follower: str) -> Inclusion:
        """Search for a run of ``leader`` that ``follower`` lacks."""
        if why := next(filter(None, (e.verdict.what_to_run or e.search.budget for e in self._explored)), None):
            return Inclusion(leader, Outcome.UNKNOWN, why=why)
        try:
            found = self._runs.run_of_only(leader, follower)
        except OutOfBudget as limit:
            return Inclusion(leader, Outcome.UNKNOWN, why=str(limit))
        if found is None and any(explored.program.machine.warnings for explored in self._explored):
            return Inclusion(leader, Outcome.UNKNOWN, why=SLIP)
        return found or Inclusion(leader, Outcome.HOLDS)

    def figures(self) -> tuple[dict[str, MostCalls], dict[str, MostCalls]]:
        """Return the figures for each action and for each cost, if they are known."""
        with contextlib.suppress(OutOfBudget):
            return ({}, {}) if self._budget else figures_of(*self._runs.sides.values())
        return {}, {}

    def has_same_graph(self) -> bool:
        """Return whether both machines are known to have the same states, and the same steps that change a state."""
        with contextlib.suppress(OutOfBudget):
            return not self._budget and self._runs.have_same_graph()
        return False


def _only_fairer(old: Machine, new: Machine, restatement: Restatement) -> frozenset[str]:
    """The redefined properties that differ only in fairness for new actions, such as the end of a new backoff."""
    if not restatement.doubtful:
        return frozenset()
    old = restatement.standard or old
    known, stripped = {action.name for action in old.actions}, copy.copy(new)
    stripped.properties = [
        replace(claim, fairness=tuple(f for f in claim.fairness if known & {action.name for action in f.actions}))
        for claim in new.properties
    ]
    return restatement.doubtful - redefined_properties(old, stripped, restatement.constants)


def _explained(explored: Exploration, failures: Mapping[str, Failures], base: Machine) -> Verdict:
    """Return the verdict with its evidence. A run that is new takes the place of the shortest one."""
    results = []
    for result in with_evidence(explored.program.machine, explored.audited.properties, base=base):
        if result.name in failures and (added := failures[result.name].added):
            why = "where the old spec can still succeed" if added.is_doomed else "which the old spec lacks"
            how = f"violated by a run of {in_steps(len(added.trace))}, {why}"
            results.append(replace(result, how=how, trace=added.trace, note=None))
        else:
            results.append(result)
    return replace(explored.audited, properties=tuple(results))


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
    return isinstance(value, int | tuple | list) and not isinstance(value, bool | NumberedMember)


def why_to_end(seconds: float, time_limit: float | None, stop: Callable[[], bool] | None) -> str | None:
    """Return the reason to give up after so many ``seconds``, if there is one."""
    if stop is not None and stop():
        return INTERRUPTED
    return out_of_time(time_limit) if time_limit is not None and seconds >= time_limit else None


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
    if verdict.audit.never_entered:
        added = _added_blocks(old, new, edited)
        yield from (f"the when block at {at}" for at in verdict.audit.never_entered if at in added)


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


def warnings_of_both(old: Verdict, new: Verdict) -> list[Diagnostic]:
    """Return each warning once. One that only the old spec has says so, and cannot hide a fault of the new one."""
    if not (old.audit.lost_end or hidden_deadlocks(old.warnings)):
        new = new.warning_of_lost_end()  # a violation that both specs have must not stand in for it
    # That the old spec never enters a block says nothing about the change, whose point may be to enter it.
    of_old = [text if text in new.warnings else _about_the_old_spec(text) for text in without_blocks(old).warnings]
    return list(dict.fromkeys([*of_old, *new.warnings]))


def _about_the_old_spec(warning: Diagnostic) -> Diagnostic:
    return warning.reworded(f"{warning.message} (This is about the old spec.)").as_note()


def _other_parameters(old: Machine, new: Machine) -> Iterator[str]:
    """A variation that was made with other sizes than the old spec differs from it for that reason too."""
    base = getattr(new, "base", None)
    if base is not None and base.name == old.name:
        for name, value in base.parameters.items():
            if old.parameters.get(name, value) != value:
                before = assignment(name, old.parameters[name])
                yield f"the new spec varies {old.name} with {assignment(name, value)}, but the old one has {before}"
