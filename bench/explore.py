"""Times `gangproof check` beside Spin, Stateright and TLC: ``python bench/explore.py``.

Every figure is a whole process, from start to exit. Peers must find the same number of states. A peer that is not
installed is skipped. See bench/README.md.
"""

import argparse
import json
import os
import platform
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from explore_peers.promela import promela
from explore_peers.tla import tla

from bench.usage import usage_of

ROOT = Path(__file__).resolve().parent.parent
PEERS = ROOT / "bench" / "explore_peers"
TWO_PHASE = f"{PEERS / 'two_phase_commit.py'}:two_phase_commit"
CORES = len(os.sched_getaffinity(0))
LONG = 10  # seconds; a longer run is not repeated


@dataclass(frozen=True)
class Case:
    """A spec, its parameters, and the peers that have a model of it."""

    spec: str
    parameters: str
    peers: Sequence[str] = ()

    @property
    def arguments(self) -> list[str]:
        """As the command line takes them."""
        return [self.spec, *self.parameters.split()]

    @property
    def numbers(self) -> dict[str, int]:
        """The parameters of a spec that takes only integers."""
        return {name: int(value) for name, value in (each.split("=") for each in self.parameters.split())}


CASES = {
    "ray": Case("ray", "instances=3"),
    "yunikorn": Case("yunikorn", "edition=current apps=3"),
    "kubernetes": Case("kubernetes", "groups=3"),
    "gang-L": Case("gang", "apps=5 size=2 nodes=3 capacity=4 quota=8", ("spin", "spin-by-hand")),
    "gang-M": Case("gang", "apps=5 size=3 nodes=2 capacity=4 quota=8", ("spin", "tlc")),
    "commit-9": Case(TWO_PHASE, "managers=9", ("stateright",)),
    "commit-3": Case(TWO_PHASE, "managers=3", ("spin", "stateright")),
    "counter": Case(f"{PEERS / 'counter.py'}:counter", "top=1000000"),
}


@dataclass(frozen=True)
class Run:
    """One process: what it printed, its seconds and its peak memory."""

    output: str
    wall: float
    cpu: float
    megabytes: float


@dataclass
class Bench:
    """The options of a run. ``build`` holds the compiled peers."""

    repeat: int
    build: Path
    states: int = 0
    """Of the current case: Spin's hash table is sized for them."""

    def best(self, run: Callable[[], Run]) -> Run:
        """The fastest of ``repeat`` runs."""
        runs = [run()]
        while len(runs) < self.repeat and runs[0].wall < LONG:
            runs.append(run())
        return min(runs, key=lambda each: each.wall)


def execute(command: Sequence[object], folder: Path, statuses: Sequence[int] = (0,), **environment: object) -> Run:
    """Run and measure a command, which must exit with one of ``statuses``."""
    variables = {**os.environ, **{name: str(value) for name, value in environment.items()}}
    variables.pop("PYTHONDONTWRITEBYTECODE", None)
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
        usage = usage_of(command, cwd=folder, env=variables, stdout=output, stderr=errors)
        output.seek(0)
        errors.seek(0)
        if usage.status not in statuses:
            raise SystemExit(f"{' '.join(map(str, command))} failed:\n{output.read()}{errors.read()}")
        return Run(output.read(), usage.wall_seconds, usage.cpu_seconds, usage.peak_bytes / 2**20)


def gangproof(tree: Path, cache: Path, *arguments: object) -> Run:
    """The command line of the source ``tree``, with its compiled code kept in ``cache``."""
    command = [sys.executable, "-m", "gangproof", *arguments]
    return execute(command, tree, (0, 1, 3, 4), PYTHONPATH=tree, GANGPROOF_CACHE=cache)


# Each peer yields its modes: a name, the best run, and the number of states that it found.
Modes = Iterator[tuple[str, Run, int]]


def number(pattern: str, run: Run, success: str = "") -> int:
    """The number that ``pattern`` finds in the output of a successful run."""
    found = re.search(pattern, run.output)
    if found is None or success not in run.output:
        raise SystemExit(f"unexpected output:\n{run.output}")
    return int(found[1])


def spin_modes(bench: Bench, name: str, folder: Path, *flags: str) -> Modes:
    """Spin's exact search of model.pml in both orders. Compiling the verifier is not counted."""
    execute(["spin", *flags, "-a", "model.pml"], folder)
    for order, defines in (("depth first", []), ("breadth first", ["-DBFS"])):
        execute(["gcc", "-O3", "-w", "-DSAFETY", "-DNOFAIR", "-DNOREDUCE", *defines, "-o", "pan", "pan.c"], folder)
        bits = 24 if bench.states > 1 << 20 else max(10, bench.states.bit_length() + 1)
        run = bench.best(lambda bits=bits: execute(["./pan", "-m10000", f"-w{bits}"], folder))
        yield f"{name}, {order}", run, number(r"(\d+) states, stored", run, "errors: 0")


def spin(bench: Bench, case: Case, folder: Path) -> Modes:
    """Spin on our export."""
    gangproof(ROOT, folder, "export", *case.arguments, "--to", "promela", "-o", folder / "model.pml")
    return spin_modes(bench, "Spin on our export", folder, "-o2")


def spin_by_hand(bench: Bench, case: Case, folder: Path) -> Modes:
    """Spin on a model of `gang` that is written for it."""
    (folder / "model.pml").write_text(promela(**case.numbers))
    return spin_modes(bench, "Spin on its own model", folder)


def stateright(bench: Bench, case: Case, folder: Path) -> Modes:
    """A release build of Stateright, in both orders, on all cores."""
    project = shutil.copytree(PEERS / "stateright", bench.build / "stateright", dirs_exist_ok=True)
    execute(["cargo", "build", "--release", "--target-dir", "target"], project)
    for order, name in (("dfs", "depth first"), ("bfs", "breadth first")):
        command = [project / "target/release/two-phase-commit", case.numbers["managers"], CORES, order]
        run = bench.best(lambda command=command: execute(command, folder))
        yield f"Stateright, {name}", run, number(r"(\d+) states", run)


def tlc(bench: Bench, case: Case, folder: Path) -> Modes:
    """TLC on a model of `gang` that is written for it, on all cores."""
    for name, text in zip(("Gang.tla", "Gang.cfg"), tla(**case.numbers), strict=True):
        (folder / name).write_text(text)
    java = ["java", "-Xmx8g", "-XX:+UseParallelGC", "-cp", Path(os.environ["TLC_JAR"]).resolve(), "tlc2.TLC"]
    run = bench.best(lambda: execute([*java, "-deadlock", "-workers", CORES, "Gang.tla"], folder))
    yield "TLC", run, number(r"(\d+) distinct states found, 0 states left", run, "No error has been found")


TOOLS = {
    "spin": (spin, ["spin", "gcc"]),
    "spin-by-hand": (spin_by_hand, ["spin", "gcc"]),
    "stateright": (stateright, ["cargo"]),
    "tlc": (tlc, ["java"]),
}


def row(name: str, run: Run, ours: Run | None = None) -> None:
    """Print a run, and how many times longer it took than ``ours``."""
    ratios = "" if ours is None else f"{run.wall / ours.wall:8.3g}{run.cpu / ours.cpu:8.3g}"
    print(f"  {name:<38}{run.wall:8.2f}{run.cpu:8.2f}{run.megabytes:7.0f}{ratios}", flush=True)


def measure(bench: Bench, name: str, peers: Sequence[str], scratch: Path) -> None:
    """Run and print one case."""
    case = CASES[name]
    first = gangproof(ROOT, scratch / "ours", "check", *case.arguments, "--json")
    ours = bench.best(lambda: gangproof(ROOT, scratch / "ours", "check", *case.arguments, "--json"))
    answer = json.loads(ours.output)
    bench.states = answer["distinct_states"]
    print(f"\n{name} ({case.parameters}): {bench.states:,} states, {answer['transitions']:,} transitions")
    row("gangproof", ours)
    row("gangproof, empty cache", first)
    for peer in (each for each in case.peers if each in peers):
        modes, programs = TOOLS[peer]
        missing = [each for each in programs if shutil.which(each) is None]
        if missing or (peer == "tlc" and "TLC_JAR" not in os.environ):
            print(f"  {peer} is skipped: it needs {' and '.join(missing) or 'the path of tla2tools.jar in TLC_JAR'}")
            continue
        (scratch / peer).mkdir()
        for mode, run, states in modes(bench, case, scratch / peer):
            if states != bench.states:
                raise SystemExit(f"{mode} found {states:,} states")
            row(mode, run, ours)


def walks() -> None:
    """Print the speed of random walks as a ratio to the reference interpreter."""
    sys.path.insert(0, str(ROOT))  # ahead of bench/specs.py
    from model.explore import simulate
    from model.semantics import Semantics
    from specs.gang import gang

    machine = gang(**CASES["gang-M"].numbers)
    seen, semantics = simulate(machine, walks=50_000, steps=40).seen, Semantics(machine)
    started, steps, state = time.perf_counter(), 0, semantics.initial_states()[0]
    while time.perf_counter() - started < 1:
        enabled = [each for each in semantics.instances if semantics.is_enabled(each, state)]
        after = semantics.fire(enabled[steps % len(enabled)], state) if enabled else None
        state, steps = after if isinstance(after, tuple) else semantics.initial_states()[0], steps + 1
    speed = seen.steps / seen.seconds
    print(f"\nwalks (gang-M): {speed:,.0f} steps a second, {speed / steps:,.0f} times the reference interpreter")


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    rows = [*CASES, "walks"]
    parser.add_argument("--rows", nargs="+", choices=rows, default=rows, help="the cases to run (default: all)")
    parser.add_argument("--peers", nargs="*", choices=TOOLS, default=[*TOOLS], help="the peers to run (default: all)")
    parser.add_argument("--repeat", type=int, default=3, help=f"take the best of this many runs, if under {LONG} s")
    parser.add_argument("--build", type=Path, default=ROOT / "build/bench", metavar="DIR", help="where to build peers")
    options = parser.parse_args()
    bench = Bench(options.repeat, options.build.resolve())
    cpuinfo = Path("/proc/cpuinfo")
    model = re.search(r"model name\s*: (.*)", cpuinfo.read_text()) if cpuinfo.exists() else None
    print(f"{model[1] if model else platform.machine()}, {CORES} cores, load {os.getloadavg()[0]:.1f}")
    print(f"  {'':<38}{'wall s':>8}{'CPU s':>8}{'MB':>7}{'x wall':>8}{'x CPU':>8}")
    for name in (each for each in options.rows if each in CASES):
        with tempfile.TemporaryDirectory() as scratch:
            measure(bench, name, options.peers, Path(scratch))
    # Last, as a child's peak memory is never below its parent's.
    if "walks" in options.rows:
        walks()


if __name__ == "__main__":
    main()
