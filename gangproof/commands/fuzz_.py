"""The command ``gangproof fuzz``."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.options import Count, Seconds, policy_options
from gangproof.commands.terminal import Bar, print_answer, warn
from gangproof.errors import FileError

_STATUS = {"passed": 0, "violated": 1, "unknown": 3}


@click.command("fuzz")
@click.option("--policy", required=True, metavar="POLICY", help="FILE.py:NAME, exec:COMMAND, or a bundled policy.")
@policy_options
@click.option(
    "--clusters", type=Count(), help="Number of random clusters. The histories scale with it.  [default: 3000]"
)
@click.option("--seed", type=int, default=0, show_default=True, metavar="N", help="Seed of the random clusters.")
@click.option("--exhaustive", "--all", is_flag=True, help="Run all small clusters instead of random ones.")
@click.option(
    "--property",
    "properties",
    multiple=True,
    metavar="FILE.py:NAME",
    help="Also check this function of a decision or of a history. Repeatable.",
)
@click.option("--time-limit", type=Seconds(), help="Stop after this many seconds.")
@click.option(
    "-o",
    "--output",
    metavar="FILE",
    help="Save the failing cluster, or else the witness of the worst gap.  [default: failure.json, on failure]",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(as_json: bool, **options: Any) -> int:
    """Test a scheduler on generated clusters and histories, and compare it with the optimum.

    A partial gang, an exceeded quota or capacity, a broken rule, a crash or a hang is a violation. So are a victim
    that is left below its minimum, an eviction for a gang that stays pending, and a gang that is never retried.
    The smallest input that shows it is saved, and `gangproof schedule` or `gangproof simulate` reproduces it.

    Your own policy gets the basic rules. Add others with --option features=topology,elastic or features=all.

    Exit status: 0 no violation, 1 violated, 2 bad input, 3 the time limit was reached.
    """
    from gangproof.api.fuzz import contents, saved
    from gangproof.render.fuzz import fuzz_text

    with Bar() as bar:
        result = gangproof.fuzz(**options, progress=lambda count: bar.show(f"{count:,} clusters"))
    if result.failure and not result.file:
        try:
            result = saved(result, _unused_name(functools.partial(contents, result)))
        except FileError as error:
            warn([error])
    if as_json:
        print_answer(result)
    else:
        click.echo(fuzz_text(result, options["options"], options["properties"]))
    return _STATUS[result.outcome]


def _unused_name(contents: Callable[[Path], Mapping[Path, str]]) -> Path:
    """Return failure.json, or a numbered name if that file or its trace has another content."""
    for number in itertools.count(1):
        file = Path("failure.json" if number == 1 else f"failure-{number}.json")
        with suppress(OSError):
            if all(not each.exists() or each.read_bytes() == text.encode() for each, text in contents(file).items()):
                break
    return file
