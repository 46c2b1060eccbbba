"""The Python API. Reviews are in `gangproof.review`.

    import gangproof

    verdict = gangproof.check("gang", apps=4, size=3, capacity=4, quota=7)
    verdict = gangproof.check("gang", apps=5, symmetry=True, time_limit=60)
    cluster = gangproof.load("examples/spark-gangs").cluster
    greedy, best = gangproof.schedule(cluster).placement, gangproof.place(cluster)

The packages behind it (`model`, `specs`, `reference`, `solver_placement`) are loaded when a name is first used.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

from gangproof.shadowing import explain_shadowing

if TYPE_CHECKING:
    from collections.abc import Callable

    from gangproof.api.compare import Compared
    from gangproof.api.pending import PendingReport
    from gangproof.api.schedule import Scheduled
    from gangproof.linting import Linted
    from gangproof.sweeps.run import Sweep
    from model.language import Machine
    from model.proof import Proof
    from model.simulation import Simulation
    from model.verdict import Verdict
    from reference.cluster import Cluster
    from reference.manifests import LoadResult
    from solver_placement import Solution


Spec: TypeAlias = "str | Callable[..., Machine]"


@explain_shadowing()
def machine(spec: Spec, /, **parameters: Any) -> Machine:
    """The machine of ``spec`` (a shipped name, ``file.py:function``, or a spec function) with these parameters.

    A parameter may be given as on the command line: ``policy="fair"``.
    """
    from specs._support.loading import build_spec

    return build_spec(spec, parameters)


def _split(
    spec: Spec | Machine, keywords: dict[str, Any], engine: Callable[..., Any]
) -> tuple[Machine, dict[str, Any]]:
    """Return the machine and the engine's options. A keyword that both accept goes to the spec."""
    from inspect import signature

    from model.language import Machine as _Machine
    from specs._support.loading import find_function

    if isinstance(spec, _Machine):
        return spec, keywords
    names = keywords.keys() & signature(engine).parameters
    if names:
        spec = find_function(spec) if isinstance(spec, str) else spec
        names -= signature(spec).parameters.keys()
    parameters = {name: value for name, value in keywords.items() if name not in names}
    return machine(spec, **parameters), {name: keywords[name] for name in names}


@explain_shadowing()
def check(spec: Spec | Machine, /, **keywords: Any) -> Verdict:
    """Explore every state. ``keywords`` are parameters of the spec and options of `model.explore.explore`."""
    from model.explore import explore

    built, options = _split(spec, keywords, explore)
    return explore(built, **{"coverage": True, **options})


@explain_shadowing()
def simulate(spec: Spec | Machine, /, **keywords: Any) -> Simulation:
    """Run random walks. ``keywords`` are parameters of the spec and options of `model.explore.simulate`."""
    from model.explore import simulate as _simulate

    built, options = _split(spec, keywords, _simulate)
    return _simulate(built, **options)


@explain_shadowing()
def prove(spec: Spec | Machine, /, **keywords: Any) -> Proof:
    """Prove properties for runs of any length. ``keywords`` are parameters and options of `model.prove.prove`."""
    from model.prove import prove as _prove

    built, options = _split(spec, keywords, _prove)
    return _prove(built, **options)


@explain_shadowing()
def sweep(spec: str, grid: dict[str, Any], /, **options: Any) -> Sweep:
    """Check ``spec``, a shipped name or ``file.py:function``, at every point of ``grid``, in which a list or a range is
    many values: ``sweep("gang", {"apps": range(1, 4), "quota": [2, 4]})``. Options: `gangproof.sweeps.run.sweep`."""
    from gangproof.sweeps.grid import assignments_of
    from gangproof.sweeps.run import sweep as _sweep

    return _sweep(spec, assignments_of(grid), **options)


@explain_shadowing()
def load(*paths: str, system: str | None = None) -> LoadResult:
    """Read manifests: see `reference.manifests.load`."""
    from reference.manifests import load as _load

    return _load(paths, system=system)


@explain_shadowing()
def schedule(cluster: Cluster, policy: str | None = None, **options: object) -> Scheduled:
    """Run a reference scheduler, by default the cluster's own, as ``gangproof schedule`` does."""
    from gangproof.api.schedule import schedule as _schedule

    return _schedule(cluster, policy, options)


@explain_shadowing()
def place(cluster: Cluster, time_limit: float = 60.0, **options: Any) -> Solution:
    """Compute the best placement. ``options`` are ``gangs`` and those of `solver_placement.solve`."""
    from gangproof.api.place import place as _place

    return _place(cluster, time_limit=time_limit, **options).accepted()


@explain_shadowing()
def compare(cluster: Cluster, *policies: str, **options: Any) -> Compared:
    """Compare policies with the optimum. ``options`` are those of `gangproof.api.compare.compare_policies`."""
    from gangproof.api.compare import compare_policies

    return compare_policies(cluster, policies, **options)


@explain_shadowing()
def explain_pending(cluster: Cluster, gang: str | None = None, **options: Any) -> PendingReport:
    """Explain why gangs wait. ``options`` are those of `gangproof.api.pending.why_pending`."""
    from gangproof.api.pending import why_pending

    return why_pending(cluster, gang, **options)


@explain_shadowing()
def lint(*paths: str, system: str | None = None) -> Linted:
    """Check manifests and queue configurations for known mistakes."""
    from gangproof.linting import lint as _lint

    return _lint(paths, system)


def __getattr__(name: str) -> str:
    if name != "__version__":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from importlib.metadata import version  # slow to import

    return version(__name__)


__all__ = [
    "check",
    "compare",
    "explain_pending",
    "lint",
    "load",
    "machine",
    "place",
    "prove",
    "schedule",
    "simulate",
    "sweep",
]
