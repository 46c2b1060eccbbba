"""The arguments and options that several commands share."""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from typing import Any, TypeVar

import click

from gangproof.systems import SYSTEMS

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
            raise click.BadParameter(f"{text!r} is not NAME=VALUE with the name of an option")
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


objective_option = click.option(
    "--objective",
    "objectives",
    default="",
    metavar="NAMES",
    help="Comma-separated objectives, most important first: admission, priority, guaranteed, fairness, topology, "
    "members, cost, moves, fragmentation, nodes.",
)


class Seconds(click.FloatRange):
    """A positive, finite number of seconds: ``nan`` and ``inf`` would be no limit at all."""

    def __init__(self) -> None:
        super().__init__(min=0, min_open=True)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        seconds = float(super().convert(value, param, ctx))
        if not math.isfinite(seconds):
            self.fail(f"{value!r} is not a number of seconds.", param, ctx)
        return seconds
