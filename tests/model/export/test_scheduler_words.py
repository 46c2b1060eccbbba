"""Maps, queues, argmin, shares and in_order mean what plain Python says, in every engine and export."""

import itertools
import math
import runpy
import textwrap
from fractions import Fraction

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from model.explore import Exploration, explore
from model.language import (
    Machine,
    Sort,
    SpecError,
    all_,
    argmax,
    argmin,
    choose,
    dominant,
    in_order,
    is_argmax,
    is_argmin,
    one_of,
    record,
    require,
    share,
    sum_,
    when,
)
from model.language.printing.describe import describe
from model.language.storage.digest import digest
from model.prove.any_size.prover import prove_any_size
from model.results.verdict import Outcome
from model.semantics import Semantics
from tests.helpers.model import breadth_first
from tests.helpers.model.peers_agreement import disagreement_of_bounded, expected
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count
from tests.model.export.test_peers import PEERS

EXAMPLE = ROOT / "examples" / "volcano-order" / "order.py"
SIZES = [2, 3, 1, 2]


class Job(Sort):
    pass


class Node(Sort):
    pass


def best_fit(is_guarded=True):
    m = Machine("best_fit")
    m.sort(Job, 4, ordered=True)
    m.sort(Node, 2, ordered=True)
    size = m.constant("size", Job, SIZES)
    waiting = m.variable("waiting", Job, bool, init=one_of(False, True))
    free = m.variable("free", Node, range(5), init=0)
    left = m.scalar("left", range(9), init=0)

    @m.action
    def cycle():
        room = choose(range(3, 5), "room")
        for n in Node:
            free[n] = room
        for j in in_order(Job):
            node = argmin(Node, lambda n: free[n], where=lambda n: free[n] >= size[j])
            with when(waiting[j] & ~node.is_none() if is_guarded else waiting[j]):
                free[node] -= size[j]
                waiting[j] = False
        left.next = sum_(free[n] for n in Node)

    @m.always
    def conserved():
        return left == sum_(free[n] for n in Node)

    return m


def unguarded():
    return best_fit(is_guarded=False)


def lines():
    m = Machine("lines")
    m.sort(Job, 3, symmetric=True)
    m.sort(Node, names=["a", "b"])
    home = m.mapping("home", Job, Node, ["a", "a", 1])
    line = m.queue("line", Job, over=Node)

    @m.action
    def arrive(j: Job):
        line[home[j]].append(j)

    @m.action
    def steal(n: Node, j: Job):
        require(line[n].contains(j), line[n].position(j) > 0)
        head = line[n].head()
        for other in Node:
            with when(other != n):
                line[other].append(j)
        line[n].remove(j)
        line[n].append(head)

    @m.action
    def serve(n: Node):
        require(~line[n].is_empty())
        line[n].remove(line[n].head())

    @m.always
    def short():
        return all_(line[n].length() < 3 for n in Node)

    return m


def clashing():
    m = Machine("clashing")
    m.sort(Job, 2, ordered=True)
    m.sort(Node, 2, ordered=True)
    x = m.scalar("x", range(6), init=0)
    inbox = m.channel("inbox", record(value=range(9)), 4)

    @m.action
    def count():
        require(x == 0)
        for j, n in in_order(Job, Node):
            inbox.send(value=x)
            x.next += 2
        x.next -= 4

    @m.action
    def reset():
        require(x == 4)
        for turn in in_order(range(2)):
            is_low = x == 0
            x.next = 0
            with when(is_low & (turn == 1)):
                x.next = 1

    return m


def volcano_order():
    return runpy.run_path(str(EXAMPLE))["volcano_order"]()


MACHINES = [best_fit, unguarded, lines, clashing, volcano_order]


def test_a_loop_is_a_python_loop():
    s = Semantics(best_fit())
    for state, instance in itertools.product(s.initial_states(), s.instances):
        waiting, free = list(state[:4]), [instance.values[0]] * 2
        for j, size in enumerate(SIZES):
            fitting = [n for n in range(2) if free[n] >= size]
            if waiting[j] and fitting:
                free[min(fitting, key=free.__getitem__)] -= size
                waiting[j] = 0
        assert s.fire(instance, state) == (*waiting, *free, sum(free), 0)


def test_faults_in_a_loop():
    assert explore(best_fit()).outcome is Outcome.HOLDS
    assert explore(unguarded())["cycle_is_well_defined"].outcome is Outcome.VIOLATED
    found = explore(clashing())
    assert found["values_in_range"].outcome is Outcome.HOLDS  # x is 8 only in the middle of the step
    assert found["one_write_per_cell"].trace.last == {"x": 4, "inbox": "[0, 2, 4, 6]"}


@pytest.mark.extended
@settings(max_examples=example_count(40), deadline=None)
@given(st.data())
def test_a_queue_is_a_python_list(data):
    run, model = gangproof.run(lines), {"a": [], "b": []}

    def append(n, j):
        model[n] = [*(each for each in model[n] if each != j), j]

    for _ in range(8):
        run = run.do(data.draw(st.sampled_from(run.enabled())))
        step = run.trace.steps[-1]
        match step.action, *(value for _, value in step.arguments):
            case "arrive", j:
                append("b" if j == "job3" else "a", j)
            case "steal", n, j:
                assert model[n].index(j) > 0
                append("b" if n == "a" else "a", j)
                model[n].remove(j)
                append(n, model[n][0])
            case "serve", n:
                del model[n][0]
        assert run.state == {f"line[{n}]": f"[{', '.join(jobs)}]" for n, jobs in model.items()}
        assert (run.value("len(line[a])"), run.value("job1 in line[b]")) == (len(model["a"]), "job1" in model["b"])


def ratio(amount, total):
    return 0 if amount == 0 else math.inf if total == 0 else Fraction(amount, total)


@pytest.mark.extended
def test_shares_and_orders_are_those_of_fractions():
    m = Machine("shares")
    m.sort(Job, 2, ordered=True)
    x, y = (m.variable(name, Job, range(-1, 3), init=0) for name in "xy")

    @m.action
    def ask(j: Job, k: Job):
        a, b, top = share(x[j], y[j]), share(x[k], y[k]), dominant(share(x[i], y[i]) for i in Job)
        conditions = (
            *(a < b, a <= b, a == b, a != b, a >= 1, y[k] > a, a / 2 < b, a < top, top <= top, top / 2 > b),
            is_argmin(j, lambda i: share(x[i], y[i])),
            is_argmax(j, lambda i: (x[i] > 0, y[i]), where=lambda i: x[i] != 2),
            argmin(Job, lambda i: x[i]) == j,
            argmax(Job, lambda i: x[i], where=lambda i: y[i] > 0) == j,
            *(-a < -b, -a == -b, -a <= -1, y[k] < -a, -a / 2 < -b, -top < -a),
            argmin(Job, lambda i: (-share(x[i], y[i]), y[i])) == j,
        )
        require(*conditions)
        x[j] = 0

    s = Semantics(m)
    for state, instance in itertools.product(itertools.product(range(-1, 3), repeat=4), s.instances):
        (j, k), x, y = instance.values, state[:2], state[2:]
        shares = list(map(ratio, x, y, strict=False))
        a, b, top, keys = shares[j], shares[k], max(shares), [(x[i] > 0, y[i]) for i in (0, 1) if x[i] != 2]
        assert [s.evaluate(g.condition, state, instance.environment()) for g in m.actions[0].guards] == [
            *(a < b, a <= b, a == b, a != b, a >= 1, y[k] > a, a / 2 < b, a < top, True, top / 2 > b),
            a == min(shares),
            x[j] != 2 and (x[j] > 0, y[j]) == max(keys),
            j == min((0, 1), key=x.__getitem__),
            j == max((i for i in (0, 1) if y[i] > 0), key=x.__getitem__, default=None),
            *(-a < -b, -a == -b, -a <= -1, y[k] < -a, -a / 2 < -b, -top < -a),
            j == min((0, 1), key=list(zip([-each for each in shares], y, strict=True)).__getitem__),
        ]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("build", MACHINES)
def test_the_explorer_agrees_with_the_interpreter(build):
    machine = build()
    assert machine.warnings == ()
    wanted, found = breadth_first.explore(machine), Exploration(machine)
    assert dict(zip(map(tuple, found.states.tolist()), found.distances.tolist(), strict=True)) == wanted.distance
    violated = {p.name: len(p.trace) for p in found.verdict.properties if p.outcome is Outcome.VIOLATED}
    assert violated == wanted.violated


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("build", MACHINES[:-1])
def test_the_description_and_the_prover_agree(build, tmp_path):
    machine = build()
    (tmp_path / "again.py").write_text(describe(machine))
    again = runpy.run_path(str(tmp_path / "again.py"))[machine.name]()
    assert breadth_first.explore(again).distance == breadth_first.explore(machine).distance
    names = [*(p.name for p in machine.properties), "one_write_per_cell", "values_in_range"]
    assert disagreement_of_bounded(machine, names, expected(machine), 3) is None


@pytest.mark.peers
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize("build", MACHINES[:-1])
def test_spin_and_tlc_agree(build, peer, tmp_path):
    machine = build()
    assert PEERS[peer](machine, expected(machine, idle_steps=peer == "spin"), tmp_path) is None


def test_symmetry_exchanges_only_jobs_that_map_alike():
    assert explore(lines(), symmetry=True).coverage.symmetry.startswith("2 ")


def test_a_trace_with_a_queue_replays_from_itf(tmp_path):
    from gangproof.designs.check.trace_formats import trace_text

    trace = explore(lines())["short"].trace
    (tmp_path / "run.itf.json").write_text(trace_text(lines(), trace, "itf", ""))
    assert gangproof.replay(lines, tmp_path / "run.itf.json").trace == trace


@pytest.mark.extended
def test_a_loop_is_not_proved_for_any_size():
    def counting(jobs: int = 2):
        m = Machine("counting")
        m.sort(Job, jobs, ordered=True)
        x = m.scalar("x", range(9), init=0)

        @m.action
        def count():
            require(x == 0)
            for j in in_order(Job):
                x.next += 1

        @m.always
        def small():
            return x <= 6

        return m

    assert prove_any_size(counting, {"jobs": 2})["small"].verdict.outcome is not Outcome.HOLDS


@pytest.mark.extended
def test_the_example_holds_and_depends_on_its_order():
    assert gangproof.check(f"{EXAMPLE}:volcano_order").outcome is Outcome.HOLDS
    new = gangproof.vary(f"{EXAMPLE}:volcano_order").drop_guard("allocate", "queue_order")
    assert gangproof.check(new)["the_lighter_queue_is_served_first"].outcome is Outcome.VIOLATED


def test_why_not_names_the_rival_and_both_keys():
    run = gangproof.run(f"{EXAMPLE}:volcano_order").do("submit", "train").do("submit", "tune")
    ((_, reason),) = run.why_not("allocate", "research", "tune").reasons
    assert reason.startswith("train goes before tune by submitted.position (0 against 1), after a tie in priority")


def test_new_words_do_not_change_the_digest_of_a_spec_that_has_such_names():
    m = Machine("named")
    x = m.scalar("share", range(2), init=0)

    @m.action
    def take_share():
        x.next = 1

    assert digest(m) == "6b27c9b3f720d56f2ec01364061442f7bfd74de816fa093327ee66172ba78768"


TEMPLATE = """
from model.language import *
class Job(Sort): pass
class Node(Sort): pass
m = Machine("wrong")
m.sort(Job, 2, ordered=True)
m.sort(Node, 2)
x, y = m.scalar("x", range(3), init=0), m.variable("y", Job, range(3), init=0)
line, holder, done = m.queue("line", Job), m.element("holder", Job), m.set("done", Job)
@m.action
def act(k: Job):
{}
"""


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("for n in in_order(Node):\n  x.next = 1", "ordered=True"),
        ("for j in in_order(Job):\n  x.next = 1\ny[j] = 1", "outside the generator, loop"),
        ("for i in in_order(range(5000)):\n  x.next = 1", "1,000"),
        ("for j in in_order(line):\n  old = x.now\n  x.next = 1\ny[k] = old", "may never run"),
        ("for j in in_order(Node, key=lambda n: 1):\n  x.next = 1", "ordered=True"),
        ("for j in in_order(Job, key=y):\n  x.next = 1", "functions of an element"),
        ("t = local(0)\nt.next += 1", "writes no variable"),
        ("t = local(k)\nx.next = 1", "cannot hold an element"),
        ("old = let(line)\nx.next = old.length()", "one of its values"),
        ("require(argmin(Node, lambda n: 1).is_none())", "is_argmin"),
        ("require(is_argmin(k, y))", "functions of an element"),
        ("x.next = share(x, 2)", "Compare a share"),
        ("require(-share(x, 2) < share(x, 3))", "Negate both"),
        ("require(share(x, 2) < 0.5)", "is a float"),
        ("x.next = 1\nm.mapping('to', Job, Node, [0, 1])", "Declare it before"),
    ],
)
def test_mistakes_are_refused(body, message, tmp_path):
    (tmp_path / "wrong.py").write_text(TEMPLATE.format(textwrap.indent(body, "  ")))
    with pytest.raises(SpecError, match=message):
        runpy.run_path(str(tmp_path / "wrong.py"))


@pytest.mark.parametrize("values", [[0], [0, 2], [0, -1], ["node1", "node3"], [0, True], 0])
def test_a_map_needs_an_element_for_each(values):
    m = Machine("wrong")
    m.sort(Job, 2)
    m.sort(Node, 2)
    with pytest.raises(SpecError, match="to needs"):
        m.mapping("to", Job, Node, values)
