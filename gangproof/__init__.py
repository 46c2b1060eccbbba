"""The face of gangproof: the command line (`gangproof.cli`), the HTML review (`gangproof.review`), and this module.

    import gangproof

    verdict = gangproof.check("gang", apps=4, size=3, capacity=4, quota=7)
    verdict = gangproof.check(gangproof.machine("gang", apps=5), symmetry=True, time_limit=60)
    cluster = gangproof.load("examples/spark-gangs").cluster
    greedy, best = gangproof.schedule(cluster).placement, gangproof.place(cluster)

The packages behind it (`model`, `specs`, `reference`, `solver_placement`) are loaded when a name is first used.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

from gangproof.shadowing import explain_shadowing

if TYPE_CHECKING:
    from collections.abc import Callable

    from gangproof.sweeps.run import Sweep
    from model.language import Machine
    from model.proof import Proof
    from model.simulation import Simulation
    from model.verdict import Verdict
    from reference.cluster import Cluster
    from reference.manifests import LoadResult
    from reference.schedulers import ScheduleResult
    from solver_placement import Solution


Spec: TypeAlias = "str | Callable[..., Machine]"


@explain_shadowing()
def machine(spec: Spec, /, **parameters: Any) -> Machine:
    """The machine of ``spec`` (a shipped name, ``file.py:function``, or a spec function) with these parameters.

    A parameter may be given as on the command line: ``policy="fair"``.
    """
    from specs.loading import build_spec

    return build_spec(spec, parameters)


@explain_shadowing()
def check(spec: Spec | Machine, /, **keywords: Any) -> Verdict:
    """Explore every state of ``spec``: one that `machine` knows, or a machine.

    ``keywords`` are the parameters of a spec. With a machine, which has them already, they are budgets and other
    options of `model.explore.explore`: ``check(machine("gang", apps=5), symmetry=True, max_states=10_000_000)``.
    """
    from model.explore import explore
    from model.language import Machine as _Machine

    if isinstance(spec, _Machine):
        return explore(spec, **{"coverage": True, **keywords})
    return explore(machine(spec, **keywords), coverage=True)


@explain_shadowing()
def simulate(spec: Spec | Machine, /, **keywords: Any) -> Simulation:
    """Random walks over ``spec``; ``keywords`` as for `check`, options those of `model.explore.simulate`."""
    from model.explore import simulate as _simulate
    from model.language import Machine as _Machine

    if isinstance(spec, _Machine):
        return _simulate(spec, **keywords)
    return _simulate(machine(spec, **keywords))


@explain_shadowing()
def prove(spec: Spec | Machine, /, **keywords: Any) -> Proof:
    """What holds of ``spec`` in runs of any length; ``keywords`` as for `check`, options of `model.prove.prove`."""
    from model.language import Machine as _Machine
    from model.prove import prove as _prove

    if isinstance(spec, _Machine):
        return _prove(spec, **keywords)
    return _prove(machine(spec, **keywords))


@explain_shadowing()
def sweep(spec: str, grid: dict[str, Any], /, **options: Any) -> Sweep:
    """Check ``spec``, a shipped name or ``file.py:function``, at every point of ``grid``, in which a list or a range is
    many values: ``sweep("gang", {"apps": range(1, 4), "quota": [2, 4]})``. Options: `gangproof.sweeps.run.sweep`."""
    from gangproof.sweeps.grid import assignments_of
    from gangproof.sweeps.run import sweep as _sweep

    return _sweep(spec, assignments_of(grid), **options)


@explain_shadowing()
def load(*paths: str) -> LoadResult:
    """Read manifests: see `reference.manifests.load`."""
    from reference.manifests import load as _load

    return _load(paths)


@explain_shadowing()
def schedule(cluster: Cluster, policy: str | None = None, **options: object) -> ScheduleResult:
    """Run a reference scheduler, by default the cluster's own, as ``gangproof schedule`` does."""
    from gangproof.api.schedule import schedule as _schedule

    return _schedule(cluster, policy, options)


@explain_shadowing()
def place(cluster: Cluster, time_limit: float = 60.0) -> Solution:
    """The optimal placement: see `solver_placement.solve`."""
    from solver_placement import solve

    return solve(cluster, time_limit=time_limit).accepted()


__all__ = ["check", "load", "machine", "place", "prove", "schedule", "simulate", "sweep"]
