"""Every result has a notebook view that is short, deterministic and safe."""

import base64
import pickle
import re
import sys
from dataclasses import replace
from fractions import Fraction
from html import escape
from xml.etree import ElementTree

import pytest
from IPython.core.formatters import DisplayFormatter

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from gangproof.cli import run
from gangproof.placements.figures.timelines import history
from model.results.trace import Step, Trace
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"
MARKUP = "_<b>$\\x$</b>"
GANGS = tuple(
    Application(name, "root.q", (TaskGroup("w", pods, Resources(vcore=1000)),), number)
    for number, (name, pods) in enumerate(((MARKUP, 3), ("b", 2), ("c", 2)))
)
CLUSTER = Cluster((Node(MARKUP, Resources(vcore=4000)),), QueueTree(Queue("root", children=(Queue("root.q"),))), GANGS)
FAIR = {"policy": "fair", "reject_fair": False}
RESULTS = {
    "cluster": lambda: CLUSTER,
    "load": lambda: gangproof.load(EXAMPLES / "stuck-gangs"),
    "schedule": lambda: gangproof.schedule(EXAMPLES / "volcano-queues"),
    "schedule nothing": lambda: gangproof.schedule(replace(CLUSTER, applications=())),
    "schedule without nodes": lambda: gangproof.schedule(replace(CLUSTER, nodes=())),
    "schedule invalid": lambda: gangproof.schedule(CLUSTER, lambda c: {("b", "w", MARKUP): 9, ("x", "y", "z"): 1}),
    "schedule ray": lambda: gangproof.schedule(EXAMPLES / "raycluster", "ray"),
    "lint": lambda: gangproof.lint(EXAMPLES / "stuck-gangs"),
    "list": lambda: gangproof.list_specs(),
    "place": lambda: gangproof.place(CLUSTER),
    "compare": lambda: gangproof.compare(EXAMPLES / "stuck-gangs"),
    "compare many": lambda: gangproof.compare(CLUSTER, ["first-fit", "volcano", "kubernetes", "best-fit-by-size"]),
    "pending": lambda: gangproof.explain_pending(EXAMPLES / "stuck-gangs"),
    "pending gang": lambda: gangproof.explain_pending(CLUSTER, "b"),
    "simulate cluster": lambda: gangproof.simulate_cluster(EXAMPLES / "spark-gangs", "first-fit"),
    "scenario": lambda: gangproof.scenario(EXAMPLES / "scenarios"),
    "fuzz failure": lambda: gangproof.fuzz(f"{EXAMPLES}/own-scheduler/scheduler.py:leaf_only"),
    "fuzz crash": lambda: gangproof.fuzz(lambda cluster: None),
    "fuzz gap": lambda: gangproof.fuzz("first-fit", clusters=25),
    "prove": lambda: gangproof.prove("gang"),
    "walks": lambda: gangproof.simulate("yunikorn", walks=20, **FAIR),
    "explain": lambda: gangproof.explain("gang", state="state[app1] == RUNNING"),
    "conform": lambda: gangproof.conform("gang", EXAMPLES / "gang-log" / "queue.jsonl"),
    "export": lambda: gangproof.export("gang", "mermaid"),
    "export tla": lambda: gangproof.export("gang", "tla"),
    "sweep": lambda: gangproof.sweep("gang", {"apps": [1, 2], "quota": [2, 3, 4]}, workers=1),
    "mutants": lambda: gangproof.mutants("gang", workers=1),
    "slice": lambda: gangproof.check_slice("yunikorn", apps=1),
}
FAST = ("cluster", "load", "schedule nothing", "schedule without nodes", "schedule invalid", "lint", "fuzz crash")

pytestmark = pytest.mark.no_cover


def figures(html):
    return [ElementTree.fromstring(base64.b64decode(each)) for each in re.findall(r'base64,([^"]+)"', html)]


def texts(figure):
    return {each.text for each in figure.iter() if each.tag.endswith("text")}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["schedule", "place", "compare", "lint", "explain-pending"])
def test_print_gives_the_text_of_the_command(command, capsys):
    path = EXAMPLES / "greedy-loses"
    run([command, str(path)])
    expected = capsys.readouterr().out
    print(getattr(gangproof, command.replace("-", "_"))(path))
    seconds = re.compile(r"[\d.]+\s+s\b")
    assert seconds.sub("", capsys.readouterr().out) == seconds.sub("", expected)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "prove", "simulate"])
def test_print_gives_the_text_of_the_command_without_the_machine(command, capsys):
    options = {} if command == "simulate" else {"only": "no_starving_gangs"}
    words = [f"--{name}={value}" for name, value in options.items()]
    assert run([command, "yunikorn", "edition=design", "queues=two_leaves", *words]) == 1
    result = getattr(gangproof, command)("yunikorn", edition="design", queues="two_leaves", **options)
    printed = str(pickle.loads(pickle.dumps(result)))
    seconds = re.compile(r"[\d.]+\s+s\b")
    assert seconds.sub("", printed).split() == seconds.sub("", capsys.readouterr().out).split()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("answer", [gangproof.check, gangproof.prove, gangproof.diff])
def test_the_plain_form_has_the_counterexample(answer):
    result = answer(gangproof.vary("gang", apps=2, size=2, quota=2).remove("timeout"))
    for text in (str(result), DisplayFormatter().format(result)[0]["text/plain"]):
        assert text.count("allocate(") >= 2


@pytest.mark.parametrize(
    "name", [each if each in FAST else pytest.param(each, marks=pytest.mark.slow) for each in RESULTS]
)
def test_a_cell_shows_no_raw_repr_and_no_time(name):
    result = RESULTS[name]()
    shown, _ = DisplayFormatter().format(result)
    assert 0 < len(shown["text/plain"]) < 8000
    assert str(result).startswith(f"{type(result).__name__}(") == (name == "cluster")
    assert not shown["text/plain"].startswith(f"{type(result).__name__}(")
    assert not re.search(r"\d\.\d\d s\b", shown["text/plain"])
    assert shown["text/html"] == result._repr_html_()


def test_both_placements_are_drawn_and_names_stay_text():
    html = gangproof.compare(CLUSTER, "first-fit")._repr_html_()
    assert MARKUP not in html
    assert escape(MARKUP) in html
    expected = {"first-fit", "1 of 3 gangs admitted", "optimal", "2 of 3 gangs admitted", MARKUP, "b", "c"}
    assert expected <= texts(figures(html)[0])


@pytest.mark.parametrize("has_one_gang", [False, True])
def test_a_star_is_explained_only_if_it_is_drawn(has_one_gang):
    groups = (TaskGroup("driver", 1, Resources(vcore=1000)), TaskGroup("worker", 1, Resources(vcore=3000)))
    nodes = (Node("large", Resources(vcore=3000)), Node("small", Resources(vcore=2000)))
    alone = replace(CLUSTER, nodes=nodes, applications=(Application("gang", "root.q", groups),))
    result = gangproof.compare(alone if has_one_gang else CLUSTER, "kubernetes", witness=False)
    assert result.comparison.policies[0].regrets.found
    html = result._repr_html_()
    assert ("A star" in html) == any(text.endswith(" *") for text in texts(figures(html)[0]))


def test_many_nodes_are_drawn_by_their_usage():
    nodes = tuple(Node(f"n{i:03}", Resources(vcore=4000)) for i in range(200))
    (figure,) = figures(gangproof.schedule(replace(CLUSTER, nodes=nodes), "first-fit")._repr_html_())
    columns = [each.text.split(" %: ") for each in figure.iterfind("{*}rect/{*}title")]
    assert [(share, len(names.split())) for share, names in columns] == [("100", 1), ("75", 1), ("0", 198)]


def test_without_matplotlib_the_tables_and_placements_remain(monkeypatch):
    monkeypatch.setitem(sys.modules, "matplotlib", None)
    monkeypatch.setitem(sys.modules, "matplotlib.style", None)
    html = RESULTS["simulate cluster"]()._repr_html_()
    assert not figures(html)
    assert "gangproof[plots]" in html
    html = gangproof.schedule(CLUSTER, "first-fit")._repr_html_()
    assert "3 of 4" in texts(figures(html)[0])
    assert "/w\N{NO-BREAK SPACE}x3" in html


def test_the_timeline_agrees_with_the_metrics():
    run = gangproof.simulate_cluster(EXAMPLES / "spark-gangs", "yunikorn").run
    found, end = history(run.log), run.metrics.window[1] - run.metrics.window[0]
    assert {job for job, state, _, _ in found.spans if state == "running"} == {
        j.name for j in run.jobs if j.started is not None
    }
    times = [*found.allocated["vcore"], end]
    area = sum(
        share * (min(b, end) - min(a, end))
        for share, a, b in zip(found.allocated["vcore"].values(), times, times[1:], strict=False)
    )
    assert area / end == pytest.approx(float(run.metrics.allocation["vcore"] * Fraction(100)))


def test_a_life_cycle_is_drawn():
    (diagram,) = figures(gangproof.export("gang", "dot")._repr_html_())
    assert "RUNNING" in texts(diagram)


def test_a_long_value_is_not_shortened():
    value = "{" + ", ".join(f"app{n}" for n in range(40)) + "}"
    html = Trace({"waiting": "{}"}, (Step("add", (), {"waiting": value}),))._repr_html_()
    assert f">{value}</div>" in html
    assert value in html
