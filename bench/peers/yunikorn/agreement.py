"""Compare ``yunikorn-current`` with recorded runs of the real core: python -m bench.peers.yunikorn.agreement FILE

Each line of FILE has the core's commit, a seed of ``clusters.generate``, a checksum of that cluster, and the distinct
outcomes of several runs.
"""

import json
import sys
import tempfile
import zlib
from collections import Counter
from pathlib import Path

from bench.peers.yunikorn.clusters import Json, generate
from reference.cluster import Cluster, Placement
from reference.manifests import load
from reference.schedulers.yunikorn.current.batch import schedule

ASPECTS = ("admitted", "nodes", "victims")


def checksum(seed: int) -> int:
    """Identify a generated cluster, so that a change of the generator is noticed."""
    return zlib.crc32(json.dumps(generate(seed)).encode())


def load_objects(objects: Json) -> Cluster:
    """Read a List of objects through the same path as a user's file."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "cluster.json")
        path.write_text(json.dumps(objects))
        return load(path).cluster


def outcome(cluster: Cluster, placement: Placement) -> dict[str, list[str]]:
    """Return the admitted gangs, the nodes of all their pods, and the snapshot's real pods that are preempted."""
    evicted = {each.victim for each in placement.evictions}
    kept = [pod for pod in cluster.running if pod.name not in evicted and pod.application in placement.admitted]
    nodes = [f"{each.application}@{each.node}" for each in placement.assignments for _ in range(each.count)]
    return {
        "admitted": sorted(placement.admitted),
        "nodes": sorted(nodes + [f"{pod.application}@{pod.node}" for pod in kept]),
        "victims": sorted(pod.name for pod in cluster.running if pod.name in evicted and not pod.is_placeholder),
    }


def differences(ours: Json, real: list[Json]) -> list[str]:
    """Return the aspects in which ``ours`` matches no real outcome."""
    return [aspect for aspect in ASPECTS if all(ours[aspect] != each[aspect] for each in real)]


def main(path: Path) -> None:
    """Print each difference and the totals."""
    records = [json.loads(line) for line in path.read_text().splitlines()]
    wrong: Counter[str] = Counter()
    compared: Counter[str] = Counter()
    for record in records:
        cluster = load_objects(generate(record["seed"]))
        ours = outcome(cluster, schedule(cluster).placement)
        evicts = any(each["victims"] for each in (ours, *record["outcomes"]))
        compared.update(aspect for aspect in ASPECTS if evicts or aspect != "victims")
        if found := differences(ours, record["outcomes"]):
            print(f"seed {record['seed']}: {', '.join(found)}")
        wrong.update(found)
    for aspect in ASPECTS:
        print(f"{aspect}: {compared[aspect] - wrong[aspect]} of {compared[aspect]} agree")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
