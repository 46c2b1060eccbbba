"""A counterexample has the facts of its cause, each of its numbers is right, and every route tells it alike."""

import json
import operator
import random
import re
import shlex
from fractions import Fraction

import pytest
from hypothesis import given, settings
from markdown_it import MarkdownIt

import gangproof
from gangproof.cli import run as command
from gangproof.runtime.errors import UsageError
from gangproof.testing import assert_holds
from model.explain.evidence import with_evidence
from model.explain.naming import Naming
from model.explain.query import read_query
from model.explore import explore
from model.language import (
    Machine,
    Sort,
    SpecError,
    after,
    all_,
    any_,
    argmax,
    implies,
    in_order,
    is_argmax,
    ite,
    let,
    local,
    require,
    share,
    sum_,
    then,
    when,
)
from model.results.errors import QueryError
from model.semantics import Semantics
from model.strategies import live_machines, machines
from specs.registry import mutants
from tests.helpers.samples import example_count

RELATIONS = {
    "less than": operator.lt,
    "at most": operator.le,
    "not more than": operator.le,
    "more than": operator.gt,
    "at least": operator.ge,
    "not less than": operator.ge,
    "equal to": operator.eq,
}
OPENING = "(?:because, before this step, |because |and )?"
COMPARISON = re.compile(
    rf"{OPENING}(?P<left>[^:]+?) = (?P<a>-?\d+), which is (?P<relation>{'|'.join(RELATIONS)}) "
    r"(?:(?P<right>.+) = )?(?P<b>-?\d+)"
)
SUM = re.compile(r"(?P<name>.+?) = (?P<total>-?\d+): (?P<summands>-?\d+ for .+)")
SUMMAND = re.compile(r"(?:^|, )(-?\d+)(?: for (.+?))??(?=, -?\d+ for |, -?\d+$|$)")
ORDER = re.compile(rf"{OPENING}(\w+) goes before (\w+) by (\w+) \((\S+) against (\S+)\)")
TRUTH = {"false": "0", "true": "1"}


def as_signed_list(text):
    """Give the forms ``= 2, from x`` and ``minus 2 for x`` the shape that SUM reads."""
    return re.sub(r" = (\d+), from ", r" = \1: \1 for ", text).replace(", made up of ", ": ").replace(" minus ", " -")


MIDWAY = ", midway through the step"


class Job(Sort):
    """A gang."""


class Queue(Sort):
    """A queue."""


def cycle(
    size: tuple[int, ...] = (3, 2, 2, 1),
    priority: tuple[int, ...] = (0, 2, 2, 1),
    home: tuple[int, ...] = (0, 0, 1, 1),
    quota: tuple[int, ...] = (3, 3),
    capacity: int = 4,
    largest: int = 9,
) -> Machine:
    m = Machine("cycle")
    m.sort(Job, len(size), ordered=True)
    m.sort(Queue, len(quota))
    need, rank, limit = (
        m.constant("size", Job, size),
        m.constant("rank", Job, priority),
        m.constant("quota", Queue, quota),
    )
    queue = m.mapping("home", Job, Queue, home)
    runs = m.variable("runs", Job, bool, init=False)
    has_run = m.scalar("has_run", bool, init=False)

    def used(counts):
        return sum_(ite(runs[k] & counts(k), need[k], 0) for k in Job)

    def beside(j):
        return lambda k: queue[k] == queue[j]

    def free():
        return capacity - used(lambda k: True)

    @m.action
    def admit():
        """Admit what fits: `a | b` <b>first</b>."""
        require(~has_run)
        has_run.next = True
        for j in in_order(Job, key=lambda j: -rank[j], where=lambda j: need[j] <= largest):
            with when((need[j] <= free()) & (used(beside(j)) + need[j] <= limit[queue[j]])):
                runs[j] = True

    @m.always
    def nothing_happens():
        """No cycle | ever <runs> `here` *at* all."""
        return ~has_run

    @m.picture
    def draw(s, cluster):
        for q in s.Queue:
            cluster.queue(q, s.quota[q])
        for j in s.Job:
            cluster.gang(j, s.size[j], queue=s.home[j], status=f"in {s.home[j]}, {s.home[j, s.home[j]]}")

    return m


def story_of(spec, name=None, **parameters):
    result = gangproof.check(spec, **parameters)
    return (result[name] if name else result.leading_violation).trace.story


def notes(story):
    return [note.text for row in (*story.rows, *story.loop) for note in row.notes]


def ending(story):
    return "\n".join(line.text for line in story.ending)


def values_in_each_pass(size, priority, home, quota, capacity, largest):
    """Run the cycle in plain Python. Return the value of each text that the pass of a job may print."""
    running, passes = [], {}
    for j in sorted((j for j in range(len(size)) if size[j] <= largest), key=lambda j: -priority[j]):
        job, free = f"job{j + 1}", capacity - sum(size[k] for k in running)
        asked = size[j] + sum(size[k] for k in running if home[k] == home[j])
        fits = size[j] <= free and asked <= quota[home[j]]
        running += [j] * fits
        passes[job] = {
            f"size[{job}]": size[j],
            "free()": free,
            f"used(beside({job})) + size[{job}]": asked,
            f"quota[queue{home[j] + 1}]": quota[home[j]],
            "starts": fits,
        }
    return passes


@pytest.mark.parametrize("seed", range(example_count(25)))
def test_each_number_is_that_of_its_pass(seed):
    draw = random.Random(seed)
    size, priority, home = (tuple(draw.randint(*ends) for _ in range(4)) for ends in ((1, 5), (0, 2), (0, 1)))
    values = {"quota": (draw.randint(1, 6), draw.randint(1, 6)), "capacity": draw.randint(2, 9), "largest": 4}
    values |= {"size": size, "priority": priority, "home": home}
    machine = gangproof.machine(cycle, **values)
    trace = gangproof.run(machine).do("admit").counterexample
    passes, current, skipped = values_in_each_pass(**values), {}, set()
    told = []
    for text in notes(trace.story):
        if title := re.match(r"for (job\d): (.*)", text):
            told.append(title[1])
            current = passes[title[1]]
            assert title[2] == (f"runs[{title[1]}] = true" if current["starts"] else "nothing changes")
        elif order := re.match(
            r"(?:because )?job(\d) goes before job(\d) by (?:rank \((\d) against (\d)\)|its number)", text
        ):
            first, second = priority[int(order[1]) - 1], priority[int(order[2]) - 1]
            assert (order[3], order[4]) == ((str(first), str(second)) if first > second else (None, None))
            assert first > second or (first == second and order[1] < order[2])
        elif skip := re.fullmatch(r"skips job(\d): size\[job\1\] = (\d), which is more than largest = 4", text):
            skipped.add(int(skip[1]) - 1)
            assert size[int(skip[1]) - 1] == int(skip[2])
        elif total := SUM.fullmatch(as_signed_list(text)):
            summands = [(int(amount), name) for amount, name in SUMMAND.findall(total["summands"])]
            assert sum(amount for amount, _ in summands) == int(total["total"])
            assert current.get(total["name"], int(total["total"])) == int(total["total"])
            for amount, name in summands:
                assert abs(amount) == (values["capacity"] if name == "capacity" else size[int(name[-2]) - 1])
        elif unused := re.fullmatch(r"(used\(beside\(job\d\)\)) = 0", text):
            assert current[f"{unused[1]} + size[{told[-1]}]"] == current[f"size[{told[-1]}]"]
        elif text != "has_run = true":
            found = COMPARISON.fullmatch(text)
            a, b = int(found["a"]), int(found["b"])
            assert (current[found["left"]], current[found["right"]]) == (a, b)
            assert RELATIONS[found["relation"]](a, b)
    assert told == list(passes)
    assert skipped == {j for j in range(4) if size[j] > 4}


def value_of(semantics, text, state):
    """Evaluate a printed side anew, by calling the helpers that it names. None if it names a local value."""
    if type(number := semantics.machine.parameters.get(text)) is int and text not in map(
        semantics.machine.show_cell, semantics.cells
    ):
        return number
    try:
        query = read_query(semantics.machine, text)
    except QueryError, SpecError:
        return None
    return semantics.evaluate(query.expr, state, dict(query.elements))


def key_of(semantics, name, element, state):
    """Evaluate a key by its printed name, which is that of a helper or a table."""
    values = (value_of(semantics, text, state) for text in (f"{name}({element})", f"{name}[{element}]"))
    return next((value for value in values if value is not None), None)


def checked_comparisons(machine, **limits):
    """Evaluate each comparison in the stories of ``machine`` from its text, and return how many there were."""
    semantics, count = Semantics(machine), 0
    for result in with_evidence(machine, explore(machine, **limits).properties):
        trace = result.trace
        if trace is None or trace.story is None:
            continue
        states, _ = semantics.run_of(trace.sound())
        rows = (row for row in (*trace.story.rows, *trace.story.loop) if row.first == row.last)
        placed = [(note, [states[row.last - 1]]) for row in rows for note in row.notes]
        if result.kind != "step":
            at_the_end = states[-1 if trace.loop_start is None else trace.loop_start :]
            placed += [(line, at_the_end) for line in trace.story.ending]
        for line, candidates in placed:
            if order := ORDER.match(line.text):
                keys = [key_of(semantics, order[3], element, candidates[0]) for element in order.group(1, 2)]
                if None not in keys:
                    assert keys == [Fraction(TRUTH.get(value, value)) for value in order.group(4, 5)], line.text
                    count += 1
            if (total := SUM.fullmatch(as_signed_list(line.text))) and not line.text.endswith(("and more", "...")):
                assert sum(int(amount) for amount, _ in SUMMAND.findall(total["summands"])) == int(total["total"])
            found = COMPARISON.fullmatch(re.sub(r", since step \d+$", "", line.text).rpartition(": ")[2])
            if found is None or line.text.startswith(("afterwards", "after these steps")) or line.text.endswith(MIDWAY):
                continue
            printed = int(found["a"]), int(found["b"])
            assert RELATIONS[found["relation"]](*printed), line.text
            sides = found["left"], found["right"] or found["b"]
            values = [tuple(value_of(semantics, side, state) for side in sides) for state in candidates]
            if None not in values[0]:
                assert printed in values, line.text
                count += 1
    return count


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("spec", ["reservation", "coscheduling", "kueue"])
def test_each_comparison_of_a_mutant_agrees_with_the_interpreter(spec):
    chosen = random.Random(0).sample(list(mutants(spec)), example_count(3, full=5))
    assert sum(checked_comparisons(mutant.make(), max_states=20_000) for mutant in chosen) >= 2


@pytest.mark.extended
def test_each_comparison_of_a_generated_spec_agrees_with_the_interpreter(monkeypatch):
    monkeypatch.setattr(Naming, "_can_show", lambda *_: False)  # their helpers are those of the generator
    counts = []

    @settings(max_examples=example_count(100), derandomize=True, deadline=None)
    @given(machines(200) | live_machines())
    def check(machine):
        counts.append(checked_comparisons(machine))

    check()
    assert sum(counts) >= 10


def ranked(key: str) -> Machine:
    m = Machine("ranked")
    m.sort(Job, 2, ordered=True)
    prio, safe = m.constant("prio", Job, [1, 3]), m.constant("safe", Job, [False, True])
    runs = m.variable("runs", Job, bool, init=False)

    def cost(j):
        return -prio[j]

    def is_exposed(j):
        return ~safe[j]

    def bonus(j):
        return ite(safe[j], 1, 0)

    def part(j):
        return share(prio[j], 4)

    def lack(j):
        return -part(j)

    keys = {
        "-prio": lambda j: -prio[j],
        "~safe": lambda j: ~safe[j],
        "cost": lambda j: cost(j),
        "-cost": lambda j: -cost(j),
        "is_exposed": lambda j: is_exposed(j),
        "~is_exposed": lambda j: ~is_exposed(j),
        "bonus": lambda j: bonus(j),
        "-part": lambda j: -part(j),
        "lack": lambda j: lack(j),
        "-lack": lambda j: -lack(j),
    }

    @m.action
    def start(j: Job):
        require(is_argmax(j, keys[key], where=lambda k: ~runs[k]))
        runs[j] = True

    @m.always
    def nothing_runs():
        return all_(~runs[j] for j in Job)

    return m


@pytest.mark.extended
@pytest.mark.parametrize("key", ["-prio", "~safe", "cost", "-cost", "is_exposed", "~is_exposed", "bonus"])
def test_a_key_has_the_values_of_the_name_that_it_is_printed_with(key):
    assert checked_comparisons(ranked(key)) >= 1


@pytest.mark.parametrize(
    ("key", "told"),
    [("-part", "part (1/4 against 3/4)"), ("lack", "lack (-1/4 against -3/4)"), ("-lack", "lack (-3/4 against -1/4)")],
)
def test_so_has_a_share(key, told):
    run = gangproof.run(ranked(key)).do("start")
    assert notes(run.counterexample.story)[0].endswith(told)


def preemption(size: int = 3) -> Machine:
    m = Machine("preemption")
    free = m.scalar("free", range(4), init=2)
    runs = m.scalar("runs", bool, init=False)

    @m.action(must_fire=False)
    def preempt():
        require(~runs)
        free.next += 1
        then()
        require(fits=free >= size)
        with when(free > 2):
            runs.next = True

    @m.always
    def waits():
        return ~runs

    return m


@pytest.mark.parametrize(
    ("size", "name", "fact"),
    [
        (4, "deadlock_free", "not fits: free = 3, which is less than size = 4"),
        (3, "waits", "because fits: free = 3, which is at least size = 3"),
    ],
)
def test_a_value_within_a_step_does_not_pass_for_that_of_a_state(size, name, fact):
    checked_comparisons(gangproof.machine(preemption, size=size))
    story = story_of(preemption, name, size=size)
    assert f"{fact}{MIDWAY}" in [*notes(story), *ending(story).splitlines()]


def test_the_constants_stand_above_the_run():
    text = str(gangproof.check(cycle))
    assert text.index("size = 3, rank = 0, home = queue1") < text.index("1  admit()")
    jobs, queues = story_of(cycle).constants
    assert (jobs.columns, jobs.rows[0]) == (("size", "rank", "home"), ("job1", ("3", "0", "queue1")))
    assert queues.rows == (("queue1, queue2", ("3",)),)


def test_a_picture_reads_a_mapping_in_both_ways():
    trace = gangproof.check(cycle)["nothing_happens"].trace
    assert "in queue2, 1" in trace.svg()


def gate(size: tuple[int, ...] = (37, 2), quota: int = 4, has_timeout: bool = False) -> Machine:
    """Room is kept for a job that can never start."""
    m = Machine("gate")
    m.sort(Job, len(size), ordered=True)
    need = m.constant("size", Job, size)
    done = m.variable("done", Job, bool, init=False)
    rings = m.scalar("rings", bool, init=False)

    def kept_for_others(j):
        return sum_(ite((k < j) & ~done[k], need[k], 0) for k in Job)

    @m.action(must_fire=False)
    def admit(j: Job):
        require(~done[j], leaves_room=kept_for_others(j) + need[j] <= quota)
        done[j] = True

    @m.action(must_fire=False)
    def ring():
        require(has_timeout)
        rings.next = ~rings

    @m.terminal
    def only_oversized_jobs_wait():
        return all_(done[j] | (need[j] > quota) for j in Job)

    @m.always
    def nobody_starves():
        return all_(implies(~done[j] & (need[j] <= quota), m.any_enabled(but=[ring])) for j in Job)

    @m.leads_to(fairness=[m.progress()])
    def starts(j: Job):
        return need[j] <= quota, done[j]

    return m


@pytest.mark.parametrize(
    ("name", "has_timeout"), [("deadlock_free", False), ("nobody_starves", True), ("starts", True)]
)
def test_a_stuck_run_explains_the_job_that_may_not_wait(name, has_timeout):
    text = ending(story_of(gate, name, has_timeout=has_timeout))
    assert "not leaves_room: kept_for_others(job2) + size[job2] = 39, which is more than quota = 4" in text
    assert "admit(job2)" in text
    assert "admit(job1)" not in text


def turns(size: tuple[int, ...] = (5, 3, 2), points: tuple[int, ...] = (80, 65, 1)) -> Machine:
    """The best job starts, but a smaller one preempts the job with the largest share."""
    m = Machine("turns")
    m.sort(Job, len(size), ordered=True)
    need, score = m.constant("need", Job, size), m.constant("score", Job, points)
    runs = m.variable("runs", Job, bool, init=False)
    last = m.element("last", Job)

    def fits(j):
        return ~runs[j] & (need[j] + sum_(ite(runs[k], need[k], 0) for k in Job) <= 6)

    def part(j):
        return share(need[j], 6)

    def was_large(j):
        return need[j] > 4

    @m.action
    def admit(j: Job):
        require(is_argmax(j, lambda k: score[k], where=fits))
        runs[j] = True
        last.next = j

    @m.action
    def preempt(j: Job):
        require(~runs[j], ~fits(j), any_(runs[k] & (need[k] > need[j]) for k in Job))
        goes = local(False, over=Job)
        victim = let(argmax(Job, part, where=lambda k: runs[k] & (part(k) > part(j))))
        with when(~victim.is_none()):
            goes[victim] = True
        for k in in_order(Job, where=lambda k: goes[k]):
            runs[k] = False

    @m.finitely_often(fairness=[])
    def preemption_stops():
        return preempt

    @m.step
    def large_jobs_stay():
        return all_(implies(~last.is_none() & was_large(last) & runs[j], after(runs[j])) for j in Job)

    return m


def test_a_loop_has_its_orders_and_shares():
    told = notes(story_of(turns, "preemption_stops"))
    assert "because, before this step, job1 goes before job2 by score (80 against 65)" in told
    shares = rf"{OPENING}part\(job1\) = 5/6, which is more than part\(job[23]\) = 1/[23]"
    assert any(re.fullmatch(shares, text) for text in told)
    assert "was_large(last)" in ending(story_of(turns, "large_jobs_stay"))


@pytest.mark.extended
def test_the_headline_belongs_to_the_trace_below_it(capsys):
    for name, words in [("preemption_stops", "a loop of 2 steps"), ("large_jobs_stay", "in step 2")]:
        assert command(["check", f"{__file__}:turns", "--property", name]) == 1
        headline = " ".join(capsys.readouterr().out.partition("\n\n")[0].split())
        assert f"VIOLATED: {name} does not hold." in headline
        assert words in headline


def ring(length: int = 200) -> Machine:
    m = Machine("ring")
    place = m.scalar("place", range(length), init=0)

    @m.action
    def even():
        require(place % 2 == 0)
        place.next += 1

    @m.action
    def odd():
        require(place % 2 == 1, place < length - 1)
        place.next += 1

    @m.action
    def wrap():
        require(place == length - 1)
        place.next = 0

    @m.finitely_often(fairness=[])
    def ends():
        return wrap

    @m.always
    def stays_low():
        return place < length - 1

    return m


@pytest.mark.parametrize("name", ["ends", "stays_low"])
def test_a_long_run_is_folded_and_loses_no_step(name):
    trace = gangproof.check(ring)[name].trace
    rows = [*trace.story.rows, *trace.story.loop]
    assert [step for row in rows for step in range(row.first, row.last + 1)] == list(range(1, len(trace) + 1))
    assert len(trace.explained().splitlines()) < 30
    assert rows[-1].first == len(trace)


@pytest.mark.extended
def test_every_route_tells_the_same_story(capsys, tmp_path):
    spec, fact = (
        f"{__file__}:gate",
        "not leaves_room: kept_for_others(job2) + size[job2] = 39, which is more than quota = 4",
    )
    page, itf = tmp_path / "run.html", tmp_path / "run.json"
    for words in (
        ["check", spec, "--html", page, "--trace", itf, "--trace-format", "itf"],
        ["check", spec, "--trace-format", "markdown"],
        ["prove", spec],
        ["diff", spec, spec, "--old", "quota=40"],
        ["replay", spec, "--trace", itf],
    ):
        command(list(map(str, words)))
        assert fact in " ".join(capsys.readouterr().out.split()), words[0]
    command(["check", spec, "--json"])
    assert fact in [line["text"] for line in json.loads(capsys.readouterr().out)["evidence"]["story"]["ending"]]
    with pytest.raises(AssertionError) as failure:
        assert_holds(gate)
    assert fact in " ".join(str(failure.value).split())
    for html in (page.read_text(encoding="utf-8"), gangproof.check(gate)._repr_html_()):
        assert fact in html


def test_markdown_keeps_text_as_text_and_ends_with_its_command(capsys):
    result = gangproof.check(f"{__file__}:cycle", capacity=3)
    text = result.markdown("nothing_happens")
    html = MarkdownIt("commonmark").enable("table").render(text)
    assert "No cycle | ever &lt;runs&gt; `here` *at* all." in html
    assert "<em>Admit what fits: `a | b` &lt;b&gt;first&lt;/b&gt;.</em>" in html
    assert html.count("<table>") == 3
    *_, line, _ = text.splitlines()
    assert command([*shlex.split(line)[1:], "--trace-format", "markdown"]) == 1
    assert capsys.readouterr().out == text
    with pytest.raises(UsageError, match="no run to show"):
        result.markdown("values_in_range")


@pytest.mark.parametrize("name", ["a|b", "<i>", "`x`", "a\\|b", "_y_"])
def test_the_name_of_an_element_stays_text_in_markdown(name):
    m = Machine("named")
    m.sort(Job, names=[name, "other"])
    size = m.constant("size", Job, [2, 1])
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        runs[j] = True

    @m.always
    def only_small_jobs_run():
        return all_(implies(runs[j], size[j] < 2) for j in Job)

    html = MarkdownIt("commonmark").enable("table").render(gangproof.check(m).markdown())
    shown = name.replace("<", "&lt;").replace(">", "&gt;")
    assert f"<td>{shown}</td>" in html
    assert f"<code>start({shown})</code>" in html
