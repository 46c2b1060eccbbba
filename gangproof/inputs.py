"""INPUT of the commands that work on a cluster: a directory or files, and how to read them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeVar

import click

from gangproof.output import warn
from gangproof.systems import STAND_INS, SYSTEMS
from reference.cluster import Caveat, Cluster
from reference.cluster.features import Feature, reduce_to

if TYPE_CHECKING:
    from reference.manifests import LoadResult

F = TypeVar("F", bound=Callable[..., Any])
_RAY_KEY = re.compile(
    r'^available_node_types:|"(node_types|node_?[sS]tates|gangs|requests|instances|constraints)"\s*:', re.MULTILINE
)
_OTHER_KEY = re.compile(r'"(apiVersion|kind|gangproof|applicationID|partitions)"\s*:|^(apiVersion|kind):', re.MULTILINE)

KUEUE = "kueue"
"""The policy that gives a placement only: it has no options, no log and no simulation."""


def cluster_input(command: F) -> F:
    """Adds INPUT... and ``--gang-seed`` to a command."""
    seed = click.option(
        "--gang-seed",
        type=int,
        default=1,
        show_default=True,
        help="For traces without gangs (openb): the seed that pods are grouped into gangs with.",
    )
    paths = click.argument("paths", nargs=-1, required=True, metavar="INPUT...")
    return paths(seed(command))


system_option = click.option(
    "--system", type=click.Choice(SYSTEMS), help="Scheduler to answer for.  [default: the one with waiting gangs]"
)


def _options(_context: click.Context, _parameter: click.Parameter, given: tuple[str, ...]) -> dict[str, object]:
    options: dict[str, object] = {}
    for text in given:
        name, equals, value = text.partition("=")
        if not equals or name in ("cluster", "cls"):  # these are the names of positional arguments
            raise click.BadParameter(f"--option is NAME=VALUE with the name of an option, found {text!r}")
        options[name] = (
            int(value) if re.fullmatch("[0-9]{1,18}", value) else {"true": True, "false": False}.get(value, value)
        )
    return options


policy_options = click.option(
    "--option",
    "options",
    multiple=True,
    metavar="NAME=VALUE",
    callback=_options,
    help="Set an option of the policy, such as scoring_strategy=MostAllocated. May be repeated.",
)


def is_ray_input(paths: Sequence[str]) -> bool:
    """Return whether a file is a Ray launcher configuration, Ray demand, or the output of ``ray status``."""
    from reference.parsing.files import small_files
    from reference.schedulers.ray.status_text import is_status

    texts = (data.decode(errors="replace") for data in small_files(paths))
    return any(not _OTHER_KEY.search(text) and (_RAY_KEY.search(text) or is_status(text)) for text in texts)


def read_snapshot(
    paths: tuple[str, ...], gang_seed: int, system: str | None, shared_gpus: bool = False
) -> tuple[Cluster, list[str]]:
    """Load the cluster, and print and return the warnings."""
    from reference.manifests import load

    result = load(paths, gang_seed=gang_seed, shared_gpus=shared_gpus, system=system)
    warnings = [str(each) for each in result.warnings]
    warn(warnings)
    return result.cluster, warnings


def new_warnings(cluster: Cluster, caveats: Iterable[Caveat]) -> list[str]:
    """Print and return the caveats that an engine added to those of the input."""
    known = set(cluster.caveats)
    warnings = list(dict.fromkeys(each.text for each in caveats if each not in known))
    warn(warnings)
    return warnings


def read_cluster(
    paths: tuple[str, ...], gang_seed: int, engines: Mapping[str, frozenset[Feature]], shared_gpus: bool = False
) -> tuple[Cluster, list[str]]:
    """The cluster of these files, and what was dropped or assumed, which is also told on stderr.

    ``engines`` is who will work on it, and what each of them knows beyond plain gangs: a rule that one of them does not
    know is made smaller for all, so that they answer the same question.
    """
    from reference.manifests import load

    result = load(paths, gang_seed=gang_seed, shared_gpus=shared_gpus)
    return _reduced(result, engines, [])


def read_for_policies(
    paths: tuple[str, ...],
    gang_seed: int,
    policies: tuple[str, ...],
    others: Mapping[str, frozenset[Feature]],
    options: Mapping[str, object] | None = None,
) -> tuple[Cluster, list[str], tuple[str, ...]]:
    """As ``read_cluster`` for ``policies`` and the engines ``others``, and the policies to run.

    Without ``policies`` that is the scheduler whose objects the files have, or YuniKorn's where they name none.
    ``options`` are those that the policy will be given: what it knows may depend on them.
    """
    from reference.manifests import load
    from reference.schedulers import kueue
    from reference.schedulers.volcano import batch as volcano

    result = load(paths, gang_seed=gang_seed)
    notes = []
    if not policies:
        system = result.system.value if result.system else "yunikorn"
        if system in STAND_INS:
            notes.append(f"there is no reference scheduler of {system}: {STAND_INS[system]} stands in for it")
        # Ray's autoscaler does not place the pods of a RayCluster; Kubernetes does.
        policies = ("kubernetes" if system == "ray" else STAND_INS.get(system, system),)
    if KUEUE in policies:
        notes += kueue.LEFT_OUT
    engines = {**known_to(*policies), **others}
    if options and "volcano" in policies:
        engines["volcano"] = volcano.knows(options)
    return *_reduced(result, engines, notes), policies


def _reduced(
    result: LoadResult, engines: Mapping[str, frozenset[Feature]], notes: list[str]
) -> tuple[Cluster, list[str]]:
    cluster, warnings = result.cluster, [*map(str, result.warnings), *notes]
    for who, known in engines.items():
        cluster, reduced = reduce_to(cluster, known, who)
        warnings += reduced
    warn(warnings)
    return cluster, warnings


def known_to(*names: str) -> dict[str, frozenset[Feature]]:
    """What these reference schedulers know."""
    from reference.schedulers import KNOWS, kueue

    return {name: kueue.KNOWS if name == KUEUE else KNOWS.get(name, frozenset()) for name in names}


def solver(*, launches: bool = False, objectives: Iterable[str] = ()) -> dict[str, frozenset[Feature]]:
    """What the solver knows; with ``launches`` also of node types, and what these ``objectives`` read."""
    from solver_placement.solve import KNOWS, KNOWS_LAUNCHES, READS

    known = KNOWS_LAUNCHES if launches else KNOWS
    return {"the solver": known | {feature for name in objectives for feature in READS.get(name, ())}}
