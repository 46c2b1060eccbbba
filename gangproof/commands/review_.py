"""The command ``gangproof review``."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.options import (
    Count,
    Seconds,
    cluster_input,
    gang_seed_option,
    objective_option,
    policy_options,
    single_option,
    system_option,
    table_options,
    without_default_limits,
)
from gangproof.commands.terminal import print_result
from gangproof.output.text import paragraph

if TYPE_CHECKING:
    from gangproof.review.build import Review


@click.command("review")
@cluster_input
@table_options
@click.option(
    "-o",
    "--output",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write the page here.  [default: report.html, or none with --json]",
)
@click.option(
    "--fixes",
    metavar="DIR",
    type=click.Path(file_okay=False, path_type=Path),
    help="Search for verified fixes, and write them as patches into this new or empty directory.",
)
@click.option(
    "--gang",
    "gangs",
    multiple=True,
    metavar="NAME",
    help="With --fixes: first look for a way to start this gang, even if it only has to wait; may be repeated.",
)
@click.option("--skip-waiting", is_flag=True, help="With --fixes: leave out the gangs that only have to wait.")
@click.option(
    "--draws",
    type=Count(0),
    help="Test the configuration with N drawn workloads.  [default: 100 or more if the input has no gangs]",
)
@click.option("--seed", type=Count(0), default=0, show_default=True, help="Seed of the drawn workloads.")
@click.option(
    "--workload",
    metavar="DIR",
    type=click.Path(file_okay=False, path_type=Path),
    help="Write the drawn workload that breaks the configuration into this new or empty directory.",
)
@system_option
@single_option(
    "--policy", metavar="NAME", help="Policy to compare with the optimum.  [default: the cluster's scheduler]"
)
@policy_options
@objective_option
@click.option("--common", multiple=True, metavar="PATH", help="Files that BEFORE and AFTER share; may be repeated.")
@click.option(
    "--fail-on-regression",
    "require_pair",
    is_flag=True,
    help="Exit with 1 only if AFTER is worse than BEFORE in some respect.",
)
@click.option(
    "--time-limit",
    type=Seconds(),
    default=60.0,
    show_default=True,
    help="Seconds for the solver, for the search for fixes, and for the drawn workloads.",
)
@click.option(
    "--check-time-limit",
    type=Seconds(),
    default=30.0,
    show_default=True,
    help="Time limit of each verification search, in seconds.",
)
@click.option(
    "--total-time-limit",
    type=Seconds(),
    help="Seconds for the whole command. What is undecided by then is unknown.  "
    "[default: 180, or none if you set one of the two limits above]",
)
@gang_seed_option
@click.option("--verbose", is_flag=True, help="Also print the reason for each verdict, and the evidence.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    paths: tuple[str, ...], output: Path | None, as_json: bool, verbose: bool, reports: Reports, **options: Any
) -> int:
    """Verify a cluster, compare its scheduler with the optimum, lint it, and write an HTML page.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input.

    Verification asks whether gangs can deadlock, run below their minimum or never start, and whether quotas hold.

    If the input has no gangs, the review draws workloads, and looks for one that breaks the configuration.
    For a cluster that is only planned, give its queues and --nodes.

    Two paths that are each a whole input are compared as BEFORE and AFTER. The review then fails if AFTER has a
    violation. With --fail-on-regression, it fails only if AFTER is worse than BEFORE.

    Exit status: 0 no violation; 1 a check is violated, now or with more such gangs, there is an eviction loop, or
    placement validation failed; 2 bad input; 3 a check or the optimum is undecided.
    """
    if output is None and not as_json:
        output = Path("report.html")
    result = gangproof.review_cluster(*paths, output=output, **without_default_limits(options))
    print_result(result, as_json, verbose=verbose)
    if not as_json:
        page = f"The page is in {output}{'' if verbose else '; --verbose has details'}."
        click.echo(paragraph(" ".join([page, *_other_files(result.review, options["fixes"], options["workload"])])))
    if reports:
        from gangproof.commands.ci.reviews import of_review

        reports.write(lambda: of_review(result))
    return result.exit_status


def _other_files(review: Review, fixes: Path | None, workload: Path | None) -> Iterator[str]:
    breaking = review.draws.breaking if review.draws else None
    if breaking:
        yield f"The workload is in {workload}." if workload else "To get the workload's manifests, add --workload DIR."
    if fixes and review.fixes:
        setting = review.draws.setting if review.draws else None
        if review.placed.plan or any(problem.offered for problem in review.fixes.problems):
            yield f"{fixes / 'README.txt'} lists all fixes and how to apply them."
        elif not setting:
            yield "No fix is proposed."
        if setting:
            yield f"The setting is in {fixes}."
