"""Compares the four GPU-sharing policies with the means that "Beware of Fragmentation" publishes.

GANGPROOF_DATA names a folder with ``openb``, ``openb_workloads`` and ``fgd_expected``.
"""

import argparse
import csv
import os
import sys
from pathlib import Path
from statistics import fmean

import gangproof

NAMES = {"fgd": "FGD", "gpu-best-fit": "BestFit", "gpu-dot-product": "DotProd", "gpu-random": "Random"}
TOLERANCE = 0.5


def main() -> int:
    """Print each mean with its distance from the published one. Return 1 if one is too far."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("workloads", nargs="*", help="such as default or gpushare100; all by default")
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("--policy", action="append", choices=NAMES)
    args = parser.parse_args()
    data, policies = Path(os.environ["GANGPROOF_DATA"]), args.policy or list(NAMES)
    with (data / "fgd_expected" / "fgd_allocation_at_130.csv").open(newline="") as file:
        published = {(row["workload"], row["policy"]): float(row["mean"]) for row in csv.DictReader(file)}
    lists = {path.name.split(".")[0].rpartition("_")[2]: path for path in data.glob("openb*/openb_pod_list_*")}
    print("| Workload |", " | ".join(policies), "|\n|---|" + "---|" * len(policies))
    worst = 0.0
    for workload in args.workloads or sorted(lists):
        files = data / "openb" / "openb_node_list_gpu_node.csv", lists[workload]
        found = gangproof.allocation_curves(files, policies, seeds=args.seeds)
        means = [(mean := fmean(found.allocated(name)), mean - published[workload, NAMES[name]]) for name in policies]
        print(f"| {workload} |", " | ".join(f"{mean:.2f} ({off:+.2f})" for mean, off in means), "|", flush=True)
        worst = max(worst, *(abs(off) for _, off in means))
    return int(worst > TOLERANCE)


if __name__ == "__main__":
    sys.exit(main())
