"""Benchmark the optimality gap of large placements, against HiGHS and plain CP-SAT.

    python bench/place.py --data DIR [--case NAME] [--seeds 1,2] [--peers] [--to-the-end] [--json]

DIR (or GANGPROOF_DATA) contains ``openb``, the tables of Alibaba's cluster-trace-gpu-v2023; generated cases do not need
it. Each case runs on five seeds in separate processes, and the worst must keep its limits. Every placement is
validated. A gap is meaningful only under contention, so the submitted weight must be 1.1 times the bound.

Each engine stops when it has proved the gap of its case, or with ``--to-the-end`` at the optimum or the time limit. The
peers run on our worst seed.
"""

import argparse
import json
import os
import resource
import subprocess
import sys
import time
from dataclasses import dataclass
from fractions import Fraction
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE)]

import placement_inputs as inputs  # noqa: E402  after the path is set
import placement_peers as peers  # noqa: E402

from solver_placement import solve  # noqa: E402
from solver_placement.classes.reduction import reduce_cluster  # noqa: E402

Json = dict[str, Any]
LOAD = Fraction(11, 10)


@dataclass(frozen=True)
class Case:
    """An input and its limits: gap (a fraction of the bound), seconds and megabytes."""

    make: inputs.Input
    gap: Fraction
    seconds: int
    megabytes: int = 8000


CASES = {
    "openb": Case(inputs.openb, Fraction(1, 10_000), 30, 500),
    "gpu-models": Case(inputs.gpu_models, Fraction(1, 1000), 60),
    "filled-30": Case(inputs.filled(30), Fraction(1, 1000), 60),
    "filled-60": Case(inputs.filled(60), Fraction(1, 1000), 60),
    "filled-80": Case(inputs.filled(80), Fraction(1, 1000), 60),
    "shared-gpus": Case(inputs.shared, Fraction(1, 100), 120),
    "queues": Case(inputs.queues, Fraction(1, 1000), 60),
    "racks": Case(inputs.racks, Fraction(2, 100), 120),
    "mixed-1000x200": Case(inputs.mixed(1_000, 200, 25), Fraction(0), 10),
    "mixed-50000x10000": Case(inputs.mixed(50_000, 10_000, 40), Fraction(1, 100), 600),
}


def one(name: str, seed: int, data: Path, to_the_end: bool, engine: str) -> Json:
    """Run one engine in this process."""
    case = CASES[name]
    cluster = case.make(data, seed)
    gap = Fraction(0) if to_the_end else case.gap
    if engine != "gangproof":
        return peers.run(engine, reduce_cluster(cluster), case.seconds, float(gap))
    began, cpu = time.monotonic(), time.process_time()
    solution = solve(cluster, time_limit=case.seconds, gap=gap, fewest_nodes=False)
    seconds, cpu = time.monotonic() - began, time.process_time() - cpu
    submitted = sum(app.weight for app in cluster.applications)
    return {
        "case": name,
        "seed": seed,
        "objective": solution.objective.weight,
        "bound": solution.bound,
        "gap": float(solution.gap),
        "load": round(submitted / solution.bound, 3),
        "status": solution.status.value,
        "seconds": round(seconds, 1),
        "cpu_seconds": round(cpu, 1),
        "megabytes": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024,
        "refusals": len(solution.refusals),
    }


def missed(row: Json, to_the_end: bool) -> list[str]:
    """The limits that a run exceeds."""
    case = CASES[row["case"]]
    checks = {
        "gap": Fraction(row["bound"] - row["objective"], row["bound"]) <= case.gap,
        "seconds": to_the_end or row["seconds"] <= case.seconds,
        "megabytes": row["megabytes"] <= case.megabytes,
        "load": Fraction(row["load"]) >= LOAD,
        "validation": row["refusals"] == 0,
    }
    return [name for name, held in checks.items() if not held]


def child(name: str, seed: int, data: Path, to_the_end: bool, engine: str) -> Json:
    """Run one engine in a child process."""
    command = [sys.executable, __file__, "--one", engine, "--case", name, "--seeds", str(seed)]
    command += ["--data", str(data), *["--to-the-end"] * to_the_end]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True)
    answer: Json = json.loads(done.stdout.splitlines()[-1])
    return answer


def main() -> int:
    """Run the cases. Exits with 1 if the worst seed of a case exceeds a limit."""
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--case", choices=CASES, action="append")
    options.add_argument("--seeds", default="1,2,3,4,5")
    options.add_argument("--data", type=Path, default=Path(os.environ.get("GANGPROOF_DATA", "data")))
    options.add_argument("--to-the-end", action="store_true")
    options.add_argument("--peers", action="store_true")
    options.add_argument("--json", action="store_true")
    options.add_argument("--one", choices=("gangproof", *peers.ENGINES), help=argparse.SUPPRESS)
    chosen = options.parse_args()
    seeds = [int(seed) for seed in chosen.seeds.split(",")]
    if chosen.one:
        print(json.dumps(one(chosen.case[0], seeds[0], chosen.data, chosen.to_the_end, chosen.one)))
        return 0
    rows: list[Json] = []
    failed = False
    for name in chosen.case or CASES:
        # Some kernels compile on their first use, so the first run does not count.
        child(name, seeds[0], chosen.data, to_the_end=False, engine="gangproof")
        runs = [child(name, seed, chosen.data, chosen.to_the_end, "gangproof") for seed in seeds]
        worst = max(
            runs, key=lambda row: (bool(missed(row, chosen.to_the_end)), row["gap"] * chosen.to_the_end, row["seconds"])
        )
        row = {**worst, "missed": sorted({each for run in runs for each in missed(run, chosen.to_the_end)})}
        row |= {f"all_{key}": [round(run[key], 6) for run in runs] for key in ("gap", "seconds", "megabytes", "load")}
        for engine in peers.ENGINES if chosen.peers else ():
            row[engine] = child(name, worst["seed"], chosen.data, chosen.to_the_end, engine)
        failed |= bool(row["missed"])
        rows.append(row)
        if not chosen.json:
            print("  ".join(f"{key} {value}" for key, value in row.items()), flush=True)
    if chosen.json:
        print(json.dumps(rows, indent=2))
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
