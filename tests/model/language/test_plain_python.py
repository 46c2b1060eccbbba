"""A body in plain Python means what Python does with it."""

import linecache
import random

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

import gangproof
from model.language import Machine, SpecError, require
from model.language.terms.partial import Demand
from model.language.terms.walking import walk
from model.semantics import Semantics
from tests.helpers.model.plain_python import Program, Programs, disagreement, machine_of

WITHOUT_A_SEQUENCE = {
    "logic": "require(held[a] and not free or 0 < free < 3)\nheld[a] = free or 2",
    "a read after a write": "held[a] += 1\nif held[a] == 2:\n    phase[a] = Phase.RUNS",
    "two writes": "held[a] = 1\nif free:\n    held[a] += 2\nif free > 2:\n    held[a] = 0",
    "a sum after a write": "held[a] = 2\nfree.next = sum(held[j] for j in Job if j != a or free)",
    "a swap": "before = free\nfree.next, held[a] = held[a], free\nheld[a] += before",
    "an early return": "if phase[a] is Phase.NEW:\n    return\nrequire(free)\nheld[a] = 0",
    "an element or None": "if holder is None:\n    holder.next = a\nheld[holder] += 1",
    "a total": "total = 0\nfor j in Job:\n    for n in Node:\n        total += pods[j, n]\nfree.next = total",
    "a flag": "ok = True\nfor j in Job:\n    if held[j] > 1:\n        ok = False\nrequire(ok)",
    "independent passes": """
        for n in Node:
            pods[a, n] += 1
            if pods[a, n] > 1:
                free.next += pods[a, n]
    """,
    "a guard in a loop": "for j in Job:\n    if j != a:\n        require(held[j] < 2)",
    "a search": "for j in Job:\n    if held[j] == 2:\n        break\nelse:\n    free.next = 9",
    "a list": """
        busy = []
        for j in Job:
            if held[j]:
                busy.append(j)
        for j in busy:
            held[j] = len(busy)
    """,
    "a dictionary": "left = {}\nfor j in Job:\n    left[j] = held[j]\nleft[a] += 1\nfree.next = max(left.values())",
    "a set": "used = {home[j] for j in Job if held[j]}\nfree.next = len(used - {home[a]})",
    "extremes": "free.next = max((held[j] for j in Job if j != a), default=0) - min(held[a], 1)",
    "match": """
        match phase[a], held[a]:
            case Phase.NEW, 0:
                free.next = 7
            case _, n:
                free.next = n
    """,
    "texts": "verdict = 'fits' if free > 1 else 'waits'\nif verdict == 'fits':\n    held[a] = 5",
    "the value of a member": "free.next = phase[a].value if phase[a].name != 'NEW' else 0",
    "tuples are values": """
        busy = tuple(j for j in Job if held[j])
        kept = frozenset(busy)
        more, others = busy, kept
        more += (a,)
        others |= {a}
        free.next = len(busy) + 10 * len(kept) + 100 * len(more) + 1000 * len(others)
    """,
    "a part of a text": "verdict = 'fits' if free else 'waits'\nif verdict in 'it fits':\n    held[a] = 5",
    "a closure": """
        def make():
            k = 1
            read = lambda: k
            if free:
                return read
            k = 2
            return read
        held[a] = make()()
    """,
    "division": """
        import math
        held[a], free.next = divmod(free - 2, need[a] - 3)
        steps[a] += 7 // need[a] + math.ceil((held[a] - 1) / need[a]) + (held[a] - 5) // 2 + 10 * ((free - 7) % 3)
    """,
    "exclusive or": "if (held[a] > 0) ^ (free > 1):\n    held[a] = 7",
    "a product": "import itertools\nfor j, n in itertools.product(Job, Node):\n    if held[j]:\n        pods[j, n] = 0",
}
WITH_A_SEQUENCE = {
    "first fit": "for j in Job:\n    if need[j] <= free:\n        free.next -= need[j]\n        held[j] += 1",
    "a lazy filter": "for j in (k for k in Job if need[k] <= free):\n    free.next -= need[j]",
    "the best so far": """
        best, score = None, None
        for j in Job:
            if phase[j] is not Phase.RUNS and (score is None or held[j] > score):
                best, score = j, held[j]
        holder.next = best
    """,
    "the last element": "for j in sorted(Job, key=lambda j: held[j]):\n    pass\nholder.next = j",
    "a plan of pairs": """
        plan = []
        for j in Job:
            for n in Node:
                if pods[j, n] and all(n != used for _, used in plan):
                    plan.append((j, n))
        for j, n in plan:
            pods[j, n] = 7
    """,
    "nonlocal": """
        room = free
        def take(j):
            nonlocal room
            if need[j] > room:
                return False
            room -= need[j]
            return True
        for j in reversed(Job):
            if take(j):
                held[j] = room
    """,
    "one of two lists": "p, q = [], [a]\nit = p if free else q\nit.append(a)\nheld[a] = len(p) - len(q)",
    "a list for each element": """
        lines = {n: [] for n in Node}
        for j in Job:
            if held[j]:
                lines[home[j]].append(j)
        free.next = len(lines[home[a]])
    """,
    "a list from each pass": """
        lines = {}
        for n in Node:
            lines[n] = [j for j in Job if pods[j, n]]
        lines[home[a]].append(a)
        for n in Node:
            pods[a, n] = len(lines[n])
    """,
    "infinity": """
        least = float("inf")
        for j in Job:
            if held[j] and need[j] < least:
                least = min(least, need[j])
        free.next = -1 if least == float("inf") else least
    """,
    "ratios": "holder.next = max(Job, key=lambda j: held[j] / need[j])",
    "a range of the state": "for i in range(need[holder or a]):\n    free.next += i + 1",
    "many rounds": """
        total = free
        for _ in range(40):
            if total % 2 == held[a] and holder is not None:
                total = total + total % 3 + held[holder]
            total += 1
        free.next = total
    """,
    "pairs": """
        from itertools import chain, combinations
        for j, k in combinations(chain([a], [j for j in Job if held[j]]), 2):
            free.next = 2 * free + need[j] - held[k]
    """,
    "an alias": "one = [a]\nother = one\nif free:\n    other.append(a)\nheld[a] = len(one)",
    "removing from the end": """
        victims = sorted((j for j in Job if held[j]), key=lambda j: -held[j])
        for victim in reversed(victims):
            if sum(need[v] for v in victims if v != victim) >= free:
                victims.remove(victim)
        free.next = sum(need[v] for v in victims)
    """,
    "removing before a break": """
        line = list(Job)
        for j in line:
            if held[j]:
                line.remove(j)
                break
        holder.next = line[0]
    """,
    "zip": "for j, n in zip(sorted(Job, key=lambda j: held[j]), Node):\n    pods[j, n] += 1",
    "slices": """
        line = [j for j in Job if held[j]]
        line.insert(1, a)
        for j in line[1:free]:
            held[j] = line.index(j)
    """,
    "defaultdict": """
        import collections
        load = collections.defaultdict(int)
        for j in Job:
            load[home[j]] += held[j]
        free.next = load[home[a]] + len(load)
    """,
    "a named tuple": """
        import collections
        Offer = collections.namedtuple("Offer", "score job")
        holder.next = min(Offer(held[j], j) for j in Job).job
    """,
    "a key that is a method": "left = {j: held[j] for j in Job}\nholder.next = max(left, key=left.get)",
    "a list or a tuple": "for j in [k for k in Job if held[k]] or (a,):\n    free.next += need[j]",
    "objects": """
        import types
        offers = [types.SimpleNamespace(job=j, score=held[j]) for j in Job if held[j]]
        if offers:
            holder.next = max(offers, key=lambda offer: offer.score).job
    """,
    "a star": "head, *rest, last = [a, *(j for j in Job if held[j]), a]\nheld[head] = len(rest) + need[last]",
    "a pattern for a pair or None": """
        match next(((j, held[j]) for j in Job if held[j]), None):
            case j, n:
                held[j] = n + 1
            case None:
                free.next = 9
    """,
    "update": "left = {j: held[j] for j in Job}\nleft.update({a: 7})\nfree.next = sum(left.values())",
    "a Counter": """
        import collections
        c = collections.Counter([home[j] for j in Job if held[j]] + [home[a]])
        c[home[a]] += 2
        c.update([home[a]])
        for i, (n, k) in enumerate(c.items()):
            pods[a, n] = k + 10 * i
    """,
    "fractions": """
        import fractions
        holder.next = min(Job, key=lambda j: max(fractions.Fraction(held[j] * w, t) for w, t in ((1, 2), (need[j], 3))))
    """,
    "a ratio beside a fraction": """
        import fractions
        if held[a] / need[a] > fractions.Fraction(1, 2):
            held[a] = 8
    """,
    "a tuple that grows": """
        t = ()
        for j in Job:
            if held[j]:
                t += (j,)
        free.next = len(t) + sum(i * need[j] for i, j in enumerate(t))
    """,
    "the best of some combinations": """
        import itertools
        down = [j for j in Job if held[j]]
        best = None
        for count in range(1, len(down) + 1):
            for some in itertools.combinations(down, count):
                if sum(held[j] for j in some) < 4 and (best is None or len(some) > len(best)):
                    best = some
        require(best is not None)
        for i, j in enumerate(best):
            held[j] = 7 + i
    """,
    "texts as keys": """
        import collections
        used = collections.defaultdict(int)
        for j in Job:
            if held[j]:
                used['x' if need[j] > 1 else 'y'] += held[j]
        free.next = sum(i * v for i, v in enumerate(used.values(), 1)) + 100 * used['y']
    """,
    "a list that its loop reads": """
        chosen = [a]
        if free:
            for j in sorted(Job, key=lambda j: -held[j]):
                if sum(need[k] for k in chosen) + need[j] > 2 + free:
                    break
                chosen.append(j)
        free.next = sum(i * need[j] for i, j in enumerate(chosen))
    """,
    "a set that its loop reads": """
        seen = set()
        for j in Job:
            if held[j] > len(seen):
                seen.add(j)
            steps[j] += len(seen)
    """,
    "a guard in a sequence": "for j in Job:\n    free.next -= held[j]\n    require(free >= -1)",
}
_SIZES = "sizes = [held[j] for j in Job if held[j] > 1]\n"
MAY_RAISE = {
    "a search that stops early": "free.next = int(6 in (6 // (held[j] % 3) for j in Job))",
    "a value that only one branch uses": _SIZES + "least = min(sizes)\nif sizes:\n    free.next = least",
    "a value that nothing uses": "first = next(j for j in Job if held[j] > 1)\nheld[a] = free or 1",
    "a value before its guard": "size = need[holder]\nrequire(holder is not None)\nfree.next = size or 1",
    "a write before its guard": _SIZES + "free.next = max(sizes)\nrequire(sizes)",
    "a write that a later one replaces": _SIZES + "free.next = max(sizes)\nfree.next = 0",
    "a default": "free.next = {0: 1, 1: 1, 2: 2, 3: 0}.get(free, 6 // (held[a] % 3))",
    "a missing list": "free.next = len({Phase.NEW: [], Phase.RUNS: [a]}[phase[a]])",
    "a missing text": "if ('few', 'many')[held[a]] == 'few':\n    free.next = 0",
    "a loop over None": "for j in [a] if free else None:\n    held[j] = 0",
    "the items of a list": "free.next = len([6 // (held[j] % 3) for j in Job])",
    "a name of one branch": "if free:\n    n = 1\nother = n\nif free:\n    held[a] = other",
    "an assert in a comprehension": """
        def checked(j):
            assert held[j]
            return [j]
        free.next = sum(len(checked(j)) for j in Job)
    """,
    "a key that is None": "line = sorted(Job, key=lambda j: held[j] or None)\nfree.next = 0",
    "None in a tuple": "is_less = (free, held[a] or None) < (1, 2)\nfree.next = 0",
    "any stops early": "free.next = int(any(6 // (held[j] % 3) > 3 for j in Job))",
    "next stops early": "free.next = next((6 // (pods[j, home[j]] % 3) for j in Job if held[j]), 0)",
    "a search stops early": "for j in Job:\n    if 6 // (held[j] % 3) > 3:\n        break\nelse:\n    free.next = 9",
    "a guard in an earlier pass": "for j in Job:\n    require(held[j] < 2)\n    n = 6 // (held[j] % 3)",
    "a pass of a cycle": """
        for j in sorted((j for j in Job if pods[j, home[j]]), key=lambda j: -held[j]):
            share = 6 // (held[j] % 3)
            if free > held[j]:
                free.next -= 1
        require(free)
    """,
}
CANNOT_RAISE = {
    "a branch": _SIZES + "if sizes:\n    least = min(sizes)\n    if free:\n        free.next = least",
    "an early return": _SIZES + "if not sizes:\n    return\nleast = min(sizes)\nif free:\n    free.next = least",
    "a guard": "require(holder is not None)\nsize = need[holder]\nif free:\n    free.next = size",
    "a later argument of require": "require(holder != None, held[holder] or free)",
    "implies": "require(implies(free > 0 and holder is not None, held[holder] > 0))",
    "&": "require((holder is not None) & (held[holder] > 0 or free > 0))",
}
REFUSED = {
    "while": "while free:  # here\n    free.next -= 1",
    "try": "if free:\n    try:  # here\n        held[a] = 1\n    finally:\n        pass",
    "a range without a bound": "for _ in range(free):  # here\n    held[a] += 1",
    "a list that changes in its loop": """
        line = list(Job)
        for j in line:  # here
            if held[j]:
                line.remove(j)
    """,
    "the order of a set": "holder.next = next(iter({j for j in Job if held[j]}), None)  # here",
    "a write in a comprehension": """
        def take(j):
            held[j] = 0  # here
            return True
        require(any(take(j) for j in Job))
    """,
    "a value of two types": "amount = 1 if free else 'none'\nheld[a] = amount  # here",
    "a library that changes a list": "import heapq\nline = [3]\nif free:\n    heapq.heappush(line, 1)  # here",
    "an iterator for all passes": "weights = iter([1, 2, 3])\nfor j in Job:\n    held[j] = next(weights)  # here",
    "an iterator that is used after a write": """
        numbered = enumerate(held[j] for j in Job)
        held[a] = 9
        free.next = sum(n for _, n in numbered)  # here
    """,
    "a library that takes a generator": "import math\nrequire(math.prod(held[j] for j in Job))  # here",
    "a text of the state": "verdict = 'fits' if free else 'waits'\nrequire(f'{verdict}' == 'fits')  # here",
    "a number that is False": "require((free and held[a] > 0) is False)  # here",
    "a class pattern": "match held[a]:\n    case int():  # here\n        free.next = 9",
    "setattr": "import types\nplan = types.SimpleNamespace(n=0)\nif free:\n    setattr(plan, 'n', 1)  # here",
    "a real list": "words = 'a b'.split()\npush = words.append\nif free:\n    push('c')  # here",
    "an object for each element": """
        import types
        plans = {j: types.SimpleNamespace(n=0) for j in Job}
        plans[a].n = 5  # here
    """,
    "or between two blocks": "with when(free > 0) or when(held[a] > 0):  # here\n    held[a] = 1",
    "& inside a chain of comparisons": "require(free > 0 & 2 > free)  # here",
    "a generator that is used twice": """
        busy = (j for j in Job if held[j])
        require(any(busy))
        require(any(busy))  # here
    """,
}


@pytest.mark.parametrize("body", WITHOUT_A_SEQUENCE.values(), ids=WITHOUT_A_SEQUENCE)
def test_an_action_without_a_sequence_needs_no_order_and_has_one_stage(body):
    program = Program(body, is_ordered=False)
    assert disagreement(program, states=40) is None
    assert not machine_of(program).actions[0].later_stages


@pytest.mark.extended
@pytest.mark.parametrize("body", WITH_A_SEQUENCE.values(), ids=WITH_A_SEQUENCE)
def test_a_sequence_is_pythons(body):
    assert disagreement(Program(body), states=40) is None


@pytest.mark.parametrize("name", ["first fit", "the best so far", "the last element", "zip"])
def test_a_sequence_needs_an_ordered_sort(name):
    with pytest.raises(SpecError, match="ordered=True"):
        machine_of(Program(WITH_A_SEQUENCE[name], is_ordered=False))


@pytest.mark.parametrize("body", REFUSED.values(), ids=REFUSED)
def test_what_cannot_be_translated_is_an_error_in_its_line(body):
    with pytest.raises(SpecError) as caught:
        machine_of(Program(body))
    assert "# here" in linecache.getline(caught.value.at.file, caught.value.at.line)


@pytest.mark.parametrize(
    "body",
    [
        "assert free < 3",
        "if free == 3:\n    raise ValueError",
        "held[a] = min(need[j] for j in Job if free < 3)",
        "held[a] = (4, 5, 6)[free]",
        "held[a] = {0: 1, 1: 1, 2: 2}[free]",
        "assert (holder is None) == (free < 3)",
        "held[a] = 6 // (0 if free == 3 else need[a])",
        "line = sorted(Job, key=lambda j: (1, None if free == 3 else need[j]))\nheld[a] = 1",
        "if free < 3:\n    amount = 1\nheld[a] = amount",
        "for j in Job:\n    held[j] = free\n    assert held[a] < 3",
    ],
)
def test_a_step_in_which_python_would_raise_is_not_well_defined(body):
    assert_fails_only_if_three_are_free(body)


_COST = "never = float('inf')\ncost = need[a] if free < 3 else never\n"


@pytest.mark.parametrize(
    "result",
    [
        "cost + 1",
        "free - cost",
        "cost + cost",
        "never - free",
        "-cost",
        "abs(-cost)",
        "sum([cost, 1])",
        "sum([cost, free > 1])",
        "sum(never for j in Job if free == 3)",
        "sum((held[j] if held[j] < 2 else never for j in Job), free)",
        "min((held[j] for j in Job if held[j] > 0), default=never) + 1",
    ],
)
@pytest.mark.parametrize("bound", ["never", "3"])
def test_a_sum_with_infinity_means_what_it_does_in_python(result, bound):
    assert disagreement(Program(f"{_COST}held[a] = 1 if {result} < {bound} else 2"), states=30) is None


@pytest.mark.parametrize("start", ["0", "cost"])
def test_a_loop_may_add_up_infinite_costs(start):
    loop = f"total = {start}\nfor j in Job:\n    total += held[j] if held[j] < 2 else never\n"
    assert disagreement(Program(f"{_COST}{loop}held[a] = 1 if total < 3 else 2"), states=30) is None


@pytest.mark.parametrize("result", ["2 * cost", "cost // 2", "cost - cost"])
def test_other_arithmetic_on_infinity_does_not_pass_for_a_finite_number(result):
    assert_fails_only_if_three_are_free(f"{_COST}held[a] = 1 if {result} < never else 2")


@pytest.mark.parametrize(
    "use",
    [
        "if cost < never:\n    held[a] = cost + 1",
        "require(cost != never)\nheld[a] = cost + 1",
        "held[a] = sum(n for n in (cost, 1) if n < never)",
    ],
)
def test_arithmetic_after_a_test_for_infinity_is_no_error(use):
    assert disagreement(Program(_COST + use), states=20) is None


def assert_fails_only_if_three_are_free(body):
    semantics = Semantics(machine_of(Program(body)))
    (check,) = (claim for claim in semantics.machine.properties if claim.is_generated)

    def is_well_defined(free):
        state = tuple(free if cell.variable.name == "free" else 0 for cell in semantics.cells)
        states = [state, semantics.fire(semantics.instances[0], state)]
        return all(semantics.evaluate(check.condition, reached, {}) for reached in states)

    assert is_well_defined(2)
    assert not is_well_defined(3)


@pytest.mark.parametrize("body", MAY_RAISE.values(), ids=MAY_RAISE)
def test_an_error_counts_exactly_where_python_raises_it(body):
    program = Program(body)
    assert disagreement(program, states=20) is None
    assert "act_is_well_defined" in [claim.name for claim in machine_of(program).properties]


@pytest.mark.extended
def test_an_error_leads_the_answer_and_not_the_deadlock_that_it_causes():
    def spec():
        m = Machine("empty")
        free = m.scalar("free", range(2), init=1)

        @m.action
        def take():
            require(min(1 for n in (0, 1) if n < free) == 1 and free)
            free.next = 0

        return m

    assert gangproof.check(spec).leading_violation.name == "take_is_well_defined"
    assert gangproof.check(spec, only=["deadlock_free"]).leading_violation.name == "deadlock_free"


def test_without_an_order_the_pass_that_raises_may_come_first():
    semantics = Semantics(machine_of(Program(MAY_RAISE["a guard in an earlier pass"], is_ordered=False)))
    (check,) = (claim for claim in semantics.machine.properties if claim.is_generated)

    def is_well_defined(*held):
        return semantics.evaluate(check.condition, held + (0,) * (len(semantics.cells) - len(held)), {})

    assert is_well_defined(2, 3, 1)  # the guard of its own pass prevents the division by zero
    assert not is_well_defined(2, 0, 1)


def test_a_value_that_a_property_does_not_use_may_still_raise():
    helpers = "def least():\n    n = min(held[j] for j in Job if held[j] > 1)\n    return n if free > 2 else 0"
    assert disagreement(Program("pass", helpers, claim="least() < 2"), states=20) is None


@pytest.mark.parametrize("body", CANNOT_RAISE.values(), ids=CANNOT_RAISE)
def test_a_value_that_an_earlier_test_protects_adds_no_guard_and_no_error(body):
    semantics = Semantics(machine_of(Program(body)))
    (action,) = semantics.machine.actions
    (check,) = (claim for claim in semantics.machine.properties if claim.is_generated)
    assert not any(isinstance(part, Demand) for guard in action.guards for part in walk(guard.condition))
    assert semantics.evaluate(check.condition, (0,) * len(semantics.cells), {})


@pytest.mark.parametrize(
    "body",
    [
        "for j in Job:\n    held[j] = held[a] + 1",
        "for j in Job:\n    held[j] = free\n    free.next += 1",
        "def count(job=None):\n    return 0 if job is None else 1\nheld[a] = count(holder)",
        "def take():\n    free.next += 1\n    return 1\nfree.next += take()",
    ],
)
def test_what_the_core_reads_otherwise_than_python_is_a_slip(body):
    program = Program(body)
    assert disagreement(program) is not None
    assert len(machine_of(program).warnings) == 1


def test_a_simultaneous_loop_in_core_words_is_a_slip_only_beside_plain_python():
    loop = "for j in Job:\n    with when(held[a] > 0):\n        held[j] = 0"
    assert not machine_of(Program(loop)).warnings
    assert len(machine_of(Program(loop, claim="free > 0 or not free")).warnings) == 1


@pytest.mark.parametrize("test", ["~(free > 0) and held[a]", "mode == Phase.RUNS", "mode.name == 'RUNS'"])
def test_a_test_of_the_state_is_no_dead_code(test):
    program = Program(f"if {test}:\n    held[a] = 1", helpers="mode = m.scalar('mode', Phase, init=Phase.NEW)")
    assert not machine_of(program).warnings


def test_an_assert_counts_in_a_helper_of_a_property_whatever_that_returns():
    helpers = "def busy():\n    assert free < 3\n    return [j for j in Job if held[j]]"
    machine = machine_of(Program("pass", helpers, claim="len(busy()) < 3"))
    assert "claim_is_well_defined" in [claim.name for claim in machine.properties]


def test_a_condition_that_nothing_reads_is_a_slip():
    assert len(machine_of(Program("fits = free > 0 and not held[a]\nheld[a] = 1")).warnings) == 1


@pytest.mark.extended
@settings(max_examples=40, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))
@given(st.integers(0, 10**6), st.integers(1, 2))
@pytest.mark.parametrize("may_raise", [False, True])
def test_a_drawn_program_agrees_with_python(may_raise, seed, depth):
    program = Programs(random.Random(seed), depth, may_raise=may_raise).draw()
    assert disagreement(program) is None, program
