"""Judges a change of a spec at one set of sizes: it explores the old and the new machine, and compares them.

    found = difference(old, new)
    found.broke       # ("quota_is_kept",)
    found.only_new    # the shortest run that only the new machine allows

`difference` reads from top to bottom, and leaves each step to another module:

1. Compare the text of the specs (`declarations`). If a property's formula, its *statement*, was edited, add the old one
   to the new machine (`same_values`, `restating`), so that a weaker one cannot hide a fault.
2. Explore both machines.
3. For each property that both violate, ask whether it fails in a new way (`trends`). Pair the verdicts
   (`verdict_pairs`).
4. Find the runs that only one machine has (`inclusion`), and the most that a run can cost (`costs`).

With a mapping, it is a *refinement check*: whether each run of the new machine, seen through the mapping, is a run of
the old one. The specs may then be unrelated in their text, so edits, trends and costs are left out.

All steps share one time limit. A step that a limit cuts short gives UNKNOWN for its own part, and never HOLDS.
"""

import contextlib
import copy
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.deadline import INTERRUPTED, OutOfBudget, out_of_time
from gangproof.runtime.diagnostic import Diagnostic
from model.difference.costs import figures_of
from model.difference.declarations import edits_between, redefined_properties
from model.difference.evidence import NO_EFFECT, Effect, Inclusion, MostCalls
from model.difference.inclusion import MAX_PAIRS, RunComparison
from model.difference.never_run import never_run
from model.difference.observing import Observer, RefinementMapping, observer
from model.difference.property_change import Change, Failures, Trend
from model.difference.restating import former
from model.difference.result import Difference
from model.difference.same_values import Restatement, restatement_of
from model.difference.sides import CheckLimits
from model.difference.trends import Trends
from model.difference.verdict_pairs import VerdictPairs, split_old_statements
from model.explain.evidence import with_evidence
from model.explain.scenes import illustrated
from model.explore import Exploration, Progress
from model.language import Machine, Property
from model.results.doubts import ResultCode, hidden_deadlocks
from model.results.merging import without_blocks
from model.results.trace import in_steps
from model.results.verdict import Outcome, Verdict
from model.results.wording import NumberedMember, assignment

_STATEMENTS: Final = ("property", "terminal", "constant")
"""The kinds of declaration whose edit can change what a property claims."""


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
    is_refinement = mapping is not None
    limits = _Limits(
        max_states=max_states,
        max_memory=max_memory,
        time_limit=time_limit,
        started=time.perf_counter() - time_spent,
        progress=progress,
        stop=stop,
    )

    # 1. The text.
    edits = [] if is_refinement else list(edits_between(old, new))
    may_restate = any(edit.kind in _STATEMENTS for edit in edits)
    restatement = restatement_of(old, new) if may_restate else Restatement(standard=old)

    # 2. The states.
    _ = new.warnings  # computes those of the machine itself, which its copy with the old statements then shares
    explored_old = limits.explore(old)
    explored_new = limits.explore(restatement.added_to(new), beside=explored_old)
    graphs = _GraphComparison(explored_old, explored_new, observed, limits.check, max_states)

    # 3. The properties.
    failures = {} if is_refinement else graphs.failures(restatement.doubtful, _only_fairer(old, new, restatement))
    # In each story, "the change" is the one from the old spec to the new one, even if the old one is a variation.
    old_verdict = _explained(explored_old, {}, base=old)
    extended_verdict = _explained(explored_new, failures, base=new if is_refinement else old)
    new_verdict, on_old_statements = split_old_statements(extended_verdict, new, restatement)
    generated = frozenset(claim.name for claim in old.properties if claim.is_generated)
    properties = VerdictPairs(
        explored_old=explored_old,
        explored_new=explored_new,
        old=old_verdict,
        new=new_verdict,
        on_old_statements=on_old_statements,
        restatement=restatement,
        failures=failures,
        may_disappear=frozenset(result.name for result in old_verdict.properties) if is_refinement else generated,
    ).changes()
    warnings = [
        *warnings_of_both(old_verdict, extended_verdict),
        *(Diagnostic.note(ResultCode.OTHER_PARAMETERS, text) for text in _other_parameters(old, new)),
    ]

    # 4. The runs and their costs.
    only_old = None if is_refinement else _with_pictures(old, graphs.inclusion("old", "new"))
    only_new = _with_pictures(new, graphs.inclusion("new", "old"))
    most_calls, totals = ({}, {}) if is_refinement else graphs.figures()
    found = Difference(
        old=old_verdict,
        new=new_verdict,
        machines=(old, new),
        properties=properties,
        warnings=tuple(warnings),
        effect=Effect(edits=tuple(edits), never_run=tuple(never_run(old, new, edits, extended_verdict))),
        only_new=only_new,
        only_old=only_old,
        most_calls=most_calls,
        totals=totals,
    )

    # The edits do not tell whether the change has an effect: `quota` and `2` give the same machine at quota=2.
    has_same_totals = not any(figures.increase for figures in totals.values())
    if not is_refinement and _has_same_properties(found) and has_same_totals and graphs.are_equal():
        return replace(found, effect=replace(found.effect, is_none=True), warnings=(*found.warnings, NO_EFFECT))
    return found


@dataclass(frozen=True, kw_only=True)
class _Limits:
    """The limits of one call of `difference`, whose clock has run since ``started``."""

    max_states: int | None
    max_memory: int | None
    time_limit: float | None
    started: float
    progress: Callable[[Progress], None] | None
    stop: Callable[[], bool] | None

    def explore(self, machine: Machine, beside: Exploration | None = None) -> Exploration:
        """Explore ``machine`` with the time that is left, and the memory that the search ``beside`` it leaves."""
        memory_held = 0 if beside is None or self.max_memory is None else self.max_memory - beside.budget.spare
        return Exploration(
            machine,
            max_states=self.max_states,
            max_memory=self.max_memory,
            memory_held=memory_held,
            time_limit=self.time_limit,
            time_spent=time.perf_counter() - self.started,
            progress=self.progress,
            stop=self.stop,
        )

    def check(self, pairs: int) -> None:
        """Raise OutOfBudget if a search that has so many pairs of states must end."""
        if why := why_to_end(time.perf_counter() - self.started, self.time_limit, self.stop):
            raise OutOfBudget(why)
        if pairs > max(self.max_states or 0, MAX_PAIRS):
            raise OutOfBudget(f"there are more than {pairs:,} pairs of states")


class _GraphComparison:
    """Compares the state graphs. A limit makes each answer unknown that it has cut short."""

    def __init__(
        self, old: Exploration, new: Exploration, observed: Observer, check: CheckLimits, max_states: int | None
    ) -> None:
        self._explored = old, new
        self._runs = RunComparison(old, new, observed, check)
        self._trends = Trends(self._runs, check, max_states)
        self._limit_reached = old.search.budget or new.search.budget
        """What has ended one of the searches early, if anything. Incomplete graphs are never compared."""

    def failures(self, restated: Collection[str], only_fairer: Collection[str]) -> dict[str, Failures]:
        """Compare each property that both specs violate, by the name of the statement that counts in the new spec.

        For a ``restated`` one, that is the old statement, unless the new spec satisfies it. For one that only adds
        fairness for new actions, it is the new statement: without that fairness, the new actions could stall any run.
        """
        violated_in_old, violated_in_new = map(_violated_names, self._explored)
        failures = {}
        for name in violated_in_old:
            statements = [former(name), name] if name in restated and name not in only_fairer else [name]
            name_in_new = next((statement for statement in statements if statement in violated_in_new), None)
            if name_in_new is None:
                if name in only_fairer and former(name) in violated_in_new:  # it fails only without that fairness
                    failures[former(name)] = Failures(Trend.SAME)
            elif self._limit_reached:
                failures[name_in_new] = Failures(Trend.UNKNOWN, limit=self._limit_reached)
            else:
                failures[name_in_new] = self._trends.of(name, name_in_new)
        return failures

    def inclusion(self, leader: str, follower: str) -> Inclusion:
        """Search for a run of ``leader`` that ``follower`` lacks. Each is "old" or "new"."""
        for explored in self._explored:
            if why_incomplete := explored.verdict.what_to_run or explored.search.budget:
                return Inclusion(leader, Outcome.UNKNOWN, why=why_incomplete)
        try:
            refuted = self._runs.run_of_only(leader, follower)
        except OutOfBudget as limit:
            return Inclusion(leader, Outcome.UNKNOWN, why=str(limit))
        if refuted is not None:
            return refuted
        if any(explored.program.machine.warnings for explored in self._explored):
            return Inclusion(leader, Outcome.UNKNOWN, why="a spec has a likely mistake", is_due_to_warning=True)
        return Inclusion(leader, Outcome.HOLDS)

    def figures(self) -> tuple[dict[str, MostCalls], dict[str, MostCalls]]:
        """Return the figures for each action and for each cost, if they are known."""
        with contextlib.suppress(OutOfBudget):
            return ({}, {}) if self._limit_reached else figures_of(*self._runs.sides.values())
        return {}, {}

    def are_equal(self) -> bool:
        """Return whether both machines are known to have the same states, and the same steps that change a state."""
        with contextlib.suppress(OutOfBudget):
            return not self._limit_reached and self._runs.have_same_graph()
        return False


def _violated_names(explored: Exploration) -> list[str]:
    return [result.name for result in explored.audited.properties if result.outcome is Outcome.VIOLATED]


def _only_fairer(old: Machine, new: Machine, restatement: Restatement) -> frozenset[str]:
    """The redefined properties that differ only in fairness for new actions, such as the end of a new backoff."""
    if not restatement.doubtful:
        return frozenset()
    old = restatement.standard or old
    old_actions = {action.name for action in old.actions}

    def without_new_fairness(claim: Property) -> Property:
        kept = (fair for fair in claim.fairness if any(action.name in old_actions for action in fair.actions))
        return replace(claim, fairness=tuple(kept))

    stripped = copy.copy(new)
    stripped.properties = [without_new_fairness(claim) for claim in new.properties]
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


def _has_same_properties(found: Difference) -> bool:
    """Whether every property has the same verdict and the same statement in both specs.

    One that mentions a size, such as the quota, is still the same one at another size.
    """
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
