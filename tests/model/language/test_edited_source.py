"""A variation gives the machine that editing the source gives, or an error. ``pytest -rP`` shows which."""

import ast
import enum
import functools
import inspect
import itertools
import sys
import textwrap
import types
from importlib import import_module
from pathlib import Path

import pytest

import gangproof
from model.language import Expr, SpecError, require
from model.language.storage.digest import digest
from model.language.terms.types import BOOL, INT
from tests.helpers.model.python_styles import AGREES, RARER_ENUM_USES, RARER_HELPER_USES, REFUSED

pytestmark = pytest.mark.extended

_numbers = itertools.count()


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Run a text as a module in a new file, or a text or syntax tree as if it came from ``file``."""

    def run(source, file=None, **names):
        module = types.ModuleType(f"edited_{next(_numbers)}")
        if file is None:
            file = tmp_path / f"{module.__name__}.py"
            file.write_text(source)
        monkeypatch.setitem(sys.modules, module.__name__, module)
        vars(module).update(names)
        exec(compile(source, str(file), "exec"), vars(module))  # noqa: S102
        return module

    return run


def outcome(base, variations, edited):
    """Apply ``variations`` in every order, and compare each result with the machine ``edited``."""
    found = set()
    expected = digest(edited)
    for order in itertools.permutations(variations):
        try:
            new = gangproof.combine(base, *order) if len(order) > 1 else order[0](base)
        except SpecError as error:
            print(error)
            found.add(REFUSED)
            continue
        new.name = edited.name
        assert digest(new) == expected, "the variation silently differs from the edit"
        found.add(AGREES)
    assert len(found) == 1, "the order decides whether it is refused"
    print("outcome:", *found)
    return found.pop()


# ---- small specs in ordinary styles

SPEC = """
import collections, contextlib, dataclasses, enum, functools, types
import gangproof
from model.language import *

class Job(Sort):
    pass

class Phase(enum.Enum):
    NEW = 0
    DONE = 1
    # more members

    @classmethod
    def every(cls):
        return list(cls)

    def is_final(self):
        return self is Phase.DONE

{top}

def build(size=1, fancy=False):
    m = Machine("pool")
    m.sort(Job, 2)
    held = m.variable("held", Job, range(9), init=0)
    phase = m.scalar("phase", Phase, init=Phase.NEW)

    def step(unused=None):
        return 1  # step

{inside}

    @m.action
    def take(j: Job):
        require({guard})
        held[j] += step()
        phase.next = choose(Phase)

    return m

def spec():
    return build({size})

def change(base):
    new = gangproof.vary(base)
    s = new.state
    {change}
    return new

def other(base):
    return gangproof.vary(base).replace_helper("step", lambda: 2)
"""
LIMIT = "def limit(extra=0):\n    return 3 + extra\n"
HOLDER = "class Box:\n    {}\n    def get(self):\n        return limit()\nbox = Box()"
SPECIAL = "class Box:\n    def __{}__(self, *_):\n        return limit()\n"
KEEPER = "class Box:\n    def __init__(self, f):\n        self.f = f\n    def get(self):\n        return self.f()\n"
LAZY = (
    "class Box:\n    {}\n    def get(self):\n        if {}:\n            self.n = limit()\n        return self.n\n"
    "box = Box()"
)

# A statement after the helper, a value in a guard, and what a replacement of the helper must lead to.
HELPER_USES = {
    "plain": ("", "limit()", AGREES),
    "keyword": ("", "limit(extra=1)", AGREES),
    "never called": ("", "limit() if fancy else 5", AGREES),
    "alias": ("bound = limit", "bound()", AGREES),
    "table": ("table = {'a': [limit]}", "table['a'][0]()", AGREES),
    "partial": ("bound = functools.partial(limit, 1)", "bound()", AGREES),
    "lambda": ("bound = lambda: limit()", "bound()", AGREES),
    "default": ("def bound(f=limit):\n    return f()", "bound()", AGREES),
    "factory": ("def make(f):\n    return lambda: f()\nbound = make(limit)", "bound()", AGREES),
    "namespace": ("box = types.SimpleNamespace(get=limit)", "box.get()", AGREES),
    "computed name": ("box = types.SimpleNamespace(get=limit)", "getattr(box, 'g' + 'et')()", AGREES),
    "method": (HOLDER.format(""), "box.get()", AGREES),
    "property": (HOLDER.format("@property"), "box.get", AGREES),
    "class method": (HOLDER.format("@classmethod"), "Box.get()", AGREES),
    "slot": ("@dataclasses.dataclass(slots=True)\nclass Box:\n    f: object\nbox = Box(limit)", "box.f()", AGREES),
    "generator": ("def bounds():\n    yield limit()", "sum(bounds())", AGREES),
    "assertion": ("assert limit() > 0", "limit()", AGREES),
    "constant": ("bound = limit()", "bound", REFUSED),
    "indirect": ("def twice():\n    return 2 * limit()\nbound = twice()", "bound", REFUSED),
    "comprehension": ("bounds = [limit(i) for i in range(2)]", "bounds[1]", REFUSED),
    "map": ("bounds = list(map(limit, range(2)))", "bounds[1]", REFUSED),
    "key": ("bound = min(range(3), key=lambda i: abs(limit(i) - 4))", "bound", REFUSED),
    "loop": ("bounds = []\nfor f in (limit, int):\n    bounds.append(f())", "bounds[0]", REFUSED),
    "each of a list": ("fs = [limit]\nbound = sum(f() for f in fs)", "bound", REFUSED),
    "passed on": ("def call(f):\n    return f()\nbound = call(limit)", "bound", REFUSED),
    "from a table": ("table = {'a': limit}\nbound = table['a']()", "bound", REFUSED),
    "chosen": ("bound = (limit if Job else int)()", "bound", REFUSED),
    "made": ("def make():\n    return limit\nbound = make()()", "bound", REFUSED),
    "condition": ("bound = 1\nif limit() > 3:\n    bound = 2", "bound", REFUSED),
    "as a default": ("def bound(n=limit()):\n    return n", "bound()", REFUSED),
    "class attribute": ("class Box:\n    n = limit()", "Box.n", REFUSED),
    "constructor": ("class Box:\n    def __init__(self):\n        self.n = limit()\nbox = Box()", "box.n", REFUSED),
    "method outside": (HOLDER.format("") + "\nbound = Box().get()", "bound", REFUSED),
    "property outside": (HOLDER.format("@property") + "\nbound = box.get", "bound", REFUSED),
    "cache": ("@functools.cache\ndef bound():\n    return limit()", "bound()", REFUSED),
    "cached property": (HOLDER.format("@functools.cached_property"), "box.get", REFUSED),
    "nested table": ("table = {0: {}}\ntable[0][0] = limit()", "table[0][0]", REFUSED),
    "filled by a call": ("table = {}\ndef fill():\n    table[0] = limit()\nfill()", "table[0]", REFUSED),
    "memo": ("memo = {}\ndef bound():\n    return memo.setdefault(0, limit())", "bound()", REFUSED),
    "memo over a class attribute": (LAZY.format("n = None", "self.n is None"), "box.get()", REFUSED),
    "memo in a new attribute": (LAZY.format("", "not hasattr(self, 'n')"), "box.get()", REFUSED),
    "memo in a default": ("def bound(memo={}):\n    return memo.setdefault(0, limit())", "bound()", REFUSED),
    "partial outside": ("bound = functools.partial(limit, 1)()", "bound", REFUSED),
    "partial of an argument": ("def call(f):\n    return functools.partial(f)()\nn = call(limit)", "n", REFUSED),
    "special method": (SPECIAL.format("getitem") + "box = Box()", "box[0]", AGREES),
    "item outside": (SPECIAL.format("getitem") + "bound = Box()[0]", "bound", REFUSED),
    "length outside": (SPECIAL.format("len") + "bound = len(Box())", "bound", REFUSED),
    "operator outside": (SPECIAL.format("add") + "box = Box()\nbound = box + 1", "bound", REFUSED),
    "defaultdict": ("table = collections.defaultdict(limit)", "table[0]", REFUSED),
    "defaultdict outside": ("table = collections.defaultdict(limit)\nbound = table[0]", "bound", REFUSED),
    "rebound alias": ("f = limit\nbound = f()\nf = None", "bound", REFUSED),
    "emptied list": ("fs = [limit]\nbound = fs.pop()()", "bound", REFUSED),
    "in an object": (KEEPER + "box = Box(limit)", "box.get()", AGREES),
    "in an object outside": (KEEPER + "box = Box(limit)\nbound = box.get()", "bound", REFUSED),
    "in a passing object": (KEEPER + "bound = Box(limit).get()", "bound", REFUSED),
}
ENUM_USES = {
    "loop": ("", "any_(phase == p for p in Phase)", AGREES),
    "identity": ("", "any_(phase == p for p in [q for q in Phase if q is not Phase.NEW])", AGREES),
    "method": ("", "any_(phase == p for p in Phase if not p.is_final())", AGREES),
    "star": ("", "among(phase, *Phase)", AGREES),
    "reversed": ("", "phase == next(reversed(Phase))", AGREES),
    "length": ("", "held[j] < len(Phase)", AGREES),
    "names": ("", "any_(phase == Phase[name] for name in Phase.__members__)", AGREES),
    "instance": ("", "any_(phase == p for p in Phase if isinstance(p, Phase) and p in Phase)", AGREES),
    "set": ("ends = {Phase.DONE}", "any_(phase == p for p in Phase if p not in ends)", AGREES),
    "table": ("cost = {Phase.NEW: 2}", "any_((phase == p) & (held[j] < cost.get(p, 1)) for p in Phase)", AGREES),
    "annotation": ("def f(p: Phase):\n    return p\nns = [n for n in (1, 2)]", "among(f(phase), *Phase)", AGREES),
    "alias": ("P = Phase", "among(phase, *P)", AGREES),
    "list outside": ("phases = list(Phase)", "among(phase, *phases)", REFUSED),
    "filter outside": ("phases = [p for p in Phase if p.name != 'NEW']", "among(phase, *phases)", REFUSED),
    "unpacked outside": ("_, *phases = Phase", "among(phase, *phases)", REFUSED),
    "union outside": ("some = {Phase.NEW}\ncount = len(some.union(Phase))", "held[j] < count", REFUSED),
    "length outside": ("count = len(Phase)", "held[j] < count", REFUSED),
    "passed on": ("def every(kind):\n    return [*kind]\nphases = every(Phase)", "among(phase, *phases)", REFUSED),
    "added to a list": ("items = []\nitems += Phase", "held[j] < len(items)", REFUSED),
    "set outside": ("rest = set(Phase) - {Phase.NEW}", "held[j] < len(rest)", REFUSED),
    "yielded": ("def every():\n    yield from Phase\nitems = list(every())", "held[j] < len(items)", REFUSED),
    "optional": ("def f(p: Phase | None, q: list[Phase] = ()):\n    return p", "among(f(phase), *Phase)", AGREES),
    "lookup outside": ("ends = Phase['DONE'], Phase(0)", "among(phase, *ends)", AGREES),
}
RAISED = 'new.replace_helper("limit", lambda extra: 4 + extra)'
WIDENED = 'new.add_members("Phase", "LOST")'


def small(load, place, code, guard, change, edits, size=""):
    top, inside = (code, "") if place == "module" else ("", textwrap.indent(code, "    "))
    text = edited = SPEC.format(top=top, inside=inside, guard=guard, change=change, size=size)
    for old, new in {"1  # step": "2", **edits}.items():
        assert old in edited
        edited = edited.replace(old, new)
    module = load(text, "<stdin>" if place == "no source" else None)
    return outcome(module.spec, [module.change, module.other], load(edited).spec())


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize(
    "place", ["function", *(pytest.param(place, marks=pytest.mark.extended) for place in ("module", "no source"))]
)
@pytest.mark.parametrize("use", HELPER_USES)
def test_a_helper_in_a_small_spec(load, use, place):
    code, value, expected = HELPER_USES[use]
    guard = f"held[j] < ({value})"
    if expected == REFUSED:
        guard += ", held[j] != limit()"  # a missed call is harder to notice beside one that is replaced
    assert small(load, place, LIMIT + code, guard, RAISED, {"3 + extra": "4 + extra"}) == expected


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("place", ["function", "module"])
@pytest.mark.parametrize("use", ENUM_USES)
def test_an_enum_in_a_small_spec(load, use, place):
    code, guard, expected = ENUM_USES[use]
    assert small(load, place, code, guard, WIDENED, {"# more members": "LOST = 2"}) == expected


RARER_PLACES = [pytest.param("module", marks=pytest.mark.extended), pytest.param("function", marks=pytest.mark.slow)]


@pytest.mark.extended(cases=8)
@pytest.mark.parametrize("place", RARER_PLACES)
@pytest.mark.parametrize("use", RARER_HELPER_USES)
def test_a_rarer_use_of_a_helper(load, use, place):
    code, value, expected = RARER_HELPER_USES[use]
    guard = f"held[j] < ({value}), held[j] != limit()"
    assert small(load, place, LIMIT + code, guard, RAISED, {"3 + extra": "4 + extra"}) == expected


@pytest.mark.extended(cases=13)
@pytest.mark.parametrize("place", RARER_PLACES)
@pytest.mark.parametrize("use", RARER_ENUM_USES)
def test_a_rarer_use_of_an_enum(load, use, place):
    code, guard, expected = RARER_ENUM_USES[use]
    assert small(load, place, code, guard, WIDENED, {"# more members": "LOST = 2"}) == expected


@pytest.mark.parametrize(
    "code",
    [
        "EXPECTED = limit()\nNAMES = {p: p.name for p in Phase}",
        "for member in Phase:\n    print(member, limit())",
        "import logging\nlogging.getLogger().debug(limit())",
        "import pytest\n@pytest.mark.parametrize('p', list(Phase))\ndef test(p):\n    return limit()",
    ],
)
def test_a_statement_on_which_the_spec_does_not_depend(load, code):
    edits = {"3 + extra": "4 + extra", "# more members": "LOST = 2"}
    assert small(load, "module", LIMIT + code, "held[j] < limit()", f"{RAISED}; {WIDENED}", edits) == AGREES


@pytest.mark.parametrize(
    "statement", ["from {} import BOUND", "from {} import BOUND as n\nBOUND = n", "from {} import *"]
)
def test_a_constant_from_another_module(load, tmp_path, statement):
    helper = f"from {load(LIMIT).__name__} import limit\n"
    settings = load(helper + "BOUND = limit()")
    settings.__file__ = str(tmp_path / f"{settings.__name__}.py")
    code = helper + statement.format(settings.__name__)
    assert small(load, "module", code, "held[j] < BOUND + limit()", RAISED, {}) == REFUSED


def test_an_enum_that_names_the_elements_of_a_sort(load):
    code = "Name = enum.StrEnum('Name', 'A B')\nm.rename(Job, Name)"
    assert small(load, "function", code, "held[j] < 3", 'new.add_members("Name", "C")', {}) == REFUSED


def test_code_that_is_too_long_to_read_is_refused(load, monkeypatch):
    monkeypatch.setattr("model.language.variations.outside.heap._MAX_WORK", 0)
    assert small(load, "module", LIMIT + "bound = limit()", "held[j] < bound", RAISED, {}) == REFUSED


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize(
    ("code", "guard", "change", "edits"),
    [
        (LIMIT + "bound = limit() if fancy else 5", "held[j] < bound", RAISED, {"3 + extra": "4 + extra"}),
        (LIMIT, "held[j] < limit()", 'new.replace_helper("limit", lambda extra=2: 3 + extra)', {"extra=0": "extra=2"}),
        (
            "def limit(*some, **named):\n    return 3",
            "held[j] < limit(1, 2, a=1, b=2)",
            'new.replace_helper("limit", lambda *some, **named: len(some) + len(named))',
            {"return 3": "return 4"},
        ),
        (
            "limits = []\nfor _ in range(2):\n" + textwrap.indent(LIMIT + "limits.append(limit)", "    "),
            "held[j] < limits[0]() + limits[1]()",
            RAISED,
            {"3 + extra": "4 + extra"},
        ),
        (
            LIMIT,
            "held[j] < limit()",
            'own = [4]; new.replace_helper("limit", lambda: own[0]); own[0] = 6; own = None',
            {"3 + extra": "4"},
        ),
        (
            "def bounds():\n    return 4, 5",
            "*(held[j] != bound for bound in bounds())",
            'new.drop_guard("take", "held[j] != 4").replace_helper("bounds", lambda: (5, 4))',
            {"4, 5": "(5,)"},
        ),
        (
            "def limit(p):\n    return 3",
            "held[j] < limit(Phase.DONE)",
            WIDENED + '; new.replace_helper("limit", lambda p: 4 if next(iter([p])) is s.Phase.DONE else 5)',
            {"return 3": "return 4", "# more members": "LOST = 2"},
        ),
        (
            "def limit(p):\n    return 3",
            "held[j] < limit(Phase.DONE)",
            WIDENED + '; own = {s.Phase.DONE: 4}; new.replace_helper("limit", lambda p: own.get(p, 5))',
            {"return 3": "return 4", "# more members": "LOST = 2"},
        ),
    ],
    ids=["excluded", "own default", "stars", "def in a loop", "rebound", "guards move", "is", "member as a key"],
)
def test_other_changes_of_a_small_spec(load, code, guard, change, edits):
    assert small(load, "function", code, guard, change, edits) == AGREES


@pytest.mark.parametrize(
    "call",
    [
        "bound = locals()['limit']()",
        "bound = functools.partial(limit, 1)()",
        "class Box:\n    def __len__(self):\n        return limit()\nbound = len(Box())",
        "bound = types.SimpleNamespace(f=limit).f()",
    ],
)
def test_a_call_that_the_code_does_not_show(load, call):
    code = LIMIT + call
    assert small(load, "function", code, "held[j] < bound + limit()", RAISED, {"3 + extra": "4"}) == REFUSED


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize(
    "edit",
    [
        "for guard in (lambda: s.phase != Phase.DONE, lambda: limit() > 3): new.add_guard('take', guard)",
        "guards = {'take': lambda: limit() > 3}\n    for name, guard in guards.items(): new.add_guard(name, guard)",
        "guards = {'take': lambda: limit() > 3}; new.add_guard('take', guards['take'])",
        "getattr(new, 'add_guard')('take', lambda: limit() > 3)",
        "functools.partial(new.add_guard, 'take')(lambda: s.limit() > 3)",
        "for n, (name, guard) in enumerate([('take', lambda: limit() > 3)]): new.add_guard(f'{name.lower()}', guard)",
        "def above(n): return lambda: limit() > n\n    new.add_guard('take', above(3))",
        "def add(name, guard): new.add_guard(str(name), guard)\n    add('take', lambda: limit() > 3)",
    ],
)
def test_a_guard_on_its_way_to_the_variation_is_no_escape(load, edit):
    def changed(helper, change):
        module = load(SPEC.format(top=helper, inside="", guard="held[j] < limit()", change=change, size=""))
        return digest(module.change(module.spec()))

    assert changed(LIMIT, f"{edit}\n    {RAISED}") == changed(LIMIT.replace("3", "4"), edit)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        (LAZY.format("def __init__(self): self.n = 0", "not self.n") + "\nbound = box.get", REFUSED),
        ("memo = []\ndef bound():\n    memo.append(limit())\n    return memo[0]", REFUSED),
        ("log = []\ndef bound():\n    log.append(1)\n    return limit()", AGREES),
        ("calls = [0]\ndef bound():\n    calls[0] += 1\n    return limit()", AGREES),
    ],
    ids=["memo over zero", "memo in a list", "log", "count"],
)
def test_a_python_value_that_only_a_property_may_change(load, code, expected):
    code = LIMIT + code + "\n@m.always\ndef is_low():\n    return bound() >= sum_(held[j] for j in Job)"
    assert small(load, "function", code, "held[j] < limit()", RAISED, {"3 + extra": "4 + extra"}) == expected


def test_a_helper_that_computes_an_argument_of_the_spec(load):
    assert small(load, "module", LIMIT, "held[j] < size", RAISED, {"3 + extra": "4"}, size="limit()") == REFUSED


def test_a_member_of_the_wider_enum_that_is_compared_by_identity(load):
    change = (
        WIDENED + '; done = s.Phase.DONE; new.replace_helper("limit", lambda p: 4 if next(iter([p])) is done else 5)'
    )
    edits = {"return 3": "return 4", "# more members": "LOST = 2"}
    code = "def limit(p):\n    return 3"
    assert small(load, "function", code, "held[j] < limit(Phase.DONE)", change, edits) == REFUSED


# ---- every helper of the five designs

DESIGNS = ("yunikorn", "ray", "volcano", "kubernetes", "predicate_cache")


def twisted(value):
    """Return another value of the same type. A helper that returns nothing gets a guard instead."""
    if isinstance(value, Expr):
        kind = object.__getattribute__(value, "type")  # a body may not ask for it in the usual way
        return ~value if kind == BOOL else value + 1 if kind == INT else value
    if isinstance(value, enum.Enum):
        return next(member for member in type(value) if member is not value)
    if isinstance(value, int):
        return not value if isinstance(value, bool) else value + 1
    if value is None:
        require(False)
    return value[::-1] if isinstance(value, (tuple, list)) and not hasattr(value, "_fields") else value


def with_twist(helper):
    return lambda *arguments, **keywords: twisted(helper(*arguments, **keywords))


def parsed(name):
    """Return a design's module and syntax tree, and its undecorated functions, by their owners and names."""
    module = import_module(f"specs.{name}.design")
    tree = ast.parse(Path(module.__file__).read_text())
    owners = [node for node in tree.body if isinstance(node, ast.ClassDef) or getattr(node, "name", "") == "design"]
    helpers = {
        (getattr(owner, "name", ""), node.name): node
        for owner in (tree, *owners)
        for node in owner.body
        if isinstance(node, ast.FunctionDef) and not node.decorator_list and not node.name.startswith("__")
    }
    return module, tree, helpers


@functools.cache
def built(name):
    return gangproof.machine(import_module(f"specs.{name}.design").design)


def twisting(module, owner, node):
    """Return the variation that twists one helper."""
    positional = [parameter.arg for parameter in node.args.args]
    named = [parameter.arg for parameter in node.args.kwonlyargs]
    rest = [node.args.vararg.arg] if node.args.vararg else []
    passed = [*positional, *(f"*{name}" for name in rest), *(f"{name}={name}" for name in named)]
    source = f"lambda old, {', '.join(positional + rest + named)}: twisted(old({', '.join(passed)}))"
    helper = node.name if owner in ("", "design") else getattr(getattr(module, owner), node.name)
    return lambda base: gangproof.vary(base).replace_helper(helper, eval(source))  # noqa: S307


def groups_of_helpers():
    """Each helper alone, and each two neighbours in the design's function. A sample is not marked as slow."""
    for name in DESIGNS:
        helpers = list(parsed(name)[2])
        local = [helper for helper in helpers if helper[0] == "design"]
        groups = [(helper,) for helper in helpers] + list(zip(local[::2], local[1::2], strict=False))
        for number, group in enumerate(groups):
            is_sampled = number % 64 == 0 or group[0][1] == "matches"
            mark = pytest.mark.extended if is_sampled else pytest.mark.slow
            yield pytest.param(name, group, marks=mark, id="-".join([name, *(helper for _, helper in group)]))


@pytest.mark.extended(only=["predicate_cache"])
@pytest.mark.subset(20)
@pytest.mark.parametrize(("name", "group"), list(groups_of_helpers()))
def test_the_helpers_of_a_design(load, name, group):
    module, tree, helpers = parsed(name)
    variations = [twisting(module, owner, helpers[owner, helper]) for owner, helper in group]
    for helper in group:
        helpers[helper].decorator_list.append(ast.Name("with_twist", ast.Load()))
    design = load(ast.fix_missing_locations(tree), module.__file__, with_twist=with_twist).design
    try:
        edited = inspect.unwrap(design)()
    except SpecError, ValueError, AttributeError:
        with pytest.raises(SpecError):
            gangproof.combine(built(name), *variations)
        print("outcome: both are errors")
        return
    # The helpers that stand before a design's variables, or outside its function, may compute its constants.
    first_variable = built(name).variables[0].at.line
    may_be_refused = any(owner != "design" or helpers[owner, helper].lineno < first_variable for owner, helper in group)
    assert outcome(built(name), variations, edited) == AGREES or may_be_refused


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "helper"), [("yunikorn", "held"), ("ray", "is_listed"), ("volcano", "used"), ("kubernetes", "fits")]
)
def test_the_bundled_variations_cause_no_refusal(name, helper):
    new = gangproof.vary(name)
    new.sized_by = None  # so that reading the code decides alone
    node = parsed(name)[2]["design", helper]
    assert digest(twisting(None, "design", node)(new)) != digest(new)


# ---- code that is easy to overlook


def test_a_call_at_the_end_of_a_loop_reaches_the_next_change(load):
    change = """bound = 1
    for name in ("first", "second"):
        new.scalar(name, range(9), init=bound)
        bound = s.step()
    new.replace_helper("step", lambda: 2)"""
    module = load(SPEC.format(top="", inside="", guard="held[j] < 3", size="", change=change))
    with pytest.raises(SpecError, match="calls step outside"):
        module.change(module.spec())


@pytest.mark.parametrize(
    ("top", "guard", "expected"),
    [
        (LIMIT + "bound = limit()", "held[j] < bound", REFUSED),
        ("bound = 1\n" + LIMIT, "held[j] < limit(bound)", AGREES),
        (LIMIT + "unused = limit()", "held[j] < limit()", AGREES),
    ],
)
def test_a_constant_that_was_typed_at_the_prompt(load, top, guard, expected):
    change = 'new.replace_helper("limit", lambda extra=0: 4 + extra)'
    text = SPEC.format(top=top, inside="", guard=f"{guard}, held[j] <= limit()", size="", change=change)
    module = load(text, "<stdin>")
    edited = load(text.replace("3 + extra", "4 + extra"), "<stdin>")
    assert outcome(module.spec(), [module.change], edited.spec()) == expected
