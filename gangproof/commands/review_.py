"""``gangproof review``: one page about one cluster, or about a change to it."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_changes
from gangproof.commands.options import cluster_input, objective_option, policy_options, system_option
from gangproof.commands.terminal import print_json, warn
from gangproof.files import check_file, write_text
from gangproof.render.text import paragraph
from gangproof.sizes import Seconds

UNDECIDED = 3


@click.command("review")
@cluster_input
@click.option("-o", "--output", type=click.Path(dir_okay=False, path_type=Path), help="Write the page here.")
@click.option(
    "--fixes",
    metavar="DIR",
    type=click.Path(file_okay=False, path_type=Path),
    help="Search for verified fixes, and write them as patches into this new or empty directory.",
)
@system_option
@click.option("--policy", help="Policy to compare with the optimum.  [default: the cluster's scheduler]")
@policy_options
@objective_option
@click.option("--common", multiple=True, metavar="PATH", help="Files that BEFORE and AFTER share; may be repeated.")
@click.option("--fail-on-regression", is_flag=True, help="Exit with 1 if AFTER is worse than BEFORE in anything.")
@click.option(
    "--time-limit",
    type=Seconds(),
    default=60.0,
    show_default=True,
    help="Seconds for the solver, and for the search for fixes.",
)
@click.option(
    "--check-time-limit",
    type=Seconds(),
    default=30.0,
    show_default=True,
    help="Time limit of each verification search, in seconds.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    paths: tuple[str, ...],
    gang_seed: int,
    output: Path | None,
    fixes: Path | None,
    system: str | None,
    policy: str | None,
    options: dict[str, object],
    objectives: tuple[str, ...],
    common: tuple[str, ...],
    fail_on_regression: bool,
    time_limit: float,
    check_time_limit: float,
    as_json: bool,
    reports: Reports,
) -> int:
    """Verify a cluster, compare its scheduler with the optimum, lint it, and write an HTML page.

    Verification asks whether gangs can deadlock, run below their minimum or never start, and whether quotas hold.

    Two paths that are each a whole input are compared as BEFORE and AFTER. With --fail-on-regression, --junit and
    --sarif report each regression.

    Exit status: 0 reviewed, whatever the findings; 1 a regression with --fail-on-regression, or placement validation
    failed; 2 bad input; 3 a check or the optimum is undecided.
    """
    from gangproof.fixes.report import fixes_text, write_fixes
    from gangproof.review import Budget, changes, render, with_fixes
    from gangproof.review.build import build
    from gangproof.review.subject import read, read_one_or_two
    from gangproof.review.summary import changes_json, changes_text, review_json, review_text
    from reference.manifests import System
    from reference.parsing.files import SUFFIXES

    if reports and not fail_on_regression:  # such a review passes whatever it finds, and so would its report
        raise click.UsageError("--junit and --sarif report regressions: give BEFORE, AFTER and --fail-on-regression")
    if output is None and not as_json:
        output = Path("report.html")
    if output is not None:
        check_writable(output)
        check_file(output, [Path(path) for path in (*paths, *common)])
        if output.name.lower().endswith(SUFFIXES):  # as in `review -o *.yaml`, where the name of the page is missing
            raise click.BadParameter(f"-o: found {output}, the name of an input; expected one such as report.html")
    if fixes is not None:
        _prepare(fixes)
    whose = System(system) if system else None
    if common:
        subjects = [replace(read([path, *common], whose, gang_seed), title=path) for path in paths]
    else:
        subjects = read_one_or_two(paths, whose, gang_seed)
    if (common or fail_on_regression) and len(subjects) != 2:
        option = "--common" if common else "--fail-on-regression"
        raise click.BadParameter(f"{option} needs two whole inputs, BEFORE and AFTER; found {len(subjects)}")
    warn(list(dict.fromkeys(each for subject in subjects for each in subject.warnings)))
    budget = Budget(check_seconds=check_time_limit, place_seconds=time_limit)
    reviews = [build(each, policy, budget, options=options, objectives=objectives) for each in subjects]
    if fixes is not None or (output is not None and len(reviews) == 1):
        reviews[-1] = with_fixes(reviews[-1], time_limit=time_limit, quick=fixes is None)
    if fixes is not None and reviews[-1].fixes is not None:
        write_fixes(reviews[-1].fixes, fixes)
    changed = changes(*reviews) if len(reviews) == 2 else None
    if output is not None:
        write_text(output, render(reviews[-1], changed))
    if as_json:
        print_json(changes_json(changed) if changed else review_json(reviews[0]))
    else:
        click.echo(changes_text(changed) if changed else review_text(reviews[0]))
        if reviews[-1].fixes and reviews[-1].fixes.problems:
            click.echo(f"\n{fixes_text(reviews[-1].fixes)}\n")
        click.echo(
            paragraph(f"The page is in {output}." + (f" To apply a fix, see {fixes / 'README.txt'}." if fixes else ""))
        )
    if changed:
        reports.write(lambda: of_changes(changed))
    refusals = [each for review in reviews for each in review.placed.refusals]
    warn(refusals)
    if refusals or (fail_on_regression and changed and changed.regressions):
        return 1
    return 0 if all(review.decided for review in reviews) else UNDECIDED


def _prepare(directory: Path) -> None:
    """Create the directory for fixes. Old patches in it could be mistaken for new ones."""
    try:
        directory.mkdir(parents=True, exist_ok=True)
        if any(directory.iterdir()):
            raise click.BadParameter(f"--fixes {directory}: the directory is not empty")
    except OSError as error:
        raise click.BadParameter(f"--fixes {directory}: {error.strerror}") from error


def check_writable(path: Path) -> None:
    """A click error where a page cannot be written to ``path``, before any work is done for it."""
    try:
        if path.name == "" or path.is_dir():
            raise click.BadParameter(f"-o {str(path)!r}: expected the name of a file")
        if not path.parent.is_dir():
            raise click.BadParameter(f"-o {path}: the directory {path.parent} does not exist")
    except OSError as error:
        raise click.BadParameter(f"-o {path}: cannot be written: {error.strerror}") from error
