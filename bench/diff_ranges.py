"""The CPU time of `diff` with ranges, as a ratio to a `check` of each side: ``python bench/diff_ranges.py``.

Each command is a process of its own, as users run it. A `check` stops soon after a violation, and `diff` counts on.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

FOLDER = Path(__file__).resolve().parent
RECLAIM = "request=0..3 deserved=0..3 parent_deserved=0..3 total=0..3 level=0..1"
PAIRS = {
    "ancestor_reclaim": ("changes/ancestor_reclaim.py", "changes/ancestor_reclaim_spared.py", RECLAIM),
    "idle_nodes": (
        "proposals/idle_nodes_flawed.py",
        "proposals/idle_nodes_repaired.py",
        "size=1..4 capacity=1..4 boot_time=1..4 idle_timeout=1..6",
    ),
    "laws": (
        "proposals/laws_flawed.py",
        "proposals/laws_repaired.py",
        "priority=0..3 node_cpu=1..3 cpu=1..3 queue_cpu=0..3 tenant_cpu=0..3 node_gpu=1..3 gpu=0..3 queue_gpu=0..3 "
        "tenant_gpu=0..3",
    ),
    "fair_sharing": ("reviews/fair_sharing_kept.py", "reviews/fair_sharing_repaired.py", "cpu=1..4 cpu_quota=0..3"),
}


def measure(*words: str) -> tuple[int, float]:
    """Run gangproof, and return the sets that it has searched and its CPU seconds."""
    before = os.times()
    command = [sys.executable, "-m", "gangproof", *words, "--json"]
    answer = json.loads(subprocess.run(command, cwd=FOLDER, capture_output=True, check=False).stdout)
    after = os.times()
    seconds = after.children_user + after.children_system - before.children_user - before.children_system
    return answer["ranges"]["searched"], seconds


def main() -> None:
    """Print a row for each pair."""
    for name, (old, new, ranges) in PAIRS.items():
        sets, seconds = measure("diff", old, new, *ranges.split())
        checks = sum(measure("check", side, *ranges.split())[1] for side in (old, new))
        print(
            f"{name:17}{sets:>19,} sets  diff {seconds:5.1f} CPU s  checks {checks:5.1f}  ratio {seconds / checks:.2f}"
        )


if __name__ == "__main__":
    main()
