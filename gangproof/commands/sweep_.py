"""``gangproof sweep``: one spec at every point of a grid of parameters."""

from __future__ import annotations

from pathlib import Path

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.commands.terminal import Bar, print_json
from gangproof.files import check_file, write_text
from gangproof.sizes import Seconds, bytes_of

_FILE = click.Path(dir_okay=False, path_type=Path)


@click.command("sweep")
@click.argument("spec")
@click.argument("grid", nargs=-1, required=True, metavar="NAME=VALUES...")
@click.option(
    "--backend",
    type=click.Choice(["loky", "ray", "dask"]),
    default="loky",
    help="Where to run the checks.  [default: loky, local processes]",
)
@click.option("--address", help="Address of a Ray or Dask cluster.  [default: start a local one]")
@click.option("--workers", type=click.IntRange(1, 1024), help="Number of local processes.  [default: one per core]")
@click.option("--results", type=_FILE, help="Save results to FILE, and reuse those already there.")
@click.option("--symmetry", is_flag=True, help="Enable symmetry reduction.")
@click.option(
    "--max-states", type=click.IntRange(min=1), help="Stop each check with UNKNOWN after this many distinct states."
)
@click.option("--max-memory", metavar="SIZE", help="Stop each check with UNKNOWN at this memory use, such as 4G.")
@click.option("--time-limit", type=Seconds(), help="Stop each check with UNKNOWN after this many seconds.")
@click.option("--csv", "csv_file", type=_FILE, help="Write the table, with every property, to FILE.")
@click.option("--plot", "plot_file", type=_FILE, help="Plot verdicts and state counts to FILE as SVG.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    spec: str,
    grid: tuple[str, ...],
    backend: str,
    address: str | None,
    workers: int | None,
    results: Path | None,
    symmetry: bool,
    max_states: int | None,
    max_memory: str | None,
    time_limit: float | None,
    csv_file: Path | None,
    plot_file: Path | None,
    as_json: bool,
    reports: Reports,
) -> int:
    """Check SPEC with every combination of parameter values.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    VALUES is one value, a range (apps=1..4, or quota=2..8..2 in steps of 2) or a list (policy=fifo,fair). Repeat a NAME
    to add values. For a tuple parameter, 3,2 is one value. With --results, running the command again resumes an
    interrupted sweep.

    Exit status, of the worst combination: 1 violated, 2 bad input or invalid parameters, 3 unknown, 4 vacuous, 0 all
    hold.
    """
    from gangproof.ci.suites import of_sweep
    from gangproof.render.sweep import sweep_csv, sweep_text
    from gangproof.sweeps.plot import plot
    from gangproof.sweeps.points import EXIT_STATUS
    from gangproof.sweeps.run import sweep

    if workers is not None and address is not None:
        raise click.UsageError("--workers is for local processes: the cluster at --address has its own")
    if plot_file is not None and plot_file.suffix.lower() != ".svg":
        raise click.BadParameter(f"--plot: found {plot_file}, expected a name that ends in .svg")
    taken = [Path(spec.rpartition(":")[0] or spec)]
    for file in filter(None, (results, csv_file, plot_file)):
        check_file(file, taken)
        taken.append(file)
    with Bar() as bar:
        found = sweep(
            spec,
            grid,
            backend=backend,
            workers=workers,
            address=address,
            results=results,
            progress=lambda done, points: bar.show(f"{done:,} of {points:,} points"),
            symmetry=symmetry,
            max_states=max_states,
            max_memory=None if max_memory is None else bytes_of(max_memory),
            time_limit=time_limit,
        )
    if as_json:
        print_json(found.to_json())
    else:
        click.echo(sweep_text(found, symmetry))
    if csv_file is not None:
        write_text(csv_file, sweep_csv(found))
    if plot_file is not None:
        write_text(plot_file, plot(spec, found.grid, found.points))
    reports.write(lambda: of_sweep(found, symmetry))
    return EXIT_STATUS[found.worst.verdict]
