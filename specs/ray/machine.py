"""The full spec `ray`, which combines the design with the variations that its parameters select."""

from functools import partial

from model.language import Machine, Variation
from specs._support.bundling import bundled
from specs.ray import faults, repairs
from specs.ray.crashes import crashing_autoscaler, restarts
from specs.ray.current import current, current_timeouts
from specs.ray.design import design
from specs.ray.groups import two_groups
from specs.ray.parameters import CALM, CheckedParameters, Edition, Timers
from specs.ray.picture import picture
from specs.ray.snapshots import snapshots
from specs.ray.timeouts import late_launches, timeouts


@bundled
def ray(
    edition: Edition = Edition.CURRENT,
    instances: int = 2,
    min_workers: int = 0,
    max_workers: int = 2,
    jobs: int = 2,
    retries: int = 1,
    max_concurrent_launches: int = 2,
    upscaling_speed: int = 0,
    late_launches: int = 0,
    kuberay: bool = False,
    timers: Timers = Timers.SLOW,
    vanish: bool = True,
    crash: bool = True,
    drains: bool = False,
    late_start: bool = False,
    errors: bool = False,
    reconfigure: bool = False,
    request_resources: int = 0,
    repaired: bool = False,
    split: bool = False,
    types: int = 1,
    max_nodes: int = 0,
    autoscaler_crashes: int = 0,
    forget: bool = True,
) -> Machine:
    """Ray's autoscaler v2: the instance life cycle and reconcile loop, with an unreliable cloud provider.

    ``instances``: instance records, of which the autoscaler aims to use at most ``max_workers``. ``jobs``: jobs that
    take a whole node each. ``retries``: launch timeouts before an instance is given up. ``late_launches``: how many of
    those launches may still succeed. ``upscaling_speed``: launches per running node, or 0 for one per loop. ``types``:
    worker groups, each with its own records, ``min_workers`` and ``max_workers``. ``max_nodes``: the limit across
    groups, or 0 for none.

    Optional events: ``timers`` expire, instances ``vanish``, Ray nodes ``crash``, the GCS may ``forget`` dead nodes, an
    operator ``drains`` nodes, Ray has a ``late_start``, ``errors`` abort a loop, and the user may ``reconfigure`` the
    maximum or call ``request_resources`` for up to that many nodes. ``split``: the cluster changes during a loop.
    ``autoscaler_crashes``: how often the autoscaler itself may crash. Only KubeRay restarts it.
    ``repaired`` applies the fixes that the findings suggest. Raises ValueError for invalid sizes.
    """
    scope = CheckedParameters(
        edition=edition,
        instances=instances,
        min_workers=min_workers,
        max_workers=max_workers,
        jobs=jobs,
        retries=retries,
        max_concurrent_launches=max_concurrent_launches,
        upscaling_speed=upscaling_speed,
        late_launches=late_launches,
        kuberay=kuberay,
        timers=timers,
        vanish=vanish,
        crash=crash,
        drains=drains,
        late_start=late_start,
        errors=errors,
        reconfigure=reconfigure,
        request_resources=request_resources,
        repaired=repaired,
        split=split,
        types=types,
        max_nodes=max_nodes,
        autoscaler_crashes=autoscaler_crashes,
        forget=forget,
    )
    document = design(
        instances=instances,
        min_workers=min_workers,
        max_workers=max_workers,
        jobs=jobs,
        max_concurrent_launches=max_concurrent_launches,
        upscaling_speed=upscaling_speed,
        largest_request=request_resources,
        kuberay=kuberay,
    )
    full = Variation(_varied(document, scope))
    _adapt_scopes(full)
    full.base = document
    full.known_violations = frozenset()  # here they depend on the edition and the faults
    full.picture(partial(picture, scope))
    return full


def with_variations(
    document: Machine,
    kuberay: bool,
    edition: Edition = Edition.DESIGN,
    timers: Timers = Timers.OFF,
    retries: int = 1,
    late_launches: int = 0,
    vanish: bool = False,
    crash: bool = False,
    forget: bool = False,
    drains: bool = False,
    late_start: bool = False,
    errors: bool = False,
    reconfigure: bool = False,
    split: bool = False,
    autoscaler_crashes: int = 0,
    repaired: bool = False,
) -> Machine:
    """Apply the variations that the parameters select. The defaults select none."""
    switches = {name: value for name, value in locals().items() if name != "document"}
    # With one worker group no variation reads a size from the scope, so the smallest stand in for the document's.
    switches |= dict.fromkeys(("types", "instances", "max_workers", "jobs", "max_concurrent_launches"), 1)
    switches |= dict.fromkeys(("min_workers", "upscaling_speed", "request_resources", "max_nodes"), 0)
    return _varied(document, CheckedParameters(**switches))


def _varied(document: Machine, scope: CheckedParameters) -> Machine:
    m = _with_faults(_autoscaler(document, scope), scope)
    if scope.repaired:
        m = repairs.leaving_workers_do_not_count(m)
        m = repairs.only_running_workers_are_drained(m)
        m = repairs.installation_ignores_drains(m)
    return m


def _adapt_scopes(m: Machine) -> None:
    """Declare the design's scopes again, with the parameters of `ray`."""
    for scope in tuple(m.scopes):
        parameters = dict(scope.parameters)
        if request := parameters.pop("largest_request", 0):
            parameters["request_resources"] = parameters.get("max_workers", request)  # `ray` allows no larger one
        if parameters["instances"] == 3:
            parameters |= {**CALM, "forget": False, "retries": 0}  # with these faults, there are a million states
        m.scope(scope.name, scope.doc, **parameters)


def _autoscaler(m: Machine, scope: CheckedParameters) -> Machine:
    """Return the release, with its timers and worker groups."""
    if scope.current:
        m = current(m)
    if scope.timeouts:
        m = timeouts(m, scope.retries, is_slow=scope.timers is Timers.SLOW)
    if scope.current and scope.timeouts:
        m = current_timeouts(m)
    if scope.types > 1:
        m = two_groups(m, scope.all_nodes)
    return m


def _with_faults(m: Machine, scope: CheckedParameters) -> Machine:
    # Restarts come before late launches, which extend them. Snapshots copy the range that late launches widen.
    variations = (
        (scope.vanish, faults.vanishing_instances),
        (scope.crash, faults.node_crashes),
        (scope.forget, faults.forgotten_nodes),
        (scope.drains, faults.outside_drains),
        (scope.late_start, faults.late_starts),
        (scope.reconfigure, faults.changing_maximum),
        (scope.errors, faults.aborted_loops),
        (scope.autoscaler_crashes, partial(crashing_autoscaler, crashes=scope.autoscaler_crashes)),
        (scope.restarts, restarts),
        (scope.late_launches, partial(late_launches, launches=scope.late_launches)),
        (scope.split, snapshots),
        ((scope.errors or scope.split) and not scope.timeouts, faults.interruptible_sync),
        ((scope.vanish or scope.crash) and scope.timers is not Timers.SLOW, faults.unrecovered_losses),
    )
    for is_selected, variation in variations:
        if is_selected:
            m = variation(m)
    return m
