"""Measures how many planted bugs ``gangproof fuzz`` finds with its default settings, and that it accepts the rest.

python bench/fuzz.py [--seeds 10] [--first-seed 0] [--set NAME] [--only TEXT] [--accept [--clusters 3000]]
"""

import argparse
import statistics
import sys
import time

import planted_bugs
import planted_history

import gangproof
from gangproof.placements.fuzz.api import DEFAULT_CLUSTERS
from reference.framework import get_policy, policy_names
from solver_placement.fuzzing.search import Search
from solver_placement.fuzzing.trial import CRASH, Subject

_STATEFUL = (*planted_history.HISTORY, *planted_history.PREEMPTION, *planted_history.ONE_DECISION)
SETS = {"boundary": planted_bugs.BUGS, "history": {each.__name__: each for each in _STATEFUL}}
CORRECT = {
    **planted_bugs.CORRECT,
    **{each.__name__: each for each in (*planted_history.CORRECT, *planted_history.NO_VIOLATION)},
}


def detect(seeds: range, pattern: str, sets: list[str]) -> bool:
    """Print the number of clusters until each bug is found. Only the first seed's failure is also minimised."""
    found = runs = 0
    print(f"{'bug':40}{'found':>7}{'median':>8}{'worst':>7}{'CPU s':>7}{'pods':>6}  rule")
    for name, policy in (bug for each in sets for bug in SETS[each].items()):
        if pattern not in name:
            continue
        started = time.process_time()
        first = gangproof.fuzz(policy, seed=seeds[0])
        seconds, counts = time.process_time() - started, [first.clusters] * bool(first.failure)
        kinds = {first.failure.kind} if first.failure else set()
        for seed in seeds[1:]:
            search = Search(subject := Subject(get_policy(policy), None), seed, lambda: False)
            search.random_clusters(DEFAULT_CLUSTERS, subject.features)
            if search.failure:
                counts.append(search.tried)
                kinds.add(search.failure.kind)
        assert CRASH not in kinds or name.startswith("divides"), f"{name} crashes: {first.failure}"
        found, runs = found + len(counts), runs + len(seeds)
        gangs = [job.application for job in first.trace.jobs] if first.trace else first.cluster.applications
        pods = sum(app.members for app in gangs) if first.failure else 0
        median, worst = statistics.median(counts or [0]), max(counts, default=0)
        print(
            f"{name:40}{len(counts):7}{median:8.0f}{worst:7}{seconds:7.1f}{pods:6}  {', '.join(sorted(kinds))}",
            flush=True,
        )
    print(f"found in {found} of {runs} runs")
    return found * 100 >= runs * 95


def accept(seed: int, pattern: str, clusters: int) -> bool:
    """Print the outcome, the gaps and the time for each correct policy."""
    passed = True
    for name, policy in {**CORRECT, **{name: name for name in policy_names()}}.items():
        if pattern in name:
            started = time.process_time()
            result = gangproof.fuzz(policy, seed=seed, clusters=clusters)
            gap, passed = result.gap, passed and result.outcome == "passed"
            detail = (
                f"mean gap {float(gap.mean):.1%}" if gap else f"{result.failure.messages[0]}\n{result.cluster_json()}"
            )
            print(f"{name:26}{result.outcome:9}{time.process_time() - started:6.1f} CPU s  {detail}", flush=True)
    return passed


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=10)
    parser.add_argument("--first-seed", type=int, default=0)
    parser.add_argument("--only", default="", help="a part of the name of a bug or policy")
    parser.add_argument("--set", choices=SETS, action="append", help="only this set of bugs")
    parser.add_argument("--accept", action="store_true", help="run the correct policies instead")
    parser.add_argument("--clusters", type=int, default=DEFAULT_CLUSTERS, help="for each policy, with --accept")
    chosen = parser.parse_args()
    seeds = range(chosen.first_seed, chosen.first_seed + chosen.seeds)
    if chosen.accept:
        sys.exit(not accept(seeds[0], chosen.only, chosen.clusters))
    sys.exit(not detect(seeds, chosen.only, chosen.set or list(SETS)))
