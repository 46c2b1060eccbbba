"""Reduces a gang to what it needs of the nodes, which is its `Shape`. Gangs that need the same share one object.

A long trace has far fewer shapes than jobs, so a packer can cache its answers by shape, and compare shapes by identity.
For example, two gangs of four pods with one GPU each have the same shape, whatever their names.

A shape has an `Ask` for each task group, which is a set of equal pods. It names resources by their *row* in a table of
nodes (node_table.py), so each method takes that table's function ``row_of`` from a resource to its row.
"""

from collections.abc import Callable, Sequence

from reference.cluster import (
    Application,
    Resources,
    TaskGroup,
    TopologyConstraint,
)
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.schedulers.packing.node_table import Ask, Shape

RowOf = Callable[[str], int]


class Shapes:
    """The shapes of the gangs so far."""

    def __init__(self) -> None:
        self._by_needs: dict[object, Shape] = {}
        self._by_identity: dict[int, tuple[Application, Shape]] = {}
        """By the ``id`` of a gang's task groups, which the jobs of a trace share. It saves hashing their needs."""

    def of(self, app: Application, row_of: RowOf) -> Shape:
        """Return the shape of a gang."""
        known = self._by_identity.get(id(app.task_groups))
        if known:
            earlier, shape = known
            if earlier.task_groups is app.task_groups and earlier.topology == app.topology:
                return shape
        apart_from = _distinct_node_rules(app)
        of_groups = [
            (group.min_member, group.min_resource, group.constraints, group.topology) for group in app.task_groups
        ]
        needs = (app.topology, apart_from, *of_groups)
        if needs not in self._by_needs:
            groups = zip(app.task_groups, apart_from, strict=True)
            self._by_needs[needs] = Shape(
                asks=tuple(self.ask(group, row_of, rule) for group, rule in groups),
                topology=self._required(app.topology),
                pooled=_by_row(app.placeholder_ask, row_of),  # the sum of the gang's minimum
            )
        shape = self._by_needs[needs]
        self._by_identity[id(app.task_groups)] = app, shape
        return shape

    def ask(self, group: TaskGroup, row_of: RowOf, apart_from: int | None = None) -> Ask:
        """Return what the minimum of one task group needs."""
        amounts = _by_row(group.pod_resource, row_of)
        return Ask(group.min_member, amounts, group.constraints, self._required(group.topology), apart_from)

    def _required(self, topology: Sequence[TopologyConstraint]) -> tuple[TopologyConstraint, ...]:
        return tuple(constraint for constraint in topology if constraint.required)


def _distinct_node_rules(app: Application) -> tuple[int | None, ...]:
    """Return a number for each task group whose pods need distinct nodes, and None for the others.

    Task groups with the same rule get the same number, and then avoid each other's nodes too.
    """
    rules = [group.neighbours for group in app.task_groups]
    return tuple([rules.index(rule) if needs_distinct_nodes(rule) else None for rule in rules])


def _by_row(request: Resources, row_of: RowOf) -> tuple[tuple[int, int], ...]:
    return tuple((row_of(name), amount) for name, amount in request.items() if amount > 0)
