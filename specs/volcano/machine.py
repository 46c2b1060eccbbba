"""The full spec `volcano`, which combines design.py with the variations that its parameters select."""

from functools import partial

from model.language import Machine, Variation
from specs._support.bundling import bundled
from specs._support.editions import by_edition
from specs.volcano import current, examples, faults, reductions, repairs
from specs.volcano.design import design
from specs.volcano.parameters import CheckedParameters, Edition, Events, Layout, Sizes, check_events, check_parameters
from specs.volcano.picture import picture
from specs.volcano.shipped import shipped


@bundled
def volcano(
    edition: Edition = Edition.DESIGN,
    layout: Layout = Layout.GRID,
    queues: int = Sizes.queues,
    namespaces: int = Sizes.namespaces,
    jobs: int = Sizes.jobs,
    size: int | tuple[int, ...] = Sizes.size,
    minimum: int = Sizes.minimum,
    capacity: int = Sizes.capacity,
    queue_weight: int | tuple[int, ...] = Sizes.queue_weight,
    namespace_weight: int | tuple[int, ...] = Sizes.namespace_weight,
    memory: int | tuple[int, ...] = Sizes.memory,
    memory_capacity: int = Sizes.memory_capacity,
    repaired: bool = False,
    quota_changes: int = 0,
    drains: int = 0,
    scale_ups: int = 0,
    bind_failures: int = 0,
    slow_ends: int = 0,
    preempt: bool = False,
) -> Machine:
    """Volcano's allocate action with the proportion, namespace fair share, DRF and gang plugins.

    ``jobs``: jobs per namespace and queue, each with ``size`` tasks and a minAvailable of ``minimum``. Size, weights
    and memory take one number, or one for each. ``repaired`` applies the fixes that the findings suggest. Those
    from ``quota_changes`` to ``slow_ends`` limit how often each event happens. ``preempt``: jobs preempt within their
    queue, by namespace share. Layouts other than grid set their own numbers. Raises ValueError for invalid sizes.
    """
    sizes = Sizes(
        queues,
        namespaces,
        jobs,
        size,
        minimum,
        capacity,
        queue_weight,
        namespace_weight,
        memory,
        memory_capacity,
    )
    checked = check_parameters(layout, edition, sizes)
    events = Events(quota_changes, drains, scale_ups, bind_failures, slow_ends)
    check_events(events, layout, edition, memory_capacity, preempt)

    document = _design(checked, quota_changes)
    m = _reduced(document, quota_changes, preempt)
    if checked.static:
        m = examples.one_session(m, checked.sizes)
    if edition is Edition.DESIGN and layout in examples.TABLES:
        m = examples.with_table(m, examples.TABLES[layout])
    m = _with_faults(m, events, checked.capacity)
    m = _in_edition(m, edition, events, repaired)
    full = Variation(m)  # made here, so that its `state` has the names of this function too
    full.base = document
    if checked.static:  # the layout fixes all sizes
        full.scopes = []
    elif edition is Edition.CURRENT:  # it has no weights
        full.scopes = [declared for declared in full.scopes if "namespace_weight" not in declared.parameters]
    full.picture(partial(picture, checked))
    return full


def with_variations(
    document: Machine,
    capacity: int,
    memory_capacity: int,
    namespace_weight: int | tuple[int, ...],
    edition: Edition = Edition.DESIGN,
    quota_changes: int = by_edition(design=1, shipped=1, current=0),
    preempt: bool = by_edition(design=True, shipped=True, current=False),
    repaired: bool = False,
    drains: int = 0,
    scale_ups: int = 0,
    bind_failures: int = 0,
    slow_ends: int = 0,
) -> Machine:
    """Apply the variations that the parameters select. The defaults select none."""
    events = Events(quota_changes, drains, scale_ups, bind_failures, slow_ends)
    check_events(events, Layout.GRID, edition, memory_capacity, preempt)
    if edition is Edition.CURRENT and namespace_weight != 1:
        raise ValueError("namespace_weight must be 1 with edition=current, which has no such weights")
    m = _reduced(document, quota_changes, preempt)
    if repaired or edition is not Edition.DESIGN or events != Events(quota_changes):
        m = _with_faults(m, events, capacity)
    return _in_edition(m, edition, events, repaired)


def _reduced(document: Machine, quota_changes: int, preempt: bool) -> Machine:
    m = document if quota_changes else reductions.fixed_weights(document)
    return m if preempt else reductions.without_preemption(m)


def _in_edition(m: Machine, edition: Edition, events: Events, repaired: bool) -> Machine:
    if edition is Edition.SHIPPED:
        m = shipped(m)
    if edition is Edition.CURRENT:
        m = current.without_namespaces(m)
    if repaired:
        m = repairs.broken_gangs_first(m)
    elif edition is Edition.CURRENT:
        m = _with_findings(m, events)
    return m


def _design(checked: CheckedParameters, quota_changes: int) -> Machine:
    return design(
        queues=len(checked.queue_weights),
        namespaces=len(checked.namespace_weights),
        jobs=len(checked.sizes[0][0]),
        size=tuple(size for queue in checked.sizes for namespace in queue for size in namespace),
        minimum=checked.minimum or checked.largest,
        capacity=checked.capacity,
        queue_weight=checked.queue_weights,
        namespace_weight=checked.namespace_weights,
        memory=checked.memory,
        memory_capacity=checked.memory_capacity,
        quota_changes=quota_changes,
    )


def _with_faults(m: Machine, events: Events, capacity: int) -> Machine:
    m = faults.watch_broken_gangs(m)
    if events.drains:
        m = faults.with_drains(m, events.drains, capacity)
        m.expect("broken_gangs_come_first")
    if events.scale_ups:
        m = faults.with_scale_ups(m, events.scale_ups)
    if events.bind_failures:
        m = faults.with_bind_failures(m, events.bind_failures)
    if events.slow_ends:
        m = faults.with_slow_ends(m, events.slow_ends)
    return m


def _with_findings(m: Machine, events: Events) -> Machine:
    m = current.capped_at_deserved(m)
    if events.scale_ups:
        m = current.pods_may_come_first(m)
    if events.bind_failures:
        m = current.commits_partly(m)
    if events.slow_ends:
        m = current.keeps_pipelined_statements(m)
    return m
