"""The full spec `predicate_cache`, which combines design.py with the variations that its parameters select."""

from functools import partial

from model.language import Machine, Variation
from specs._support.bundling import bundled
from specs.predicate_cache.current import current, without_cache
from specs.predicate_cache.design import Annotation, Constraint, First, Workload, design
from specs.predicate_cache.parameters import Edition, check_parameters
from specs.predicate_cache.picture import picture


@bundled
def predicate_cache(
    workload: Workload = Workload.TRAINING,
    constraint: Constraint = Constraint.SELECTOR,
    annotation: Annotation = Annotation.REPLICA_TYPE,
    edition: Edition = Edition.DESIGN,
    cache: bool = True,
    first: First = First.ANY,
    jobs: int = 2,
    workers: int = 2,
    room: int = 1,
    repaired: bool = False,
    spare_nodes: int = 0,
    spare_cpu_nodes: int = 0,
) -> Machine:
    """Volcano's predicate error cache: within a session, tasks with the same key share node errors.

    ``cache``: predicateErrorCacheEnable. ``workers``: the number of workers, and of GPU nodes. ``room``: pods per node.
    ``repaired``: errors are cached per pod template, regardless of the annotation. ``spare_nodes``: further GPU nodes.
    ``spare_cpu_nodes``: CPU nodes beyond the first. Raises ValueError for invalid sizes.
    """
    check_parameters(workload, constraint, first, jobs, workers, room, spare_nodes, spare_cpu_nodes)
    # Each replica type has one template, so the repair gives the keys that the design's annotation gives.
    keyed_by = Annotation.REPLICA_TYPE if repaired else annotation
    document = design(workload, constraint, keyed_by, first, jobs, workers, room, spare_nodes, spare_cpu_nodes)
    m = with_variations(document, edition, cache)
    full = Variation(m)  # made here, so that its `state` has the names of this function too
    full.base = document
    full.picture(partial(picture, room))
    return full


def with_variations(document: Machine, edition: Edition = Edition.DESIGN, cache: bool = True) -> Machine:
    """Apply the variations that the parameters select. The defaults select none."""
    if not cache:
        return without_cache(document)
    return current(document) if edition is Edition.CURRENT else document
