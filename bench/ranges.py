"""The sets of values that `check` with ranges decides in a CPU second, and its peak memory: ``python bench/ranges.py``.

Each row is a process of its own. "chosen" is the command as users run it. The next two rows force one engine, and
"plain" builds and checks each set, which is the peer. A row that does not end within ``--seconds`` gives its rate so
far. The time includes opening the numbers and the plain checks, but not the start of Python.
"""

import argparse
import math
import resource
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

import gangproof
from model.parameters.ranges import cover, deciding
from specs._support.loading import Instance

FOLDER = Path(__file__).resolve().parent / "proposals"
BOXES = {
    "borrow": "borrow_repaired.py cpu_quota=0..2 gpu_quota=0..2 limit=1..2 cpu=1..2 gpu=1..2 priority=0..2",
    "laws": "laws_repaired.py priority=0..3 node_cpu=1..3 cpu=1..3 queue_cpu=0..3 tenant_cpu=0..3 node_gpu=1..3 "
    "gpu=0..3 queue_gpu=0..3 tenant_gpu=0..3",
    "idle_nodes": "idle_nodes_repaired.py size=1..4 capacity=1..4 boot_time=1..4 idle_timeout=1..6",
}
ONLY = {"borrow": "quota_holds"}
"""Its loop would end the search early."""
ENGINES = ("chosen", "explorer", "diagrams", "plain")


def measure(design: str, engine: str, seconds: float) -> str:
    """Return the sets that were decided, the CPU seconds, and the peak memory in MB."""
    if engine == "explorer":
        vars(deciding)["_CHEAP"] = math.inf
    elif engine == "diagrams":
        setattr(deciding.Decision, "sample", lambda *_, **__: None)  # noqa: B010 - a method cannot be assigned
    elif engine == "plain":
        vars(cover)["_MAX_PLAIN"] = math.inf
    file, *ranges = BOXES[design].split()
    started = time.process_time()
    result = gangproof.check(
        Instance.parse(str(FOLDER / file), ranges),
        only=ONLY.get(design),
        threads=1,
        stop=lambda: time.process_time() - started > seconds,
    )
    assert result.ranges is not None
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024
    return f"{result.ranges.searched} {result.ranges.sets or 0} {time.process_time() - started} {peak}"


def main() -> None:
    """Print a row for each design and engine."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=15)
    parser.add_argument("--row", nargs=2, metavar=("DESIGN", "ENGINE"), help="measure one row in this process")
    options = parser.parse_args()
    if options.row:
        print(measure(options.row[0], options.row[1], options.seconds))
        return
    for design in BOXES:
        rates = {}
        for engine in reversed(ENGINES):
            command = [sys.executable, __file__, "--seconds", str(options.seconds), "--row", design, engine]
            searched, sets, seconds, peak = subprocess.run(command, capture_output=True, check=True).stdout.split()
            rates[engine] = int(searched) / float(seconds)
            extent = "all" if searched == sets else "some"
            print(
                f"{design:11}{engine:9}{extent:5}{int(searched):>19,} sets {float(seconds):5.1f} CPU s "
                f"{rates[engine]:8.2g} a second {rates[engine] / rates['plain']:8.2g} x plain {int(peak):5} MB",
                flush=True,
            )


if __name__ == "__main__":
    main()
