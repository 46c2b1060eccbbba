"""The name, summary and examples of each command. They are here so that ``--help`` need import no command."""

from typing import NamedTuple


class Help(NamedTuple):
    """What ``--help`` says about one command."""

    summary: str
    examples: list[str]
    """The arguments of each example."""


SECTIONS = {
    "Verify invariants": {
        "list": Help("List the bundled specs, or explain one", ["yunikorn"]),
        "check": Help(
            "Check a spec in every reachable state",
            [
                "reservation quota=5",
                "reservation size=1..3 quota=1..6 --assume 'sum(size) > 3'",
                "yunikorn queues=two_leaves --trace-format itf --trace t.json",
            ],
        ),
        "show": Help("Print a spec as it is built for its parameters", ["volcano_reclaim minimum=2"]),
        "explain": Help("Explain a reachable state or a disabled action", ["gang --state 'state[app1] == RUNNING'"]),
        "sweep": Help("Check a spec over a grid of parameters", ["gang quota=2..4"]),
        "mutants": Help("Check that properties catch injected faults", ["gang", "gang quota=2 --generated"]),
        "prove": Help("Prove properties, also for every size", ["reservation --any", "gang --certificate gang.smt2"]),
        "verify-certificate": Help("Verify a proof certificate with a second solver", ["gang.smt2"]),
        "slice": Help("Check that a spec refines its abstraction", ["yunikorn apps=1"]),
        "export": Help("Export a spec as a diagram, or for TLC or Spin", ["gang --to mermaid"]),
    },
    "Compare greedy with optimal": {
        "compare": Help("Compare schedulers with the optimum", ["cluster.json --policy first-fit"]),
        "place": Help("Compute the optimal placement", ["cluster.json --objective priority,nodes"]),
        "schedule": Help("Predict which gangs start and which pods are evicted", ["cluster.json"]),
        "fuzz": Help("Test a scheduler on random clusters, or against a spec", ["--policy first-fit --clusters 200"]),
        "simulate": Help(
            "Simulate jobs on a cluster, or random runs of a spec",
            ["cluster.json --policy first-fit", "gang apps=4 --walks 100"],
        ),
        "scenario": Help("Run test scenarios against the reference schedulers", ["scenarios/"]),
    },
    "Review a design, also in a notebook": {
        "example": Help("Copy the notebooks or an example, or list them", ["reservation", "notebooks"]),
        "diff": Help("Compare a changed spec with the original", ["gang gang --new quota=2"]),
        "conform": Help("Validate a log; report the first divergence", ["gang gang-log/queue.jsonl"]),
        "replay": Help("Check that an ITF trace is a run of a spec", ["yunikorn queues=two_leaves --trace t.json"]),
        "migrate": Help("Rewrite a stored file of an early release", ["old.checkpoint yunikorn apps=3"]),
    },
    "Review a cluster": {
        "snapshot": Help("Collect a live cluster into one file with kubectl", ["-o cluster.json"]),
        "review": Help("Verify a cluster and write an HTML report", ["cluster.json -o report.html"]),
        "explain-pending": Help("Explain why gangs are pending", ["cluster.json"]),
        "what-if": Help(
            "Try a manifest, a patch or other nodes on a snapshot",
            [
                "cluster.json --submit job.yaml",
                "cluster.json --drain worker-1",
                "cluster.json --gang churn-features --moves",
            ],
        ),
        "lint": Help("Find gangs that cannot be admitted or can deadlock", ["cluster.json"]),
    },
}
COMMANDS = {name: entry for section in SECTIONS.values() for name, entry in section.items()}
MAIN_COMMANDS = ("example", "check", "prove", "diff", "compare", "review")
"""The commands that the README uses. ``--help`` lists them before the sections."""
