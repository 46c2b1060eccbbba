"""A spec's states are drawn as clusters."""

import base64
import enum
import pickle
import random
import re
from fractions import Fraction
from xml.etree import ElementTree

import pytest

import gangproof
from gangproof.placements.figures.placements import gaps
from model.explain.evidence import with_evidence
from model.export.itf import itf
from model.language import Machine, Sort, SpecError, Variation, all_, require, sum_
from model.language.storage.digest import digest
from model.results.display.drawing import RED
from model.results.display.strips import MAX_FRAMES, key_steps
from model.results.trace import Step, Trace
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup, TopologyConstraint
from tests.helpers.paths import ROOT

TOWARD_A_RAY_JOB = ("submit_job", "launch_instance", "start_ray", "place_job")

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


class Job(Sort):
    pass


class Phase(enum.Enum):
    NEW = 0
    STARTED = 1


def slots(most: int = 4, jobs: int = 2):
    m = Machine("slots")
    m.sort(Job, jobs)
    held = m.variable("held", Job, range(3), init=0)
    phase = m.variable("phase", Job, Phase, init=Phase.NEW)
    line = m.queue("line", Job)
    last = m.element("last", Job)

    @m.action
    def take(j: Job):
        require(held[j] < 2, sum_(held[k] for k in Job) < most)
        held[j] += 1
        phase[j] = Phase.STARTED
        line.append(j)
        last.next = j

    @m.always
    def capacity():
        return sum_(held[j] for j in Job) <= 3

    @m.picture
    def draw(s, cluster):
        cluster.node("pool", 3)
        for j in s.Job:
            cluster.gang(j, 2)
            if s.phase[j] == Phase.STARTED and j in s.line:
                cluster.pods(j, "pool", running=s.held[j])
        cluster.note("idle" if s.last is None else s.last)

    return m


def texts(svg, colour=None):
    found = ElementTree.fromstring(svg).iterfind("{*}text")
    return [each.text for each in found if colour in (None, each.get("fill"))]


def first_picture(result):
    return base64.b64decode(re.search(r'base64,([^"]+)', result._repr_html_())[1]).decode()


def test_a_counterexample_marks_the_node_that_is_too_full():
    verdict = gangproof.check(slots)
    trace = verdict["capacity"].trace
    assert verdict.warnings == ()
    assert "4 of 3" in texts(trace.svg(), RED)
    assert trace.illustration.scenes[0].notes == ["idle"]
    assert first_picture(trace) == pickle.loads(pickle.dumps(trace)).svg(with_claim=False)
    assert first_picture(gangproof.run(slots(), trace)) == trace.svg(with_claim=False)


def test_a_variation_inherits_the_picture_and_the_digest_ignores_it():
    base = slots()
    new = Variation(base)
    assert "pool" in texts(first_picture(gangproof.run(new)))
    new.picture(lambda s, cluster: cluster.node("other", 1))
    assert "other" in texts(first_picture(gangproof.run(new)))
    assert "pool" in texts(first_picture(gangproof.run(base)))
    assert digest(new) == digest(base)


def test_a_difference_shows_the_step_that_one_side_cannot_take():
    found = gangproof.diff(slots(most=3), slots())
    shown = texts(first_picture(found))
    assert f"cannot take {found['capacity'].new.trace.steps[-1].call}" in shown
    assert [each for each in shown if " of 3" in each] == ["3 of 3, full"] * 3 + ["4 of 3"]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("draw", "cause"),
    [
        (lambda s, cluster: s.hold, "variable hold"),
        (lambda s, cluster: list(Job), "s.Job"),
        (lambda s, cluster: cluster.node("n", -1), "capacity"),
        (lambda s, cluster: cluster.pods("<b>", running=1), "no gang &lt;b&gt;"),
        (lambda s, cluster: (cluster.gang("g"), cluster.pods("g", runs=1)), "runs is no state"),
    ],
)
def test_a_wrong_picture_names_its_line_and_keeps_the_verdict(draw, cause, tmp_path, caplog):
    m = slots()
    m.picture(draw)
    trace = gangproof.check(m, html=tmp_path / "page.html")["capacity"].trace
    assert trace.illustration.error in caplog.text
    assert cause in trace._repr_html_()
    with pytest.raises(ValueError, match=f"test_pictures.py:{draw.__code__.co_firstlineno}: "):
        trace.svg()


def test_a_picture_has_two_parameters():
    with pytest.raises(SpecError, match="two parameters"):
        slots().picture(lambda s: None)


@pytest.mark.slow
def test_a_long_run_of_a_large_cluster_is_a_short_strip():
    run = gangproof.run(slots(most=80, jobs=40))
    for step in range(80):
        run = run.do("take", f"job{step // 2 + 1}")
    assert len(key_steps(run.counterexample)) == MAX_FRAMES
    assert {"job40", "80 of 3"} <= set(texts(run.counterexample.svg()))


def test_the_loop_is_drawn_from_its_start_to_its_end():
    verdict = gangproof.check("volcano", edition="current", namespaces=1, size=2, capacity=3)
    trace = verdict["every_submitted_job_ends"].trace
    steps = key_steps(trace)
    assert {trace.loop_start, len(trace)} <= set(steps)
    looping = [step for step in steps if step > trace.loop_start]
    assert sum(each.startswith("↻ Step") for each in texts(trace.svg())) == len(looping) > 1
    assert texts(trace.svg(), RED).count("INQUEUE, has 0, needs 2") == 2


def test_every_gang_that_violates_the_property_is_marked_and_no_other():
    m = Machine("marks")
    m.sort(Job, 9)
    held = m.variable("held", Job, range(3), init=[1, 0, 1, 1, 2, 1, 1, 0, 1])

    @m.action
    def release(j: Job):
        held[j] = 0

    @m.always
    def whole():
        return all_(held[j] != 1 for j in Job)

    m.picture(lambda s, cluster: [cluster.gang(j, status=j) for j in s.Job])
    marked = [each for each in texts(first_picture(gangproof.run(m)), RED) if each.startswith("job")]
    assert marked == ["job1", "job3", "job4", "job6", "job7", "job9"]


def test_a_witness_and_a_replayed_run_are_drawn_without_a_violation():
    m = gangproof.machine("gang")
    witness = next(each.trace for each in with_evidence(m, gangproof.check(m).properties) if each.kind == "sometimes")
    for result in (witness, gangproof.explain(m, state="used(node1) == 2"), gangproof.replay(m, itf(m, witness))):
        assert "node1" in texts(first_picture(result))
        assert not texts(first_picture(result), RED)


def scene_where(spec, state, **parameters):
    return gangproof.explain(spec, state=state, **parameters).reached.trace.illustration.scenes[-1]


def test_a_simulated_preemption_does_not_overfill_a_node():
    state = "candidate[podgroup1] and proposed[podgroup2, node1] == 1"
    scene = scene_where("kubernetes", state, pods=2, nodes=2, misfits=0, failures=0)
    assert [each.state.value for each in scene.all_pods if each.node == "node1"] == ["victim", "nominated"]


def test_pods_that_are_proposed_in_two_blocks_are_drawn_once():
    scene = scene_where("composite", "seen[child1] == 2 and sum(proposed[child1, r] for r in Rack) == 4")
    assert sum(each.count for each in scene.all_pods if each.gang == "child1") == 2


def test_placeholders_that_time_out_are_drawn_as_they_were():
    shown = texts(first_picture(gangproof.compare(ROOT / "examples/stuck-gangs", witness=False)))
    assert not any(each.endswith("*") for each in shown)  # the answer blames a quota, and no placement
    amounts = [each.partition(";")[0] for each in shown]  # the running jobs follow
    assert [each for each in amounts if each.endswith(" of 4")][:4] == ["2 of 4", "2 of 4", "0 of 4", "0 of 4"]
    assert {"speech", "vision"} <= set(shown)


def test_a_placement_groups_its_nodes_by_rack():
    nodes = tuple(Node(f"n{i}", Resources(vcore=1000), {"rack": rack}) for i, rack in enumerate("aba"))
    gang = Application(
        "g", "root.q", (TaskGroup("w", 2, Resources(vcore=1000)),), topology=(TopologyConstraint(("rack",)),)
    )
    cluster = Cluster(nodes, QueueTree(Queue("root", children=(Queue("root.q"),))), (gang,))
    shown = " ".join(texts(first_picture(gangproof.schedule(cluster, "first-fit"))))
    assert re.findall(r"rack=\w|n\d", shown) == ["rack=a", "n0", "n2", "rack=b", "n1"]


def test_a_chart_has_long_names_in_full():
    names = ["$x$<b>" + "long-name-" * 20 + end for end in ("一", "二")]
    shown = "".join("".join(ElementTree.fromstring(gaps(dict.fromkeys(names, Fraction(1, 2)))).itertext()).split())
    assert all(name in shown for name in names)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("words", "usage"),
    [
        ("gang", "used({})"),
        ("yunikorn queues=two_leaves", "used({})"),
        ("yunikorn edition=current leaf_quota=0", "on_node({})"),
        ("yunikorn edition=current groups=2 placeholder=2 node_removals=1", "on_node({})"),
        ("autoscaled_gang", "used({})"),
        ("ray", "ite(node[{}] == BUSY, 1, 0)"),
        ("ray types=2 max_workers=1", "ite(node[{}] == BUSY, 1, 0)"),
        ("volcano", "used()"),
        ("volcano edition=current slow_ends=1 scale_ups=1 drains=1", "used()"),
        ("volcano preempt=true", "used()"),
        ("volcano_reclaim width=2,1 room=2", "2 - idle({})"),
        ("predicate_cache", "used({})"),
        (
            "kubernetes",
            "sum(bound[g, {0}] + assumed[g, {0}] + ite(simulates(), 0, proposed[g, {0}]) for g in PodGroup)",
        ),
        ("kubernetes pods=2 requests=1,2 capacity=2 misfits=0 ranked=false", "2 - free({})"),
        ("composite blocks=1", "used({0}) + sum(proposed[c, {0}] for c in Child)"),
    ],
)
def test_a_bundled_picture_agrees_with_its_spec(words, usage):
    spec, *parameters = words.split()
    start = gangproof.run(gangproof.machine(spec, **dict(each.split("=") for each in parameters)))
    choices, seen = random.Random(1), 0
    for _ in range(50):
        run = start
        while len(run) < 40 and (enabled := run.enabled()):
            useful = [each for each in enabled if each.startswith(TOWARD_A_RAY_JOB)]
            run = run.do(choices.choice(useful or enabled))
        trace = run.counterexample
        assert texts(trace.svg())
        for step, scene in enumerate(trace.illustration.scenes):
            for node in scene.nodes:
                drawn = sum(p.count * p.size for p in scene.all_pods if p.node == node and p.state.takes_room)
                assert drawn == run.at(step).value(usage.format(node))
                seen += drawn
        if seen > 20:
            break
    assert seen


def test_the_picture_in_the_readme_is_current():
    trace = gangproof.check("yunikorn", queues="two_leaves", capacity=3)["no_starving_gangs"].trace
    assert (ROOT / "docs/two-leaves.svg").read_text(encoding="utf-8") == trace.svg()


def test_without_styles_a_value_stands_under_its_step():
    html = Trace({"x": "A"}, tuple(Step("act", (), {"x": each}) for each in "AABBC"))._repr_html_()
    row, step, found = ElementTree.fromstring(re.search(r'<tr class="other">.*</tr>', html)[0]), 0, {}
    for cell in row.iter("td"):
        width = int(cell.get("colspan", 1))
        found[cell.findtext("div")] = list(range(step, step + width))
        step += width
    assert [found[each] for each in "ABC"] == [[0], [3], [5]]
