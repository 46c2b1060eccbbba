"""The released searches of ``solver_placement.verification``, over today's transition model."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof._aliases.retired.jobs import staged_jobs
from gangproof._aliases.retired.sampling import every_state
from gangproof.analysis import questions, strategies
from gangproof.analysis.verification import runs as current
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.results import Question, Result, Step, Verdict
from gangproof.analysis.verification.rules import Rules
from reference import dynamics
from reference.cluster import Caveat, Reason
from reference.dynamics.events import arriving, finishing
from reference.framework import Policy

MAX_ORDERS: Final = 24
MAX_FIRST_ARRIVALS: Final = 12


def default_budget() -> Budget:
    """Return the default limits of ``verify``."""
    return Budget(30, 1_000_000)


@dataclass(frozen=True, slots=True)
class State:
    """A point in a run. ``pending`` and ``broken`` are set only directly after the scheduler has run."""

    now: Inventory
    absent: tuple[str, ...]
    steps: tuple[Step, ...] = ()
    pending: Mapping[str, str] = field(default_factory=dict)
    broken: Mapping[str, Reason] = field(default_factory=dict)

    @property
    def stuck(self) -> dict[str, Reason]:
        """The gangs that wait although no work is left to finish."""
        names = () if self.now.running else self.now.waiting
        return {name: Reason.of(self.pending[name]) for name in names if name in self.pending}

    def key(self) -> Hashable:
        """Return a value that is equal for states with the same future."""
        cluster = self.now.cluster
        pods = frozenset((pod.name, pod.node) for pod in (*cluster.running, *cluster.foreign))
        return self.absent, pods, cluster.applications, tuple(gang.holds_quota for gang in cluster.statuses)


class Runs:
    """The runs that start from one snapshot. Gangs with bound pods or reserved quota have arrived already."""

    def __init__(self, inventory: Inventory, policy: Policy, budget: Budget) -> None:
        self.inventory, self.budget, self.analysis = inventory, budget, Analysis(inventory.cluster, policy.name)
        absent = [n for n in inventory.waiting if n not in inventory.pods and not inventory.gangs[n].holds_quota]
        self.initial = State(Inventory(inventory.without([*absent, *inventory.uncreated])), tuple(absent))
        self.caveats: dict[Caveat, None] = {}

    def arrive(self, state: State, names: Iterable[str]) -> State:
        """Submit those of the gangs that have not arrived, in order."""
        new, known = [name for name in dict.fromkeys(names) if name in state.absent], self.inventory
        apps, gangs = list(state.now.left.values()), list(state.now.gangs.values())
        for number, name in enumerate(new, 1 + max((gang.definition.submitted for gang in gangs), default=0)):
            apps.append(replace(known.left[name], submitted=number))
            gangs.append(replace(known.gangs[name], definition=replace(known.gangs[name].definition, submitted=number)))
        cluster = replace(state.now.cluster, applications=tuple(apps), statuses=tuple(gangs))
        return State(Inventory(cluster), tuple(n for n in state.absent if n not in new), state.steps + arriving(new))

    def finish(self, state: State, names: Sequence[str]) -> State:
        """Let running work finish."""
        return State(Inventory(state.now.without(names)), state.absent, state.steps + finishing(names))

    def schedule(self, state: State) -> State:
        """Run the scheduler until it is idle."""
        model = Analysis(state.now.cluster, self.analysis.policy).model
        idle = current.DefaultRuns(model, self.budget).settle(model.snapshot)
        return self._released(model, idle, state.absent, state.steps)

    def play(self, waves: Iterable[Iterable[str]], *, drained: bool) -> Iterator[State]:
        """Yield the states of one run. The gangs arrive in waves, and then all running work finishes in rounds."""
        model = self.analysis.model
        own = current.DefaultRuns(model, self.budget)
        phases = (*[strategies.drain()] * drained, strategies.waves(*map(list, waves)))
        run = strategies.in_turn(*phases, strategies.finish(strategies.together, until_rest=True))
        states = own.play(model.unsubmitted(), run)
        return (self._released(model, each) for each in states)

    def explore(self) -> Iterator[State]:
        """Yield every reachable state in which the scheduler is idle. Raises Exhausted if there are too many."""
        for region in self.analysis.starts_in_any_order.regions:
            states = every_state(region, self.budget)
            yield from (self._released(self.analysis.model, each) for each in states if each.is_idle)

    def alone(self, now: Inventory, name: str) -> State:
        """Schedule one gang beside nothing but the services that have started."""
        return self.schedule(State(Inventory(now.only(name)), ()))

    def _released(
        self, model: dynamics.Model, state: dynamics.State, absent: Sequence[str] = (), before: Sequence[Step] = ()
    ) -> State:
        self.caveats.update(dict.fromkeys(model.caveats))
        absent = (*absent, *(gang.name for gangs in state.absent.values() for gang in gangs))
        return State(Inventory(model.cluster_of(state)), absent, (*before, *state.steps), state.causes, state.broken)


class Progress:
    """Rules out gangs by counting, and runs the scheduler on the rest. Methods raise Exhausted."""

    def __init__(self, rules: Rules, runs: Runs) -> None:
        self._rules, self._runs = rules, runs

    def never_starts(self) -> Result:
        """Decide whether a gang can be left waiting with nothing left to finish."""
        return questions.every_gang_can_start(self._runs.analysis, self._runs.budget)

    def deadlock(self) -> Result:
        """Decide whether partly placed gangs can block each other."""
        return questions.no_deadlock(self._runs.analysis, self._runs.budget)

    def never_admitted(self) -> Result:
        """Decide whether a gang without pods is refused even on the empty cluster."""
        now = self._runs.inventory
        names = sorted(self._rules.not_admitted(now.uncreated, ()))
        refused = {n: Reason.of(why) for n in names if (why := self._runs.alone(now, n).pending.get(n))}
        if not refused:
            return Result(Question.NEVER_STARTS, Verdict.HOLDS, "gangs without pods were checked for admission only")
        text = f"{listed(refused, 'is', 'are')} not enqueued even on the empty cluster"
        return Result.violated(Question.NEVER_STARTS, now.violation(text, refused))


def below_minimum(rules: Rules, runs: Runs, evicts_between_requests: Callable[[], bool]) -> Result:
    """Decide whether a gang can run below its minimum, also between single requests. Raises Exhausted."""
    return questions.gangs_keep_minimum(runs.analysis, runs.budget)


def quota(rules: Rules, runs: Runs) -> Result:
    """Decide whether a queue can exceed its maximum. Raises Exhausted."""
    return questions.quotas_honoured(runs.analysis, rules, runs.budget)


class Drivers:
    """Runs in which the first pods of each job start, and stay until one of its late pods has started."""

    def __init__(self, inventory: Inventory, policy: Policy) -> None:
        self._analysis, self._jobs = Analysis(inventory.cluster, policy.name), staged_jobs(inventory.cluster)

    def concern(self, question: Question) -> bool:
        """Return whether the cluster has drivers that could violate the question."""
        least = 2 if question is Question.DEADLOCK or not any(job.late for job in self._jobs) else 1
        return question in (Question.DEADLOCK, Question.NEVER_STARTS) and len(self._jobs) >= least

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide whether drivers can wait forever. Raises Exhausted."""
        decide = questions.no_deadlock if question is Question.DEADLOCK else questions.every_gang_can_start
        return decide(self._analysis, budget)


class Placeholders:
    """The questions about a YuniKorn cluster."""

    def __init__(self, rules: Rules, analysis: Analysis | None = None) -> None:
        self._analysis = analysis or Analysis(rules.inventory.cluster, "yunikorn-current")

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide a question other than that about quotas. Raises Exhausted."""
        others = questions.no_deadlock if question is Question.DEADLOCK else questions.every_gang_can_start
        return (questions.gangs_keep_minimum if question is Question.BELOW_MINIMUM else others)(self._analysis, budget)

    def endangered(self, budget: Budget) -> list[str]:
        """Return the gangs that are not proved to start. Raises Exhausted."""
        return list(self._analysis.may_wait(budget))

    def gap(self, budget: Budget) -> Caveat | None:
        """Return what placeholders and reservations may do, unless counting rules that out. Raises Exhausted."""
        names = self.endangered(budget)
        return Caveat("placeholders", f"placeholders or reservations may block {listed(names)}") if names else None

    def after_evictions(self, budget: Budget) -> Iterator[dynamics.State]:
        """Yield the states that follow an eviction. Raises Exhausted."""
        for region in self._analysis.starts_in_any_order.regions if self.may_preempt(budget) else ():
            yield from (state for state in every_state(region, budget) if state.evictions)

    def may_preempt(self, budget: Budget) -> bool:
        """Return False only if no pod evicts another in any order of requests."""
        return bool(self._analysis.rules and self._analysis.rules.evicts())


MAX_PERMUTED: Final = 4
