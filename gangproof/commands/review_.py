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
    help="Write the HTML report here.  [default: report.html, or none with --json]",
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
    help="Test the configuration with this many random workloads.  [default: 100 or more if the input has no gangs]",
)
@click.option("--seed", type=Count(0), default=0, show_default=True, help="Seed of the random workloads.")
@click.option(
    "--workload",
    metavar="DIR",
    type=click.Path(file_okay=False, path_type=Path),
    help="Write the random workload that breaks the configuration into this new or empty directory.",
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
    help="Seconds for the solver, for the search for fixes, and for the random workloads.",
)
@click.option(
    "--check-time-limit",
    type=Seconds(),
    default=30.0,
    show_default=True,
    help="Seconds for each of the four checks.",
)
@click.option(
    "--total-time-limit",
    type=Seconds(),
    help="Seconds for the whole command. What has no answer by then is UNKNOWN.  "
    "[default: 180, or none if you set one of the two limits above]",
)
@gang_seed_option
@click.option("--verbose", is_flag=True, help="Also print the reason for each verdict, and the evidence.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    paths: tuple[str, ...], output: Path | None, as_json: bool, verbose: bool, reports: Reports, **options: Any
) -> int:
    """Check whether a cluster's gangs can deadlock or wait forever, and find fixes.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input.

    The review has four checks: whether gangs can deadlock, run below their minimum or never start, and whether queues
    keep to their quotas. It also compares the scheduler with the best placement, runs lint, and writes an HTML report.

    If the input has no gangs, the review tries random workloads, and looks for one that breaks the configuration.
    For a cluster that is only planned, give its queues and --nodes.

    Two paths that are each a whole input are compared as BEFORE and AFTER. The review then fails if AFTER has a
    violation. With --fail-on-regression, it fails only if AFTER is worse than BEFORE.

    The exit status is 1 if a check is violated, now or when more gangs like the present ones arrive. It is also 1 for
    an eviction loop or an invalid placement. Otherwise it is 3 if a part of the answer is unknown, and 0 if not. Bad
    input gives 2.
    """
    if output is None and not as_json:
        output = Path("report.html")
    result = gangproof.review_cluster(*paths, output=output, **without_default_limits(options))
    print_result(result, as_json, verbose=verbose)
    if not as_json:
        page = f"The full report is in {output}."
        click.echo(paragraph(" ".join([page, *_other_files(result.review, options["fixes"], options["workload"])])))
    if reports:
        from gangproof.commands.ci.reviews import of_review

        reports.write(lambda: of_review(result))
    return result.exit_status


def _other_files(review: Review, fixes: Path | None, workload: Path | None) -> Iterator[str]:
    breaking = review.draws.breaking if review.draws else None
    if breaking:
        yield (
            f"The workload is in {workload}."
            if workload
            else "To get the manifests of these gangs, add --workload DIR."
        )
    if not fixes and review.fixes and any(problem.offered for problem in review.fixes.problems):
        yield "It has the patch and the commands for each fix."
    if fixes and review.fixes:
        setting = review.draws.setting if review.draws else None
        if review.placed.plan or any(problem.offered for problem in review.fixes.problems):
            yield f"To apply a fix, follow {fixes / 'README.txt'}."
        elif not setting:
            yield "No fix is proposed."
        if setting:
            yield f"The patch for the setting is in {fixes}."
