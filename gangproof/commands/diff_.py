"""The command ``gangproof diff``."""

import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.options import Count, Seconds, assume_option, only_option
from gangproof.commands.terminal import Interrupts, print_answer
from gangproof.runtime.signatures import signature_of

_DECIDING = ("--old", "--new", "--only", "--assume", "--scopes", "--draws", "--refines", "--map")


@click.command("diff")
@click.argument("words", nargs=-1, required=True, metavar="[OLD] NEW [NAME=VALUE]...")
@click.option(
    "--old", "old_parameters", multiple=True, metavar="NAME=VALUE", help="Set a parameter of OLD only. May be repeated."
)
@click.option(
    "--new", "new_parameters", multiple=True, metavar="NAME=VALUE", help="Set a parameter of NEW only. May be repeated."
)
@only_option
@assume_option
@click.option("--scopes", is_flag=True, help="Also compare the specs in each configuration that either declares.")
@click.option("--draws", type=Count(), help="Also try the declared configurations, and about N random ones.")
@click.option("--refines", is_flag=True, help="Check that OLD allows each step of NEW. Variables correspond by name.")
@click.option(
    "--map",
    "mapping",
    multiple=True,
    metavar="'CELL = EXPRESSION'",
    help="Give a variable of OLD in terms of NEW, as in 'busy[j] = phase[j] == RUNNING'. Implies --refines.",
)
@click.option(
    "--property", "traced", multiple=True, metavar="NAME", help="Show the run of NEW that violates this property."
)
@click.option("--max-states", type=Count(), help="Stop with UNKNOWN after this many distinct states of either spec.")
@click.option("--max-memory", metavar="SIZE", help="Stop with UNKNOWN at this memory use, such as 512M or 4G.")
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option(
    "--html",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write a page that steps through each counterexample.",
)
@click.option(
    "--trace-format",
    "form",
    type=click.Choice(["markdown"]),
    help="Print the answer as a comment in Markdown.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.option(
    "--verbose",
    is_flag=True,
    help="Also print the numbers of states, all changed lines, and the steps of each run that only one spec has.",
)
@with_reports
def command(
    words: tuple[str, ...],
    old_parameters: tuple[str, ...],
    new_parameters: tuple[str, ...],
    refines: bool,
    mapping: tuple[str, ...],
    traced: tuple[str, ...],
    form: str | None,
    as_json: bool,
    verbose: bool,
    reports: Reports,
    **limits: Any,
) -> int:
    """Compare two specs, and report what the change from OLD to NEW fixes, breaks and costs.

    OLD and NEW are names from `gangproof list`, or FILE.py:FUNCTION. If NEW is a variation of another spec, you can
    omit OLD. NAME=VALUE sets a parameter of each spec that has it.

    The answer shows a run that the change breaks or fixes. If both specs violate a property, it says whether the change
    makes that worse or better. With ranges, such as size=1..3, it counts the configurations in which each property is
    fixed or broken.

    Exit status: 0 nothing got worse, 1 a new or worse violation or no refinement, 2 bad input, 3 unknown,
    4 no run tests a property or a part of the change, or the change removes a property.
    """
    from gangproof.designs.specs import check_properties

    shared = [each for each in words if re.match(r"\w+=", each) and not re.search(r"\.py(:\w+)?$", each)]
    specs = [each for each in words if each not in shared]
    if not 1 <= len(specs) <= 2:
        raise click.UsageError(f"expected OLD and NEW, or one variation, but found {len(specs)} specs")
    if form and as_json:
        raise click.UsageError("--trace-format cannot be combined with --json")
    parameters = _pairs(shared, "NAME=VALUE")
    if (only := limits.pop("only")) is not None:
        limits["only"] = ",".join([only, *traced])
    for name in ("assume", "draws"):
        if limits[name] is None:
            del limits[name]  # a spec may have a parameter of that name
    options = signature_of(gangproof.diff).parameters.keys() - {"old", "new", "parameters"}
    options -= {"only", "assume", "draws"}
    if taken := parameters.keys() & (options | limits.keys()):
        raise click.UsageError(f"give {min(taken)} with --old and --new, because it is also the name of an option")
    shown = traced[-1] if traced else None
    with Interrupts() as interrupts:
        found = gangproof.diff(
            *specs,
            old_parameters=_pairs(old_parameters, "NAME=VALUE"),
            new_parameters=_pairs(new_parameters, "NAME=VALUE"),
            refines=refines,
            mapping=_pairs(mapping, "'CELL = EXPRESSION'") or None,
            html_for=shown,
            stop=interrupts.stop,
            **limits,
            **parameters,
        )
    check_properties(found.machines[1], traced, *(part.machines[1] for part in found.scopes))
    if as_json:
        print_answer(found)
    else:
        click.echo(found.markdown(shown).rstrip() if form else found.text(shown, verbose=verbose))
    if reports:
        from gangproof.commands.ci.suites import of_diff

        reports.write(lambda: of_diff(shlex.join([*words, *_deciding_options()]), found))
    return found.exit_status


def _deciding_options() -> Iterator[str]:
    """Yield the options without which the command in the title of a report could give another verdict."""
    context = click.get_current_context()
    for option in context.command.params:
        if option.opts[0] in _DECIDING and (value := context.params[str(option.name)]):
            for item in value if isinstance(value, tuple) else (value,):
                yield from [option.opts[0]] if item is True else [option.opts[0], str(item)]


def _pairs(entries: Sequence[str], form: str) -> dict[str, Any]:
    pairs: dict[str, Any] = {}
    for entry in entries:
        name, equals, value = (each.strip() for each in entry.partition("="))
        if not (name and equals and value) or value.startswith("="):
            raise click.UsageError(f"expected {form}, found {entry!r}")
        if name in pairs:
            advice = f"; to compare, write --old {name}={pairs[name]} --new {entry}" if form == "NAME=VALUE" else ""
            raise click.UsageError(f"{name} is given twice{advice}")
        pairs[name] = value
    return pairs
