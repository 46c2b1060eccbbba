"""The arguments and options that several commands share."""

import math
import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

import click

from gangproof.commands.terminal import warn
from gangproof.runtime.arguments import option_value, value_text


def list_option[Command: Callable[..., Any]](*names: str, **settings: Any) -> Callable[[Command], Command]:
    """Declare an option whose values add up. The command gets them separated by commas, or None."""
    return click.option(*names, multiple=True, callback=_joined, **settings)


def _joined(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> str | None:
    return ",".join(given) if given else None


def single_option[Command: Callable[..., Any]](*names: str, **settings: Any) -> Callable[[Command], Command]:
    """Declare an option whose last value wins. A warning says that the answer does not cover the others."""
    return click.option(*names, multiple=True, callback=_last, **settings)


def _last(_context: click.Context, option: click.Parameter, given: tuple[object, ...]) -> object:
    if replaced := [str(value) for value in dict.fromkeys(given) if value != given[-1]]:
        warn([f"{option.opts[0]} {given[-1]} replaces {' and '.join(replaced)}: only the last one counts"])
    return given[-1] if given else None


def tested_option[Command: Callable[..., Any]](*names: str, **settings: Any) -> Callable[[Command], Command]:
    """Declare an option that names what is tested. If the last value won, a pass would seem to cover the others."""
    return click.option(*names, multiple=True, callback=_single, **settings)


def _single(_context: click.Context, option: click.Parameter, given: tuple[object, ...]) -> object:
    if len(set(given)) > 1:
        values = " and ".join(map(str, given))
        raise click.UsageError(f"{option.opts[0]} takes one value, but got {values}; run the command once for each")
    return given[0] if given else None


only_option = list_option(
    "--only",
    metavar="NAME,...",
    help="Let only these properties and the built-in checks decide the verdict. May be repeated.",
)


def _all_of(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> str | None:
    if len(given) > 1:
        return " and ".join(f"({condition})" for condition in given)
    return given[0] if given else None


assume_option = click.option(
    "--assume",
    metavar="EXPRESSION",
    multiple=True,
    callback=_all_of,
    help='Leave out the configurations for which this Python condition is false, such as "max(size) <= quota". '
    "May be repeated.",
)
cluster_input = click.argument("paths", nargs=-1, required=True, metavar="INPUT...")
gang_seed_option = click.option(
    "--gang-seed",
    type=int,
    default=1,
    show_default=True,
    metavar="N",
    help="Seed that groups the pods of an openb trace into gangs.",
)
shared_gpus_option = click.option(
    "--shared-gpus", is_flag=True, help="Allow fractional GPU requests in an openb trace."
)


def system_option[Command: Callable[..., Any]](command: Command) -> Command:
    """Add ``--system``. Only commands that have it import the cluster model, which takes as long as a small check."""
    from gangproof.analysis.profiles.registry import SYSTEMS

    return single_option(
        "--system",
        type=click.Choice(SYSTEMS),
        metavar="NAME",
        help=f"Scheduler to answer for: {', '.join(SYSTEMS)}.  [default: the one with waiting gangs]",
    )(command)


def _options(context: click.Context, _parameter: click.Parameter, given: tuple[str, ...]) -> dict[str, object]:
    options: dict[str, object] = {}
    for text in given:
        name, equals, value = text.partition("=")
        if not equals or name in ("cluster", "cls"):  # these are the names of positional arguments
            raise click.BadParameter(f"{text!r} is not NAME=VALUE with the name of an option")
        if name in options and options[name] != option_value(value):
            earlier = value_text(options[name])
            hint = f"; to compare them, use --policy NAME:{name}={earlier},{value}"
            warn([f"--option {text} replaces {name}={earlier}{hint if context.command.name == 'simulate' else ''}"])
        options[name] = option_value(value)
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
    multiple=True,
    callback=lambda context, option, given: _last(context, option, given) or "",
    metavar="NAMES",
    help="Comma-separated objectives, most important first: admission, amount, priority, guaranteed, fairness, "
    "topology, members, cost, moves, fragmentation, nodes, size.",
)


def _columns(_context: click.Context, _parameter: click.Parameter, given: tuple[str, ...]) -> dict[str, str]:
    columns: dict[str, str] = {}
    for text in (part for each in given for part in re.split(r",\s*(?=[\w.]+=)", each)):
        field, _, column = text.partition("=")
        if not column:
            raise click.BadParameter(f"{text!r} is not FIELD=COLUMN[:UNIT], such as duration=runtime:s")
        if field.endswith("ignore") and field in columns:
            columns[field] += f",{column}"
        elif columns.setdefault(field, column) != column:
            raise click.BadParameter(f"{field} is given twice")
    return columns


def column_option[Command: Callable[..., Any]](purpose: str) -> Callable[[Command], Command]:
    """Declare ``--column``, which maps the columns of a table of jobs."""
    settings: dict[str, Any] = {
        "metavar": "FIELD=COLUMN[:UNIT]",
        "help": f"{purpose} ignore=A,B lists harmless columns. May be repeated.",
    }
    return click.option("--column", "columns", multiple=True, callback=_columns, **settings)


def table_options[Command: Callable[..., Any]](command: Command) -> Command:
    """Add ``--nodes`` and ``--column``, for an INPUT that is a table of waiting jobs."""
    nodes = click.option(
        "--nodes",
        multiple=True,
        metavar="FILE|COUNT:SIZE",
        help="Nodes for a table of jobs, or for queues without Nodes: a table, the output of scontrol or sinfo, "
        "or groups such as 16:gpu=8,cpu=96,memory=768Gi. Repeat it to add groups.",
    )
    return nodes(
        column_option("Read any table as the jobs, such as with members=workers,gpus=n. nodes.gpus=n maps the nodes.")(
            command
        )
    )


class WithGroups(click.Command):
    """A command whose ``--help`` lists its options under the titles of ``groups``. The last also gets all others."""

    def __init__(self, *arguments: Any, groups: Mapping[str, Sequence[str]], **settings: Any) -> None:
        super().__init__(*arguments, **settings)
        self._groups = groups

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        titles = {flag: title for title, flags in self._groups.items() for flag in flags}
        rows: dict[str, list[tuple[str, str]]] = {title: [] for title in self._groups}
        for option in self.get_params(ctx):
            if isinstance(option, click.Option) and (row := option.get_help_record(ctx)):
                rows[titles.get(option.opts[0], list(rows)[-1])].append(row)
        for title, group in rows.items():
            with formatter.section(title):
                formatter.write_dl(group)


class Seconds(click.ParamType):  # type: ignore[type-arg]  # not generic in click 8.2
    """A positive, finite number of seconds: ``nan`` and ``inf`` would be no limit at all."""

    name = "seconds"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        with suppress(ValueError):
            if 0 < (seconds := float(value)) < math.inf:
                return seconds
        raise click.BadParameter(f"{value!r} is not a positive number of seconds.", ctx, param)


class Count(click.ParamType):  # type: ignore[type-arg]  # not generic in click 8.2
    """An integer in a range."""

    name = "n"

    def __init__(self, least: int = 1, most: int | None = None) -> None:
        self._least, self._most = least, most

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        with suppress(ValueError):
            if self._least <= (count := int(value)) and (self._most is None or count <= self._most):
                return count
        limits = f"of at least {self._least}" if self._most is None else f"from {self._least} to {self._most:,}"
        raise click.BadParameter(f"{value!r} is not an integer {limits}.", ctx, param)


def without_default_limits(options: dict[str, Any]) -> dict[str, Any]:
    """Leave out the time limits that the user has not set, so that the function knows them to be its defaults."""
    context = click.get_current_context()
    defaults = {name for name in options if context.get_parameter_source(name) is click.core.ParameterSource.DEFAULT}
    return {name: value for name, value in options.items() if not (name in defaults and name.endswith("time_limit"))}
