"""Recognises the end of a workload by its effect.

A spec does not say whose step an action is. If the driver neither sends nor reports one, the scheduler may have omitted
it, or the driver may just never end its workloads. A start that uses up its placeholders changes the numbers as an end
does, so only a picture of the cluster tells the two apart.
"""

from collections import Counter

from model.conform.tracking import Tracker, least_state
from model.explain.scenes import scene_of
from model.language.terms.types import INT, domain_type
from model.results.trace import named_state
from model.scene import PodState, Scene


def ends_workload(tracker: Tracker, source: int, target: int, *, may_guess: bool) -> bool:
    """Whether running pods go in this step, and none waits again. Without a picture, it can only be guessed."""
    before = _scene(tracker, source)
    after = _scene(tracker, target)
    if before is None or after is None:
        return may_guess and _only_frees(tracker, source, target)
    gone = _pods(before) - _pods(after)
    added = _pods(after) - _pods(before)
    return PodState.RUNNING in gone and added.keys() <= {PodState.LEAVING}


def _scene(tracker: Tracker, state: int) -> Scene | None:
    machine = tracker.semantics.machine
    return scene_of(machine, named_state(machine, tracker.unpacked(state)))


def _pods(scene: Scene) -> Counter[PodState]:
    counts: Counter[PodState] = Counter()
    for pods in scene.all_pods:
        counts[pods.state] += pods.count
    return counts


def _only_frees(tracker: Tracker, source: int, target: int) -> bool:
    before = _amounts(tracker, source)
    after = _amounts(tracker, target)
    return before != after and all(new <= old for old, new in zip(before, after, strict=True))


def _amounts(tracker: Tracker, state: int) -> list[int]:
    """Return how far each number is from its initial value, because a spec may count used or free resources."""
    start = tracker.unpacked(least_state(tracker.initial))
    cells = zip(tracker.semantics.cells, start, tracker.unpacked(state), strict=True)
    return [abs(value - initial) for cell, initial, value in cells if domain_type(cell.variable.domain) == INT]
