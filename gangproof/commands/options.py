"""INPUT of the commands that work on a cluster: a directory or files, and how to read them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

import click

from gangproof.commands.terminal import warn
from gangproof.systems import SYSTEMS
from reference.cluster import Caveat, Cluster

F = TypeVar("F", bound=Callable[..., Any])


def cluster_input(command: F) -> F:
    """Adds INPUT... and ``--gang-seed`` to a command."""
    seed = click.option(
        "--gang-seed",
        type=int,
        default=1,
        show_default=True,
        help="Seed that groups the pods of an openb trace into gangs.",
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


def _objectives(_context: click.Context, _parameter: click.Parameter, text: str) -> tuple[str, ...]:
    if not text:
        return ()
    from solver_placement import OBJECTIVES

    names = tuple(dict.fromkeys(name.strip() for name in text.split(",")))
    for name in names:
        if name not in OBJECTIVES:
            raise click.BadParameter(f"--objective is some of {', '.join(OBJECTIVES)}, found {name!r}")
    return names


objective_option = click.option(
    "--objective",
    "objectives",
    default="",
    metavar="NAMES",
    callback=_objectives,
    help="Comma-separated objectives, most important first: admission, priority, guaranteed, fairness, topology, "
    "members, cost, moves, fragmentation, nodes.",
)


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
