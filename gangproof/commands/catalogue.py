"""The name, summary and examples of each command. They are here so that ``--help`` need import no command."""

from typing import NamedTuple


class Help(NamedTuple):
    """What ``--help`` says about one command."""

    summary: str
    examples: list[str]
    """The arguments of each example."""


# The first three sections are the three uses. Rare commands come last, so that they are not on the first screen.
SECTIONS = {
    "Verify the invariants of a design": {
        "check": Help(
            "Try every order of events in a spec",
            [
                "reservation quota=5",
                "reservation size=1..3 quota=1..6 --assume 'sum(size) > 3'",
                "yunikorn queues=two_leaves --trace-format itf --trace t.json",
            ],
        ),
        "prove": Help(
            "Prove a spec's properties, with --any for every size",
            ["reservation --any", "gang --certificate gang.smt2"],
        ),
        "list": Help("List the bundled specs, or describe one of them", ["yunikorn"]),
    },
    "Compare greedy placements with the optimum": {
        "compare": Help("Show what a scheduler loses against the best placement", ["cluster.json --policy first-fit"]),
        "place": Help("Find the best placement of the waiting gangs", ["cluster.json --objective priority,nodes"]),
    },
    "Review a change to a design": {
        "diff": Help("Show what a change to a spec fixes, breaks and costs", ["gang gang --new quota=2"]),
        "example": Help("Copy a design to edit, the notebooks, or another example", ["reservation", "notebooks"]),
    },
    "Review your own cluster": {
        "snapshot": Help("Save a live cluster to one file, with kubectl", ["-o cluster.json"]),
        "review": Help("Find gangs that can get stuck, and write a report", ["cluster.json -o report.html"]),
        "explain-pending": Help("Explain why gangs are pending", ["cluster.json"]),
        "what-if": Help(
            "Predict the effect of a new job, a patch or other nodes",
            [
                "cluster.json --submit job.yaml",
                "cluster.json --drain worker-1",
                "cluster.json --gang churn-features --moves",
            ],
        ),
        "schedule": Help("Predict which gangs start and which pods are evicted", ["cluster.json"]),
        "lint": Help("Check manifests quickly for common mistakes with gangs", ["cluster.json"]),
    },
    "Test a scheduler": {
        "fuzz": Help("Test a scheduler on random clusters, or against a spec", ["--policy first-fit --clusters 200"]),
        "simulate": Help(
            "Simulate jobs on a cluster, or random runs of a spec",
            ["cluster.json --policy first-fit", "gang apps=4 --walks 100"],
        ),
        "conform": Help("Check that a spec allows each step in a scheduler's log", ["gang gang-log/queue.jsonl"]),
        "scenario": Help("Run a scheduler's test cases from JSON files", ["scenarios/"]),
    },
    "Examine a spec": {
        "show": Help("Print a spec's variables, actions and properties", ["volcano_reclaim minimum=2"]),
        "explain": Help(
            "Show how a state is reached, or what blocks an action", ["gang --state 'state[app1] == RUNNING'"]
        ),
        "sweep": Help("Check a spec for each combination of parameter values", ["gang quota=2..4"]),
        "mutants": Help("Check that the properties notice deliberate faults", ["gang", "gang quota=2 --generated"]),
        "export": Help("Export a spec as a diagram, or for TLC or Spin", ["gang --to mermaid"]),
        "slice": Help("Check a bundled spec against its simplified version", ["yunikorn apps=1"]),
    },
    "Work with saved files": {
        "verify-certificate": Help("Check a saved proof again, with a second solver", ["gang.smt2"]),
        "replay": Help("Check that a spec allows a saved run", ["yunikorn queues=two_leaves --trace t.json"]),
        "migrate": Help("Convert a file that an early release saved", ["old.checkpoint yunikorn apps=3"]),
    },
}
COMMANDS = {name: entry for section in SECTIONS.values() for name, entry in section.items()}
