"""The command of each row. The files that they name come from inputs.py, and most outputs go to the folder out."""

import re
import shlex
from dataclasses import dataclass

USUAL, LARGE = 1, 10
"""The amounts of work."""
OUTPUTS = {"json": "--json", "html": "--html out/page.html", "markdown": "--trace-format markdown"}
CALL = """import gangproof as g
from IPython.core.formatters import DisplayFormatter
DisplayFormatter().format({})"""


@dataclass(frozen=True)
class Feature:
    """A command, the same question in Python, and the further outputs to measure."""

    command: str
    call: str = ""
    outputs: tuple[str, ...] = ()


def keywords(sizes: str) -> str:
    """Return the sizes of a command line as the arguments of a call."""
    return sizes.replace(" ", ", ")


def long_run(work: int) -> str:
    """Return sizes at which the counterexample of overfull.py has about 30 steps for each unit of work."""
    return f"apps=1 instances=1 size={30 * work} capacity={30 * work} quota={30 * work - 1}"


def flawed_gang(work: int) -> str:
    """Return a spec and sizes whose counterexample has about five steps for each unit of work."""
    return f"without_quota.py size={2 * work} capacity={2 * work} quota={4 * work - 1}"


def _of_one_size() -> dict[str, Feature]:
    return {
        "help": Feature("--help"),
        "list": Feature("list"),
        "example": Feature("example"),
        "prove-any": Feature("prove design.py --any", "g.prove('design.py', any_size=True, any_values=True)"),
        "certificate": Feature("verify-certificate proof.smt2"),
    }


def _of_designs(work: int) -> dict[str, Feature]:
    def sized(usual: str, large: str) -> str:
        return usual if work == USUAL else large

    gang = sized("apps=4 size=3 capacity=4 quota=7", "apps=5 size=3 capacity=4 quota=8")  # 90,428 and 939,194 states
    live = sized("apps=4 instances=4 quota=7", "apps=7 instances=3 quota=7")  # 250,811 and 2,056,957 states
    small = sized("apps=2 instances=3 quota=4", "apps=2 instances=4 quota=6")  # 1,254 and 8,643 states
    wide = sized("apps=2 instances=3", "apps=6 instances=10")  # 17 and 136 cells
    box = sized("size=1..3 capacity=1..3 quota=1..6", "size=1..4 capacity=1..5 quota=1..7")  # 1,458 and 14,000 sets
    between = re.sub(r"(\d+)\.\.(\d+)", r"g.Between(\1, \2)", keywords(box))
    deep, every_output, driver = long_run(work), tuple(OUTPUTS), "own-driver/driver.py"
    return {
        "show": Feature(f"show design.py {wide}", f"g.show('design.py', {keywords(wide)})"),
        "check": Feature(f"check gang {gang}", f"g.check('gang', {keywords(gang)})", ("json",)),
        "check-liveness": Feature(f"check design.py {live}", f"g.check('design.py', {keywords(live)})"),
        "check-trace": Feature(f"check overfull.py {deep}", f"g.check('overfull.py', {keywords(deep)})", every_output),
        "check-ranges": Feature(f"check design.py {box}", f"g.check('design.py', {between})", ("json",)),
        "check-draws": Feature(f"check design.py --draws {100 * work}"),
        "explain": Feature(f"explain gang {gang} --state 'all(state[a] == FINISHED for a in App)'"),
        "prove": Feature(f"prove design.py {sized('apps=2 instances=3', 'apps=3 instances=4')}"),
        "slice": Feature(f"slice yunikorn {sized('apps=1', 'apps=2')}"),
        "diff": Feature(f"diff stuck.py design.py {live}"),  # equal graphs
        "diff-change": Feature(f"diff design.py patient.py {live}"),
        "diff-trace": Feature(
            f"diff design.py overfull.py {deep}", f"g.diff('design.py', 'overfull.py', {keywords(deep)})", every_output
        ),
        "diff-ranges": Feature(f"diff stuck.py design.py {box}", f"g.diff('stuck.py', 'design.py', {between})"),
        "diff-draws": Feature(f"diff design.py patient.py --draws {20 * work}"),
        "mutants": Feature(f"mutants design.py --generated {small}"),
        "sweep": Feature(
            f"sweep design.py size=1..3 quota=1..{4 * work}",
            f"g.sweep('design.py', dict(size=[1, 2, 3], quota=range(1, {4 * work + 1})))",
        ),
        "walks": Feature(f"simulate design.py apps=6 instances=4 quota=7 --walks {1000 * work}"),
        "replay": Feature(
            f"replay overfull.py {deep} --trace run.itf.json",
            f"g.replay('overfull.py', 'run.itf.json', {keywords(deep)})",
            ("json",),
        ),
        "export-diagram": Feature(f"export gang {gang} --to markdown", f"g.export('gang', 'dot', {keywords(gang)})"),
        "export-tla": Feature(f"export design.py {wide} --to tla"),
        "export-promela": Feature(f"export design.py {wide} --to promela"),
        "conform": Feature(f"conform gang apps={4 * work} size=10 capacity=10 quota=20 log.jsonl", outputs=("json",)),
        "driver": Feature(f"fuzz --spec gang apps=3 --driver {driver}:Driver --inputs {3000 * work}"),
        "driver-draws": Feature(f"fuzz --spec gang --driver {driver}:Driver --draws {20 * work}"),
        "driver-replay": Feature(f"fuzz --spec {flawed_gang(work)} --driver {driver}:OverQuota --replay flaw.json"),
    }


def _of_placements(work: int) -> dict[str, Feature]:
    table, table_arguments = "table.csv --nodes nodes.csv", "'table.csv', nodes='nodes.csv'"
    trace = "trace/jobs.csv --nodes 16:gpu=8,cpu=96"
    trace_arguments = "trace='trace/jobs.csv', nodes='16:gpu=8,cpu=96'"
    return {
        "scenario": Feature("scenario scenarios.json"),
        "fuzz": Feature(f"fuzz --policy first-fit --clusters {300 * work}"),
        "place": Feature(f"place {table}", f"g.place({table_arguments})", ("json",)),
        "schedule": Feature(
            f"schedule {table} --policy kubernetes", f"g.schedule({table_arguments}, policy='kubernetes')"
        ),
        "compare-table": Feature(
            f"compare {table} --policy kubernetes",
            f"g.compare({table_arguments}, policies=['kubernetes'])",
            ("json", "html"),
        ),
        "compare-samples": Feature(f"compare {table} --samples 20"),
        "compare-manifests": Feature("compare backlog.json"),
        "simulate": Feature(
            f"simulate {trace} --policy easy", f"g.simulate_cluster({trace_arguments}, policy='easy')", ("json",)
        ),
        "simulate-kubernetes": Feature(f"simulate {trace} --policy kubernetes"),
        "simulate-volcano": Feature(f"simulate {trace} --policy volcano"),
        "simulate-yunikorn": Feature(f"simulate {trace} --policy yunikorn"),
    }


def _of_reviews() -> dict[str, Feature]:
    return {
        "snapshot": Feature("snapshot -o out/snapshot.json --anonymize"),
        "lint": Feature("lint dump.yaml"),
        "explain-pending": Feature("explain-pending cluster.json", "g.explain_pending('cluster.json')"),
        "what-if": Feature("what-if cluster.json --drain node-000"),
        "review": Feature("review cluster.json -o out/report.html", "g.review_cluster('cluster.json')"),
        "review-fixes": Feature("review cluster.json -o out/report.html --fixes out/fixes"),
        "review-preempting": Feature("review preempting.json -o out/report.html"),
    }


def commands(work: int) -> dict[str, list[str]]:
    """Return the program and the arguments of each row that has this size."""
    features = _of_one_size() if work == USUAL else {}
    features |= _of_designs(work) | _of_placements(work) | _of_reviews()
    found = {}
    for name, feature in features.items():
        found[name] = ["gangproof", *shlex.split(feature.command)]
        for output in feature.outputs:
            found[f"{name}/{output}"] = found[name] + OUTPUTS[output].split()
        if feature.call:
            found[f"{name}/python"] = ["python", "-c", CALL.format(feature.call)]
    return found
