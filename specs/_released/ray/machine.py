"""Ray's autoscaler v2: a reconciler syncs its rows with the cloud and the GCS, decides, and notifies subscribers.

The sources are the design document "Autoscaler v2" of Ray 2.48 (rules R1 to R19 in README.md), and the transition
tables of 2.48 and 2.60. The cloud, Ray and the users are adversarial: see `specs.ray.world`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import pairwise

from model.language import Expr, Machine, ite, require
from specs._released.ray.classes import Edition, Loop, Timers
from specs._released.ray.crashes import declare_crashes
from specs._released.ray.liveness import declare_liveness
from specs._released.ray.parameters import Scope
from specs._released.ray.picture import picture
from specs._released.ray.properties import declare_properties
from specs._released.ray.state import State
from specs._released.ray.step import declare_install, declare_launch, declare_scale, declare_stuck, declare_terminate
from specs._released.ray.sync import Actions, declare_begin, declare_sync
from specs._released.ray.world import declare_world
from specs._released.support import kept, notes_origin, pruned_if_legacy


@notes_origin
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
    legacy: bool = False,
) -> Machine:
    """Ray's autoscaler v2: the instance life cycle and reconcile loop, with an unreliable cloud provider.

    ``instances``: instance records, of which the autoscaler aims to use at most ``max_workers``. ``jobs``: jobs that
    take a whole node each. ``retries``: launch timeouts before an instance is given up. ``late_launches``: how many of
    those launches may still succeed. ``upscaling_speed``: launches per running node, or 0 for one per loop. ``types``:
    worker groups, each with its own records, ``min_workers`` and ``max_workers``. ``max_nodes``: the limit across
    groups, or 0 for none.

    Optional events: ``timers`` expire, instances ``vanish``, Ray nodes ``crash``, an operator ``drains`` them, Ray has
    a ``late_start``, ``errors`` abort a loop, and the user may ``reconfigure`` the maximum or call
    ``request_resources`` for up to that many nodes. ``split``: the cluster changes while a loop works on its snapshot.
    ``autoscaler_crashes``: how often the autoscaler itself may crash. Only KubeRay restarts it.
    ``repaired`` applies the fixes that the findings suggest. Raises ValueError for invalid sizes.
    """
    scope = Scope(
        edition,
        instances,
        min_workers,
        max_workers,
        jobs,
        retries,
        max_concurrent_launches,
        upscaling_speed,
        late_launches,
        kuberay,
        timers,
        vanish,
        crash,
        drains,
        late_start,
        errors,
        reconfigure,
        request_resources,
        repaired,
        split,
        types,
        max_nodes,
        autoscaler_crashes,
        legacy,
    )
    m = Machine("ray", doc="Ray's autoscaler v2: instance records, reconciled with the cloud and the GCS")
    s = State(m, scope)
    m.attach(s)
    m.picture(partial(picture, scope))
    declare_world(m, s)
    _loop(m, s)
    if autoscaler_crashes:
        declare_crashes(m, s)
    declare_properties(m, s)
    declare_liveness(m, s)
    return pruned_if_legacy(m, legacy)


class Phases:
    """The mandatory actions of each phase of a loop, and the ``order`` of the phases."""

    def __init__(self, m: Machine, s: State, must: Mapping[Loop, Actions], order: Sequence[Loop]) -> None:
        self._machine, self._state, self._must, self.order = m, s, must, tuple(order)

    def done(self) -> Expr:
        """Whether no mandatory action of the current phase is enabled."""
        s = self._state
        left = s.loop != Loop.REST
        for phase, actions in self._must.items():
            for action in kept(self._machine, actions, s.scope.legacy):
                left = left & ~((s.loop == phase) & self._machine.enabled(action))
        return left

    def following(self, order: Sequence[Loop]) -> Expr:
        """The next phase in ``order``, or the pause after the last."""
        s = self._state
        then: Expr = ite(s.loop == order[-1], Loop.REST, order[0])
        for phase, after_it in pairwise(order):
            then = ite(s.loop == phase, after_it, then)
        return then


def _loop(m: Machine, s: State) -> None:
    declare_begin(m, s)
    must: dict[Loop, Actions] = {
        Loop.SYNC: declare_sync(m, s),
        Loop.STUCK: declare_stuck(m, s),
        Loop.SCALE: declare_scale(m, s),
        Loop.TERMINATE: declare_terminate(m, s),
        Loop.LAUNCH: declare_launch(m, s),
    }
    if not s.scope.kuberay:
        must[Loop.INSTALL] = []
        declare_install(m, s)
    order = list(must)
    if not s.scope.current:  # 2.48 launches before it terminates (ray#63766)
        order[3], order[4] = order[4], order[3]
    phases = Phases(m, s, must, order)
    m.attach(phases)

    @m.action
    def next_phase() -> None:
        """The current phase has no work left. The loop moves to the next phase, or pauses after the last.

        Design rule: R5.
        """
        require(phases.done())
        s.loop.next = phases.following(phases.order)
        s.choose_none()

    if s.scope.errors:

        @m.action
        def abort_loop() -> None:
            """An error aborts the rest of the loop.

            Design rule: R6.
            """
            require(s.loop != Loop.REST)
            s.loop.next = Loop.REST
            s.choose_none()
