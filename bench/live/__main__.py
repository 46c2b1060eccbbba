"""Command line of the live test bed: `python -m bench.live --help`."""

import sys
from pathlib import Path

import click

from bench.live import findings, record, score

_SEEDS = 10_000


def _require_programs(system: str, programs: Path) -> None:
    if missing := [name for name in record.PROGRAMS[system] if not (programs / name).exists()]:
        raise click.UsageError(f"{programs} lacks {', '.join(missing)}")


@click.group()
def main() -> None:
    """Record situations on complete real schedulers, and score gangproof's answers."""


@main.command("record")
@click.argument("system", type=click.Choice(list(record.PROGRAMS)))
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@click.option("--programs", required=True, type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.option("--first", default=0, help="The first seed.")
@click.option("--count", default=10, help="Stop when FILE has this many recordings.")
@click.option("--workers", default=2, type=click.IntRange(1), help="Clusters that run at once.")
@click.option("--fixes", "mode", flag_value="fixes", help="Apply the first fix after each snapshot.")
@click.option("--what-if", "mode", flag_value="what-if", help="Carry out a what-if question after each snapshot.")
@click.option("--worker", type=int, hidden=True)
def record_command(
    system: str, file: Path, programs: Path, first: int, count: int, workers: int, mode: str | None, worker: int | None
) -> None:
    """Append recordings to FILE. PROGRAMS is the directory with the system's programs."""
    _require_programs(system, programs)
    if mode and system == "ray":
        raise click.UsageError(f"--{mode} needs a Kubernetes system")
    if worker is None:
        command = [sys.executable, "-m", "bench.live", *sys.argv[1:]]
        sys.exit(not record.run_isolated([[*command, f"--worker={each}"] for each in range(workers)]))
    record.require_isolation()
    record.record(system, programs.absolute(), range(first + worker, first + _SEEDS, workers), file, count, mode or "")


@main.command("findings")
@click.argument("system", type=click.Choice(list(record.SYSTEMS)))
@click.argument("names", nargs=-1)
@click.option("--programs", required=True, type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.option("--runs", default=1, type=click.IntRange(1), help="How often to run each finding.")
@click.option("--worker", is_flag=True, hidden=True)
def findings_command(system: str, names: tuple[str, ...], programs: Path, runs: int, *, worker: bool) -> None:
    """Run the commands on the pages of all findings, or of NAMES. Exit with 1 if an output differs."""
    _require_programs(system, programs)
    folders = {folder.name: folder for folder in findings.folders(system)}
    if unknown := [name for name in names if name not in folders]:
        raise click.UsageError(f"no manifests for {', '.join(unknown)}; choose from {', '.join(folders)}")
    if not worker:
        sys.exit(not record.run_isolated([[sys.executable, "-m", "bench.live", *sys.argv[1:], "--worker"]]))
    record.require_isolation()
    with record.installed(system, programs.absolute()) as cluster:
        sys.exit(not findings.reproduce(cluster, [folders[name] for name in names or folders] * runs))


@main.command("score")
@click.argument("files", nargs=-1, required=True, type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--time-limit", type=click.FloatRange(0, min_open=True), help="Seconds for each search.")
def score_command(files: tuple[Path, ...], time_limit: float | None) -> None:
    """Compare today's answers with the recordings. Exit with 1 if a file misses the targets."""
    totals = [score.report(file, time_limit) for file in files]
    sys.exit(not all(score.meets_targets(each) for each in totals))


@main.command("show")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.argument("name")
@click.option("-o", "--output", type=click.Path(dir_okay=False, path_type=Path), help="Write the snapshot here.")
def show_command(file: Path, name: str, output: Path | None) -> None:
    """Print what happened in the recording NAME."""
    found = [each for each in score.read(file) if each["id"] == name]
    if not found:
        raise click.UsageError(f"{file} has no recording {name}")
    score.show(found[0], output)


if __name__ == "__main__":
    main()
