"""Benchmark vector bin packing against known optima and the best published heuristics.

    python bench/vector_packing.py --data DIR [--every 21] [--seconds 60] [--set New] [--orlib] [--json]

DIR (or GANGPROOF_DATA) contains ``vbp_vectorpack``, the sets Panigrahy, New and Triplet of
Vectorpack/experiments_vector_paper. Every 21st instance with a known optimum is solved, sorted by set and name. An item
is a gang of one pod, and a bin is a node. An instance is matched if all items fit in the optimal number of bins.
``--orlib`` solves all of ``orlib_bpp`` (OR-Library) instead, against the best known values in its files.
"""

import argparse
import csv
import json
import os
import sys
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent)]

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup  # noqa: E402
from solver_placement import solve  # noqa: E402

SETS = ("Panigrahy", "New", "Triplet")
SMALL = "Panigrahy and New, up to 60 items"
Row = dict[str, float]


@dataclass(frozen=True)
class Instance:
    """One instance, with the bins of the optimum and of the best published heuristic."""

    set_name: str
    name: str
    optimum: int
    heuristic: int
    text: str

    @property
    def group(self) -> str:
        """Set and class, such as ``New class3``."""
        return f"{self.set_name} {self.name.partition('_')[0]}"

    @property
    def items(self) -> int:
        """The number of items: the first number after the class in the name."""
        return int(self.name[1:].split("_")[self.set_name in SETS])

    @property
    def negative(self) -> bool:
        """Whether a size is negative, as in some of Triplet C. Pods request 0 there, so the optimum may be higher."""
        return "-" in self.text

    def cluster(self) -> Cluster:
        """One node more than the best heuristic has bins, and a gang of one pod for each item."""
        lines = [[int(token) for token in line.split()] for line in self.text.splitlines() if line.strip()]
        capacity = Resources({f"dimension{d:02}": amount for d, amount in enumerate(lines[1])})
        apps: list[Application] = []
        for *sizes, count in lines[3:]:
            size = Resources({f"dimension{d:02}": amount for d, amount in enumerate(sizes)})
            for _ in range(count):
                apps.append(Application(f"item{len(apps):04}", "root", (TaskGroup("item", 1, size),)))
        nodes = tuple(Node(f"bin{b:04}", capacity) for b in range(self.heuristic + 1))
        return Cluster(nodes, QueueTree(Queue("root")), tuple(apps))


def instances(data: Path, sets: list[str]) -> Iterator[Instance]:
    """The instances with a known optimum, sorted by set and name."""
    for set_name in sorted(sets):
        folder = data / "vbp_vectorpack"
        with tarfile.open(folder / f"{set_name}_instances.tar.gz") as archive:
            files = {Path(m.name).stem: m for m in archive.getmembers() if m.name.endswith(".vbp")}
            table = (folder / f"{set_name}_summary_known.csv").read_text().splitlines()
            for row in sorted(csv.DictReader(table, delimiter="\t"), key=lambda row: row["instance_name"]):
                if int(row["OPT"]) < 0:
                    continue
                name = row["instance_name"]
                opened = archive.extractfile(files[name])
                assert opened is not None, name
                yield Instance(set_name, name, int(row["OPT"]), int(row["best_overall"]), opened.read().decode())


def orlib(data: Path) -> Iterator[Instance]:
    """OR-Library's instances. ``optimum`` is the file's best known value, ``heuristic`` first-fit decreasing."""
    for file in sorted((data / "orlib_bpp").iterdir()):
        tokens = iter(file.read_text().split())
        for _ in range(int(next(tokens))):
            name, (capacity, count, known) = next(tokens), map(int, islice(tokens, 3))
            sizes, free = sorted(map(int, islice(tokens, count)), reverse=True), [capacity] * count
            for size in sizes:
                free[next(b for b, room in enumerate(free) if room >= size)] -= size
            text = "\n".join(["1", str(capacity), str(count), *(f"{size} 1" for size in sizes)])
            yield Instance("ORLIB", name, known, count - free.count(capacity), text)


def missed(rows: dict[str, Row]) -> list[str]:
    """The rows that miss a target: more matches than the heuristic, or all; and 95% of the small instances."""
    return [
        name
        for name, row in rows.items()
        if row["matched"] < (0.95 * row["instances"] if name == SMALL else min(row["heuristic"] + 1, row["instances"]))
    ]


def main() -> int:
    """Solve every n-th instance. Exits with 1 if a target is missed."""
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--data", type=Path, default=Path(os.environ.get("GANGPROOF_DATA", "data")))
    options.add_argument("--every", type=int, default=21)
    options.add_argument("--seconds", type=float, default=60.0)
    options.add_argument("--set", choices=SETS, action="append")
    options.add_argument("--most-items", type=int, default=10**6)
    options.add_argument("--json", action="store_true")
    options.add_argument("--orlib", action="store_true")
    chosen = options.parse_args()
    every = (
        orlib(chosen.data)
        if chosen.orlib
        else islice(instances(chosen.data, chosen.set or list(SETS)), 0, None, chosen.every)
    )
    rows: dict[str, Row] = {}
    for each in every:
        if each.items > chosen.most_items:
            continue
        cluster = each.cluster()
        answer = solve(cluster, time_limit=chosen.seconds)
        whole = len(answer.placement.admitted) == len(cluster.applications)
        if answer.refusals:
            raise AssertionError(f"{each.name}: placement validation failed")
        if not each.negative and (answer.bound < len(cluster.applications) or answer.nodes_bound > each.optimum):
            raise AssertionError(f"{each.name}: our bounds exclude the published {each.optimum} bins")
        if whole and answer.objective.nodes < each.optimum and not chosen.orlib:
            raise AssertionError(f"{each.name}: {answer.objective.nodes} bins, the published optimum is {each.optimum}")
        matched = whole and answer.objective.nodes <= each.optimum
        small = each.set_name in ("Panigrahy", "New") and each.items <= 60
        for name in (*[SMALL] * small, each.group):
            row = rows.setdefault(name, dict.fromkeys(("instances", "matched", "proved", "heuristic", "seconds"), 0))
            row["instances"] += 1
            row["matched"] += matched
            row["proved"] += matched and answer.nodes_bound == answer.objective.nodes
            row["heuristic"] += each.heuristic <= each.optimum
            row["seconds"] = max(row["seconds"], round(answer.seconds, 1))
        if not chosen.json:
            found = answer.objective.nodes if whole else None
            shown = f"{each.group:20} {each.name:24} optimum {each.optimum:4} found {found} bound {answer.nodes_bound}"
            print(
                f"{shown} heuristic {each.heuristic} {answer.seconds:.1f} s{' (negative sizes)' * each.negative}",
                flush=True,
            )
    print(json.dumps(rows, indent=2) if chosen.json else "\n".join(f"{name}: {row}" for name, row in rows.items()))
    return int(bool(missed(rows)))


if __name__ == "__main__":
    sys.exit(main())
