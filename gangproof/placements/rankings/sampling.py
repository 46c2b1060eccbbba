"""Draws workloads that are known to fit, and gives each row the same ones under its own configuration."""

import random
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from gangproof.analysis.profiles.registry import default_policy, system_of
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.workloads import Shapes, at_most
from gangproof.placements.rankings.drawing import Drawer
from reference.cluster import Cluster, Node, Placement
from reference.errors import InputError
from reference.framework import get_policy
from reference.validate import validate
from solver_placement.answer import Unsound, is_left_out
from solver_placement.comparison.baseline import is_refusal, with_guarantees
from solver_placement.comparison.same_question import is_same_question
from solver_placement.comparison.scarce_resource import amount_of
from solver_placement.effort import Watch
from solver_placement.solve import solve

NO_TIME_LIMIT: Final = 10**9
"""Searches end after a number of steps, so that a seed gives the same answer on a busy machine."""
_SOLVER_STEPS: Final = 5
_SOLVER_GAP: Final = Fraction(1, 100)
"""A solver that stops early only makes a workload a little smaller, and the answer states how full they are."""
_MAX_WEIGHT: Final = 10**6
"""Amounts in bytes are scaled down to about this, which the solver handles quickly."""
_MAX_GANGS: Final = 50_000
"""Larger workloads take the reference schedulers minutes and gigabytes."""
_ATTEMPTS: Final = 50
"""After this many draws in a row of which nothing fits, the input is refused."""


class Stopped(Exception):
    """The time limit has passed."""


@dataclass(frozen=True, slots=True)
class DrawnInput:
    """``shape_of`` has the gangs in order of submission. ``node_names`` has the new name of each node, in order."""

    shape_of: Mapping[str, str]
    node_names: Mapping[str, str]


def numbered(shapes: Sequence[str]) -> dict[str, str]:
    """Name a copy of each shape. The names sort in this order."""
    digits = len(str(len(shapes)))
    return {f"{number:0{digits}}-{shape}": shape for number, shape in enumerate(shapes, 1)}


class Sampler:
    """The waiting gangs of the ``rows`` are the shapes. Raises InputError if none that asks for ``resource`` fits."""

    def __init__(self, rows: Sequence[Row], resource: str, watch: Watch) -> None:
        self._watch = watch
        self._cluster = cluster = rows[0].cluster
        # A configuration may change quotas or flavors, and a workload must fit under each.
        self._questions: list[Row] = []
        for row in rows:
            if not any(is_same_question(row.cluster, known.cluster) for known in self._questions):
                self._questions.append(row)
        sizes = {gang.name: amount_of(resource, gang.placeholder_ask) for gang in cluster.applications}
        self.left_out = {name: why for row in self._questions for name, why in _hopeless(row, list(sizes))}
        self.sizes = {name: size for name, size in sizes.items() if name not in self.left_out}
        if not any(self.sizes.values()):
            causes = (f"; for {name}: {why}" for name, why in self.left_out.items() if sizes.get(name))
            text = (
                f"gangproof cannot make random workloads, because no gang that asks for {resource} fits on the idle "
                "nodes"
            )
            raise InputError(text + next(causes, ""), "")
        unit = max(max(self.sizes.values()) // _MAX_WEIGHT, 1)
        weights = {name: max(size // unit, 1) for name, size in self.sizes.items()}
        self._shapes = {row.label: Shapes(replace(row.cluster, caveats=()), weights) for row in rows}
        askers = (gang for gang in cluster.applications if self.sizes.get(gang.name))
        rules = {group.constraints for gang in askers for group in gang.task_groups}
        free = cluster.free_by_node()
        usable = (node for node in cluster.nodes if any(map(node.admits, rules)))
        self.capacity = sum(max(amount_of(resource, free[node.name]), 0) for node in usable)
        self._drawer = Drawer([with_guarantees(row.cluster) for row in self._questions], self.sizes, resource)
        self._selected_keys = set(_selected_keys(cluster))

    def check_time(self) -> None:
        """Raise Stopped once the time limit has passed."""
        if self._watch.stopped:
            raise Stopped

    def draw(self, chance: random.Random) -> DrawnInput:
        """Copy random gangs while their pools and quotas have room. The solver drops the few that only fit in sum."""
        names = sorted(node.name for node in self._cluster.nodes)
        for _ in range(_ATTEMPTS):
            shapes = at_most(_MAX_GANGS, self._drawer.draw(chance))
            # Schedulers break ties by name or by position.
            node_names = dict(zip(chance.sample(names, len(names)), names, strict=True))
            sample = self.fitting(DrawnInput(numbered(shapes), node_names))
            if any(self.sizes[shape] for shape in sample.shape_of.values()):
                return sample
        raise InputError(
            "gangproof cannot make random workloads, because the solver places none of the gangs on the idle nodes", ""
        )

    def fitting(self, sample: DrawnInput, known: Placement | None = None) -> DrawnInput:
        """Return a part of the sample of which the validator accepts a placement for each row, such as ``known``."""
        unconfirmed = list(self._questions)
        while unconfirmed:
            row = unconfirmed.pop(0)
            workload = with_guarantees(self.workload(sample, row))
            if known and not validate(workload, known):
                continue
            best = solve(
                workload,
                time_limit=NO_TIME_LIMIT,
                workers=1,
                gap=_SOLVER_GAP,
                steps=_SOLVER_STEPS,
                fewest_nodes=False,
                watch=self._watch,
            )
            self.check_time()
            if best.refusals:
                raise Unsound(f"the solver's placement failed validation: {best.refusals[0]}")
            known = replace(best.placement, pending={})
            if left_out := best.placement.pending:
                kept = {name: shape for name, shape in sample.shape_of.items() if name not in left_out}
                sample = replace(sample, shape_of=kept)
                unconfirmed = list(self._questions)
        return sample

    def workload(self, sample: DrawnInput, row: Row) -> Cluster:
        """Return the sample as the input of a row."""
        cluster = self._shapes[row.label].workload(sample.shape_of)
        nodes = {node.name: node for node in cluster.nodes}
        names = sample.node_names
        return replace(
            cluster,
            nodes=tuple(self._renamed(nodes[old], new) for old, new in names.items()),
            running=tuple(replace(pod, node=names.get(pod.node, pod.node)) for pod in cluster.running),
            foreign=tuple(replace(pod, node=names.get(pod.node, pod.node)) for pod in cluster.foreign),
        )

    def _renamed(self, node: Node, name: str) -> Node:
        """A label that repeats the name follows it, unless pods select nodes by that label."""
        repeating = (key for key, value in node.labels.items() if value == node.name and key not in self._selected_keys)
        return replace(node, name=name, labels={**node.labels, **dict.fromkeys(repeating, name)})


def _selected_keys(cluster: Cluster) -> Iterator[str]:
    for rules in {group.constraints for gang in cluster.applications for group in gang.task_groups}:
        yield from dict(rules.node_selector)
        for term in (*rules.affinity_terms, *(term for _, term in rules.preferred_terms)):
            yield from (requirement.key for requirement in term)
    if cluster.settings.kueue:
        for flavor in cluster.settings.kueue.flavors:
            yield from dict(flavor.node_labels)


def _hopeless(row: Row, shapes: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield the shapes that cannot start even alone, with the cause. Drawing them would leave the nodes part empty."""
    cluster = row.cluster
    gangs = {gang.name: replace(gang, weight=1) for gang in cluster.applications}
    yield from ((name, f"it is on hold under {row.label}") for name in shapes if name not in gangs)
    question = with_guarantees(replace(cluster, applications=tuple(gangs.values())))
    presolved = solve(question, time_limit=0, fewest_nodes=False)
    yield from ((name, str(why)) for name, why in presolved.placement.pending.items() if not is_left_out(why))
    # Only the cluster's own scheduler says which queues refuse gangs, so that no policy can excuse itself.
    if system_of(own := default_policy(cluster)):
        examples = {(gang.queue, gang.is_gang): gang for gang in gangs.values()}
        pending = get_policy(own).run(replace(cluster, applications=tuple(examples.values()))).placement.pending
        for name, gang in gangs.items():
            if is_refusal(why := pending.get(examples[gang.queue, gang.is_gang].name, "")):
                yield name, str(why)
