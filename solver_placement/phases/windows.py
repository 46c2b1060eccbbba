"""Choose the next window of the neighbourhood search, and the patterns for its nodes."""

# float: fullness only orders nodes
import random
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

import numpy as np

from reference.cluster.cards import GaveUp
from solver_placement.classes.devices import surely_arranged
from solver_placement.classes.movers import NO_QUEUE
from solver_placement.classes.packings import fits_devices, pattern_of
from solver_placement.classes.problem import Packing, Pattern
from solver_placement.classes.question import Question
from solver_placement.formulations.layouts import Window
from solver_placement.formulations.patterns import all_patterns
from solver_placement.objectives.goals import Goal, Moves, OverNodes

NEWCOMERS = 12
"""The most improvable gang classes to add to a window that holds none of their pods."""

MAX_GANGS = 300
MAX_NEAR = 120
"""The most neighbouring patterns for one node."""

MAX_KINDS = 200
"""The most pod classes for which a node class's patterns are listed."""

_Slot = tuple[int, int]
"""A node: its class, and its position in the class."""


def choose(question: Question, packing: Packing, goal: Goal, size: int, chance: random.Random) -> Window:
    """Choose about ``size`` nodes, and the gangs and pods that may change on them."""
    problem = question.problem
    held = {(c, i): pattern for c, patterns in enumerate(packing.nodes) for i, pattern in enumerate(patterns)}
    newcomers = _to_gain(question, packing)
    chance.shuffle(newcomers)
    chosen = _choose_nodes(question, packing, held, goal, newcomers[:1], size, chance)
    nodes: dict[int, list[int]] = {}
    for c, i in sorted(chosen):
        nodes.setdefault(c, []).append(i)
    fits = question.fits[list(nodes)].sum(axis=0).tolist()
    newcomers = [g for g in newcomers if all(fits[t] for t, _ in problem.gangs[g].pods)][:NEWCOMERS]
    pods = {t for slot in chosen for t, _ in held.get(slot, ())}
    pods |= {t for g in newcomers for t, _ in problem.gangs[g].pods}
    return Window(packing, nodes, _choose_gangs(question, packing, pods, newcomers, chance), sorted(pods))


def _choose_nodes(
    question: Question,
    packing: Packing,
    held: Mapping[_Slot, Pattern],
    goal: Goal,
    to_admit: Sequence[int],
    size: int,
    chance: random.Random,
) -> set[_Slot]:
    """Choose some nodes where ``goal`` can improve, some with much room, and some at random."""
    problem = question.problem
    empty = [(c, i) for c, n in enumerate(problem.nodes) for i in range(len(packing.nodes[c]), n.count)[:size]]
    slots = [*held, *empty]

    def some(items: Sequence[_Slot], count: int) -> list[_Slot]:
        return chance.sample(items, max(min(count, len(items)), 0))

    def fullness(slot: _Slot) -> float:
        used = sum(question.requests[t] * k for t, k in held.get(slot, ()))
        return float((used / np.maximum(question.free[slot[0]], 1)).max())

    if isinstance(goal, Moves):
        promising = [slot for slot in slots if dict(held.get(slot, ())) != question.home[slot[0]]]
    elif isinstance(goal, OverNodes):
        costly = [slot for slot in slots if goal.of_node(slot[0], held.get(slot, ()))]
        promising = costly if goal.needs_patterns else sorted(some(costly, 6 * size), key=fullness)[:size]
    else:
        fitting = question.fits[:, [t for g in to_admit for t, _ in problem.gangs[g].pods]].sum(axis=1)
        promising = [slot for slot in slots if fitting[slot[0]]]
    chosen = {*some(promising, size // 2), *sorted(some(slots, 6 * size), key=fullness)[: size // 4]}
    return chosen | {*some([slot for slot in slots if slot not in chosen], size - len(chosen))}


def _choose_gangs(
    question: Question, packing: Packing, pods: set[int], newcomers: Sequence[int], chance: random.Random
) -> list[int]:
    """Choose the newcomers, and a sample of the gang classes that have one of these pod classes."""
    classes = question.problem.gangs
    near = [g for g, gang in enumerate(classes) if any(t in pods for t, _ in gang.pods)]
    gangs = {*newcomers, *chance.sample(near, min(len(near), MAX_GANGS))}
    # A gang can switch ways only if its current way is in the window.
    families = {classes[g].family for g in gangs}
    return sorted(gangs | {g for g, gang in enumerate(classes) if packing.gangs[g] and gang.family in families})


def _to_gain(question: Question, packing: Packing) -> list[int]:
    """Return the gang classes that could admit a waiting gang, or give an admitted one a better topology."""
    admitted, worst = Counter[int](), Counter[int]()
    for gang, n in zip(question.problem.gangs, packing.gangs, strict=True):
        if n and not gang.extra:
            admitted[gang.family] += n
            worst[gang.family] = max(worst[gang.family], gang.missed)
    return [
        g
        for g, gang in enumerate(question.problem.gangs)
        if gang.queue != NO_QUEUE and packing.gangs[g] < gang.count
        if gang.extra or admitted[gang.family] < gang.count or gang.missed < worst[gang.family]
    ]


def near_patterns(question: Question, window: Window, chance: random.Random) -> dict[int, list[Pattern]]:
    """Return the window's current patterns with one pod removed, added or exchanged."""
    found: dict[int, list[Pattern]] = {}
    for c in window.nodes:
        node = question.problem.nodes[c]
        for pattern in dict.fromkeys(window.held(c)):
            less = [Counter(dict(pattern)) - Counter([t]) for t, _ in pattern]
            more = [(each, t) for each in (Counter(dict(pattern)), *less) for t in _addable(question, c, each, window)]
            grown = (each + Counter([t]) for each, t in chance.sample(more, min(len(more), MAX_NEAR)))
            near = map(pattern_of, (*less, *grown))
            found.setdefault(c, []).extend(p for p in near if surely_arranged(question.problem, node, p))
    return found


def _addable(question: Question, c: int, held: Counter[int], window: Window) -> Iterator[int]:
    left = question.free[c] - sum(question.requests[t] * k for t, k in held.items())
    room = (question.requests[list(window.pods)] <= left).all(axis=1).tolist()
    return (t for t, fits in zip(window.pods, room, strict=True) if fits and held[t] < question.fits[c, t])


def listed_patterns(question: Question, most: int) -> dict[int, list[Pattern]] | None:
    """Return the patterns that make ``ByPattern`` exact, or None if there are more than ``most``.

    Maximal patterns suffice if surplus pods can be trimmed. Otherwise all patterns are listed.
    """
    problem = question.problem
    if (np.count_nonzero(question.fits, axis=1) > MAX_KINDS).any():
        return None
    if not question.rules and not question.counted:
        maximal = all_patterns(problem)
        return None if maximal is None else dict(enumerate(maximal))
    found: dict[int, list[Pattern]] = {}
    for c, node in enumerate(problem.nodes):
        grown: list[tuple[Pattern, tuple[int, ...]]] = [((), node.free)]
        for t in np.flatnonzero(question.fits[c]).tolist():
            for pattern, free in list(grown):
                for k in range(1, node.fits[t] + 1):
                    left = tuple(have - k * want for have, want in zip(free, problem.pods[t].request, strict=True))
                    try:
                        if min(left) < 0 or not fits_devices(problem, node, (*pattern, (t, k))):
                            break
                    except GaveUp:
                        return None
                    grown.append(((*pattern, (t, k)), left))
                    if (most := most - 1) < 0:
                        return None
        found[c] = [pattern for pattern, _ in grown]
    return found
