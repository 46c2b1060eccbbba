"""Searches for each policy's largest loss, and writes the input that has it."""

import json
import random
import re
import shlex
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from gangproof.placements.compare.contenders import Row
from gangproof.placements.rankings.record import WorstInput
from gangproof.placements.rankings.sampling import NO_TIME_LIMIT, DrawnInput, numbered
from gangproof.placements.rankings.scoring import Scorer
from gangproof.runtime.arguments import value_text
from gangproof.runtime.files import OutputKind, write_text
from reference.cluster import Cluster
from reference.framework.ties import TIE_SEED
from reference.manifests import to_native
from solver_placement.comparison.worst_case import CannotSearch, find_worst_workload

_REORDERING_SHARE: Final = 5
"""One in this many steps tries another order of the worst workload."""
_LONGEST_NAME: Final = 80


def search_worst(scorer: Scorer, steps: int, seed: int) -> None:
    """Try up to about ``steps`` more workloads, so that ``scorer.worst`` gets worse. Raises as `Scorer.score` does."""
    reorderings = steps // _REORDERING_SHARE
    tie_seed = scorer.worst_tie_seed
    try:
        if steps:
            _search_counts(scorer, steps - reorderings, seed, tie_seed)
    except CannotSearch:
        reorderings = steps  # a workload fits in any order, whatever its rules
    chance = random.Random(seed)
    for _ in range(reorderings):
        assert scorer.worst
        shapes = list(scorer.worst.shape_of.values())
        moved = shapes.pop(chance.randrange(len(shapes)))
        shapes.insert(chance.randint(0, len(shapes)), moved)
        scorer.score(replace(scorer.worst, shape_of=numbered(shapes)), tie_seed=tie_seed)
    if scorer.worst and tie_seed:
        scorer.score(scorer.worst)  # if ties by name lose as much, the command needs no seed


def _search_counts(scorer: Scorer, steps: int, seed: int, tie_seed: str) -> None:
    """Anneal the counts of the shapes and their order, on the nodes under their own names."""
    sampler = scorer.sampler
    node_names = {node.name: node.name for node in scorer.row.cluster.nodes}
    # The search puts a number before the name of each shape. These names have no dash, and so survive that.
    shape_of = {f"shape{number}": shape for number, shape in enumerate(sampler.sizes)}

    def sample_of(cluster: Cluster) -> DrawnInput:
        return DrawnInput(
            {gang.name: shape_of[gang.name.rpartition("-")[2]] for gang in cluster.applications}, node_names
        )

    found = find_worst_workload(
        sampler.workload(DrawnInput(shape_of, node_names), scorer.row),
        lambda cluster: scorer.placement(sample_of(cluster), tie_seed),
        seed=seed,
        steps=steps,
        time_limit=NO_TIME_LIMIT,
        progress=lambda tried, loss: sampler.check_time(),
    )
    if shapes := list(sampler.fitting(sample_of(found.cluster), found.planted).shape_of.values()):
        scorer.score(DrawnInput(numbered(shapes), node_names), tie_seed=tie_seed)


def worst_files(folder: Path, rows: Sequence[Row]) -> dict[str, Path]:
    """Return a file of its own for each row."""
    files: dict[str, Path] = {}
    for number, row in enumerate(rows, 1):
        name = "-".join(re.findall("[a-z0-9]+", row.label.lower()[-_LONGEST_NAME:])) or "policy"
        file = folder / f"{name}.json"
        files[row.label] = folder / f"{name}.{number}.json" if file in files.values() else file
    return files


def write_worst(scorer: Scorer, file: Path, resource: str) -> WorstInput | None:
    """The file has the row's configuration, so the command needs no ``config``."""
    if scorer.worst is None:
        return None
    row = scorer.row
    workload = scorer.sampler.workload(scorer.worst, row)
    write_text(file, json.dumps(to_native(workload, omit_defaults=True), indent=1) + "\n", OutputKind.FOUND_INPUT)
    command = ["gangproof", "compare", str(file), "--policy", row.policy, "--resource", resource]
    for name, value in (row.options or {}).items():
        command += ["--option", f"{name}={value_text(value)}"]
    if scorer.worst_tie_seed:
        command += ["--option", f"{TIE_SEED}={scorer.worst_tie_seed}"]
    return WorstInput(str(file), shlex.join(command), None if scorer.failure else scorer.worst_loss)
