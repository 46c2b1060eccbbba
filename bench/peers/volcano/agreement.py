"""Compare the policy volcano with recorded runs. Usage: python -m bench.peers.volcano.agreement FILE.jsonl

A line has the seed and the digest of a cluster from clusters.py, and each distinct outcome of the real scheduler:
``admitted`` gangs (they got a pod and have their minimum), the ``nodes`` of each gang's new pods, and ``victims``.
"""

import json
import sys
import tempfile
import zlib
from collections import Counter
from pathlib import Path

from bench.peers.volcano.clusters import Json, cluster
from reference.framework import PolicyRun, get_policy
from reference.manifests import load


def digest(items: list[Json]) -> int:
    """Return a checksum that ties a recording to its input."""
    return zlib.crc32(json.dumps(items, sort_keys=True).encode())


def predict(items: list[Json]) -> PolicyRun:
    """Read the objects as a user's dump, and schedule them."""
    with tempfile.TemporaryDirectory() as folder:
        dump = Path(folder, "cluster.json")
        dump.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        return get_policy("volcano").run(load([dump]).cluster)


def outcome(run: PolicyRun) -> Json:
    """Return a prediction in the form of a recorded outcome."""
    placement = run.placement
    nodes: dict[str, list[str]] = {}
    for each in sorted((*placement.assignments, *placement.partial), key=lambda each: each.node):
        nodes.setdefault(each.application, []).extend([each.node] * each.count)
    return {"admitted": [*placement.admitted], "nodes": nodes, "victims": [e.victim for e in placement.evictions]}


def main(recording: Path) -> None:
    """Print each difference, and the totals. Victims are compared where either side evicts."""
    compared, agreed = Counter[str](), Counter[str]()
    for case in map(json.loads, recording.read_text().splitlines()):
        for key, ours in outcome(predict(cluster(case["seed"]))).items():
            real = [each[key] for each in case["outcomes"]]
            if key != "victims" or ours or any(real):
                compared[key] += 1
                agreed[key] += ours in real
                if ours not in real:
                    print(f"seed {case['seed']} {key}: {ours}, real {real[0]} ({len(real)} outcomes)")
    print(", ".join(f"{key} {agreed[key]} of {count}" for key, count in compared.items()))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
