"""Compare the policy `kueue` with the real Kueue on random clusters.

python -m bench.peers.kueue.agreement record FILE --first 0 --count 300
python -m bench.peers.kueue.agreement score FILE
"""

import argparse
import hashlib
import json
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from random import Random

from bench.peers.kueue.clusters import Object, random_cluster
from bench.peers.kueue.driver import api_server, run_kueue
from reference.cluster import VCORE
from reference.cluster.reasons import CaveatCode
from reference.framework import get_policy
from reference.framework.policy import PolicyRun
from reference.manifests import load
from reference.validate import validate

Outcome = dict[str, list[str]]
"""The `gangs` that get quota, their `flavors` and sizes, their topology assignments (`nodes`), and the `victims`."""
ASPECTS = ("gangs", "flavors", "nodes", "victims")


def real_outcome(objects: list[Object], answer: Object) -> Outcome:
    """Summarise an answer of `run_kueue`."""
    before = {each["metadata"]["name"] for each in objects if "admission" in each.get("status", {})}
    victims = before & set(map(_short, answer["evicted"]))
    outcome: Outcome = {"gangs": [], "flavors": [], "nodes": [], "victims": list(victims)}
    # A run that does not settle is cut off anywhere in its loop, so Workloads of the loop do not count as admitted.
    recent = [] if answer["settled"] else answer["history"][len(answer["history"]) // 2 :]
    skipped = (before - victims) | {line.split()[0] for line in recent if " evicted" in line}
    for each in answer["workloads"]:
        name = each["metadata"]["name"]
        if (admission := each.get("status", {}).get("admission")) and name not in skipped:
            outcome["gangs"].append(name)
            for own in admission["podSetAssignments"]:
                outcome["flavors"] += [
                    f"{name}/{own['name']} {r}={f} x{own['count']}" for r, f in own["flavors"].items()
                ]
                outcome["nodes"] += [f"{name}@{host}" for host in _hosts(own) if name not in victims]
    return {aspect: sorted(values) for aspect, values in outcome.items()} | ({} if answer["settled"] else {"loop": []})


def _hosts(assignment: Object) -> Iterator[str]:
    for each in assignment.get("topologyAssignment", {}).get("slices", ()):
        level, counts = each["valuesPerLevel"][-1], each["podCounts"]
        names = level.get("individual") or {"roots": [level["universal"]]}
        for i, root in enumerate(names["roots"]):
            host = names.get("prefix", "") + root + names.get("suffix", "")
            yield from [host] * (counts.get("universal") or counts["individual"][i])


def predict(objects: list[Object]) -> PolicyRun:
    """Schedule the objects from a file, as a user would."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "cluster.json")
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return get_policy("kueue").run(load([str(path)]).cluster)


def predicted_outcome(run: PolicyRun) -> Outcome:
    """Summarise and validate a run of the policy."""
    placement = run.placement
    gangs = {each.application for each in placement.flavors}
    cells = (*placement.assignments, *placement.partial) if run.cluster.topologies else ()
    outcome = {
        "gangs": list(gangs),
        "flavors": [
            f"{each.application}/{each.pod_set} {each.resource.replace(VCORE, 'cpu')}={each.flavor} x{each.count}"
            for each in placement.flavors
        ],
        "nodes": [f"{a.application}@{a.node}" for a in cells if a.application in gangs for _ in range(a.count)],
        "victims": list(placement.released),
    }
    outcome = {aspect: sorted(map(_short, values)) for aspect, values in outcome.items()}
    if any(each.code is CaveatCode.PREEMPTION_LOOP for each in run.caveats):
        outcome["loop"] = []
    if violations := validate(run.cluster, placement):
        outcome["violations"] = list(map(str, violations))
    return outcome


def _short(name: str) -> str:
    return name.partition("/")[2]


def _digest(objects: list[Object]) -> str:
    return hashlib.sha256(json.dumps(objects, sort_keys=True).encode()).hexdigest()[:8]


def recordings(path: Path) -> Iterator[tuple[int, list[Object], list[Outcome]]]:
    """Yield the seed, the objects and the real outcomes of each line."""
    for line in map(json.loads, path.read_text().splitlines()):
        objects = random_cluster(Random(line["seed"]))
        if _digest(objects) != line["digest"]:
            raise ValueError(f"{path}: the generator has changed since seed {line['seed']} was recorded")
        yield line["seed"], objects, line["outcomes"]


def record(path: Path, seeds: range, runs: int, free_running: bool) -> None:
    """Run each cluster until Kueue gives the predicted outcome, at most `runs` times."""
    with api_server() as plane, path.open("w") as file:
        for seed in seeds:
            objects, outcomes = random_cluster(Random(seed)), list[Outcome]()
            for _ in range(runs):
                try:
                    outcomes.append(real_outcome(objects, run_kueue(plane, objects, free_running=free_running)))
                except subprocess.SubprocessError as error:  # without any outcome, it is scored as a difference
                    print(f"seed {seed}: {error}", flush=True)
                if runs > 1 and predicted_outcome(predict(objects)) in outcomes:
                    break
            line = {"seed": seed, "digest": _digest(objects), "outcomes": outcomes}
            print(json.dumps(line, separators=(",", ":")), file=file, flush=True)


def score(path: Path) -> None:
    """Print each difference, then the agreement. Nodes and victims count only where either side has any."""
    compared, first, ever = Counter[str](), Counter[str](), Counter[str]()
    for seed, objects, outcomes in recordings(path):
        predicted = predicted_outcome(predict(objects))
        for aspect in ASPECTS:
            if aspect in ASPECTS[:2] or any(each[aspect] for each in (predicted, *outcomes)):
                same = [each[aspect] == predicted[aspect] for each in outcomes]
                compared[aspect] += 1
                first[aspect] += any(same[:1])
                ever[aspect] += any(same)
        if predicted not in outcomes:
            print(f"seed {seed}: predicted {predicted}", *outcomes, sep="\n  real ")
    for aspect in ASPECTS:
        print(f"{aspect}: {ever[aspect]} of {compared[aspect]} ({first[aspect]} in the first run)")


def main() -> None:
    """Run the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["record", "score"])
    parser.add_argument("file", type=Path)
    parser.add_argument("--first", type=int, default=0, help="first seed")
    parser.add_argument("--count", type=int, default=300, help="number of clusters")
    parser.add_argument("--runs", type=int, default=3, help="maximum number of real runs per cluster")
    parser.add_argument("--free-running", action="store_true", help="use the scheduler's own loop and timers")
    given = parser.parse_args()
    if given.command == "score":
        score(given.file)
    else:
        record(given.file, range(given.first, given.first + given.count), given.runs, given.free_running)


if __name__ == "__main__":
    main()
