"""The command ``gangproof fuzz``."""

import functools
import itertools
import shlex
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.options import Count, Seconds, policy_options, single_option, tested_option
from gangproof.commands.terminal import print_result, warn
from gangproof.runtime.errors import FileError, UsageError

_OF_POLICY = ("policy", "clusters", "exhaustive", "resources_only", "properties")
_OF_DRIVER = ("spec", "driver", "inputs", "draws", "ignore", "replay")


@click.command("fuzz")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@tested_option(
    "--policy", metavar="POLICY", help="The scheduler to test: FILE.py:NAME, exec:COMMAND, or a bundled policy."
)
@policy_options
@click.option(
    "--clusters",
    type=Count(),
    help="Number of random clusters. The number of sequences of events grows with it.  [default: 3000]",
)
@click.option("--seed", type=int, default=0, show_default=True, metavar="N", help="Seed of the clusters or inputs.")
@click.option("--exhaustive", is_flag=True, help="Run all small clusters instead of random ones.")
@click.option("--resources-only", is_flag=True, help="Generate no quotas, selectors, taints or other rules.")
@click.option(
    "--property",
    "properties",
    multiple=True,
    metavar="FILE.py:NAME",
    help="Also check your own rule, a function of one decision or of a sequence of events. May be repeated.",
)
@tested_option("--spec", metavar="SPEC", help="A name from `gangproof list`, or FILE.py:FUNCTION.")
@tested_option("--driver", metavar="DRIVER", help="FILE.py:CLASS, exec:COMMAND or `reference`, to test against SPEC.")
@click.option(
    "--inputs",
    type=Count(),
    help=(
        "Number of inputs to send to the driver in all.  [default: 30000, or 15000 and 400 for each random "
        "configuration]"
    ),
)
@click.option(
    "--draws",
    type=Count(0),
    help="Also test N random configurations of SPEC.  [default: up to 56, or 0 if you set a numeric parameter]",
)
@click.option("--ignore", multiple=True, metavar="PROPERTY", help="Do not check this property of SPEC. Repeatable.")
@single_option(
    "--replay",
    metavar="FILE",
    help="Send the inputs of a saved failure again, or try a counterexample of `check` or `diff` on the code.",
)
@click.option("--time-limit", type=Seconds(), help="Stop after this many seconds.")
@click.option(
    "-o",
    "--output",
    metavar="FILE",
    help=(
        "Save the failing input, or else the cluster on which the policy is furthest from the optimum.  [default: "
        "failure.json, on failure]"
    ),
)
@click.option("--verbose", is_flag=True, help="Also print the test's statistics, or the rules that it leaves out.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(parameters: tuple[str, ...], as_json: bool, verbose: bool, **options: Any) -> int:
    """Test a scheduler on random clusters, or against a spec.

    With --policy, gangproof runs your scheduler on random clusters and sequences of events, and checks every
    placement. The test fails if the scheduler starts part of a gang, exceeds a quota or a node's capacity, breaks a
    placement rule, evicts wrongly, forgets a waiting gang, crashes or hangs. gangproof then saves the smallest input
    that fails. To test further rules, add for example --option features=topology,elastic.

    With --spec and --driver, gangproof sends random inputs to your scheduler's code, and checks that the spec allows
    each step that the scheduler takes. NAME=VALUE sets a parameter of the spec. Unless you give a number, the test
    also tries other sizes and values. See docs/specs/drivers.md, and `gangproof example own-driver`.

    Exit status: 0 no violation, 1 violated, 2 bad input, 3 a limit was reached, 4 the scheduler did too little to test.
    """
    has_policy = options["policy"] is not None
    if not has_policy and not (options["spec"] and options["driver"]):
        raise UsageError("give `policy`, or both --spec and `driver`" + _guessed(options["spec"], parameters))
    for name in _OF_DRIVER if has_policy else _OF_POLICY:
        if options.pop(name):
            raise UsageError(f"`{name}` cannot be combined with `{'policy' if has_policy else 'driver'}`")
    if has_policy and parameters:
        raise UsageError(f"unexpected argument {parameters[0]!r}; a policy takes --option NAME=VALUE")
    if has_policy:
        return _test_policy(as_json, verbose, options)
    return _test_driver(parameters, as_json, verbose, **options)


def _guessed(spec: str | None, words: tuple[str, ...]) -> str:
    """Return the commands that ``fuzz NAME`` may mean. A name such as yunikorn is both a policy and a spec."""
    from reference.framework.registry import is_external, policy_names
    from specs.registry import SOURCE_DESIGNS

    name, *parameters = (spec, *words) if spec else words or ("",)
    advice = ""
    if not spec and (name in policy_names() or is_external(name)):
        advice += f"; to test placements, run gangproof fuzz --policy {shlex.quote(name)}"
    if name in SOURCE_DESIGNS:
        advice += f"; to test steps, run gangproof fuzz --spec {shlex.join([name, *parameters])} --driver reference"
    return advice


def _test_driver(
    parameters: tuple[str, ...], as_json: bool, verbose: bool, spec: str, driver: str, **options: Any
) -> int:
    from gangproof.designs.drivers.api import with_saved_failure
    from gangproof.designs.specs import Instance
    from gangproof.runtime.arguments import value_text

    instance = Instance.parse(spec, parameters)
    result = gangproof.fuzz_driver(instance, driver, **options)
    if result.failure and not result.file and not result.is_replay:
        try:
            result = with_saved_failure(result, _unused_name(lambda file: {file: result.failure_json()}))
        except FileError as error:
            warn([error])
    words = ["gangproof", "fuzz", "--spec", spec, *parameters, "--driver", driver]
    words += [f"--option={name}={value_text(value)}" for name, value in options["options"].items()]
    words += [f"--ignore={name}" for name in options["ignore"]]
    print_result(result, as_json, command=words, verbose=verbose)
    return result.exit_status


def _test_policy(as_json: bool, verbose: bool, options: dict[str, Any]) -> int:
    from gangproof.placements.fuzz.api import contents, saved
    from gangproof.placements.policy_grid import one_setting

    options["policy"], options["options"] = one_setting(options["policy"], options["options"])
    result = gangproof.fuzz(**options)
    if result.failure and not result.file:
        try:
            result = saved(result, _unused_name(functools.partial(contents, result)))
        except FileError as error:
            warn([error])
    print_result(result, as_json, options=options["options"], properties=options["properties"], verbose=verbose)
    return result.exit_status


def _unused_name(contents: Callable[[Path], Mapping[Path, str]]) -> Path:
    """Return failure.json, or a numbered name if that file or its trace has another content."""
    for number in itertools.count(1):
        file = Path("failure.json" if number == 1 else f"failure-{number}.json")
        with suppress(OSError):
            if all(not each.exists() or each.read_bytes() == text.encode() for each, text in contents(file).items()):
                break
    return file
