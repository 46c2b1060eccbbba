"""A spec with a likely slip never HOLDS, and its line is named. Similar code that means what it says is accepted."""

import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof import Outcome
from gangproof.runtime import owners as _owners
from model.language import SpecError
from model.language.storage.digest import digest
from specs.registry import SHIPPED, mutants
from tests.helpers.specs import derived

SPEC = """
import contextlib, dataclasses, enum, itertools
from model.language import *
class Job(Sort): pass
class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    DONE = 2
class Order(enum.Enum):
    FIFO = "fifo"
    FAIR = "fair"
{top}
def spec(size: int = 2, strict: bool = True, order: Order = Order.FIFO) -> Machine:
    m = Machine("slip")
    m.sort(Job, 2)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    held = m.variable("held", Job, range(3), init=0)
    waiting = m.set("waiting", Job)
    def idle(k): return held[k] == 0
{scope}
    @m.action
    def start(j: Job):
        require(idle(j))
{action}
        phase[j] = Phase.RUNNING
    @m.always
    def claim():
{claim}
    return m
{end}
"""
DEFAULTS = {"top": "", "scope": "", "action": "", "claim": "return all_(held[j] < 3 for j in Job)", "end": ""}
INDENTS = {"top": 0, "scope": 4, "action": 8, "claim": 8, "end": 4}


def write(folder: Path, **parts: str) -> tuple[str, list[int]]:
    """Return the spec's name, and the lines that end with ``#!``."""
    text = SPEC.format(**{k: textwrap.indent(v, " " * INDENTS[k]) for k, v in (DEFAULTS | parts).items()})
    (folder / "slip.py").write_text(text)
    return f"{folder}/slip.py:spec", [i for i, line in enumerate(text.splitlines(), 1) if line.endswith("#!")]


def named_lines(spec: str) -> list[int]:
    try:
        return [int(each.split(":")[1]) for each in gangproof.machine(spec).warnings]
    except SpecError as error:
        return [error.at.line]


@pytest.mark.parametrize(
    "parts",
    [
        {"claim": "return any_(implies(idle(j), phase[j] == Phase.DONE) for j in Job) #!"},
        {"claim": "return any_(all_(implies(j != k, idle(k)) for k in Job) for j in Job)"},
        {"scope": "@m.sometimes\ndef goal(): return implies(waiting.is_empty(), any_(~idle(j) for j in Job)) #!"},
        {"scope": "@m.sometimes\ndef goal(): return implies(strict, any_(idle(j) for j in Job))"},
        {"scope": "@m.action\ndef give(a: Job, b: Job): #!\n    held[a] = 1"},
        {"scope": "@m.action\ndef give(a: Job, b: Job):\n    require(any_(k == b for k in Job))\n    held[a] = 1"},
        {"scope": "@m.action\ndef give(a: Job, _b: Job):\n    held[a] = 1"},
        {"claim": "return all_([waiting.size() <= size, min_((waiting.size(), 1)) <= 1])"},
    ],
)
def test_logic_that_rarely_says_what_was_meant(tmp_path: Path, parts: dict[str, str]) -> None:
    spec, lines = write(tmp_path, **parts)
    assert named_lines(spec) == lines


LEADER = "import operator\nleader = m.element('leader', Job)\n"


@pytest.mark.parametrize(
    "parts",
    [
        {"action": "require(idle != any(n for n in (0, 1))) #!"},
        {"action": "require(idle not in tuple(n for n in (0, 1))) #!"},
        {"action": "tuple(held[j] != n for n in (1, 2)) #!"},
        {"action": "require(all_(tuple(held[j] != n for n in (1, 2))))"},
        {"action": "class Rules:\n    is_free = idle != 0 #!\nrequire(Rules.is_free)"},
        {"action": "class Rules:\n    is_free = idle(j)\nrequire(Rules.is_free)"},
        {"scope": "def stop[T](j: Job) -> None: held[j] = 0 #!"},
        {"scope": "def most[T: int](n: T = 1) -> T: return n #!"},
        {"scope": "def most[T: int](n: T = 1) -> T: return n", "action": "held[j] = most()"},
        {"scope": "class Box[T]: pass\ntype Pair[T] = tuple[T, T]"},
        {"scope": LEADER, "action": "require(operator.is_not_none(leader)) #!\nleader.next = j"},
        {"scope": LEADER, "action": "require(operator.is_not(leader, None)) #!\nleader.next = j"},
        {"scope": LEADER + "def is_set(k): return operator.is_not_none(k)", "action": "require(is_set(leader))"},
        {"scope": LEADER, "action": "require(operator.is_not_none(size), leader.is_none())\nleader.next = j"},
    ],
)
def test_a_slip_in_the_forms_of_a_recent_python(tmp_path: Path, parts: dict[str, str]) -> None:
    spec, lines = write(tmp_path, **parts)
    assert named_lines(spec) == lines


@pytest.mark.parametrize(
    "parts",
    [
        {"scope": "def idle(k): return held[k] == 1 #!"},
        {"top": "def most(): return 1\ndef most(): return 2 #!", "action": "held[j] = most()"},
        {"scope": "if strict:\n    def idle(k): return held[k] == 1"},
        {"scope": "first = idle\ndef idle(k): return ~first(k)"},
        {"action": "held[j] = 1\n+ 1 #!"},
        {"action": "held[j] = 2\n- size * 1 #!"},
        {"action": "held[j] = (1\n+ 1)"},
    ],
)
def test_a_helper_that_is_defined_twice_and_a_stray_operand(tmp_path: Path, parts: dict[str, str]) -> None:
    spec, lines = write(tmp_path, **parts)
    assert named_lines(spec) == lines


CHOSEN = """m.sort(Node, 2, ordered=True)
place = m.element("place", Node, over=Job)
leader = m.element("leader", Job)
mode = m.scalar("mode", Phase, init=Phase.WAITING)
def best(): return argmin(Node, key=lambda n: count_(place[k] == n for k in Job))
"""
PLACED = "\nplace[j] = best()"


@pytest.mark.parametrize(
    ("outside", "action"),
    [
        ("", "node = argmin(Node, key=lambda n: 0)\nwith when(node is None): #!\n    place[j] = node"),
        ("", "node = argmax(Node, key=lambda n: 0)\nif node is not None: #!\n    place[j] = node"),
        ("", "node = let(place[j])\nrequire(node is None)\nplace[j] = node"),
        ("", "require(best() is not None) #!"),
        ("def home(k): return place[k]", "require(home(j) is None)"),
        ("def node_or_none(): return best() if strict else None", "require(node_or_none() is not None)" + PLACED),
        ("", "node = best()\nassert node is not None\nplace[j] = node"),
        ("", "node = best()\nrequire(~node.is_none())\nplace[j] = node"),
        ("home = lambda k: place[k]", "require(home(j) is None)"),
        ("def same(n): return n", "require(same(best()) is None) #!"),
        ("def both(k): return best(), held[k]", "node, held[j] = both(j)\nrequire(node is None) #!\nplace[j] = node"),
        ("def both(): return best(), None", "node, limit = both()\nrequire(limit is None)\nplace[j] = node"),
        ("", "node = None\nnode = best()\nrequire(node is None) #!\nplace[j] = node"),
        ("", "node = None\nif strict:\n    node = best()\nif node is not None:\n    place[j] = node"),
        ("", "node = None\nfor _ in 'ab':\n    if node is None:\n        node = best()\nplace[j] = node"),
        ("is_free = leader is None #!", "require(is_free)"),
        ("is_on = order in {Order.FIFO}", "require(is_on)"),
        ("wanted = {mode: Phase.DONE}.get(mode)", "require(mode != wanted)"),
        ("is_on = mode in {Phase.RUNNING}  # intended", "require(is_on)"),
    ],
)
def test_a_question_about_a_python_object(tmp_path: Path, outside: str, action: str) -> None:
    uses = "\nrequire(leader.is_none(), mode != Phase.DONE, best() != place[j])\n"
    spec, lines = write(tmp_path, top="class Node(Sort): pass", scope=CHOSEN + outside, action=uses + action)
    assert named_lines(spec) == lines


@pytest.mark.parametrize(
    ("outside", "action"),
    [
        ("is_on = mode in {p for p in Phase if p.value} #!", "require(is_on)"),
        ("is_on = mode in {Phase.RUNNING, Phase.DONE} #!", "require(is_on)"),
        ("ACTIVE = frozenset(Phase) - {Phase.DONE}\nis_on = mode not in ACTIVE #!", "require(is_on)"),
        ("costs = {Phase.RUNNING: 1}\ncost = costs.get(mode, 0) #!", "held[j] = cost"),
        ("def is_on(p): return p in {Phase.RUNNING} #!\non = is_on(mode)", "require(on)"),
    ],
)
def test_a_lookup_that_cannot_succeed_is_an_error(tmp_path: Path, outside: str, action: str) -> None:
    spec, (line,) = write(tmp_path, top="class Node(Sort): pass", scope=CHOSEN + outside, action=action)
    with pytest.raises(SpecError, match="looked up") as caught:
        gangproof.machine(spec)
    assert caught.value.at.line == line


LOST = [
    {"claim": "ok = all_(idle(j) for j in Job) #!\nok = any_(idle(j) for j in Job)\nreturn ok"},
    {"claim": "a = all_(idle(j) for j in Job) #!\nb = any_(idle(j) for j in Job)\nreturn b"},
    {"claim": "for n in (1, 2):\n    ok = all_(held[j] != n for j in Job) #!\nreturn ok"},
    {"claim": "parts = [all_(idle(j) for j in Job),\n  any_(idle(j) for j in Job)] #!\nreturn parts[0]"},
    {"claim": "a, b = all_(idle(j) for j in Job), any_(idle(j) for j in Job) #!\nreturn a"},
    {"action": "room = held[j] < size #!"},
    {"action": "ok = idle(j) #!\nok = held[j] < 1\nif strict:\n    require(ok)"},
    {"action": "guards = []\nguards.append(held[j] < size) #!"},
    {"action": "guards = {}\nguards['a'] = held[j] < size #!"},
    {"action": "guards = [held[j] != n for n in (1, 2)] #!"},
    {"action": "guards = [held[j] != 1]\nguards + [held[j] != 2] #!\nrequire(*guards)"},
    {"action": "assert (held[j] < size, 'room') #!"},
    {"action": "map(require, [held[j] < size]) #!"},
    {"action": "for g, n in zip([held[j] < 1,\n  held[j] < 2], [0]): #!\n    require(g | (held[j] == n))"},
    {"scope": "def fits(k):\n    small = held[k] < 1 #!\n    return held[k] < 2", "action": "require(fits(j))"},
    {"scope": "n = m.scalar('n', range(3), init=0)\nn < 2 #!"},
    {"scope": "small = all_(held[j] < 2 for j in Job) #!"},
    {"scope": "claims = []", "action": "claims.append(held[j] < 2) #!"},
]
DEAD = [
    {"claim": "return all_(idle(j) for j in Job)\nreturn any_(idle(j) for j in Job) #!"},
    {"claim": "if strict:\n    return all_(idle(j) for j in Job)\nelse:\n    return True\nreturn False #!"},
    {"claim": "for n in (1, 2):\n    return all_(held[j] != n for j in Job) #!"},
    {"claim": "return all_(idle(j) for j in Job)\n@m.always\ndef late(): return False #!"},
    {"end": "@m.always\ndef late(): return False #!"},
    {"scope": "def take(k):\n    return\n    held[k] = 1 #!", "action": "take(j)"},
    {"action": "for n in (1, 2):\n    continue\n    require(held[j] != n) #!"},
    {"action": "for n in (1, 2):\n    require(held[j] != n)\n    break #!"},
    {"action": "if ~strict: #!\n    require(held[j] < 1)"},
    {"action": "lax = ~strict #!\nif lax:\n    require(held[j] < 1)"},
    {"action": "held[j] = 1 if ~(size > 1) else 0 #!"},
    {"scope": "def limit(flag): return 1 if ~flag else 2 #!", "action": "require(held[j] < limit(strict))"},
    {"action": "if order == 'fifo': #!\n    held[j] = 1"},
    {"action": "if order in ('fifo', 'fair'): #!\n    held[j] = 1"},
    {"action": "if strict == 'true': #!\n    held[j] = 1"},
    {"action": "if order == Order.FAIR or Order.FIFO: #!\n    held[j] = 1"},
    {"action": "if size == 1 or 3: #!\n    held[j] = 1"},
    {"action": "if False: #!\n    held[j] = 1"},
    {"action": "if strict:\n    held[j] = 0\nelif strict: #!\n    held[j] = 1"},
    {"action": "if (n > 5 for n in (1, 2)): #!\n    held[j] = 1"},
    {"action": "require(held[j] < 2) and require(held[j] < 1) #!"},
    {"action": "for n in range(2, 0): #!\n    require(held[j] != n)"},
    {"scope": "def take(k):\n    held[k] = 1\n    yield", "action": "take(j) #!"},
    {"action": "def take(): #!\n    held[j] = 1"},
    {"scope": "def small(): return all_(idle(j) for j in Job) #!"},
    {"scope": "m.always\ndef small(): return all_(idle(j) for j in Job) #!"},
    {"scope": "def stop(j: Job): #!\n    require(~idle(j))\n    held[j] = 0"},
    {"scope": "def fits(k): return held[k] < 1 #!\ndef fits(k): return held[k] < 2\nm.attach([fits])"},
    {"top": "def declare(m, held): #!\n    @m.always\n    def small(): return all_(held[j] < 1 for j in Job)"},
    {"action": "lax = ~{'strict': strict}['strict']\nif lax: #!\n    held[j] = 1"},
    {"top": "WAITING, _, DONE = Phase", "action": "idle_phase = DONE or WAITING #!\nrequire(phase[j] == idle_phase)"},
    {"action": "require(all_(idle(k) for k in Job or Job)) #!"},
    {"scope": "@staticmethod\ndef small(): return all_(idle(j) for j in Job) #!"},
]
CAUGHT = [
    {"action": "with contextlib.suppress(Exception): #!\n    require(0 < held[j] < 2)"},
    {"action": "try:\n    held[j] = sise\nexcept: #!\n    pass"},
    {"action": "try:\n    held[j] = {}['a']\nexcept KeyError: #!\n    pass"},
    {"scope": "with contextlib.suppress(KeyError, SpecError):\n    @m.always\n    def small(): return 1 + 1 #!"},
    {
        "scope": "try:\n    @m.always\n    def small(): return all_(phase[j] != Phase.DON for j in Job) #!\n"
        "except Exception: pass"
    },
]
MISREAD = [
    {"action": "if isinstance(phase[j], Phase): #!\n    held[j] = 1"},
    {"action": "p = phase[j]\nrequire(p != Phase.DONE)\nif type(p) == Phase: #!\n    held[j] = 1"},
    {"action": "n = held[j]\nheld[j] = n if isinstance(n, int) else n - n + 0 #!"},
    {"action": "held[j] = getattr(phase[j], 'weight', 0) #!"},
    {"scope": "def cost(v): return 1 if isinstance(v, Phase) else 0 #!", "action": "held[j] = cost(phase[j])"},
    {"action": "require(phase[j] == (Phase.DONE or Phase.WAITING)) #!"},
    {"action": "require(among(phase[j], Phase.DONE or Phase.WAITING)) #!"},
    {"action": "require(phase[j] != (Phase.DONE and Phase.WAITING)) #!"},
    {"action": "require(held[j] == (1 or 2)) #!"},
    {"action": "require(held[j] == (size or 1)) #!"},
    {"action": "require(held[j] == 1 | 2) #!"},
    {"action": "require(among(phase[j], Phase.DONE, Phase.DONE)) #!"},
    {"action": "require((held[j] < 1) & (held[j] < 1)) #!"},
    {"action": "held[j] =+ 1 #!"},
    {"action": "require(all_(held[j] < 2 for k in Job)) #!"},
    {"claim": "return all_(implies(j != j, idle(j)) for j in Job) #!"},
    {"claim": "return all_(idle(j) for j in Job for j in Job) #!"},
    {"action": "tests = [lambda: held[j] != n for n in (1, 2)] #!\nrequire(*(t() for t in tests))"},
    {
        "scope": "ns = map(int, '12')",
        "action": "require(all_(held[j] != n for n in ns))",
        "claim": "return all_(held[j] != n for n in ns for j in Job) & all_(idle(j) for j in Job) #!",
    },
    {"action": "ns = iter([1, 2])\nrequire(among(held[j], 0, *ns))\nfor n in ns: #!\n    require(held[j] != n)"},
    {"action": "ns = zip([1], [2])\nrequire(all_(held[j] != a + k for k in (0, 1) for a, _ in ns)) #!"},
    {
        "scope": "ns = (n for n in (1, 2))\ndef ok(k): return all_(held[k] != n for n in ns) #!",
        "action": "require(ok(j) | ~ok(j))",
    },
    {"top": "NS = filter(None, [1, 2])", "action": "require(all_(held[j] != n for n in NS)) #!"},
]
TRIVIAL = [
    {
        "scope": "n = m.scalar('n', bool, init=False)\n@m.step\ndef stays():\n"
        "    old = n.now\n    return after(n == old) #!"
    },
    {"scope": "@m.step\ndef fits(): return all_(held[j] <= after(size) for j in Job) #!"},
    {"scope": "@m.leads_to(fairness=[])\ndef ends(j: Job): return idle(j), held[j] == 0 #!"},
    {
        "top": "class Mode(enum.Enum):\n    A = 'a'\n    B = 'a' #!",
        "action": "if Mode('a') is Mode.B:\n    held[j] = 1",
    },
    {"scope": "@m.step\ndef grows(): return all_(held[j] >= 0 for j in Job) #!"},
    {"scope": "@m.step\ndef grows():\n    return all_(after(held[j]) >= after(held[j]) for j in Job) #!"},
    {"scope": "@m.always\ndef fits(): return size <= 2 #!"},
    {"top": "class Mode(enum.Enum):\n    A = 0\n    B = 0 #!", "scope": "m.scalar('mode', Mode, init=Mode.A)"},
    {"top": "class Mode(enum.Enum):\n    A = 1\n    B = True #!", "scope": "m.scalar('mode', Mode, init=Mode.A)"},
]


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize(
    "parts", [*LOST, *DEAD, *CAUGHT, *MISREAD, *TRIVIAL], ids=lambda parts: [*parts.values()][-1][:60]
)
def test_the_line_of_a_slip_is_named(tmp_path: Path, parts: dict[str, str]) -> None:
    spec, (line,) = write(tmp_path, **parts)
    assert line in named_lines(spec)


SOUND = [
    {"scope": "def limit(idle): return 1 if idle else 2", "action": "require(held[j] < limit(strict))"},
    {"action": "assert isinstance(j, Job) and not isinstance(held[j], int)\nrequire(held[j] < 1)"},
    {"scope": "stop = None\nif not strict:\n    @m.action\n    def stop(j: Job): held[j] = 0\nif stop: pass"},
    {"action": "fits = held[j] < size\nif not strict:\n    require(fits)"},
    {"action": "fits = held[j] < size\nif strict:\n    fits = held[j] < 1\nrequire(fits)"},
    {"action": "a, b = held[j] < 1, held[j] < 2\nrequire(a if strict else b)"},
    {"action": "require({Order.FIFO: held[j] < 1, Order.FAIR: held[j] < 2}[order])"},
    {"action": "by = {Order.FIFO: held[j] < 1, Order.FAIR: held[j] < 2}\nrequire(by.get(order))"},
    {"action": "guards = [held[j] < 1, held[j] < 2, held[j] < 3]\nrequire(*guards[:size])"},
    {"action": "n = held[j]\nfor k in range(size - 2):\n    require(n != k)"},
    {"action": "n = held[j]\nrequire(all_(n != k for k in range(2, size)))"},
    {"action": "require(strict or held[j] < 1)"},
    {"action": "require(held[j] < (size or 3), held[j] < (strict and 1 or 2))"},
    {"action": "_spare = held[j] < 1"},
    {"action": "spare = held[j] < 1  # intended: kept for the next version"},
    {"action": "print(held[j] < 1)"},
    {"action": "held[j] += 1\nwaiting.add(j)"},
    {"action": "n = held[j]\nwith when(n > 0):\n    held[j] = n - 1"},
    {"action": "ok = True\nfor n in (1, 2):\n    ok = ok & (held[j] != n)\nrequire(ok)"},
    {"action": "ok = held[j] < 2\nok &= held[j] < 1\nrequire(ok)"},
    {"action": "for n in (1, 2, 3):\n    if n > size:\n        break\n    require(held[j] != n)"},
    {"action": "for n, w in zip((1, 2), (3, 4)):\n    require(held[j] * w != n)"},
    {"action": "ns = (n for n in (1, 2))\nrequire(all_(held[j] != n for n in ns))"},
    {
        "action": "ns = map(int, '12')\nif strict:\n    require(among(held[j], 0, *ns))\nelse:\n"
        "    require(~among(held[j], *ns))"
    },
    {"action": "require(held[j] < (size if isinstance(size, int) else size[0]))"},
    {"action": "n = held[j]\nassert isinstance(n, Expr)\nrequire(n < 2)"},
    {"action": "try:\n    limit = {1: 1}[size]\nexcept KeyError:\n    limit = 2\nrequire(held[j] < limit)"},
    {"action": "try:\n    require(held[j] < {2: 1}[size])\nexcept KeyError:\n    raise ValueError(size)"},
    {"action": "require(sum_(size for k in Job) > held[j], count_(True for _ in Job) > 0)"},
    {"action": "if order.value == 'fifo' and order is not Order.FAIR and size != (1, 2):\n    held[j] = 1"},
    {"action": "match order:\n    case Order.FIFO:\n        held[j] = 1\n    case _:\n        held[j] = 2"},
    {"action": "require(idle(j) == (strict and size > 1))"},
    {"action": "require(all_(t(k) for t in (idle, lambda i: held[i] < size) for k in Job))"},
    {"scope": "def pick(flag, a, b): return a if flag else b", "action": "require(pick(strict, idle(j), held[j] < 2))"},
    {"scope": "def both(k): return held[k] < 1, held[k] < 2", "action": "low, _ = both(j)\nrequire(low, both(j)[1])"},
    {
        "scope": "def fits(k):\n    ok = held[k] < size\n    if strict:\n        return idle(k)\n    return ok",
        "action": "require(fits(j))",
    },
    {
        "scope": "def twice(v): return 2 * v if isinstance(v, int) else v + v * 1",
        "action": "require(twice(held[j]) < twice(size))",
    },
    {
        "scope": "if strict:\n    def fits(k): return idle(k)\nelse:\n    def fits(k): return True",
        "action": "require(fits(j))",
    },
    {"scope": "def fits(k): return held[k] < size", "action": "if not strict:\n    require(fits(j))"},
    {
        "scope": "for n in (1, 2):\n    def below(): return all_(held[j] < n + 2 for j in Job)\n"
        "    below.__name__ += str(n)\n    m.always(below)"
    },
    {"scope": "if size > 5:\n    return m"},
    {"scope": "@m.terminal\ndef anywhere(): return True"},
    {"scope": "@m.always\ndef gaps(): return all_(held[j] != n for n in range(3, size) for j in Job)"},
    {"scope": "@m.always\ndef fits(): return all_(idle(j) for j in Job) if not strict else True"},
    {"top": "DEBUG = False", "action": "if DEBUG:\n    print(j)"},
    {
        "top": "class Mode(enum.Enum):\n    A = 0\n    B = 1\n    OLD = A",
        "scope": "m.scalar('mode', Mode, init=Mode.A)",
    },
    {
        "top": "@dataclasses.dataclass(slots=True)\nclass Rules:\n    order: Order",
        "scope": "rules = Rules(order)",
        "action": "if rules.order is Order.FAIR:\n    held[j] = 1",
    },
    {"top": "def unrelated(values):\n    return [each.step for each in values]"},
]


@pytest.mark.parametrize("parts", SOUND, ids=lambda parts: [*parts.values()][-1][:60])
def test_code_that_means_what_it_says_is_accepted(tmp_path: Path, parts: dict[str, str]) -> None:
    assert gangproof.machine(write(tmp_path, **parts)[0]).warnings == ()


@pytest.mark.extended
def test_neither_check_nor_prove_holds_until_the_line_is_marked(tmp_path: Path) -> None:
    for comment, expected in (("", Outcome.UNKNOWN), ("# intended", Outcome.HOLDS)):
        spec, _ = write(
            tmp_path,
            scope="@m.terminal\ndef all_run(): return all_(phase[j] == Phase.RUNNING for j in Job)",
            action=f"room = held[j] < size {comment}",
            claim="return all_(idle(j) for j in Job)",
        )
        assert (gangproof.check(spec).outcome, gangproof.prove(spec).outcome) == (expected, expected)


def test_a_violation_is_still_reported(tmp_path: Path) -> None:
    spec, _ = write(tmp_path, action="room = held[j] < size\nheld[j] = 1", claim="return all_(idle(j) for j in Job)")
    assert gangproof.check(spec)["claim"].outcome is Outcome.VIOLATED


def test_a_function_that_a_notebook_defines_after_a_check_is_found() -> None:
    names: dict[str, Any] = {}
    exec("from model.language import *\nm = Machine('m')\nx = m.scalar('x', bool, init=False)", names)  # noqa: S102
    assert names["m"].warnings == ()
    exec("def stays_false(): return ~x", names)  # noqa: S102
    assert len(names["m"].warnings) == 1


@pytest.fixture
def as_if_edited(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(_owners, "_checksums", dict)
    _owners.forget_owners()
    yield
    _owners.forget_owners()


def test_the_checksums_of_the_bundled_specs_are_current() -> None:
    assert _owners.CHECKSUMS.read_text() == derived.checksums(), "run: make generated ONLY=checksums"


@pytest.mark.extended(only=["kueue", "predicate"])
@pytest.mark.parametrize("spec", SHIPPED)
def test_the_bundled_specs_pass_the_checks_that_a_run_skips(spec: str, request: pytest.FixtureRequest) -> None:
    """Only those checks notice an ``is`` on the state, and have its body translated."""
    as_shipped = digest(gangproof.machine(spec))
    request.getfixturevalue("as_if_edited")
    assert digest(gangproof.machine(spec)) == as_shipped


@pytest.mark.slow
@pytest.mark.parametrize("spec", SHIPPED)
def test_the_bundled_specs_have_no_slips(spec: str, as_if_edited: None) -> None:
    scopes = {repr(dict(each.parameters)): each for each in mutants(spec)}
    assert [text for each in scopes.values() for text in each.base().warnings] == []
