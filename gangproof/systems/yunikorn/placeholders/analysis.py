"""Decide the questions that depend on stuck states: by counting, greedy runs, CP-SAT, and then every interleaving."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.bounds import Claim, Room
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import has_minimum, listed
from gangproof.analysis.verification.results import Question, Result, Verdict, Violation
from gangproof.analysis.verification.runs import Runs
from gangproof.systems.yunikorn.placeholders import search
from gangproof.systems.yunikorn.placeholders.allocations import Allocations
from gangproof.systems.yunikorn.placeholders.interleavings import Interleavings
from gangproof.systems.yunikorn.placeholders.reserved import ReservedNodes
from gangproof.systems.yunikorn.placeholders.witnesses import Witnesses, soft_holders
from gangproof.systems.yunikorn.rules import YuniKornRules
from reference.cluster import Caveat, GangStyle, ReasonCode
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.dynamics import Gang, State
from reference.schedulers.yunikorn.current.batch import NAME

_HOLDS: Final = {
    Question.DEADLOCK: "no interleaving of placeholders leaves gangs blocking each other",
    Question.BELOW_MINIMUM: "each Soft gang completes if the running work finishes before its timeout",
    Question.NEVER_STARTS: "each waiting gang fits once the running work has finished",
}
_BLOCKING: Final = Caveat(
    "placeholderTimeoutInSeconds",
    "placeholders and node reservations can block each other until a timeout, though not in the sample runs",
)


class Placeholders:
    """The analysis of one snapshot. Its questions share the intermediate results."""

    def __init__(self, rules: YuniKornRules, analysis: Analysis | None = None) -> None:
        self._analysis = analysis or Analysis(rules.inventory.cluster, NAME)
        self._witnesses = Witnesses(self._analysis, rules.inventory)
        self._rules, self._now, self._room = rules, rules.inventory, Room(rules.inventory)
        self._resumed = {n for n in self._now.holders if not all(pod.is_placeholder for pod in self._now.pods[n])}
        self._claims = {name: self._claim(name) for name in self._now.waiting}
        self._tight = self._room.blockable(list(self._claims.values()))
        """The gangs that counting cannot prove to fit on their own."""
        self._rejected: set[str] = set()
        self._answers: dict[Question, Result] = {}
        self._hopeless: list[Violation] | None = None
        self._harmless: set[tuple[str, ...]] = set()
        """The competitors that no greedy order gets stuck."""

    def _claim(self, name: str) -> Claim:
        reserves = self._now.left[name].is_gang and name not in self._resumed
        return self._room.claim(name, lambda group: group.min_member if reserves else group.max_pods)

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide one question. Raises Exhausted."""
        if question not in self._answers:
            self._answers[question] = self._answer(question, budget)
        return self._answers[question]

    def _answer(self, question: Question, budget: Budget) -> Result:
        if (hopeless := self._alone(budget)) and question is Question.NEVER_STARTS:
            return Result.violated(question, *hopeless)
        found = self._search(question, budget)
        if not found and question is Question.NEVER_STARTS:
            found = [_until_timeout(each) for each in self._fatal_deadlocks(budget)]
        found = found or self._reserved.violations(question, budget)
        if found:
            return replace(Result.violated(question, *found), caveats=tuple(self._timer_caveats(question)))
        self._require_exact_placeholders()
        has_soft = question is not Question.BELOW_MINIMUM or self._soft(self._divisible)
        summary = _HOLDS[question] if has_soft else "no Soft gang can hold a part"
        return Result(question, Verdict.HOLDS, summary, caveats=tuple(self._caveats(question)))

    def _fatal_deadlocks(self, budget: Budget) -> list[Violation]:
        """Return the deadlocks of gangs that are partly placed already, and those in which a Hard gang can fail."""
        exposed = self._divisible if self._divisible and self._reserved.are_possible else self._suspects
        hard = {claim.name for claim in exposed if self._now.left[claim.name].style is GangStyle.HARD}
        is_begun = len(self._now.holders) > 1
        found = self.answer(Question.DEADLOCK, budget).violations if hard or is_begun else ()
        return [each for each in found if is_begun or not hard.isdisjoint(each.reasons)]

    def _require_exact_placeholders(self) -> None:
        settings = self._now.cluster.settings.yunikorn or YuniKornSettings()
        if undersized := sorted({each.gang for each in settings.undersized if each.gang in self._rules.contended}):
            raise Exhausted(f"the pods of {listed(undersized)} are larger than their placeholders")

    # Counting

    def _alone(self, budget: Budget) -> list[Violation]:
        """Return the violations of single gangs. It must come first, because it finds the rejected ones."""
        if self._hopeless is None:
            self._hopeless = list(self._try_alone(budget))
        return self._hopeless

    def _try_alone(self, budget: Budget) -> Iterator[Violation]:
        """Yield the gangs that the core rejects, or does not start beside nothing but the services."""
        for name, app in self._now.waiting.items():
            if name not in self._now.pods and (name in self._tight or not self._rules.is_regular(app)):
                state = self._witnesses.alone(name, budget)
                if name in state.failed and state.failed[name].code is not ReasonCode.PREEMPTED:
                    self._rejected.add(name)
                    yield self._now.violation(f"YuniKorn rejects {name}", {name: state.failed[name]}, in_snapshot=True)
                elif name in state.gangs and not (state.has_started(name) or _is_enough(state.gangs[name])):
                    text = f"{name} does not start even after all other work has finished"
                    yield self._witnesses.about(text, state, [name])

    @cached_property
    def _divisible(self) -> list[Claim]:
        """The gangs that can hold a part."""
        gangs = (c for name, c in self._claims.items() if self._now.left[name].is_gang and name not in self._rejected)
        return [claim for claim in gangs if claim.bound or sum(count for _, count in claim.asks) > 1]

    @cached_property
    def _suspects(self) -> list[Claim]:
        """The gangs that may hold a part in a stuck state. As in the banker's algorithm, the others finish in turn."""
        claims = self._divisible
        while len(blockable := self._room.blockable(claims, claims, stuck=True)) < len(claims):
            claims = [claim for claim in claims if claim.name in blockable]
        return claims

    def _soft(self, claims: Iterable[Claim]) -> list[str]:
        names = (claim.name for claim in claims if claim.name not in self._resumed)
        return [name for name in names if self._now.left[name].style is GangStyle.SOFT]

    def _goals(self, question: Question) -> list[tuple[list[Claim], list[str], int]]:
        """A violation needs, for one of these, a stuck state of the claims with this many holders among the names."""
        suspects = self._suspects
        if question is Question.DEADLOCK:
            goals = [(suspects, [claim.name for claim in suspects], 2)]
        elif question is Question.BELOW_MINIMUM:
            goals = [(suspects, self._soft(suspects), 1)]
        else:
            resumed = [claim for claim in suspects if claim.name in self._resumed]
            # A service that starts may leave no room at all, so then a gang need not hold anything to be stuck.
            exposed = self._claims.values() if self._now.coming else suspects
            goals = [([claim], [claim.name], 1) for claim in exposed if claim.name in self._tight]
            goals.append((resumed, [claim.name for claim in resumed], 2))
        return [goal for goal in goals if len(goal[1]) >= goal[2]]

    # Search

    @cached_property
    def _state(self) -> Allocations:
        return Allocations(self._room, self._rejected)

    def _search(self, question: Question, budget: Budget) -> list[Violation]:
        if not (goals := self._goals(question)):
            return []
        if found := self._greedy(question, [claims for claims, _, _ in goals], budget):
            return found
        from gangproof.systems.yunikorn.placeholders.relaxation import stuck_state

        is_proved = True
        for claims, among, holders in goals:
            budget.spend()
            # A service can leave a gang no room at all, and the model of stuck states has only holders.
            with_services = question is not Question.NEVER_STARTS
            held = stuck_state(self._room, claims, among, holders, budget.seconds_left, with_services=with_services)
            is_proved = is_proved and held is None
            counts = {(n, i): c for n, own in (held or {}).items() for i, c in zip(self._asking(n), own, strict=True)}
            if counts and (violation := self._first(question, search.towards(counts), budget)):
                return [violation]
        return [] if is_proved else self._explore(question, budget)

    def _asking(self, name: str) -> list[int]:
        groups = self._now.left[name].task_groups
        return [index for index, group in enumerate(groups) if group.min_member or name in self._resumed]

    def _greedy(self, question: Question, goals: Iterable[list[Claim]], budget: Budget) -> list[Violation]:
        """Look for a violation in the snapshot, and for one at each quota and set of nodes that gangs compete for."""
        found: list[Violation] = []
        covered: set[str] = set()
        try:
            if self._now.holders and (violation := self._first(question, [[]], budget)):
                return [violation]
            coming = (name for name in self._now.coming if name not in self._rejected)
            services = [pod for name in coming for pod in search.pods_of(self._state, name)]
            for gangs in dict.fromkeys(each for claims in goals for each in self._competitors(claims)):
                orders = (services + each for each in search.greedy(self._state, gangs))
                is_open = covered.isdisjoint(gangs) and (
                    question is Question.NEVER_STARTS or gangs not in self._harmless
                )
                if is_open and (violation := self._first(question, self._noting(gangs, orders), budget)):
                    found.append(violation)
                    covered.update(violation.reasons)
        except Exhausted:
            if not found:
                raise
        return found

    def _noting(self, gangs: tuple[str, ...], orders: Iterable[search.Requests]) -> Iterator[search.Requests]:
        """Yield the orders, and record the gangs as harmless if none has left one of them stuck."""
        is_harmless = True
        for requests in orders:
            yield requests
            is_harmless = is_harmless and not self._state.holders()
        if is_harmless:
            self._harmless.add(gangs)

    def _competitors(self, claims: Sequence[Claim]) -> Iterator[tuple[str, ...]]:
        """Yield the gangs that oversubscribe one resource, largest first, and at last all gangs."""
        pools = [
            (dict(quota.maximum), [claim for claim in claims if quota in claim.quotas])
            for quota in dict.fromkeys(quota for claim in claims for quota in claim.quotas)
        ]
        users: dict[frozenset[str], dict[Claim, None]] = {}
        for claim in claims:
            for shape, _ in claim.asks:
                users.setdefault(self._room.eligible(shape.constraints), {})[claim] = None
        for nodes, own in users.items():
            names = sorted({name for claim in own for name in claim.size})
            pools.append(({name: sum(self._room.free[n].get(name, 0) for n in nodes) for name in names}, list(own)))
        for limits, members in pools:
            for resource, limit in limits.items():
                sizes = {claim.name: size for claim in members if (size := claim.size.amount(resource))}
                if sum(sizes.values()) > limit > 0:
                    yield tuple(sorted(sizes, key=sizes.__getitem__, reverse=True))
        yield tuple(claim.name for claim in claims)

    def _first(self, question: Question, orders: Iterable[search.Requests], budget: Budget) -> Violation | None:
        state = self._state
        for requests in orders:
            search.play(state, requests, budget)
            if state.affected(question):
                # The same holdings, requested gang by gang, are easier to read.
                shorter = sorted((move.gang, move.group) for move in state.moves if move.gang in state.pods)
                for each in (shorter, requests):
                    search.play(state, each, budget)
                    if violation := self._confirmed(question, state, budget):
                        return violation
        return None

    def _explore(self, question: Question, budget: Budget) -> list[Violation]:
        runs, soft = Runs(self._analysis.model, budget), list[str]()
        for state in (self._witnesses.at_rest(runs, each) for each in self._interleavings.states(budget)):
            if violation := self._witnesses.violation(question, state, budget):
                return [violation]
            soft = soft or soft_holders(state)
        if soft and question is Question.BELOW_MINIMUM:
            raise Exhausted(f"{listed(soft)} can be stuck until a Soft timeout, and may then race others for the room")
        self._require_plain_preemption()
        return []

    @cached_property
    def _interleavings(self) -> Interleavings:
        return Interleavings(self._analysis, self._witnesses, self._rejected, evicts=self._rules.evicts())

    def after_evictions(self, budget: Budget) -> Iterator[State]:
        """Yield the state after each eviction between single requests. Raises Exhausted."""
        if self._rules.evicts():
            self._alone(budget)
            yield from (state for state in self._interleavings.states(budget) if state.evictions)
            self._require_plain_preemption()

    def may_preempt(self, budget: Budget) -> bool:
        """Return False if no pod evicts another in any order of requests. Raises Exhausted."""
        return self._has_other_evictions or any(True for _ in self.after_evictions(budget))

    def _require_plain_preemption(self) -> None:
        if self._has_other_evictions:
            raise Exhausted("evictions for pods that require a node or outgrow their placeholders are not explored")

    @cached_property
    def _has_other_evictions(self) -> bool:
        settings = self._now.cluster.settings.yunikorn or YuniKornSettings()
        is_pinned = any(name in self._now.left for name, _ in settings.required_nodes)
        return self._rules.evicts() and (is_pinned or bool(settings.undersized))

    def _confirmed(self, question: Question, estimate: Allocations, budget: Budget) -> Violation | None:
        """Return the violation that the model shows after the moves of an estimate which expects one."""
        if not (gangs := estimate.affected(question)):
            return None
        state = self._witnesses.after(estimate.moves, sorted({*gangs, *estimate.holders()}), budget)
        return self._witnesses.violation(question, state, budget)

    # Node reservations

    @cached_property
    def _reserved(self) -> ReservedNodes:
        now = self._now
        names = [n for n in now.left if (n in now.waiting or n in now.coming) and n not in self._rejected]
        among = {
            Question.NEVER_STARTS: [name for name in names if name in now.waiting],
            Question.DEADLOCK: [claim.name for claim in self._divisible],
            Question.BELOW_MINIMUM: self._soft(self._divisible),
        }
        claims = [self._claims.get(name) or self._room.claim(name) for name in names]
        return ReservedNodes(self._analysis, self._witnesses, self._room, claims, among)

    def gap(self, budget: Budget) -> Caveat | None:
        """Return what placeholders and reservations may do, unless counting rules that out."""
        self._alone(budget)
        return _BLOCKING if self._analysis.exposed(budget) or self._reserved.stuck else None

    def endangered(self, budget: Budget) -> list[str]:
        """Return the gangs that may be stuck once node reservations keep any gang from its nodes."""
        self._alone(budget)
        stuck = self._reserved.stuck if self._reserved.victims(Question.NEVER_STARTS, budget) else ()
        return [claim.name for claim in stuck if claim.name in self._now.waiting]

    def _caveats(self, question: Question) -> Iterator[Caveat]:
        if question is Question.NEVER_STARTS:
            timed = [c.name for c in self._divisible if self._now.left[c.name].style is GangStyle.HARD]
        else:
            timed = self._soft(self._divisible) if question is Question.BELOW_MINIMUM else []
            if self._divisible and any(self._rules.threats()) and self._reserved.are_possible:
                yield Caveat("node reservations", "evictions beside node reservations were tried in sample runs only")
        if waiting := [name for name in timed if name in self._rules.contended]:
            effect = "fail" if question is Question.NEVER_STARTS else "start below the minimum"
            text = f"{listed(waiting)} may {effect} if other gangs hold the room beyond the placeholder timeout"
            yield Caveat("placeholderTimeoutInSeconds", text)

    def _timer_caveats(self, question: Question) -> Iterator[Caveat]:
        timeouts = {self._now.left[claim.name].placeholder_timeout_seconds for claim in self._suspects}
        if question is Question.BELOW_MINIMUM and len(timeouts) > 1:
            yield Caveat("placeholderTimeoutInSeconds", "the timeouts differ, and any may expire first in this model")


def _is_enough(gang: Gang) -> bool:
    """The shortcuts ask for the minimum, and the model's own searches for the pods that a workload needs beyond it."""
    return has_minimum(gang.status, gang.pods) or bool(gang.pods and not gang.definition.is_gang)


def _until_timeout(deadlock: Violation) -> Violation:
    """Only a timeout ends a deadlock, and the gang that times out fails or loses its reservation."""
    verb = "cannot" if deadlock.in_snapshot else "may not"
    return replace(deadlock, summary=f"{listed(deadlock.reasons)} {verb} start until one of them times out")
