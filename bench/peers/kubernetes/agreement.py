"""Compare the policy `kubernetes` with the real scheduler on random clusters.

python -m bench.peers.kubernetes.agreement record FILE --first 0 --count 1000
python -m bench.peers.kubernetes.agreement score FILE
"""

import argparse
import itertools
import json
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

from bench.peers.kubernetes.clusters import Case, random_case
from bench.peers.kubernetes.drivers import Driver, full_name, in_process, on_control_plane
from reference.framework import get_policy
from reference.manifests import load
from reference.validate import validate

Outcome = dict[str, Any]
"""The `gangs` that got new pods, those pods counted by gang and node (`nodes`), and the `victims`."""


def real_outcomes(driver: Driver, case: Case) -> Iterator[Outcome]:
    """Run the case again and again. Score ties depend on chance and on the order of the nodes, which is shuffled."""
    pods = {full_name(each): each for each in case.objects if each["kind"] == "Pod"}
    nodes = [each for each in case.existing if each["kind"] == "Node"]
    others = [each for each in case.existing if each["kind"] != "Node"]
    for run in itertools.count(1):
        after = driver(replace(case, existing=[*nodes, *others]))
        bound = {name for name, pod in pods.items() if "nodeName" in pod["spec"]}
        new = [(pods[p]["metadata"]["labels"]["app"], node) for p, node in after.items() if node and p not in bound]
        yield _outcome([gang for gang, _ in new], new, list(bound - after.keys()))
        Random(run).shuffle(nodes)


def predicted_outcome(case: Case) -> Outcome:
    """Schedule the case from a file, as a user would, and validate the placement."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "cluster.json")
        path.write_text(case.snapshot())
        run = get_policy("kubernetes").run(load([str(path)]).cluster)
    placement = run.placement
    new = [(a.application, a.node) for a in (*placement.assignments, *placement.partial) for _ in range(a.count)]
    outcome = _outcome(list(placement.admitted), new, [each.victim for each in placement.evictions])
    violations = validate(run.cluster, placement)
    return outcome | {"violations": [str(each) for each in violations]} if violations else outcome


def _outcome(gangs: list[str], pods: list[tuple[str, str]], victims: list[str]) -> Outcome:
    def short(name: str) -> str:
        return name.removeprefix("default/")

    return {
        "gangs": sorted(set(map(short, gangs))),
        "nodes": dict(Counter(sorted(f"{short(gang)}@{node}" for gang, node in pods))),
        "victims": sorted(map(short, victims)),
    }


def recordings(path: Path) -> Iterator[tuple[int, Case, list[Outcome]]]:
    """Yield the seed, the case and the distinct real outcomes of each line."""
    for line in map(json.loads, path.read_text().splitlines()):
        case = random_case(Random(line["seed"]))
        if case.digest() != line["digest"]:
            raise ValueError(f"{path}: the generator has changed since seed {line['seed']} was recorded")
        yield line["seed"], case, line["outcomes"]


def record(path: Path, driver: Driver, seeds: range, runs: int, together: bool) -> None:
    """Run each case until the real scheduler gives the predicted outcome, at most `runs` times."""
    with path.open("w") as file:
        for seed in seeds:
            case = random_case(Random(seed))
            predicted = predicted_outcome(case) if runs > 1 else None
            submitted = replace(case, waiting=[list(itertools.chain(*case.waiting))]) if together else case
            outcomes: list[Outcome] = []
            for outcome in itertools.islice(real_outcomes(driver, submitted), runs):
                outcomes += [] if outcome in outcomes else [outcome]
                if outcome == predicted:
                    break
            line = {"seed": seed, "digest": case.digest(), "outcomes": outcomes}
            print(json.dumps(line, separators=(",", ":")), file=file, flush=True)


def score(path: Path) -> None:
    """Print each difference, then the agreement."""
    counts: Counter[str] = Counter()
    for seed, case, outcomes in recordings(path):
        predicted = predicted_outcome(case)
        counts["clusters"] += 1
        evicts = any(each["victims"] for each in (predicted, *outcomes))
        counts["clusters with victims"] += evicts
        counts["invalid placements"] += "violations" in predicted
        for aspect in ("gangs", "nodes", "victims") if evicts else ("gangs", "nodes"):
            counts[f"{aspect}, any run"] += any(each[aspect] == predicted[aspect] for each in outcomes)
            counts[f"{aspect}, first run"] += outcomes[0][aspect] == predicted[aspect]
        if predicted not in outcomes:
            print(f"seed {seed}: predicted {predicted}", *outcomes, sep="\n  real ")
    for name, count in counts.items():
        print(f"{name}: {count}")


def main() -> None:
    """Run the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["record", "score"])
    parser.add_argument("file", type=Path)
    parser.add_argument("--first", type=int, default=0, help="first seed")
    parser.add_argument("--count", type=int, default=1000, help="number of clusters")
    parser.add_argument("--runs", type=int, default=20, help="maximum number of real runs per cluster")
    parser.add_argument("--together", action="store_true", help="submit all gangs at once, not one at a time")
    parser.add_argument("--control-plane", action="store_true", help="use etcd, the API server and the real clock")
    given = parser.parse_args()
    if given.command == "score":
        score(given.file)
        return
    with (on_control_plane if given.control_plane else in_process)() as driver:
        record(given.file, driver, range(given.first, given.first + given.count), given.runs, given.together)


if __name__ == "__main__":
    main()
