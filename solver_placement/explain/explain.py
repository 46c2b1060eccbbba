"""Find the constraints that keep one gang from fitting beside the running pods.

``settled`` turns a scheduler's placement of the other gangs into running pods. Every result is checked again on the
edited cluster: the gang must not fit under a blocking set alone, and the validator must accept each correction.
"""

# float: seconds only
import enum
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from reference.cluster import Application, Assignment, Cluster, Placement
from reference.cluster.amounts import show
from reference.cluster.features import Feature, refuse
from reference.cluster.flavor_quota import needs_flavors
from reference.errors import InputError, sample
from reference.validate import validate
from solver_placement.answer import Unsound
from solver_placement.classes.flavors import Quota, without_summed_quota
from solver_placement.classes.sizes import check_sizes
from solver_placement.effort import Effort
from solver_placement.explain.constraints import constraints
from solver_placement.explain.edits import all_of
from solver_placement.explain.fit import Answer, Counts, Fit, decide
from solver_placement.explain.flavors import (
    before_flavors,
    decide_with_flavors,
    flavor_constraints,
    follow_edits,
    quota_step,
)
from solver_placement.explain.ground import Ground, Question
from solver_placement.explain.kinds import Constraint, Kind
from solver_placement.explain.minimal import Found, Memory, Numbers, explore
from solver_placement.explain.neighbours import neighbour_rules
from solver_placement.explain.predicted_pods import SettledPod

SUPPORTED_FEATURES = frozenset(
    {Feature.TOPOLOGY, Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.COMPOSITE, Feature.RESERVED}
    | {Feature.POD_AFFINITY, Feature.SPREAD, Feature.FLAVORS, Feature.DEVICES}
    | {Feature.PREFERRED_TOPOLOGY, Feature.PRIORITY, Feature.SHARES}
)
"""Includes the soft features, which never block a gang."""

MAX_SETS = 16


class Status(enum.Enum):
    """FITS: the gang can be placed now. BLOCKED: it cannot. UNKNOWN: the time ran out before either was known."""

    FITS = "FITS"
    BLOCKED = "BLOCKED"
    UNKNOWN = "UNKNOWN"


@dataclass(frozen=True, slots=True)
class Correction:
    """Constraints to lift so that the gang fits, with one step for each and the resulting placement."""

    constraints: tuple[Constraint, ...]
    steps: tuple[str, ...]
    placement: Placement


@dataclass(frozen=True, slots=True)
class Explanation:
    """Why ``gang`` is pending.

    ``blocking`` is a minimal set of constraints that blocks the gang even if all others are lifted, and
    ``other_blocking`` lists more such sets. ``corrections`` are sorted smallest first. ``minimal`` means that each set
    is proved minimal, ``complete`` that all sets are listed, and ``in_time`` that the time limit cut nothing short. If
    the gang fits, only ``placement`` is set. ``questions`` counts the subsets decided.
    """

    gang: str
    status: Status
    placement: Placement | None
    blocking: tuple[Constraint, ...]
    other_blocking: tuple[tuple[Constraint, ...], ...]
    corrections: tuple[Correction, ...]
    minimal: bool
    complete: bool
    in_time: bool
    questions: int
    seconds: float
    placed_first: tuple[str, ...] = ()
    """The gangs with pods that count as running only because ``settled`` has placed them."""

    @classmethod
    def without_search(
        cls, gang: str, status: Status, *, placement: Placement | None = None, blocking: tuple[Constraint, ...] = ()
    ) -> Explanation:
        """Return an answer that was known beforehand, for example from a scheduler's run. It has no corrections."""
        return cls(
            gang,
            status,
            placement,
            blocking,
            other_blocking=(),
            corrections=(),
            minimal=True,
            complete=True,
            in_time=True,
            questions=1,
            seconds=0,
        )


def explain_pending(
    cluster: Cluster, gang: str, *, time_limit: float = 10.0, most: int = MAX_SETS, seed: int = 0
) -> Explanation:
    """Explain why the gang named ``gang`` is pending.

    Up to ``most`` blocking sets and corrections are listed; ``time_limit`` is in seconds.

    Raises InputError for a gang that does not wait in ``cluster``, and for unsupported rules;
    ProblemTooLarge for amounts beyond 64-bit sums.
    """
    refuse(cluster, SUPPORTED_FEATURES, "explain-pending")
    app = waiting_gang(cluster, gang)
    if hold := cluster.on_hold().get(app.name):
        raise InputError(f"{app.name} cannot be placed: {hold}", "", where="GANG")
    check_sizes([app])
    began = time.monotonic()
    by_flavor = needs_flavors(cluster)
    alone = replace(without_summed_quota(cluster) if by_flavor else cluster, applications=(app,))
    if by_flavor and Quota(cluster).pod_sets(app):
        alone = before_flavors(alone)
    else:  # the queue tree is exact, or the gang needs no new quota
        alone = replace(alone, settings=replace(alone.settings, kueue=None))
    return _Search(alone, alone.applications[0], began, time_limit, seed).explain(most)


def waiting_gang(cluster: Cluster, gang: str) -> Application:
    """Return the waiting gang with that name, owner or pod, or raise InputError. A unique name needs no namespace."""
    names = {each.name: each.definition for each in cluster.statuses if each.hold}
    names |= {app.name: app for app in cluster.applications}
    if gang in names:
        return names[gang]
    meant = cluster.gangs_named(gang)
    waiting = [name for name in meant if name in names]
    if len({name.partition("/")[0] for name in meant}) > 1 and "/" not in gang:
        raise InputError(f"{gang!r} exists in several namespaces; choose one of {sample(meant)}", "", where="GANG")
    if len(waiting) > 1:
        raise InputError(f"{gang!r} has several waiting gangs; choose one of {sample(waiting)}", "", where="GANG")
    if waiting:
        return names[waiting[0]]
    if meant:
        is_running = any(pod.application in meant for pod in cluster.running)
        raise InputError(f"{gang!r} {'is running, not waiting' if is_running else 'has finished'}", "", where="GANG")
    shown = cluster.display_names()
    choices = f"choose a gang that waits: {sample(sorted(map(shown.of, names)))}" if names else "no gang waits"
    raise InputError(f"no waiting gang is named {gang!r}; {choices}", "", where="GANG")


class _Search:
    def __init__(self, cluster: Cluster, app: Application, began: float, time_limit: float, seed: int) -> None:
        self.cluster, self.app, self.began = cluster, app, began
        self.effort = Effort(began + time_limit, workers=2, seed=seed)
        self.constraints = constraints(cluster, app)
        self.by_flavor = bool(cluster.settings.kueue and cluster.nodes)
        if self.by_flavor:
            self.constraints[:0] = flavor_constraints(cluster)
        self.ground = Ground(cluster, app, self.constraints)
        self.answers: dict[Numbers, Answer] = {}
        self.memory = Memory(self._fit)

    def _fit(self, lifted: Numbers) -> Fit:
        self.answers[lifted] = answer = self._decide(self.ground, lifted, lifted)
        return answer.fit

    def _decide(self, ground: Ground, own: Numbers, lifted: Numbers) -> Answer:
        """``own`` are the constraints to lift in ``ground``, and ``lifted`` the same in the original cluster."""
        if self.by_flavor:
            cluster = self._lifted(lifted)

            def under(narrowed: Application) -> Question:
                return ground.question(own, neighbour_rules(cluster, narrowed))

            spreads = any(group.neighbours.spread for group in ground.app.task_groups)
            return decide_with_flavors(cluster, ground.question(own), self.effort, under if spreads else None)
        return decide(ground.question(own), self.effort)

    def explain(self, most: int) -> Explanation:
        everything: Numbers = frozenset(range(len(self.constraints)))
        fit = self.memory(frozenset())
        if fit is Fit.YES:
            return self._answer(Status.FITS, Found(complete=True), self._placed(frozenset()))
        if fit is Fit.UNKNOWN:
            return self._answer(Status.UNKNOWN, Found(minimal=False, in_time=False))
        if self.constraints[0].kind is Kind.NO_NODES:
            return self._answer(Status.BLOCKED, Found([everything], complete=True))
        with_all = self.memory(everything)
        if with_all is Fit.NO:
            raise Unsound(f"gang {self.app.name} does not fit with every constraint lifted")
        found = Found([everything], minimal=False, in_time=False)
        if with_all is Fit.YES:
            found = explore(everything, self.memory, most, lambda: self.effort.left() > 0)
        for blocking in found.blocking:
            self._recheck(everything, blocking)
        return self._answer(Status.BLOCKED, found)

    def _recheck(self, everything: Numbers, blocking: Numbers) -> None:
        """Check on the edited cluster that the blocking set alone blocks the gang."""
        edited = self._lifted(everything - blocking)
        app = edited.applications[0]
        ground = Ground(edited, app, constraints(edited, app))
        if self._decide(ground, frozenset(), everything - blocking).fit is Fit.YES:
            raise Unsound(f"gang {app.name} fits where only {self._named(blocking)} should block it")

    def _named(self, numbers: Iterable[int]) -> list[Constraint]:
        return [self.constraints[i] for i in sorted(numbers)]

    def _lifted(self, lifted: Iterable[int]) -> Cluster:
        edited = all_of([each.lift for each in self._named(lifted) if each.lift])(self.cluster)
        return follow_edits(self.cluster, edited) if self.by_flavor else edited

    def _placed(self, lifted: Numbers) -> Placement:
        """Return the validated placement for the cluster without the ``lifted`` constraints."""
        # A placement found with fewer constraints lifted is still valid.
        known = next(each for each in (lifted, *self.answers) if each <= lifted and self._counts(each) is not None)
        counts = self._counts(known)
        assert counts is not None
        placement = _placement(self.app, [node.name for node in self.cluster.nodes], counts)
        placement = replace(placement, flavors=self.answers[known].flavors)
        faults = validate(self._lifted(lifted), placement)
        if faults:
            raise Unsound(f"the placement of {self.app.name} without {self._named(lifted)} is invalid: {faults[0]}")
        return placement

    def _counts(self, lifted: Numbers) -> Counts | None:
        answer = self.answers.get(lifted)
        return None if answer is None else answer.counts

    def _correction(self, lifted: Numbers) -> Correction:
        placement = self._placed(lifted)
        steps = tuple(self._step(i, lifted, placement) for i in sorted(lifted))
        return Correction(tuple(self._named(lifted)), steps, placement)

    def _step(self, number: int, lifted: Numbers, placement: Placement) -> str:
        """Describe how to lift one constraint of a correction, including the new value of a maximum."""
        constraint = self.constraints[number]
        if constraint.kind is Kind.FLAVOR_QUOTA:
            return quota_step(constraint, self.cluster, self._lifted(lifted), placement)
        if constraint.kind is not Kind.QUEUE_MAXIMUM:
            return constraint.relax
        groups = {group.name: group for group in self.app.task_groups}
        ask = sum(groups[a.task_group].pod_resource.amount(constraint.what) * a.count for a in placement.assignments)
        needed = self.ground.needed_maximum(constraint.where, constraint.what, ask, lifted)
        queue = self.cluster.queues.path(constraint.where)[-1]
        amounts = [show(constraint.what, n) for n in (queue.maximum[constraint.what], needed)]
        return f"{constraint.relax} from {amounts[0]} to {amounts[1]}"

    def _answer(self, status: Status, found: Found, placement: Placement | None = None) -> Explanation:
        blocking = sorted(found.blocking, key=lambda s: (len(s), sorted(s)))
        return Explanation(
            self.app.name,
            status,
            placement,
            tuple(self._named(blocking[0])) if blocking else (),
            tuple(tuple(self._named(each)) for each in blocking[1:]),
            tuple(self._correction(each) for each in found.corrections),
            found.minimal,
            found.complete,
            found.in_time,
            self.memory.asked,
            time.monotonic() - self.began,
            tuple(sorted({pod.application for pod in self.cluster.running if isinstance(pod, SettledPod)})),
        )


def _placement(app: Application, nodes: Sequence[str], counts: Counts) -> Placement:
    assignments = [
        Assignment(app.name, group.name, nodes[n], int(counts[g, n]))
        for g, group in enumerate(app.task_groups)
        for n in counts[g].nonzero()[0].tolist()
    ]
    return Placement(tuple(sorted(assignments)), (app.name,))
