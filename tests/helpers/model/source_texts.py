"""Generates the body of an action as text. It imports nothing from `model`."""

import itertools
import textwrap

from hypothesis import strategies as st

HELPERS = """
def total():
    return sum_(held[h] for h in Job)

def between(high, low):
    return high - low

def drain(amount):
    for d in in_order(Job):
        with when(held[d] > 0):
            held[d] -= 1
            x.next += amount
    return total()
"""

SPEC = """
from model.language import *

class Job(Sort):
    pass

def spec():
    m = Machine("generated")
    m.sort(Job, 3, ordered=True)
    size = m.constant("size", Job, [2, 1, 2])
    x, y = m.scalar("x", range(-99, 100), init=one_of(0, 2)), m.scalar("y", range(-99, 100), init=1)
    held = m.variable("held", Job, range(-99, 100), init=[one_of(0, 2), 1, 0])
    owner, marked, line = m.element("owner", Job, init=1), m.set("marked", Job), m.queue("line", Job)
    done = m.scalar("done", bool, init=False)
{helpers}
    @m.action
    def act(k: Job):  # intended
        require(~done)
        done.next = True
{body}

    @m.action
    def arrive(k: Job):
        require(~done, ~line.contains(k), line.length() < 2)
        line.append(k)

    @m.terminal
    def ended():
        return done | (line.length() == 2)

    return m
"""


def spec_text(body):
    return SPEC.format(helpers=textwrap.indent(HELPERS, "    "), body=textwrap.indent(body, "        "))


def bodies(has_locals=True):
    """Without ``has_locals``, a body has no let, local or then, and only single loops."""
    return st.randoms(use_true_random=True).map(lambda random: body_from(random, has_locals))


def body_from(random, has_locals=True):
    writer, scope = _Writer(random, has_locals), {"symbol": ["k"]}
    # In a short body, one refused line does not hide the others.
    lines = writer.block(scope, "", random.choice([0, 1, 1, 2, 3, 5])) + writer.loop(scope, "")
    lines += writer.block(scope, "", random.choice([0, 0, 1, 2]))
    # Use the names, so that a wrong value shows in the successor.
    uses = [*scope.get("int", ()), *scope.get("local", ()), *(f"ite({c}, 1, 0)" for c in scope.get("bool", ()))]
    uses += [f"ite({e} == k, 1, 0)" for e in (*scope.get("element", ()), *scope.get("optional", ()))]
    uses += [f"{s}.size()" for s in scope.get("set", ())] + [f"{a}[k]" for a in scope.get("array", ())]
    use = f"y.next += ({' + '.join(['0', *uses])}) % 7"
    return "\n".join([*lines, f"for _ in in_order(range(1)):\n    {use}" if writer.written else use])


def working_copy_from(random):
    """Return a body that plans on a second name for a variable, and then reads it, with or without the first name."""
    writer, scope = _Writer(random, has_locals=True), {"symbol": ["k"]}
    variable, change, endings = random.choice(_WORKING_COPIES)
    lines = writer.block(scope, "", random.choice([0, 0, 1])) + writer.then(scope, "")
    copies = [f"left = {variable}", f"left, _ = {variable}, 0"] + ["left = local(x)"] * (variable == "x")
    lines.append(random.choice(copies))
    if random.random() < 0.7:
        inner = {**scope, "symbol": ["k", "j", "j"]}
        lines += ["for j in in_order(Job):", writer.fill("    with when(<<bool>>):", inner, 1)]
        lines += [writer.fill(f"        {change}", inner, 1)]
    else:
        lines += [writer.fill(change, scope, 1), "then()"]
    return "\n".join([*lines, writer.fill(random.choice(endings), scope, 1)])


_WORKING_COPIES = [
    (
        "x",
        "left.next -= <<int>>",
        [
            "y.next += x - left",
            "x.next = left",
            "x.next = min_(left, <<int>>)",
            "y.next += between(x, left)",
            "y.next += ite(left < x, 1, 2)",
            "require(left < 2)\ny.next += x",
            "x.next += 1\nthen()\ny.next += left",
            "y.next += left",
            "require(between(2, left) > 0)",
        ],
    ),
    (
        "held",
        "left[<<symbol>>] += <<int>>",
        [
            "y.next += total() - sum_(left[n] for n in Job)",
            "y.next += held[k] + left[<<symbol>>]",
            "y.next += total() + left[k]",
            "require(left[<<symbol>>] < 3)",
            "for n in Job:\n    held[n] = left[n]",
        ],
    ),
    ("marked", "left.add(<<symbol>>)", ["y.next += left.size() - marked.size()"]),
    ("line", "left.append(<<symbol>>)", ["y.next += left.position(k) + line.position(<<symbol>>)"]),
]
"""A variable, a change of its copy, and the statements that may follow."""


class _Writer:
    """A scope has the names of each kind. ``around`` has a letter for each open block: when, loop, or plain for."""

    def __init__(self, random, has_locals):
        self.random, self.has_locals = random, has_locals
        self.numbers, self.written = itertools.count(), set()

    def name(self, stem):
        return f"{stem}{next(self.numbers)}"

    def pick(self, scope, depth, leaves, others):
        """Fill in a template. Those that read a variable after its write are rare, because they are refused."""
        options = leaves + others * (depth > 0)
        allowed = [each for each in options if not any(name in _words(each) for name in self.written)]
        return self.fill(self.random.choice(allowed if self.random.random() < 0.995 else options), scope, depth - 1)

    def fill(self, template, scope, depth):
        """``<<int>>`` is an integer, and ``<<int@>>`` one that may use the new element ``@``."""
        bound, parts = self.name("e"), template.replace(">>", "<<").split("<<")
        inner = {**scope, "symbol": [*scope["symbol"], bound, bound, bound]}
        parts[1::2] = [getattr(self, f"{p.strip('@')}_")(inner if "@" in p else scope, depth) for p in parts[1::2]]
        return "".join(parts).replace("@", bound)

    def symbol_(self, scope, depth):
        return self.random.choice(scope["symbol"])

    def int_(self, scope, depth):
        leaves = ["x", "y", "held[<<symbol>>]", "size[<<symbol>>]", *scope.get("int", ()), *scope.get("local", ())]
        leaves += [f"{each}[<<symbol>>]" for each in scope.get("array", ())]
        others = ["(<<int>> + <<int>>)", "(<<int>> - 1)", "between(<<int>>, <<int>>)", "total()", "held[<<element>>]"]
        others += ["ite(<<bool>>, <<int>>, 2)", "count_(<<bool@>> for @ in Job)", "line.position(<<element>>)"]
        return self.pick(scope, depth, leaves, others + ["min_(<<int>>, <<int>>)"] * self.has_locals)

    def bool_(self, scope, depth):
        leaves = ["(<<int>> > 0)", "(<<int>> <= <<int>>)", "line.contains(<<symbol>>)", *scope.get("bool", ())]
        leaves += [f"{each}.contains(<<symbol>>)" for each in ("marked", *scope.get("set", ()))]
        others = [
            "(~<<bool>>)",
            "(<<bool>> | <<bool>>)",
            "(<<element>> == <<symbol>>)",
            "(share(<<int>>, 2) < <<int>>)",
        ]
        return self.pick(scope, depth, leaves, others)

    def element_(self, scope, depth):
        others = ["argmin(Job, lambda @: <<int@>>)", "successor(<<element>>, wrap=True)"]
        return self.pick(scope, depth, ["<<symbol>>", "owner", *scope.get("element", ())], others)

    def optional_(self, scope, depth):
        return self.pick(scope, 1, ["line.head()", "argmax(Job, lambda @: <<int@>>, where=lambda @: <<bool@>>)"], [])

    def set_(self, scope, depth):
        return self.random.choice(["marked.now", "(marked | marked)", "marked"])

    def array_(self, scope, depth):
        return "held"

    def block(self, scope, around, count):
        return [line for _ in range(count) for line in self.statement(scope, around)]

    def nested(self, head, scope, around):
        lines = self.block(scope, around, self.random.randint(0, 2)) + self.write(scope, around)
        return [head, *(f"    {each}" for each in lines)]

    def statement(self, scope, around):
        kinds = [self.assign] * 4 + [self.write] * 2
        if len(around) < 3:
            kinds += [self.when, self.when, self.for_all]
        if "f" not in around and around.count("l") < 2 and (self.has_locals or not around):
            kinds += [self.loop] * 3 + [self.call] + [self.then, self.local] * self.has_locals
        if self.has_locals and not around:
            kinds += [lambda *_: [self.fill("require(<<bool>>)", scope, 1)]] * 2
        return self.random.choice(kinds)(scope, around)

    def assign(self, scope, around):
        kinds = ["int"] * 4 + ["bool", "element", "optional"] + ["set"] * ("marked" not in self.written)
        kind = self.random.choice(kinds + ["array"] * (self.has_locals and "held" not in self.written))
        name, value = self.name("v"), getattr(self, f"{kind}_")(scope, 2)
        if self.has_locals and self.random.random() < (0.8 if value.isidentifier() else 0.4):
            value = f"let({value})"
        elif self.random.random() < 0.15:
            scope[kind] = [*scope.get(kind, ()), f"{name}[0]"]
            return [f"{name} = [{value}]"]
        scope[kind] = [*scope.get(kind, ()), name]
        return [f"{name} = {value}"]

    def write(self, scope, around):
        options = ["x.next += <<int>>", "y.next -= <<int>>", "held[<<element>>] += <<int>>", "line.remove(<<element>>)"]
        options += [f"{each}.next += <<int>>" for each in scope.get("local", ())] * 2
        if "f" not in around:
            assigning = ["x.next = <<int>>", "held[<<symbol>>] = <<int>>", "owner.next = <<element>>"]
            assigning += ["marked.add(<<element>>)", "marked.discard(<<symbol>>)", "line.append(<<element>>)"]
            options += [each for each in assigning if "w" in around or _words(each)[0] not in self.written]
        line = self.fill(self.random.choice(options), scope, 1)
        self.written |= {_words(line)[0]} | ({"total"} if line.startswith("held") else set())
        return [line]

    def when(self, scope, around):
        if scope.get("optional") and self.random.random() < 0.7:
            name = self.random.choice(scope["optional"])
            return self.nested(f"with when(~{name}.is_none()):", {**scope, "element": [name] * 3}, around + "w")
        return self.nested(self.fill("with when(<<bool>>):", scope, 1), dict(scope), around + "w")

    def for_all(self, scope, around):
        name = self.name("n")
        return self.nested(f"for {name} in Job:", {**scope, "symbol": [*scope["symbol"], name]}, around + "f")

    def loop(self, scope, around):
        self.written = set()
        keyed = [
            "line",
            "Job, key=lambda @: <<int@>>",
            "line, key=lambda @: <<int@>>",
            "Job, where=lambda @: <<bool@>>",
        ]
        name, over = self.name("j"), self.random.choice(["range(2)", "range(2)", "Job"] + keyed * self.has_locals)
        # The names of a loop over a range stay in scope after it.
        inner = scope if over == "range(2)" else {**scope, "symbol": [*scope["symbol"], name, name]}
        lines = self.nested(f"for {name} in in_order({self.fill(over, scope, 0)}):", inner, around + "l")
        self.written = set()
        return lines

    def call(self, scope, around):
        name, value = self.name("v"), self.fill("<<int>> - drain(<<int>>)", scope, 1)
        self.written, scope["int"] = set(), [*scope.get("int", ()), name]
        return [f"{name} = {value}"]

    def then(self, scope, around):
        self.written = set()
        return ["then()"]

    def local(self, scope, around):
        name, value = self.name("t"), self.int_(scope, 1)
        self.written, scope["local"] = set(), [*scope.get("local", ()), name]
        return [f"{name} = local({value})"]


def _words(text):
    return "".join(each if each.isalnum() else " " for each in text).split()
