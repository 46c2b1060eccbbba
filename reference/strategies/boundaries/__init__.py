"""A Hypothesis strategy for clusters whose limits are just enough, or just too little, for some of their gangs.

Independent random limits rarely decide anything: most are far too high or too low, and one hides another. Here the
gangs are drawn first, and each capacity or quota is the demand of some of them, give or take one unit. Each cluster has
only a few kinds of rules, as in swarm testing (Groce et al. 2012), and few dimensions in which it is large.

    @given(boundary_clusters(frozenset({Feature.TOPOLOGY})))
    def test_my_scheduler(cluster): ...
"""

from dataclasses import replace

from hypothesis import strategies as st

from reference.cluster import Cluster, QueueTree, Topology
from reference.cluster.features import Feature
from reference.strategies.boundaries.gangs import bound_pods, draw_gangs, partly_placed
from reference.strategies.boundaries.nodes import draw_nodes, with_capacities
from reference.strategies.boundaries.queues import draw_tree, with_flavors, with_limits
from reference.strategies.boundaries.shape import LEVELS, Aspect, Shape
from reference.strategies.boundaries.victims import with_victims

GENERATED_FEATURES = frozenset(Feature) - {Feature.NODE_TYPES, Feature.NAMESPACE_WEIGHTS}
"""The features that these clusters can have."""

# Only booleans are drawn. Hypothesis mixes the constants of the imported source files into its other draws, so the
# clusters of a seed would change whenever the policy is edited.
_BIT = st.booleans()
_SEED_BITS = 12
_FREQUENT = frozenset({Aspect.FULL_NODES, Aspect.RUNNING})


def boundary_clusters(features: frozenset[Feature] = frozenset()) -> st.SearchStrategy[Cluster]:
    """Draw a valid cluster whose rules are the basic ones and some of ``features``.

    Hypothesis chooses the kinds of rules, and a seed for the sizes and amounts. It shrinks to fewer kinds of rules.
    """
    return shapes(features).map(build)


@st.composite
def shapes(
    draw: st.DrawFn, features: frozenset[Feature] = frozenset(), without: frozenset[Aspect] = frozenset()
) -> Shape:
    """Draw the argument of ``build``, which has none of the aspects in ``without``."""
    seed = sum(draw(_BIT) << bit for bit in range(_SEED_BITS))
    aspects = [aspect for aspect in Aspect if aspect not in without]
    optional = [feature for feature in Feature if feature in features & GENERATED_FEATURES]
    kinds: list[Aspect | Feature] = [*aspects, *optional]
    return Shape(seed, frozenset(kind for kind in kinds if draw(_BIT) and (kind in _FREQUENT or draw(_BIT))))


def build(shape: Shape) -> Cluster:
    """Return the cluster of this shape. Most of those with priorities are full of gangs that may be evicted."""
    return with_victims(shape, build_limits(shape))


def build_limits(shape: Shape) -> Cluster:
    """Return the cluster of this shape, with room for some of its gangs."""
    tree, nodes = draw_tree(shape), draw_nodes(shape)
    leaves = [queue.name for queue in tree.walk() if queue.is_leaf]
    running, foreign = bound_pods(shape, nodes, leaves)
    cluster = Cluster(
        nodes,
        QueueTree(tree),
        draw_gangs(shape, leaves),
        running,
        foreign=foreign,
        topologies=(Topology("default", LEVELS),) if shape.has(Feature.TOPOLOGY, Feature.PREFERRED_TOPOLOGY) else (),
        # The validator knows whom a gang may preempt only in Kubernetes.
        system="kubernetes" if shape.has(Aspect.PRIORITIES) else "",
    )
    if shape.has(Aspect.PARTLY_PLACED):
        cluster = partly_placed(shape, cluster)
    cluster = replace(cluster, nodes=with_capacities(shape, cluster))
    return with_flavors(shape, cluster) if shape.has(Feature.FLAVORS) else with_limits(shape, cluster)
