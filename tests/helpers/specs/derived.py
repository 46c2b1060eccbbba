"""The tables and diagrams in a spec's folder that follow from its machine. Each ``with_`` function renews a text."""

import csv
import importlib
import io
import itertools
import json
import re

from gangproof.runtime.owners import CHECKSUMS, checksum
from model.explain.query import read_query
from model.explore import explore
from model.export.graph import merged_graphs
from specs._support.slices.check import compare
from tests.helpers.paths import ROOT
from tests.helpers.specs.loading import load_sliced
from tests.helpers.specs.tables import answer, load

DIAGRAMS = {
    "gang": ("gang", "", "state[app1]"),
    "yunikorn": ("yunikorn", "", "state[app1]"),
    "yunikorn/current": ("yunikorn", "edition=current", "core[app1]"),
    "autoscaled_gang": ("autoscaled_gang", "vanish=true spare_rows=0", "app[app1]"),
    "reservation": ("reservation", "", "phase[app1]"),
    "kubernetes": ("kubernetes", "pods=2 nodes=2", "queue[podgroup1]"),
    "composite": ("composite", "", "outcome[block2]"),
    "coscheduling": ("coscheduling", "", "state[gang1]"),
    "kueue": ("kueue", "", "stage"),
    "volcano": ("volcano", "", "phase[queue1, namespace1, job1]"),
    "volcano/reclaim": ("volcano_reclaim", "preempt=true queues=1 jobs=2", "stage"),
    "predicate_cache": ("predicate_cache", "", "phase[job1]"),
    "ray": ("ray", "jobs=1", "loop"),
    "yunikorn/slice": ("yunikorn:slice", "", "life[app1]"),
    "kubernetes/slice": ("kubernetes:slice", "", "scheduled[podgroup1]"),
    "volcano/slice": ("volcano:slice", "", "bound[queue1, job1]"),
}
"""For each folder, the spec, the parameters and the cell that its README draws."""

RULE_TESTS = {
    "yunikorn": "yunikorn.test_rules",
    "yunikorn/current": "yunikorn.current.test_rules",
    "kubernetes": "kubernetes.test_rules",
    "volcano": "volcano.test_rules",
    "predicate_cache": "predicate_cache.test_results",
    "ray": "ray.test_rules",
}
"""For each folder with a table of rules, the test module that has its ``RULES``."""

REFINEMENT = re.compile(
    r"^\| (\(default\)|[a-z_]+=[^|]+) \| ([\d,]+) \| ([\d,]+) \| ([\d,]+) \| ([\d,]+) \|$", re.MULTILINE
)


def transitions(folder):
    spec, parameters, cell = DIAGRAMS[folder]
    machine = load(spec, parameters)
    (graph,) = merged_graphs(machine, [[read_query(machine, cell)]])
    names = [str(node.values[0]) for node in graph.nodes]
    return {(names[edge.source], names[edge.target]) for edge in graph.edges if edge.source != edge.target}


def drawn(text):
    return {edge for line in text.splitlines() for edge in itertools.pairwise(line.strip().split("-->"))}


def with_diagram(folder, page):
    """Lines that are still right stay, because their order decides the layout."""
    wanted = transitions(folder)
    diagram = re.search(r"^```mermaid\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
    kept = "".join(line for line in diagram[1].splitlines(keepends=True) if drawn(line) <= wanted)
    added = "".join(f"  {source}-->{target}\n" for source, target in sorted(wanted - drawn(kept)))
    return page[: diagram.start(1)] + kept + added + page[diagram.end(1) :]


def with_rules(folder, page):
    """The last column lists what cites the rule, and may go on with a remark."""
    rules = importlib.import_module(f"tests.specs.{RULE_TESTS[folder]}").RULES

    def renewed(row):
        if row["rule"] not in rules.rows:
            return row[0]
        cited = rules.cited.get(row["rule"], set())
        listed = re.findall(r"`(\w+)`", row["names"])
        elsewhere = set(re.findall(r"`(\w+)`", row["remark"]))
        names = [name for name in listed if name in cited] + sorted(cited - elsewhere - set(listed))
        if names == listed:
            return row[0]
        if not names or not listed:
            raise ValueError(f"{row['rule']} is now cited by {', '.join(names) or 'nothing'}; rewrite its row")
        return row["start"] + " ".join(f"`{name}`" for name in names) + row["remark"]

    pattern = r"^(?P<start>\| (?P<rule>[A-Z]\d+) \| (?:.+ \| )?)(?P<names>(?: ?`\w+`)*)(?P<remark>.* \|)$"
    return re.sub(pattern, renewed, page, flags=re.MULTILINE)


def documented_refinement(spec, parameters):
    """The states, abstract states, steps and stuttering steps, as the slice's README has them."""
    page = (ROOT / "specs" / spec / "slice" / "README.md").read_text(encoding="utf-8")
    return next(row[1:] for row in REFINEMENT.findall(page) if row[0] == parameters)


def with_refinements(spec, page):
    def renewed(row):
        report = compare(*load_sliced(spec, row[1].replace("(default)", "").split()))
        if report.first_bad is not None:
            raise ValueError(f"{report.first_bad.text}; edit specs/{spec}/slice/view.py")
        counts = (report.states, report.slice_states, report.steps, report.stutters)
        return f"| {row[1]} | {' | '.join(f'{count:,}' for count in counts)} |"

    return REFINEMENT.sub(renewed, page)


def with_sizes(folder, max_states, table):
    """A new row needs only its parameters."""
    spec = DIAGRAMS[folder][0]
    edition = ["edition=current"] if folder == "yunikorn/current" else []
    reader = csv.DictReader(table.splitlines())
    renewed = io.StringIO()
    writer = csv.DictWriter(renewed, reader.fieldnames, lineterminator="\n")
    writer.writeheader()
    for row in reader:
        if int(row["states"] or 0) > max_states:
            print(f"not checked, as it exceeds MAX_STATES={max_states}: {spec} {row['parameters']}")
            writer.writerow(row)
            continue
        verdict = explore(load(spec, row["parameters"], *edition))
        covered = verdict.coverage
        if not covered.complete:
            raise ValueError(f"{row['parameters']}: {covered.budget}")
        if answer(verdict) != row["answer"]:
            print(f"ANOTHER ANSWER for {spec} {row['parameters']}: {row['answer']} -> {answer(verdict)}")
        counts = {"states": covered.distinct_states, "transitions": covered.transitions, "depth": covered.depth}
        writer.writerow(row | counts | {"answer": answer(verdict)})
    return renewed.getvalue()


def checksums() -> str:
    """The text of specs/checksums.json."""
    files = {file.relative_to(CHECKSUMS.parent).as_posix(): file for file in CHECKSUMS.parent.rglob("*.py")}
    sums = {name: checksum(file) for name, file in sorted(files.items()) if not name.startswith("_")}
    return json.dumps(sums, indent=0) + "\n"
