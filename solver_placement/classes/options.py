"""Enumerate the ways in which a gang can reach its minimum: pod counts by group, and their domains.

A plain gang has one way. There is one for each choice of a composite's children, each distribution of a gang-wide
minimum, and each domain of a required topology. A preferred topology adds one for each domain of each level, and one
without a domain. Pods beyond the minimum are not enumerated.
"""

import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from reference.cluster import Application, TaskGroup, Topology, TopologyConstraint
from solver_placement.classes.sizes import ProblemTooLarge

Domain = tuple[tuple[str, ...], tuple[str, ...]]
"""Node label keys and their values."""

MAX_WAYS = 20_000
"""The most ways that one gang may have."""


@dataclass(slots=True, unsafe_hash=True)
class Part:
    """``count`` pods of ``group`` on nodes that are in all of ``within``."""

    group: TaskGroup
    count: int
    within: frozenset[Domain]


@dataclass(slots=True, unsafe_hash=True)
class Way:
    """``missed`` is the total number of levels by which the domains are wider than preferred."""

    parts: tuple[Part, ...]
    missed: int


Within = dict[str, frozenset[Domain]]
Domains = Mapping[tuple[str, ...], Sequence[tuple[str, ...]]]
"""The existing domains for each tuple of label keys."""


def required_keys(app: Application) -> Iterator[tuple[str, ...]]:
    """Yield the label keys of every required topology of ``app``."""
    return (constraint.keys for constraint in app.all_topology if constraint.required)


def ladder(constraint: TopologyConstraint, topologies: Sequence[Topology] | None) -> list[tuple[str, ...]]:
    """Return the acceptable levels of a constraint as label keys, best first. ``()`` means anywhere.

    A preference widens through its own labels, then through the levels above them in the first of ``topologies`` that
    has them. If ``topologies`` is None, preferences are ignored.
    """
    keys = constraint.keys
    if constraint.required:
        return [keys]
    if topologies is None:
        return [()]
    above = next((each.down_to(keys[0])[:-1] for each in topologies if keys[0] in each.levels), ())
    return [*(keys[:n] for n in range(len(keys), 0, -1)), *((level,) for level in reversed(above)), ()]


def ways(
    app: Application,
    domains: Domains,
    has_room: Callable[[Part], bool],
    grow: bool = False,
    topologies: Sequence[Topology] | None = None,
) -> list[Way]:
    """Return the ways of ``app`` whose parts all satisfy ``has_room``.

    ``grow`` adds ways with more groups than needed. Raises ProblemTooLarge above ``MAX_WAYS``.
    """
    if not (grow or app.composites or app.all_topology) and app.min_members is None:
        only = tuple(Part(g, g.min_member, frozenset()) for g in app.task_groups if g.min_member)
        return [Way(only, 0)] if all(map(has_room, only)) else []
    found: dict[Way, None] = {}
    every = (
        (counts, *chosen)
        for counts in list(_limited(app, _counts(app, grow)))
        for chosen in _domains(app, counts, domains, has_room, topologies)
    )
    for counts, within, missed in _limited(app, every):
        parts = (Part(g, counts[g.name], within[g.name]) for g in app.task_groups if counts.get(g.name))
        found[Way(tuple(parts), missed)] = None
    return list(found)


def minimal_counts(app: Application) -> Iterator[dict[str, int]]:
    """Yield the pods by task group of each smallest way. Raises ProblemTooLarge."""
    return _limited(app, _counts(app, grow=False))


def _limited[T](app: Application, choices: Iterator[T]) -> Iterator[T]:
    for number, choice in enumerate(choices):
        if number == MAX_WAYS:
            raise ProblemTooLarge(
                f"application {app.name!r} can be whole in more than {MAX_WAYS} ways "
                "(choices of children, of extra members and of domains)"
            )
        yield choice


def _counts(app: Application, grow: bool) -> Iterator[dict[str, int]]:
    """Yield the minimal pod counts by group of each way."""
    composites = {each.name: each for each in app.composites}
    groups = {each.name: each for each in app.task_groups}
    inside = {child for each in app.composites for child in each.children}
    more = grow or app.min_members is not None

    def whole(name: str) -> list[frozenset[str]]:
        """Return the sets of task groups that satisfy ``name``."""
        if name in groups:
            return [frozenset((name,))]
        each = composites[name]
        sizes = range(each.min_children, len(each.children) + 1) if more else (each.min_children,)
        chosen = (c for size in sizes for c in itertools.combinations(each.children, size))
        below = {child: whole(child) for child in each.children}
        every = (frozenset[str]().union(*sets) for c in chosen for sets in itertools.product(*(below[x] for x in c)))
        return list(_limited(app, every))

    tops = [name for name in (*groups, *composites) if name not in inside]
    seen: set[tuple[tuple[str, int], ...]] = set()
    for sets in itertools.product(*(whole(name) for name in tops)):
        taken = [groups[name] for name in sorted(frozenset().union(*sets))]
        missing = max((app.min_members or 0) - sum(g.min_member for g in taken), 0)
        for extra in _splits(missing, [g.max_pods - g.min_member for g in taken]):
            least = [g.min_member + n for g, n in zip(taken, extra, strict=True)]
            # An optional group can grow only after a first pod fixes its domains.
            for counts in itertools.product(*((0, 1) if grow and not n else (n,) for n in least)):
                key = tuple((g.name, n) for g, n in zip(taken, counts, strict=True) if n)
                if key not in seen:
                    seen.add(key)
                    yield dict(key)


def _splits(total: int, most: Sequence[int]) -> Iterator[tuple[int, ...]]:
    """Yield each way to split ``total`` into counts of at most ``most``."""
    if not most:
        if total == 0:
            yield ()
        return
    rest = sum(most[1:])
    for first in range(max(0, total - rest), min(total, most[0]) + 1):
        for others in _splits(total - first, most[1:]):
            yield (first, *others)


def _domains(
    app: Application,
    counts: Mapping[str, int],
    domains: Domains,
    has_room: Callable[[Part], bool],
    topologies: Sequence[Topology] | None,
) -> Iterator[tuple[Within, int]]:
    """For each choice of domains, yield the domains of each nonempty group and the number of levels missed."""
    groups = {each.name: each for each in app.task_groups if counts.get(each.name)}
    constraints: list[tuple[TopologyConstraint, list[str]]] = [(c, list(groups)) for c in app.topology]
    for each in app.composites:
        constraints += [(c, [name for name in groups_below(app, each.name) if name in groups]) for c in each.topology]
    constraints += [(c, [name]) for name, group in groups.items() for c in group.topology]
    asked = [(ladder(c, topologies), names) for c, names in constraints if names]

    def choose(i: int, within: Within, missed: int) -> Iterator[tuple[Within, int]]:
        if i == len(asked):
            yield within, missed
            return
        levels, names = asked[i]
        for wider, keys in enumerate(levels):
            if not keys:
                yield from choose(i + 1, within, missed + wider)
                continue
            for values in domains[keys]:
                narrower = within | {name: within[name] | {(keys, values)} for name in names}
                if all(has_room(Part(groups[name], counts[name], narrower[name])) for name in names):
                    yield from choose(i + 1, narrower, missed + wider)

    start: dict[str, frozenset[Domain]] = {name: frozenset() for name in groups}
    if all(has_room(Part(groups[name], counts[name], within)) for name, within in start.items()):
        yield from choose(0, start, 0)


def groups_below(app: Application, name: str) -> tuple[str, ...]:
    """Return the task groups under the composite ``name`` at any depth, or ``name`` if it is a task group."""
    inner = {each.name: each for each in app.composites}
    if name not in inner:
        return (name,)
    return tuple(group for child in inner[name].children for group in groups_below(app, child))
