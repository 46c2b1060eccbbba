"""Decides whether a changed cluster meets a goal, and if not, what is in the way.

An obstacle is more than a refusal: its scope names the gangs and causes that remain, from which the search takes its
next remedies. For example, a higher quota may only reveal that no node has the gang's label. The search then adds a
remedy for the label to the one for the quota.

The checks go from cheap to costly, and stop at the first obstacle that is certain.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.review.fixes.forecast import Forecast, Prospect, prospect_of
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.trial import Trial
from gangproof.systems.remedies.scope import Scope, is_small
from reference.cluster import Reason, ReasonCode
from reference.cluster.progress import partly_placed
from reference.errors import series


@dataclass(frozen=True, slots=True)
class Obstacle:
    """Why a cluster does not meet a goal. With ``scope``, further remedies may remove it."""

    text: str
    scope: Scope | None = None
    is_timeout: bool = False
    """Whether a longer search might decide it."""
    orders: int = 0
    """If only a proof is missing: in how many orders the goal was tried and met."""

    @property
    def signature(self) -> object:
        """What tells it from another obstacle. A change of the amounts alone is no progress."""
        if self.scope is None:
            return None
        scope = self.scope
        own = frozenset((name, why.code, _names_in(why)) for name, why in scope.causes.items())
        unplaced = scope.with_cause(ReasonCode.NO_NODE_FITS)
        rules = {group.constraints for gang, _ in unplaced for group in gang.task_groups}
        exclusions = frozenset(node.why_not(constraints) for constraints in rules for node in scope.cluster.nodes)
        return scope.question, own, scope.resources, exclusions


def _names_in(reason: Reason) -> frozenset[tuple[str, str]]:
    """Return the details of a reason without their amounts."""
    return frozenset((key, value if isinstance(value, str) else "") for key, value in reason.details.items())


class Obstacles:
    """Judges the trials on one cluster. ``before`` is the forecast of the unchanged one."""

    def __init__(self, before: Forecast) -> None:
        self._before = before
        self._is_small = is_small(before.cluster)

    def first(self, goal: Goal, trial: Trial | None) -> Obstacle | None:
        """Return the first certain obstacle, or else the missing proof that rests on the fewest orders."""
        unproved: list[Obstacle] = []
        for obstacle in self._all(goal, trial):
            if not obstacle.orders:
                return obstacle
            unproved.append(obstacle)
        return min(unproved, key=lambda obstacle: obstacle.orders, default=None)

    def _all(self, goal: Goal, trial: Trial | None) -> Iterator[Obstacle]:
        after = trial.after if trial else self._before
        if goal.gang:
            name = trial.names.get(goal.gang) if trial else goal.gang
            if name is None:
                if goal.gang not in self._before.leaks:
                    yield Obstacle(f"{goal.gang} would be deleted")
                return
            yield from _not_starting(goal, after, name)
        if trial and goal.to_start and not self._is_small:  # this is much cheaper than a search for starving gangs
            deadlock = after.result(Question.DEADLOCK)
            if any(trial.names.get(name) in deadlock.gangs for name in goal.to_start):
                yield _violation(after, deadlock)
        for question in goal.questions:
            result = after.result(question)
            if result.verdict is Verdict.VIOLATED:
                yield _violation(after, result)
            elif result.verdict is not Verdict.HOLDS:
                yield _undecided(goal, trial, after, result)
        if trial:
            yield from self._still_blocked(goal, trial)
            yield from self._between_steps(goal, trial)

    def _still_blocked(self, goal: Goal, trial: Trial) -> Iterator[Obstacle]:
        after = trial.after
        not_retried = trial.not_retried(self._before)
        if not_retried and (goal.gang in not_retried or Question.NEVER_STARTS in goal.questions):
            scope = Scope(after.source, None, {trial.names[name]: why for name, why in not_retried.items()})
            yield Obstacle(f"{series(sorted(not_retried))} may not be tried again", scope)
        deadlocked = [trial.names[name] for name in goal.deadlocked if name in trial.names]
        if deadlocked and all(after.prospect(name) is Prospect.BLOCKED for name in deadlocked):
            causes = {name: after.diagnoses[name].cause for name in deadlocked}
            yield Obstacle(f"{series(deadlocked)} would still not start", Scope(after.source, None, causes))
        to_start = {trial.names[name] for name in goal.to_start if name in trial.names}
        if to_start:
            yield from self._in_some_order(after, to_start)

    def _in_some_order(self, after: Forecast, names: set[str]) -> Iterator[Obstacle]:
        """Yield the deadlock or starvation that another order of events can bring to these gangs."""
        deadlock = after.result(Question.DEADLOCK)
        if not names.isdisjoint(deadlock.gangs):
            yield _violation(after, deadlock)
        if self._is_small and after.may_starve(names):  # it starts only if it is ahead of another gang
            yield _violation(after, after.result(Question.NEVER_STARTS))
        holding = {gang.status.name for gang in partly_placed(after.cluster)}
        if deadlock.verdict is Verdict.NOT_CHECKED and len(holding) > 1 and not names.isdisjoint(holding):
            yield Obstacle("several gangs stay partly placed, and whether they deadlock is not checked")

    def _between_steps(self, goal: Goal, trial: Trial) -> Iterator[Obstacle]:
        """The forecast begins after the last step, so it leaves out the evictions before that."""
        before, after = self._before, trial.after
        if (before.may_evict or after.may_evict) and trial.plan.stages():
            states, is_complete = after.landings
            victims = after.victims_in(states) - after.victims - before.victims
            if victims and Question.BELOW_MINIMUM in goal.questions:  # these can be evicted without the fix too
                victims -= set(before.result(Question.BELOW_MINIMUM).gangs)
            if victims:
                yield Obstacle(f"{series(sorted(victims))} would be evicted between its steps")
            if not is_complete:
                yield Obstacle("pods may be evicted between its steps", orders=len(states) + 1)
        if goal.gang and goal.prospect is Prospect.RUNS:
            rivals = trial.rivals(trial.names[goal.gang])
            if rivals is None:
                yield Obstacle("another gang may take the room first", orders=after.orders_before_any_end)
            elif rivals:
                yield Obstacle(f"{series(sorted(rivals))} could take the room between its steps")


def pods_left(goal: Goal, trial: Trial) -> tuple[int, Obstacle | None]:
    """Return how many waiting pods of the goal's gangs do not start with the others, and what stops them."""
    names = (trial.names[name] for name in (*goal.to_start, *goal.deadlocked) if name in trial.names)
    left = [pods_and_cause for pods_and_cause in map(trial.after.pods_left, names) if pods_and_cause]
    if not left:
        return 0, None
    scope = Scope(trial.after.source, None, {pods.gang: cause for pods, cause in left})
    return sum(pods.pending for pods, _ in left), Obstacle("some pods stay pending", scope)


def _not_starting(goal: Goal, after: Forecast, name: str) -> Iterator[Obstacle]:
    """Yield why the goal's gang, which is now called ``name``, lacks the prospect that it should have."""
    pending = after.pending_now(name) if goal.prospect is Prospect.RUNS else None  # a later start would not count
    if pending:
        yield Obstacle(f"{goal.gang} stays pending: {pending.reason}", Scope(after.source, None, {name: pending.cause}))
        return
    diagnosis = after.diagnosis(name) if after.prospect(name) > goal.prospect else None
    if diagnosis is None:
        return
    scope = Scope(after.source, None, {name: diagnosis.cause})
    if diagnosis.outlook is not Outlook.UNKNOWN:
        yield Obstacle(f"{goal.gang} stays pending: {diagnosis.reason}", scope)
    else:
        orders = after.likely_orders(name) if goal.prospect is Prospect.WAITS or after.starts_first(name) else 0
        text = f"{goal.gang} is not sure to start. Will waiting help? {diagnosis.advice}"
        yield Obstacle(text, scope, is_timeout=name in after.timed_out, orders=orders)


def _undecided(goal: Goal, trial: Trial | None, after: Forecast, result: Result) -> Obstacle:
    """A check may be unknown for a cause that has a remedy, such as a Workload that Kueue does not retry."""
    question = result.question
    doubted = after.doubted() if question is Question.NEVER_STARTS else {}
    if trial and after.cluster.node_pools:  # a gang may only lack the nodes of a pool
        for name in goal.to_start:
            diagnosis = after.diagnosis(trial.names[name]) if name in trial.names else None
            if diagnosis and diagnosis.outlook is Outlook.UNKNOWN:
                doubted[diagnosis.gang] = diagnosis.cause
    return Obstacle(
        text=f"'{question.title}' is then unknown: {result.summary}",
        scope=Scope(after.source, None, doubted) if doubted else None,
        is_timeout=question in after.timed_out,
        orders=result.orders_tried if result.likely is Verdict.HOLDS else 0,
    )


def _violation(forecast: Forecast, result: Result) -> Obstacle:
    causes = {name: Reason.of(why) for violation in result.violations for name, why in violation.reasons.items()}
    is_present = any(violation.in_snapshot for violation in result.violations)
    if result.question is Question.NEVER_STARTS and not is_present:
        # In a large cluster, the gangs of a possible deadlock are only an example.
        is_present = (
            is_small(forecast.cluster)
            or not forecast.result(Question.DEADLOCK).gangs
            or any(prospect_of(forecast.diagnoses.get(name)) is Prospect.BLOCKED for name in causes)
        )
    scope = Scope(forecast.source, result.question, causes, result.queues, result.resources, is_present)
    return Obstacle(result.summary, scope)
