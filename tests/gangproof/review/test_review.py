"""The review of one cluster: its checks, JSON and page."""

import itertools
import json
from html.parser import HTMLParser
from importlib.resources import files
from pathlib import Path

import pytest
from hypothesis import given, settings

from gangproof.cli import run
from gangproof.placements.wording.amounts import show_amount
from gangproof.review.actions import actions
from gangproof.review.build import ReviewLimits, build, review
from gangproof.review.difference import changes
from gangproof.review.page import render
from gangproof.review.pictures import node_pictures
from gangproof.review.subject import Subject
from model.results.verdict import Outcome
from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    Node,
    Placement,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
)
from tests.helpers.gangproof.answers import review_json, review_text
from tests.helpers.gangproof.command_line import validator
from tests.helpers.paths import ROOT
from tests.helpers.reference.strategies import clusters
from tests.helpers.samples import example_count

EXAMPLE = ROOT / "examples" / "spark-gangs"
HOSTILE = '<script>alert("x")</script>'


class Tags(HTMLParser):
    """Collects the tags, and addresses that a browser would load from."""

    def __init__(self) -> None:
        super().__init__()
        self.tags: list[str] = []
        self.loads: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        addresses = (value or "" for name, value in attrs if name in ("src", "href"))
        self.loads += [address for address in addresses if not address.startswith(("#", "data:"))]


def cluster(**changes: object) -> Cluster:
    """Three gangs of three on nodes of three cores; the quota lets two of them run."""
    gangs = tuple(
        Application(f"gang-{i}", "root.batch", (TaskGroup("workers", 3, Resources(vcore=1000)),), submitted=i)
        for i in range(3)
    )
    queue = Queue("root.batch", maximum=Resources(vcore=6000))
    values: dict[str, object] = {
        "nodes": tuple(Node(f"node-{i}", Resources(vcore=3000, memory=1 << 33)) for i in range(3)),
        "queues": QueueTree(Queue("root", children=(queue,))),
        "applications": gangs,
    }
    return Cluster(**{**values, **changes})  # type: ignore[arg-type]


@pytest.mark.slow
def test_review_of_the_example(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    page = tmp_path / "report.html"
    assert run(["review", str(EXAMPLE), "-o", str(page), "--json"]) == 1
    parsed = json.loads(capsys.readouterr().out)
    validator("review").validate(parsed)
    assert parsed["gap"] > 0
    assert [c["verdict"] for c in parsed["checks"]] == ["violated", "violated", "holds", "violated"]
    assert parsed["checks"][0]["trace_property"] == "no_deadlock"
    assert "root.spark" in parsed["checks"][0]["queues"]
    assert parsed["checks"][0]["resources"] == ["cpu"]
    html = page.read_text()
    tags = Tags()
    tags.feed(html)
    assert {"table", "h1", "style"} <= set(tags.tags)
    assert tags.loads == []  # self-contained
    assert all(step["text"] in html for step in parsed["checks"][0]["violations"][0]["steps"])
    (finding,) = parsed["findings"]
    assert "20 vcore left" in finding["why"]  # the tightest resource, not the one with the largest numbers
    assert all(text in html for text in (finding["rule"], *finding["where"]))
    assert "raise max vcore of queue root.spark from 20 to 24" in html
    assert ">8 / 20<" in html  # of the quota, under greedy


def test_a_check_in_a_review_has_the_keys_of_check() -> None:
    schemas = files("gangproof") / "schemas"
    check, review = (json.loads((schemas / f"{name}.json").read_text()) for name in ("check", "review"))
    inside = review["$defs"]["Check"]
    assert set(check["required"]) - set(inside["required"]) == {"checkpoint"}


@pytest.mark.extended
def test_names_are_escaped() -> None:
    gang = Application(HOSTILE, "root.batch", (TaskGroup(HOSTILE, 2, Resources(vcore=1000)),))
    hostile = cluster(
        applications=(gang,), nodes=(Node(HOSTILE, Resources(vcore=4000)), Node("&<b>", Resources(vcore=1)))
    )
    page = render(build(Subject(hostile, HOSTILE, inputs=(HOSTILE,), warnings=(HOSTILE,))))
    tags = Tags()
    tags.feed(page)
    assert tags.tags.count("script") == 1  # the page's own
    assert "b>" not in tags.tags
    assert HOSTILE not in page


def with_quota(cores: int) -> Subject:
    return Subject(
        cluster(queues=QueueTree(Queue("root", children=(Queue("root.batch", Resources(vcore=cores * 1000)),)))), ""
    )


@pytest.mark.slow
def test_the_trace_of_a_deadlock_ends_with_the_quota_used_up() -> None:
    (found,) = build(with_quota(4)).checks[0].counterexamples
    assert sum(count for cell, count in found.trace.last.items() if cell.startswith("placeholders[")) == 4


@pytest.mark.slow
def test_raising_a_quota_is_no_regression() -> None:
    reviews = [build(with_quota(cores)) for cores in range(3, 10)]
    # Three gangs of three can hold six cores without any of them being whole.
    assert [each.checks[0].outcome for each in reviews] == [Outcome.VIOLATED] * 4 + [Outcome.HOLDS] * 3
    assert [each for pair in itertools.pairwise(reviews) for each in changes(*pair).regressions] == []
    assert "no_deadlock" in {each.name for each in changes(reviews[4], reviews[3]).regressions}


@pytest.mark.extended
def test_an_undecided_check_is_neither_a_pass_nor_a_regression() -> None:
    before = build(with_quota(4), budget=ReviewLimits(max_states=0))
    assert (before.checks[0].outcome, before.decided) == (Outcome.UNKNOWN, False)
    assert changes(before, build(with_quota(4))).regressions == ()


def test_a_cluster_where_nothing_waits() -> None:
    found = build(Subject(cluster(applications=()), "idle"))
    assert [check.outcome for check in found.checks] == [Outcome.HOLDS] * 4
    assert found.decided
    assert "found no problem" in render(found)


@pytest.mark.extended
def test_a_caveat_of_the_input_is_on_every_verdict() -> None:
    found = build(Subject(cluster(caveats=(Caveat("claims", "unseen-claim", "gang-0"),)), ""))
    assert all(check["caveats"][-1]["gang"] == "gang-0" for check in review_json(found)["checks"])
    assert "unseen-claim" in review_text(found)
    assert render(found).count("Note on gang-0: unseen-claim") == len(found.checks) + 1  # also in the summary


@pytest.mark.slow
@settings(max_examples=example_count(40))
@given(clusters())
def test_pictures_show_every_node_once(any_cluster: Cluster) -> None:
    colours = {a.name: "g0" for a in any_cluster.applications}
    pictures = node_pictures(any_cluster, Placement((), ()), colours)
    assert sorted(n for p in pictures for n in p.names) == sorted(n.name for n in any_cluster.nodes)


@pytest.mark.parametrize(
    ("resource", "amount", "shown"),
    [
        ("vcore", 4000, "4"),
        ("vcore", 1500, "1500m"),
        ("vcore", 1028208, "1028.208"),
        ("memory", 8 << 30, "8Gi"),
        ("memory", 512 << 20, "512Mi"),
        ("memory", 2 * 10**9, "2G"),
        ("nvidia.com/gpu", 2000, "2"),
        ("pods", 3, "3"),
    ],
)
def test_amounts_read_as_people_write_them(resource: str, amount: int, shown: str) -> None:
    assert show_amount(resource, amount) == shown


@pytest.mark.extended
def test_one_deadlock_is_one_thing_to_act_on() -> None:
    found = review(ROOT / "examples" / "stuck-gangs")
    violated = [check for check in found.checks if check.outcome is Outcome.VIOLATED]
    assert len(violated) == 2
    assert len(list(actions(found))) == 1
    reason = violated[0].result.violations[0].reasons["speech"][:28]
    assert review_text(found, verbose=True).count(reason) == 2  # once for each gang
