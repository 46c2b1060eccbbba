"""What a user does in a counterexample, and the fault that the pods then show."""

import itertools
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from gangproof.designs.reproduction.runs import Designs, NotExpressible
from gangproof.designs.reproduction.translation import BOUND, RunTranslation
from gangproof.runtime.english import counted
from model.results.trace import Trace
from model.results.verdict import PropertyVerdict
from model.scene import PodState, Scene

_PROGRESS: Final = ("deadlock", "possible", "leads_to")
_REFUSALS: Final = (
    "no_starving_gangs",
    "a_group_is_placed_if_it_can_be",
    "no_statement_is_discarded_while_a_node_fits",
    "no_suitable_node_is_refused",
)
"""The safety properties whose violation leaves a gang waiting."""
_NEEDLESS_EVICTION: Final = "no_eviction_while_a_node_fits"


@dataclass(frozen=True, slots=True)
class Symptoms:
    """What the pods show once the scheduler has done all that it can.

    ``waiting`` has the bound pods of each gang that stays below its minimum, and ``evicted`` the pods that each loses.
    """

    waiting: Mapping[str, int] = field(default_factory=dict)
    looping: frozenset[str] = frozenset()
    evicted: Mapping[str, int] = field(default_factory=dict)

    def text(self, minimum: Mapping[str, int]) -> str:
        """Describe them, without a full stop."""
        parts = [f"{gang} is evicted again and again" for gang in sorted(self.looping)]
        parts += [f"{gang} loses {counted(pods, 'pod')}" for gang, pods in sorted(self.evicted.items())]
        parts += [f"{g} waits with {n} of {counted(minimum[g], 'pod')} bound" for g, n in sorted(self.waiting.items())]
        return "; ".join(parts) or "every gang starts"


@dataclass(slots=True)
class Round:
    """Inputs that the scheduler gets together. Before the next ones, it gives the ``running`` gangs their pods."""

    finished: list[str] = field(default_factory=list)
    submitted: list[str] = field(default_factory=list)
    running: Mapping[str, int] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Plan:
    """``fault`` is None if the pods do not show the violation."""

    property: str
    run: RunTranslation
    rounds: Sequence[Round]
    fault: Symptoms | None


def plan_of(designs: Designs, verdict: PropertyVerdict) -> Plan:
    """Plan the counterexample of a violated property. Raises NotExpressible and Exhausted."""
    name, trace, fault = verdict.name, verdict.trace, None
    assert trace is not None
    if designs.is_bundled(name) and (verdict.kind in _PROGRESS or name in (*_REFUSALS, _NEEDLESS_EVICTION)):
        whole = designs.continued(trace, with_inputs=verdict.kind in _PROGRESS)
        run = designs.translated(whole, len(trace))
        fault = _fault(name, run, whole, len(trace))
    else:
        run = designs.translated(trace, len(trace))
    return Plan(name, run, _rounds(run), fault)


def _fault(name: str, run: RunTranslation, whole: Trace, violation: int) -> Symptoms | None:
    loop = run.scenes[whole.loop_start :]
    looping = frozenset(_evictions(run, loop))
    bound, pending = run.count(loop[-1], *BOUND), {g for scene in loop for g in run.count(scene, PodState.PENDING)}
    waiting = {gang: bound[gang] for gang in pending - looping if bound[gang] < run.minimum[gang]}
    if name == _NEEDLESS_EVICTION:
        is_wasted = any(map(_leaves_a_node_unused, run.scenes[violation:]))
        return Symptoms(waiting, looping, {} if looping else _evictions(run, run.scenes)) if is_wasted else None
    if name in _REFUSALS[1:] and run.gang_of(run.steps[violation - 1]) not in waiting:
        return None  # a later attempt succeeds
    return Symptoms(waiting, looping) if waiting or looping else None


def _evictions(run: RunTranslation, scenes: Sequence[Scene]) -> Counter[str]:
    leaving = (run.count(scene, PodState.LEAVING) for scene in scenes)
    return sum((after - before for before, after in itertools.pairwise(leaving)), Counter())


def _leaves_a_node_unused(scene: Scene) -> bool:
    """Return whether a pod waits for its victim to leave, although another node has room for it."""
    freed = {pods.node for pods in scene.all_pods if pods.state is PodState.LEAVING}
    sizes = [pods.size for pods in scene.all_pods if pods.state is PodState.NOMINATED and pods.node in freed]
    return bool(sizes) and any(
        sum(pods.count * pods.size for pods in scene.all_pods if pods.node == name) + min(sizes) <= node.capacity
        for name, node in scene.nodes.items()
    )


def _rounds(run: RunTranslation) -> list[Round]:
    """A round ends when a gang has started since the last input. A finished gang is deleted whole."""
    rounds = [Round(submitted=list(run.count(run.cluster, PodState.PENDING)))]
    submitted, finished, known = set(rounds[0].submitted), set[str](), set[str]()
    left = run.count(run.scenes[-1], *(each for each in PodState if each is not PodState.LEAVING))
    for number, step in enumerate(run.steps, 1):
        gang, is_end = run.gang_of(step), step.action in run.finishes
        if not is_end and step.action not in run.submits:
            continue
        placed = run.count(run.scenes[number - 1], *BOUND, PodState.TENTATIVE)
        running = {g: pods for g, pods in placed.items() if pods >= run.minimum[g] and g not in finished}
        has_started = not known.issuperset(running)
        is_late = gang in submitted and (has_started or gang not in rounds[-1].submitted)
        if left[gang] if is_end else is_late:
            text = (
                f"needs one pod to {'end' if is_end else 'come'} at that exact moment. Manifests cannot express that."
            )
            raise NotExpressible(f"Step {number}, {step.call}, {text}", number)
        if gang in (finished if is_end else submitted):
            continue
        if has_started or (is_end and gang in rounds[-1].submitted):
            rounds[-1].running = running
            rounds.append(Round())
            known = set(running)
        (finished if is_end else submitted).add(gang)
        (rounds[-1].finished if is_end else rounds[-1].submitted).append(gang)
    if not submitted:
        raise NotExpressible("The run submits no workload.")
    return rounds
