"""Named values, local variables and guards after writes, in variations, proofs, explanations and exports."""

import runpy
import textwrap

import pytest

import gangproof
from model.explore import explore
from model.export.promela import promela
from model.export.tla import tla
from model.language import Machine, Sort, Variation, all_, choose, in_order, let, require, then, when
from model.language.storage.digest import digest
from model.mutants.generation import generate
from model.prove.any_size.prover import prove_any_size
from model.results.verdict import Outcome
from tests.helpers.model import breadth_first
from tests.helpers.model.peers_agreement import disagreement_of_bounded, expected
from tests.model.export.test_peers import PEERS

pytestmark = pytest.mark.extended

TEMPLATE = """
import types
from model.language import *
class Job(Sort): pass
class Team(Sort): pass
def spec(jobs: int = 3):
  m = Machine("cycle")
  m.sort(Job, jobs, ordered=True)
  m.sort(Team, 2)
  team_of = m.mapping("team_of", Job, Team, [0, *[1] * (jobs - 1)])
  is_spot = m.constant("is_spot", Job, [False, *[True] * (jobs - 1)])
  free, charged = m.scalar("free", range(3), init=2), m.scalar("charged", range(9), init=0)
  running, line = m.variable("running", Job, bool, init=False), m.queue("line", Job)
  s = types.SimpleNamespace(pool=free, kept=None)  # intended
  front, fullness = team_of[line.head()], share(free, 2)  # intended
  twice = free + free  # intended
  def _used(t):
    return count_(running[k] & (team_of[k] == t) for k in Job)
  def _place(pool=free):
    for j in in_order(line):
      with when(pool > 0):
        pool.next -= 1
        running[j] = True
        line.remove(j)
    return 0
  @m.action
  def submit(j: Job):
    require(~line.contains(j), ~running[j])
    line.append(j)
  @m.action
  def finish(j: Job):
    require(running[j])
    running[j] = False
    free.next += 1
  @m.action
  def cycle():
{body}
{more}
  return m
"""
GANG = "before = let(free)\n_place()\nrequire((before - free >= 2) & (charged < 9))\ncharged.next = before - free"
CLAIMS = """
@m.always
def pairs_start():
  return m.enabled(cycle) == ((free == 2) & (line.length() >= 2))
@m.step
def one_cycle_is_enough():
  return implies(after(let(free + 0)) < free, ~after(m.enabled(cycle)))
"""
FAIR_SHARE = """
require(~line.is_empty(), free > 0)
for _ in in_order(range(2)):
  j = argmin(Job, lambda i: (share(_used(team_of[i]), 2), line.position(i)), where=line.contains)
  with when(~j.is_none() & (free > 0)):
    running[j] = True
    free.next -= 1
    line.remove(j)
"""
CHAIN = """
left = let(free)
for _ in range(30):
  left = let(ite(left > charged, left - 1, left))
require(left >= 0)
charged.next = 1 - min_(left, 1)
"""
MARKS = """
victim = local(False, over=Job)
for j in in_order(Job, where=lambda i: is_spot[i]):
  victim[j] = ~any_(victim[i] for i in Job) & line.contains(j)
v = choose(Job)
require(victim[v])
line.remove(v)
"""


class Job(Sort):
    pass


@pytest.fixture
def spec(tmp_path):
    def load(body, more=""):
        path = tmp_path / f"spec{len(list(tmp_path.iterdir()))}.py"
        path.write_text(TEMPLATE.format(body=textwrap.indent(body, "    "), more=textwrap.indent(more, "  ")))
        return runpy.run_path(str(path))["spec"]

    return load


def after_submitting(machine, *jobs):
    run = gangproof.run(machine)
    for each in jobs:
        run = run.do("submit", each)
    return run


@pytest.mark.parametrize(
    "body",
    [
        "old = free\n_place()\ncharged.next = old - free",
        "old, _ = s.pool, 0\n_place()\ncharged.next = old - free",
        "old = {}\nold['free'] = free\n_place()\ncharged.next = old['free'] - free",
        "old = []\nold.append(free)\n_place()\ncharged.next = old[0] - free",
        "old = types.SimpleNamespace(value=free)\n_place()\ncharged.next = old.value - free",
        "s.kept = free\n_place()\ncharged.next = s.kept - free",
        "old = twice\n_place()\ncharged.next = old - twice",
        "old = running\n_place()\ncharged.next = count_(running[j] & ~old[j] for j in Job)",
        "old = front\n_place()\ncharged.next = _used(old)",
        "old = fullness\n_place()\ncharged.next = ite(old > fullness, 1, 0)",
        "old = line\n_place()\ncharged.next = old.length() - line.length()",
        "def charge(old):\n  _place()\n  charged.next = old - free\ncharge(free)",
        "def since(old):\n  return lambda: old - free\ntaken = since(free)\n_place()\ncharged.next = taken()",
        "charged.next = free - _place()",
        "def use(pool):\n  free = pool\n  pool.next = 0\n  then()\n  charged.next = free - pool\nuse(free)",
        "c = types.SimpleNamespace(old=free, total=charged)\n_place()\nc.total.next = c.old - free",
        "old = {'gpu': {}}\nold['gpu']['free'] = free\n_place()\ncharged.next = old['gpu']['free'] - free",
        "pairs = zip([free], [1])\n_place()\nfor old, price in pairs:\n  charged.next = (old - free) * price",
        "for old in [free]:\n  _place()\n  charged.next = old - free",
        "for _ in in_order(range(1)):\n  old = free\n  free.next = 0\ncharged.next = old",
    ],
)
def test_a_second_name_for_a_changing_variable_is_a_slip(spec, body):
    (warning,) = spec(body)().warnings
    assert "use let()" in warning


@pytest.mark.parametrize(
    "body",
    [
        GANG,
        "old = free + 0\n_place()\ncharged.next = old - free",
        "old = let(twice)\n_place()\ncharged.next = (old - twice) // 2",
        "old = share(twice, 4)\n_place()\ncharged.next = ite(old == 1, 2, 0)",
        "old = dominant(share(ite(running[j], 0, 1), 1) for j in Job)\n_place()\ncharged.next = ite(old > 0, 2, 0)",
        "old = let(running)\n_place()\ncharged.next = count_(running[j] & ~old[j] for j in Job)",
        "old = team_of[line.head()]\n_place()\ncharged.next = 1 + _used(old)",
        "with when(twice == 4):\n  _place()\n  charged.next = 2",
        "def charge(state):\n  _place(state.pool)\n  charged.next = 2 - state.pool\ncharge(s)",
        "with when(free > 0):\n  j = line.head()\n  charged.next = 1 + line.position(argmin(Job, lambda i: j == i))",
        "charged.next += 2 - _place()",
        "c = types.SimpleNamespace(free=free, total=charged)\n_place()\nc.total.next = 2 - c.free",
        "c = types.SimpleNamespace(pool=free)\nc.pool.next = 0\nthen()\ncharged.next = 2 - c.pool",
        "pool = free  # intended\n_place()\ncharged.next = 2 - pool",
    ],
)
def test_other_names_keep_their_value(spec, body):
    machine = spec(body)(2)
    assert machine.warnings == ()
    assert after_submitting(machine, "job2", "job1").do("cycle").state["charged"] == 2


PLAN = "for j in in_order(Job):\n  with when(left > 0):\n    left.next -= 1\n"
PLAN_ARRAY = "left = running\nfor j in in_order(Job):\n  left[j] = ~any_(left[i] for i in Job)\n"
PLAN_HELPER = f"def plan(left):\n{textwrap.indent(PLAN, '  ')}  return left\n"
PLAN_ITEM = PLAN.replace("left", "left[0]")
TAKE = PLAN.replace("left", "pool")


@pytest.mark.extended(cases=14)
@pytest.mark.parametrize(
    "body",
    [
        f"left = free\n{PLAN}charged.next = free - left",
        f"left = free\n{PLAN}free.next = left",
        f"left = free\n{PLAN}free.next = min_(left, 1)",
        f"left = free\n{PLAN}charged.next = ite(free > 1, left, 0)",
        f"left = free\nfree.next = 1\n{PLAN}",
        f"left, _ = s.pool, 0\n{PLAN}s.pool.next = max_(left, 1)",
        f"left = free if jobs > 1 else charged\n{PLAN}charged.next = charged + free - left",
        f"def taken(rest):\n  return free - rest\nleft = free\n{PLAN}charged.next = taken(left)",
        f"{PLAN_HELPER}rest = plan(free)\ncharged.next = free - rest",
        f"{PLAN_HELPER}free.next = plan(free)",
        "left = free\nleft.next -= 1\nthen()\nrequire(left >= 0, free > 1)",
        "left = free\nfor j in in_order(Job):\n  with when((left > 0) & (free > 1)):\n    left.next -= 1",
        f"{PLAN_ARRAY}charged.next = count_(left[j] & ~running[j] for j in Job)",
        f"{PLAN_ARRAY}for j in Job:\n  running[j] = left[j]",
        f"{PLAN_ARRAY}t = choose(Team)\ncharged.next = count_(left[k] & (team_of[k] == t) for k in Job) - _used(t)",
        "left = line\nfor j in in_order(Job):\n  left.remove(j)\ncharged.next = line.length() - left.length()",
        f"left = free\n{PLAN}",
        f"left = rest = free\n{PLAN}",
        f"_, left = 0, free\n{PLAN}",
        f"left, _, _ = free, 0, max(jobs, 1)\n{PLAN}",
        f"_, left, _, _ = 0, free, [jobs], 0\n{PLAN}",
        f"left, _ = free, 1 if jobs else 0\n{PLAN}",
        f"left, _ = free, [n for n in range(jobs)]\n{PLAN}",
        f"left = free\n{PLAN}left = free\n{PLAN}",
        f"left = free\nrequire(free > 0)\nbefore = let(free)\n{PLAN}charged.next = before - left",
        f"def used():\n  return 2 - free\nleft = s.pool\n{PLAN}charged.next = used()",
        f"def fits():\n  return left > 0\nleft = free\n{PLAN.replace('left > 0', 'fits()')}",
        f"left = free\ndef plan():\n{textwrap.indent(PLAN, '  ')}plan()",
        "left = free\n_place(left)",
        f"def plan(free):\n{textwrap.indent(PLAN.replace('left', 'free'), '  ')}left = free\nplan(left)",
        PLAN_ARRAY,
        f"pools = [free]\nleft = pools\n{PLAN_ITEM}",
        f"pools = [free]\nleft = pools[:]\n{PLAN_ITEM}",
        f"pools = {{0: free}}\nleft = dict(pools)\n{PLAN_ITEM}",
        f"import copy\nleft = copy.copy(s)\n{PLAN.replace('left', 'left.pool')}",
    ],
)
def test_a_working_copy_that_is_the_variable_is_a_slip(spec, body):
    assert any("left is not a copy" in warning for warning in spec(body)().warnings)


@pytest.mark.parametrize(
    "body",
    [
        f"pool = s.pool\n{TAKE}charged.next = 2 - pool",
        f"pool = s.pool\nrequire(free > 0)\nbefore = let(free)\n{TAKE}charged.next = before - pool",
        f"pool = s.pool\ntotal = local(2)\nrequire(free > 0)\n{TAKE}charged.next = total - pool",
        f"pool = [free, charged][0]\n{TAKE}charged.next = 2 - free",
        f"pools = [free, charged]\npool, bill = pools\n{TAKE}bill.next = 2 - pool",
        f"if jobs > 1:\n  left = free\nelse:\n  left = charged\n{PLAN}charged.next = 2 - left",
        f"left = [free]\n{PLAN_ITEM}charged.next = 2 - left[0]",
        f"left = [pool for pool in (free,)]\n{PLAN_ITEM}charged.next = 2 - left[0]",
        f"left = (free,)\n{PLAN_ITEM}charged.next = 2 - left[0]",
        f"pools = [free]\nleft, total = pools[0], 2\n{PLAN}charged.next = total - left",
        f"pools = [free]\nleft = _ = pools[0]\n{PLAN}charged.next = 2 - left",
        f"pools = [2, free]\ntotal, left = pools\n{PLAN}charged.next = total - left",
        f"left, total = free if jobs > 1 else charged, 2\n{PLAN}charged.next = total - left",
        "left = free\nrequire(left > 0)\nleft.next -= 2\nthen()\ncharged.next = 2 - free",
        f"left = free if jobs > 1 else charged\n{PLAN}charged.next = 2 - free",
        f"def used():\n  return 2 - free\npool = s.pool\n{TAKE}charged.next = used()",
        f"{PLAN_HELPER}before = let(free)\nplan(free)\ncharged.next = before - free",
        f"for left in (free,):\n{textwrap.indent(PLAN, '  ')}  charged.next = 2 + free - left",
        "left = free\nfor j in in_order(Job):\n  with when(free > 0):\n    left.next -= 1\ncharged.next = 2 - free",
        f"left = free  # intended\n{PLAN}charged.next = 2 - min_(free, left)",
    ],
)
def test_a_variable_may_be_written_through_another_name(spec, body):
    machine = spec(body)(2)
    assert machine.warnings == ()
    assert gangproof.run(machine).do("cycle").state["charged"] == 2


def test_a_quota_that_is_charged_after_a_loop_is_not_proved(spec):
    claim = "@m.always\ndef quota():\n  return charged <= 1"
    for value, outcome in (("let(free)", Outcome.VIOLATED), ("free", Outcome.UNKNOWN)):
        machine = spec(f"old = {value}\n_place()\ncharged.next = old - free", claim)(2)
        assert explore(machine)["quota"].outcome is outcome
        assert gangproof.prove(machine, only=["quota"])["quota"].verdict.outcome is outcome


def test_a_guard_after_a_loop_is_part_of_enabled(spec):
    machine = spec(GANG, CLAIMS)()
    assert explore(machine).outcome is Outcome.HOLDS
    assert breadth_first.explore(machine).violated == {}
    assert disagreement_of_bounded(machine, ["pairs_start", "deadlock_free"], expected(machine), 3) is None
    assert "before - free = 1, which is less than 2, midway" in repr(after_submitting(machine, "job1").why_not("cycle"))


def test_a_false_guard_does_not_hide_a_fault_before_it(spec):
    for start in ("", "then()\n"):
        found = explore(spec(f"{start}running[line.head()] = False\nthen()\nrequire(~line.is_empty())")())
        assert found["cycle_is_well_defined"].outcome is Outcome.VIOLATED
    found = explore(spec("with when(free > 0):\n  charged.next = 1\ncharged.next = 2\nthen()\nrequire(charged > 5)")())
    assert found["one_write_per_cell"].outcome is Outcome.VIOLATED


def test_a_guard_after_a_loop_follows_a_variation(spec):
    base = spec(GANG, CLAIMS)()
    free = base.variables[0]

    def starts(machine):
        return [
            bool(not after_submitting(machine, *jobs).why_not("cycle").failing)
            for jobs in ([], ["job1"], ["job1", "job2"])
        ]

    assert starts(Variation(base).change_variable("free", domain=range(5))) == [False, False, True]
    assert starts(Variation(base).drop_guard("cycle", "before")) == [True, True, True]
    assert starts(Variation(base).drop_guard("cycle", "charged")) == [False, False, True]
    assert starts(Variation(base).replace_guard("cycle", "before", lambda old: old | (free == 1))) == [
        False,
        True,
        True,
    ]
    dropped = Variation(base).drop_write("cycle", "free")
    assert starts(dropped) == [False, False, False]
    assert explore(dropped)["pairs_start"].outcome is Outcome.VIOLATED
    new = Variation(base)
    coin = new.scalar("coin", bool, init=False)

    @new.extend("cycle")
    def toss():
        require(free > 0)
        coin.next = choose(bool)

    assert explore(new).outcome is Outcome.HOLDS


def test_the_digest_sees_every_change(spec):
    base = spec(GANG)(2)
    mutants = [each for each in generate(base) if each.action == "cycle"][::3]
    assert digest(base) == digest(spec(GANG)(2))
    assert digest(base) not in {digest(each.applied_to(base)) for each in mutants}
    nested = "for _ in in_order(range(2)):\n  free.next = 0\n{}\n  charged.next = 1"
    assert digest(spec(nested.format("  then()"))()) != digest(spec(nested.format("for _ in in_order(range(2)):"))())


@pytest.mark.parametrize("body", [FAIR_SHARE, CHAIN])
def test_a_named_value_is_written_once(spec, body):
    machine = spec(body)(4)
    assert len(tla(machine).text) < 100_000
    assert len(promela(machine).text) < 200_000
    assert len(str(gangproof.show(machine))) < 10_000
    assert explore(machine).coverage.distinct_states == len(breadth_first.explore(machine).distance)
    assert gangproof.diff(machine, spec(body.replace("- 1", "- 2").replace("2)", "1)"))(4)).effect.edits


def test_a_listing_has_each_statement_once_and_in_its_place():
    class Job(Sort):
        pass

    m = Machine("cycle")
    m.sort(Job, 2, ordered=True)
    free, line, done = m.scalar("free", range(4), init=3), m.queue("line", Job), m.queue("done", Job)

    @m.action
    def cycle():
        for j in in_order(Job):
            with when(free > 0):
                rest = let(free - 1)
                free.next = 0
                then()
                free.next = rest
                line.remove(j); done.append(j)  # noqa: E702  # fmt: skip

    assert gangproof.show(m)["cycle"].parts[0].lines == (
        "for j: Job, in order:",
        "  let old_free = free",
        "  when free > 0:",
        "    let rest = free - 1",
        "    free = 0",
        "  then",
        "  when old_free > 0:",
        "    free = rest",
        "    line.remove(j)",
        "    done.append(j)",
    )


@pytest.mark.peers
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize(
    ("body", "more"),
    [(GANG, CLAIMS), (GANG.replace(">= 2", ">= 3"), ""), (FAIR_SHARE, ""), (MARKS, ""), (CHAIN, "")],
    ids=["gang", "deadlock", "fair_share", "marks", "chain"],
)
def test_spin_and_tlc_agree(spec, body, more, peer, tmp_path):
    machine = spec(body, more)()
    assert PEERS[peer](machine, expected(machine, idle_steps=peer == "spin"), tmp_path) is None


def test_let_is_proved_for_any_size():
    def counting(jobs: int = 2):
        m = Machine("counting")
        m.sort(Job, jobs)
        held = m.variable("held", Job, range(9), init=0)

        @m.action
        def take(j: Job):
            more = let(held[j] + 1)
            require(more <= 3)
            held[j] = more

        @m.always
        def small():
            return all_(let(held[j] + 1) <= 4 for j in Job)

        return m

    assert prove_any_size(counting, {"jobs": 2})["small"].verdict.outcome is Outcome.HOLDS


@pytest.mark.parametrize(
    ("helper", "call", "shown", "wrong"),
    [
        ("pass", "_used(team_of[j])", "_used(team2) = 2", "_used(job"),
        ("def load(i):\n    return _used(team_of[i])", "load(j)", "load(job2) = 2", "_used(job"),
        ("def load(i):\n    i = team_of[i]\n    return _used(i)", "load(j)", "= 2", "load(team"),
        ("def load(i, n):\n    n += 1\n    return _used(team_of[i]) * n", "load(j, 0)", "= 2", "load(job2, 1"),
        ("def load(pair):\n    return _used(team_of[pair[0]])", "load((j, 0))", "load((job2, 0)) = 2", "load(job"),
        (
            "def load(of):\n    return _used(team_of[of['job']])",
            "load({'job': j})",
            "load({job: job2}) = 2",
            "load(job",
        ),
        ("def load(x):\n    return 2 - x", "load(free) * ite(is_spot[j], 1, 0)", "load(free)", "load()"),
    ],
)
def test_an_explanation_shows_only_the_arguments_of_a_call(spec, helper, call, shown, wrong):
    claim = f"@m.always\ndef quota():\n  {helper}\n  return all_({call} <= 1 for j in Job)"
    text = gangproof.check(spec(GANG, claim))["quota"].trace.explained()
    assert shown in text
    assert wrong not in text


def test_why_not_explains_the_first_failing_guard_and_lists_the_others(spec):
    machine = spec("require(free == 2, free < 1, (charged > 0) | (free == 0))\ncharged.next = 1")()
    found = gangproof.run(machine).why_not("cycle")
    assert found.summary == ((0, "free = 2, which is not less than 1"), (0, "charged = 0"))
    assert found.reasons == (*found.summary, (0, "free = 2, not 0"))
