"""The released searches of ``solver_placement.verification``, over today's transition model."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof._aliases.retired.jobs import staged_jobs
from gangproof.analysis.verification import progress, safety
from gangproof.analysis.verification import runs as current
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.progress import EVERY_ORDER
from gangproof.analysis.verification.results import Question, Result, Step, Verdict
from gangproof.analysis.verification.rules import Rules
from reference import dynamics
from reference.cluster import Caveat, Reason
from reference.dynamics.events import arriving, finishing
from reference.framework import Policy

MAX_ORDERS: Final = 24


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
        idle = current.Runs(model, self.budget).settle(model.snapshot)
        return self._released(model, idle, state.absent, state.steps)

    def play(self, waves: Iterable[Iterable[str]], *, drained: bool) -> Iterator[State]:
        """Yield the states of one run. The gangs arrive in waves, and then all running work finishes in rounds."""
        model = self.analysis.model
        own = current.Runs(model, self.budget)
        states = own.play(own.drained(model.unsubmitted()) if drained else model.unsubmitted(), waves=waves)
        return (self._released(model, each) for each in states)

    def explore(self) -> Iterator[State]:
        """Yield every reachable state in which the scheduler is idle. Raises Exhausted if there are too many."""
        model = self.analysis.model
        states = current.Runs(model, self.budget).explore([model.unsubmitted(), model.initial], model.workloads)
        return (self._released(model, each) for each in states)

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
        return progress.Progress(self._runs.analysis, self._runs.budget).never_starts()

    def deadlock(self) -> Result:
        """Decide whether partly placed gangs can block each other."""
        return progress.Progress(self._runs.analysis, self._runs.budget).deadlock()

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
    """Decide whether a gang can run below its minimum, timeouts aside. Raises Exhausted."""
    result = safety.below_minimum(runs.analysis, runs.budget)
    if result.summary == EVERY_ORDER and evicts_between_requests():
        raise Exhausted("no order of arrival breaks a gang, but preemption between single requests is not explored")
    return result


def quota(rules: Rules, runs: Runs) -> Result:
    """Decide whether a queue can exceed its maximum. Raises Exhausted."""
    return safety.quota(runs.analysis, rules, runs.budget)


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
        search = progress.Progress(self._analysis, budget)
        return search.deadlock() if question is Question.DEADLOCK else search.never_starts()
