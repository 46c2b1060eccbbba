"""The command, `print`, Markdown and the view of each type of result have the same headline and warnings."""

import html
import re
from pathlib import Path

import pytest
from markdown_it import MarkdownIt

import gangproof
from gangproof.cli import run
from gangproof.commands.schemas import answer_types
from gangproof.designs.prove import rechecking
from gangproof.review.snapshots.result import Missing, Snapshot
from tests.helpers.gangproof.command_line import TOY
from tests.helpers.paths import ROOT

POLICIES = """
def overfull(cluster):
    return {(gang.name, "worker", cluster.nodes[0].name): gang.members for gang in cluster.applications}

def idle(cluster):
    return {}

def starts_a_gang(cluster, placement):
    assert placement.admitted, "nothing starts"
"""
CLUSTER = "examples/greedy-loses unrelated.json"
"""Its second file gives a warning."""
FAILING = "--policy mine.py:idle --option properties=mine.py:starts_a_gang"
COMMANDS = [
    # The type of the result, the function that returns it, and the command.
    ("Scheduled", "schedule", f"schedule {CLUSTER} --policy mine.py:overfull"),
    ("Scheduled", "schedule", f"schedule {CLUSTER} {FAILING}"),
    ("Scheduled", "schedule", "schedule examples/stuck-gangs"),
    ("Autoscaled", "schedule", "schedule examples/raycluster --policy ray"),
    ("Placed", "place", f"place {CLUSTER}"),
    ("ComparisonReport", "compare", f"compare {CLUSTER} --policy mine.py:overfull"),
    ("LaunchComparison", "compare", "compare examples/raycluster --policy ray"),
    ("WorstCase", "worst_case", f"compare {CLUSTER} --policy kubernetes --worst-case worst.json --time-limit 0.1"),
    ("Ranking", "rank", f"compare {CLUSTER} --samples 2 --policy kubernetes --policy mine.py:overfull"),
    ("PendingReport", "explain_pending", f"explain-pending {CLUSTER}"),
    ("PendingReport", "explain_pending", f"explain-pending {CLUSTER} train"),
    ("Linted", "lint", f"lint {CLUSTER}"),
    ("WhatIf", "what_if", f"what-if {CLUSTER} --drain gpu-1"),
    ("Reviewed", "review_cluster", "review examples/raycluster"),
    ("Simulated", "simulate_cluster", f"simulate {CLUSTER} {FAILING}"),
    ("ComparedOverTime", "compare_over_time", f"simulate {CLUSTER} {FAILING} --seeds 2 --workers 1"),
    ("ScenarioReport", "scenario", "scenario examples/scenarios"),
    ("Fuzzed", "fuzz", "fuzz --policy mine.py:idle --clusters 2"),
    ("FuzzedDriver", "fuzz_driver", "fuzz --spec predicate_cache --driver reference --inputs 5"),
    ("Checked", "check", "check slip.py"),
    ("Proved", "prove", "prove slip.py"),
    ("Verified", "verify_certificate", "prove toy.py --certificate toy.smt2; verify-certificate toy.smt2 toy.py"),
    ("Walked", "simulate", "simulate slip.py --walks 1"),
    ("Conformed", "conform", "conform slip.py log.jsonl"),
    ("Explained", "explain", "explain toy.py --action stop(job1)"),
    ("Replay", "replay", "check toy.py leak=true --trace-format itf --trace run.json; replay toy.py --trace run.json"),
    ("Sweep", "sweep", "sweep slip.py jobs=1,2 --workers 1"),
    ("Diffed", "diff", "diff toy.py slip.py"),
    ("Diffed", "diff", "diff gang gang"),
    ("DiffedInRanges", "diff", "diff gang --new quota=3..4"),
    ("Shown", "show", "show slip.py"),
    ("Refinement", "check_slice", "slice yunikorn apps=1"),
    ("MutantReport", "mutants", "mutants gang --workers 1"),
    ("MutationReport", "mutants", "mutants toy.py --generated --workers 1"),
]
WITHOUT_HEADLINE = {
    "Cluster": lambda: gangproof.load(*CLUSTER.split()).cluster,
    "Catalogue": lambda: gangproof.list_specs("gang"),
    "LoadResult": lambda: gangproof.load(*CLUSTER.split()),
    "AllocationCurves": lambda: gangproof.allocation_curves(CLUSTER.split(), []),
    "Snapshot": lambda: Snapshot({}, (Missing("services", "Forbidden", ""),)),
    "Exported": lambda: gangproof.export("slip.py", "tla"),
}


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("examples").symlink_to(ROOT / "examples")
    Path("unrelated.json").write_text('{"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"}}')
    Path("mine.py").write_text(POLICIES)
    Path("toy.py").write_text(TOY)
    Path("slip.py").write_text(TOY.replace("    @m.always\n", ""))
    Path("log.jsonl").write_text('{"action": "start", "args": {"j": "job1"}}')


def without_times(text: str) -> str:
    return re.sub(r"\([^()]*\d\.\d+\ss\b[^()]*\)", "", text)


def words(text: str) -> str:
    return " ".join(re.findall(r"\w+", without_times(text).lower()))


def without_tags(fragment: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", " ", fragment))


def view_of(result: object) -> str:
    return without_tags(result._repr_html_())


def comment_of(result: object) -> str:
    rendered = MarkdownIt("commonmark").enable("table").render(result.markdown())
    return without_tags(re.sub("</?code>", "", rendered))


def test_every_type_of_result_is_tried() -> None:
    types = {kind.__name__ for kind in answer_types() if "document" in vars(kind)}
    types = types - {"ClusterView"} | {"Cluster", "LoadResult"}  # both show that view
    assert types == {name for name, _, _ in COMMANDS} | WITHOUT_HEADLINE.keys()


@pytest.mark.extended(cases=12)
@pytest.mark.parametrize(("name", "function", "commands"), COMMANDS, ids=[name for name, _, _ in COMMANDS])
def test_print_and_the_view_say_what_the_command_says(name, function, commands, monkeypatch, capsys) -> None:
    results = []
    module = rechecking if function == "verify_certificate" else gangproof
    original = getattr(module, function)

    def recording(*arguments, **keywords):
        results.append(original(*arguments, **keywords))
        return results[-1]

    monkeypatch.setattr(module, function, recording)
    for command in commands.split(";"):
        status = run(command.split())
        out, err = capsys.readouterr()
        assert status not in (2, 70), err
    (result,) = results
    assert type(result).__name__ == name
    assert bool(result) == (status == 0)
    paragraphs = without_times(out).split("\n\n")
    headline = next(paragraph for paragraph in paragraphs if "\n--" not in paragraph)
    headline = re.sub(r"(?m)^(Details|old|new): .*|\d+ distinct states.*", "", headline)  # a command, and sizes
    headline = re.sub(r"; --\w.*|To\s[^.]*\s--\w[^.]*\.", "", headline)  # advice on an option is only for the terminal
    clauses = re.split(r"\n|(?<=[A-Z]): ", headline)  # a view may name the spec after the verdict
    warnings = [line.partition(": ")[2] for line in err.splitlines()]
    warnings += re.findall(r"^warning: (.*)", out, re.MULTILINE)
    assert warnings or not ("unrelated" in commands or "slip" in commands)
    for shown in map(words, (str(result), view_of(result), comment_of(result))):
        assert [line for line in (*clauses, *warnings) if words(line) not in shown] == []


@pytest.mark.parametrize("name", WITHOUT_HEADLINE)
def test_a_result_without_a_headline_shows_its_warnings(name: str) -> None:
    result = WITHOUT_HEADLINE[name]()
    warnings = [words(str(warning)) for warning in getattr(result, "warnings", ())]
    assert bool(warnings) == (name not in ("Cluster", "Catalogue"))
    assert all(warning in words(view_of(result)) for warning in warnings)
    # What an export prints is a file for another tool.
    assert all((warning in words(str(result))) == (name != "Exported") for warning in warnings)


def test_an_invalid_placement_is_marked_first_and_beside_its_gap() -> None:
    def overfull(cluster):
        return {(gang.name, "worker", "gpu-1"): gang.members for gang in cluster.applications}

    compared = gangproof.compare("examples/greedy-loses", ["best-fit", overfull])
    assert [policy["is_valid"] for policy in gangproof.to_json(compared)["policies"]] == [True, False]
    assert str(compared).startswith("INVALID")
    assert str(gangproof.schedule("examples/greedy-loses", overfull)).startswith("INVALID")
