"""The scheduler's part of the transition model. A system subclasses `Scheduler` where it differs from the default.

A policy only maps a cluster to a placement. To play a cluster's future, the model must know more about the scheduler:
what it remembers between cycles, which timers it has, and which of its steps can happen out of turn. Each method here
is one such question, and its default is right for a scheduler that binds whole gangs and keeps no state.

For example, Kueue first gives a gang quota, and kube-scheduler binds its pods later. So Kueue's subclass sets
``has_admission`` and implements `admit`, and a run can admit two gangs before either has a pod.

The model asks mostly for a `Cycle`, the decisions of one run of the scheduler until it has nothing left to do. These
words are used below:

- A *run* of the model is one possible future of a snapshot, and a `State` is a point in it. A `PolicyRun` is only the
  result of one call of the policy.
- A step is *out of turn* if it happens on its own, so that other events can come before the rest of the cycle.
- A *workload* is a job or a service, with one or more gangs. A *task group* is a set of equal pods of a gang.
- An `Application` is the definition of a gang, and a `Gang` adds its pods in one state.
- A *placeholder* is a pod that reserves room on a node for a real pod of a gang, as in YuniKorn.
- ``gang.left`` is what remains to be placed of a gang, or None. A *stage* is a part of a workload that must end before
  its later pods are created.
- `Kept` holds lookup tables, such as an index of the nodes, from one cycle to the next. It only saves time.
- `Choices` answers the scheduler's random choices from a script, so that the model can try each outcome.
"""

from __future__ import annotations

import enum
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from reference.cluster import Application, Cluster, Placement, Reason, RunningPod, Settings
from reference.dynamics.cycle import Cycle
from reference.dynamics.events import Action, Event
from reference.dynamics.state import Gang, State
from reference.framework import Policy, PolicyRun
from reference.framework.causes import causes_of
from reference.framework.choices import Choices
from reference.framework.kept import Kept

if TYPE_CHECKING:
    from reference.dynamics.model import Model


class TimerKind(enum.StrEnum):
    """Each value is what an answer calls such a timer."""

    PLACEHOLDER = "placeholder timeout"
    DEADLINE = "deadline"
    PODS_READY = "waitForPodsReady timeout"
    REQUEUE_BACKOFF = "requeue backoff"


@dataclass(frozen=True, slots=True)
class Timer:
    """A gang's timeout of ``seconds``, of which ``remaining`` are left in the snapshot."""

    gang: str
    seconds: int
    remaining: int
    is_harmless: bool = False
    """Whether it keeps no gang from starting, and only frees room."""
    kind: TimerKind = TimerKind.PLACEHOLDER


class Scheduler:
    """A policy without timers, placeholders or an admission step."""

    has_admission = False
    """Whether ``admit`` can run on its own, before any of the admitted pods is placed."""
    no_memory: Hashable = None
    """Its memory when no gang has waited."""
    requests_race = False
    """Whether gangs that are submitted together request their pods in no fixed order."""
    interleaves = False
    """Whether pods that exist already are placed in no fixed order, unless they are in a gang."""
    races: frozenset[str] = frozenset()
    """A name for each way in which its own ``actions``, ``alternatives`` and choices can make runs differ.

    An analysis uses a proof about all runs only if that proof covers each of these names.
    """
    chooses_victims = False
    """Whether a cycle that evicts pods makes random choices, and may bind its preemptors only in a later session."""
    has_tied_victims = False
    """Whether a cycle that evicts pods lets ``choices`` break the ties between them."""
    draws_nodes = False
    """Whether its runs let ``choices`` break the ties between nodes."""
    counts_succeeded_pods = True
    """Whether pods that have succeeded count towards the minimum of their gang."""
    charges_failed_jobs = True
    """Whether the pods that a failed job leaves running still count against its queue."""
    choices: Choices | None = None
    """The choices of the next cycle. The model sets them."""

    def __init__(self, policy: Policy, options: Mapping[str, object] | None = None) -> None:
        self.policy, self.options = policy, options or {}
        self._kept = Kept()

    # Whole cycles

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """Run until idle. ``known`` is the policy's result on this cluster, if the caller has it.

        ``memory`` is that of its last cycle, or None in the first.
        """
        run = known or self.resumed_policy(self.tables(cluster)).run(cluster, self.options)
        return Cycle(run.placement, run.caveats, self.enqueued(run), run.placement.released)

    def tables(self, cluster: Cluster, memory: Hashable = None) -> Kept:
        """Begin a cycle, and return the lookup tables that earlier cycles have built, so that it can reuse them.

        A policy may work out why a gang is pending only when someone asks. By then a later cycle may have changed the
        tables, so ``causes`` repeats this cycle on a new scheduler, with the same choices.
        """
        # ``causes`` must not refer to this scheduler, whose ``choices`` will have changed by then.
        kind, policy, options, choices = type(self), self.policy, self.options, self.choices

        def causes() -> Mapping[str, Reason]:
            fresh = kind(policy, options)
            fresh.choices = choices and choices.again()
            return causes_of(fresh.cycle(cluster, None, memory).placement.pending)

        self._kept.choices = choices
        return self._kept.next_run(causes)

    def resumed_policy(self, kept: Kept) -> Policy:
        """Return a version of the policy that reuses the tables in ``kept``, or the plain policy if there is none."""
        return self.policy

    def enqueued(self, run: PolicyRun) -> tuple[str, ...]:
        """Return the gangs to which the policy has given quota, in order."""
        return ()

    def timeouts_before(self, cluster: Cluster, run: PolicyRun) -> Mapping[str, tuple[str, ...]]:
        """Return the gangs that the policy admits only after timeouts, each with the gangs that time out first."""
        return {}

    def before_evictions(self, cluster: Cluster, memory: Hashable) -> Cycle | None:
        """Run a cycle without its evictions if these come only after a delay. Otherwise return None."""
        return None

    def eviction_delay(self, cluster: Cluster, app: Application) -> int | None:
        """Return the seconds after which it has tried to evict pods for a gang, if it does so at a known time."""
        return None

    # Steps out of turn. `actions` offers them to a search, and the others carry them out.

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """Yield what it may do out of turn in a state that is not idle. A whole cycle is always possible too."""
        if self.has_admission:
            yield Action(Event.ENQUEUE)
        # A state is settling if the scheduler becomes idle before any work ends. `interleaved` names the workloads
        # whose pods need each other, and can be placed between the pods of another workload.
        if self.interleaves or not state.is_settling:
            yield from (Action(Event.BIND, (name,)) for name in model.interleaved(state))

    def single_bindings(self, state: State) -> list[Action]:
        """Return the action that binds one pod, for each workload whose waiting pods are placed singly."""
        names = dict.fromkeys(gang.workload for gang in state.gangs.values() if gang.left and self.places_singly(gang))
        return [Action(Event.BIND, (name,)) for name in names]

    def with_only(self, cluster: Cluster, gangs: Sequence[str]) -> Cluster:
        """Return the cluster in which only these gangs wait."""
        waiting = {app.name: app for app in cluster.applications}
        return replace(cluster, applications=tuple(waiting[name] for name in gangs if name in waiting))

    def admit(self, cluster: Cluster) -> Cycle:
        """Run only the admission step."""
        return Cycle(Placement((), ()))

    def bind(self, cluster: Cluster) -> Cycle:
        """Place a few pods out of turn. ``cluster`` has no other waiting pods."""
        return self.cycle(cluster).next_part

    def allocate(self, cluster: Cluster, pods: Sequence[tuple[str, str]]) -> Cycle:
        """Serve single requests, given as gang and task group. A scheduler that sees gangs as a whole serves none."""
        return Cycle(Placement((), ()))

    def preempt(self, cluster: Cluster, gang: str, task_group: str) -> Cycle:
        """Let a single request that finds no room evict others, and serve it."""
        return Cycle(Placement((), ()))

    # What a snapshot does not show. Each possibility is a first state of the model's runs.

    def alternatives(self, state: State, names: Collection[str]) -> Iterable[State]:
        """Return other first states that a snapshot cannot tell from this one, and that differ for these gangs."""
        return (first_state for _, first_state in self.head_starts(state, names))

    def racing(self, state: State, names: Collection[str]) -> Sequence[str]:
        """Return those of these gangs that it has yet to see, and may see in any order, whatever their age."""
        return ()

    def unseen(self, state: State, names: Collection[str]) -> Collection[str]:
        """Return those of these gangs that it may have yet to see. It can run after seeing only the older ones."""
        return ()

    def head_starts(self, state: State, names: Collection[str]) -> Iterator[tuple[str, State]]:
        """Yield each ``racing`` gang, with the state in which the others have yet to be submitted."""
        racing = self.racing(state, names)
        workloads = {state.gangs[name].workload for name in racing}
        return ((first, state.with_absent(workloads - {state.gangs[first].workload})) for first in racing)

    def starts_resumed(self, cluster: Cluster) -> Collection[str]:
        """Return the gangs of a snapshot that get no placeholders, and whose pods are placed one by one."""
        return ()

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        """Yield the states in which it can be when its cluster has been changed. ``state`` has its old memory."""
        yield state

    # How it treats a gang's pods

    def places_singly(self, gang: Gang) -> bool:
        """Return whether any one of the gang's waiting pods can be placed now, without the others."""
        return not gang.definition.is_gang

    def may_create(self, state: State, gang: Gang) -> bool:
        """Return whether the gang's controller is free to create pods. Under Kueue, it first waits for quota."""
        return True

    def has_tied_pods(self, waiting: Application | None) -> bool:
        """Return whether ``choices`` decide the order of a gang's waiting pods, and that order can matter."""
        return False

    def spared(self, pods: Sequence[RunningPod]) -> Collection[str]:
        """Return the names of the bound pods that it does not evict, although it may evict their equal peers."""
        return ()

    def survivors(self, pods: Sequence[RunningPod], gone: Collection[str]) -> tuple[RunningPod, ...]:
        """Return the bound pods of one application after some have ended or been evicted."""
        return tuple(pod for pod in pods if pod.name not in gone)

    # Its reactions to events in a run. Each returns the new state or gang.

    def before_binding(self, state: State, cycle: Cycle) -> State:
        """Apply a cycle's admissions, after its evictions."""
        return state

    def restarted(self, state: State, gang: Gang) -> Gang:
        """Return a gang whose controller has deleted all its pods to start again."""
        return gang

    def after_stage(self, state: State, groups: Collection[tuple[str, str]]) -> State:
        """Release what it has kept for the succeeded pods of ``groups``, which are pairs of gang and task group."""
        return state

    def after_success(self, state: State, gang: str, pods: Sequence[RunningPod]) -> State:
        """Release what it has kept for these pods, which have succeeded while others of the gang have yet to run."""
        return state

    # What it surely does not do. These answers let an analysis skip runs, or look at parts of a cluster alone.

    def may_evict(self, cluster: Cluster) -> bool:
        """Return False only if it evicts no pod in any run from this snapshot."""
        return True

    def may_admit_otherwise(self, state: State, gang: str) -> bool:
        """Return whether the nodes or the size of a gang depend on the quota that is free when it is admitted."""
        return False

    def puts_priority_first(self, cluster: Cluster) -> bool:
        """Return whether age can decide only between gangs of equal priority, in the queue and among victims."""
        return False

    def shared(self, state: State, gang: Gang) -> Collection[Hashable]:
        """Return what connects the gang with others, apart from nodes and the maxima of queues."""
        return ()

    def is_coupled(self, gangs: Collection[Gang]) -> bool:
        """Return whether work that shares no node and no quota with these gangs can change what they get."""
        return True

    def is_affected_by(self, state: State, gangs: Collection[Gang], queue: str) -> bool:
        """Like ``is_coupled``, but only for work in this queue."""
        return self.is_coupled(gangs)

    # A cluster's `Settings` hold the state that only this system has, so the scheduler must keep them up to date.

    def settings_after(self, before: State, after: State, cycle: Cycle, changed: Collection[str]) -> Settings:
        """Return the settings after a cycle in which the gangs in ``changed`` got or lost pods."""
        return after.base.settings

    def visible_settings(self, state: State) -> Settings:
        """Return the settings without the records of gangs that are not in the state."""
        return state.base.settings

    def key(self, state: State) -> Hashable:
        """Return the part of the settings that changes in a run and does not follow from the gangs.

        Two states count as the same only if this is equal too.
        """
        return None

    # Timers

    def timers(self, state: State) -> Iterable[Timer]:
        """Return the timers that are running."""
        return ()

    def expire(self, state: State, timer: Timer) -> State:
        """Return the state after one of ``timers`` has fired."""
        raise NotImplementedError
