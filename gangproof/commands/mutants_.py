"""``gangproof mutants``: every seeded and historical fault, and the property that finds it."""

from __future__ import annotations

import os

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_mutants
from gangproof.commands.terminal import Bar, print_json
from gangproof.sizes import Seconds


@click.command("mutants")
@click.argument("spec", required=False)
@click.option("--mutant", "only", metavar="NAME", help="Run only the mutants of this name, and show their traces.")
@click.option("--reports", "reported", is_flag=True, help="Run only the mutants that reproduce reported bugs.")
@click.option("--list", "only_list", is_flag=True, help="List the mutants without running them.")
@click.option("--workers", type=click.IntRange(1, 256), help="Number of processes.  [default: one per core]")
@click.option(
    "--time-limit", type=Seconds(), help="Time limit of each check, in seconds. A mutant that exceeds it is UNKNOWN."
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    spec: str | None,
    only: str | None,
    reported: bool,
    only_list: bool,
    workers: int | None,
    time_limit: float | None,
    as_json: bool,
    reports: Reports,
) -> int:
    """Check that the properties of SPEC, or of every bundled spec, catch injected faults.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. A file lists its own mutants in MUTANTS.

    A mutant is caught if the property that it names holds without the fault and is violated with it. A mutant that
    reproduces a reported bug may violate only the properties that it lists.

    Exit status: 0 all are caught, 1 a mutant survives, 2 bad input, 3 unknown (a time limit was reached).
    """
    from gangproof.render.mutants import listed_text, trial_text, trials_text
    from specs._support.own_mutants import load_mutants
    from specs._support.trials import Fate, run_trials
    from specs.registry import SHIPPED

    names = [spec] if spec is not None else list(SHIPPED)
    pairs = [(s, m) for s in names for m in load_mutants(s) if (not reported or m.report) and only in (None, m.name)]
    if not pairs:
        where = spec or "any shipped spec"
        there = [m.name for s in names for m in load_mutants(s) if m.report or not reported]
        known = f"; it has {', '.join(there)}" if spec else ""
        raise click.BadParameter(
            f"no mutant {only!r} of {where}{known}" if only else f"{where} has no mutant of a reported bug"
        )
    if only_list:
        if reports:
            raise click.UsageError("--list cannot be combined with --junit or --sarif")
        if as_json:
            raise click.UsageError("--list cannot be combined with --json; use `gangproof list --json`")
        click.echo(listed_text(pairs))
        return 0
    order = {(s, m.name): i for i, (s, m) in enumerate(pairs)}
    trials = []
    with Bar() as bar:
        chosen = [(s, m.name) for s, m in pairs]
        for trial in run_trials(chosen, workers=workers or os.cpu_count() or 1, time_limit=time_limit):
            trials.append(trial)
            bar.show(f"{len(trials):,} of {len(pairs):,} mutants")
    told = {(s, m.name): m for s, m in pairs}
    trials.sort(key=lambda t: order[t.spec, t.name])
    if as_json:
        print_json({"mutants": [t.to_json(trace=only is not None) for t in trials]})
    else:
        texts = [trial_text(told[t.spec, t.name], t) for t in trials] if only else [trials_text(trials)]
        click.echo("\n\n".join(texts))
    reports.write(lambda: of_mutants(spec or "", told, trials))
    fates = {t.fate for t in trials}
    return 1 if Fate.SURVIVES in fates else 3 if Fate.UNKNOWN in fates else 0
