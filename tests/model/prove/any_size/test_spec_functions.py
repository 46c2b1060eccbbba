"""What a proof for any value makes of the Python in a spec's function: tuples, rejections, probes and defaults."""

import itertools
import re
import subprocess
import sys
import textwrap
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import gangproof
from model.language import Const, Expr, Lookup, Op, Quantified, SpecError
from model.language.terms.open_values import OPERATORS
from model.parameters.family.open_family import family_of, open_family
from model.parameters.family.sizes import Family
from model.parameters.points import built
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import Unreadable
from model.prove.certificate.check import Answer
from model.results.extent import covered_text, own_values_advice
from model.results.verdict import Outcome
from specs._support.families import widest_family
from specs._support.loading import Instance
from tests.helpers.specs.loading import load_family

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

TEMPLATE = """
import collections, contextlib, dataclasses, enum, functools, inspect, logging, math, numbers, operator, types, typing
from model.language import Machine, Sort, all_, by_size, require, sum_

class Job(Sort): pass
class Node(Sort): pass
Gate = enum.Enum("Gate", "EXACT QUICK")

def is_quick(gate):
    return gate is Gate.QUICK

def design({parameters}, quota: int = 6, policy: Gate = Gate.EXACT) -> Machine:
{python}
    m = Machine("design")
    m.sort(Job, {jobs})
    need = m.constant("need", Job, sizes)
    {declaration}
    held = m.variable("held", Job, {domain}, init=0)
    started = m.variable("started", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~started[j], {fits})
        started[j] = True
        held[j] = {taken}

    @m.action
    def finish(j: Job):
        require(held[j] > 0)
        held[j] = 0

    @m.terminal
    def all_started():
        return all_(started[j] for j in Job)

    @m.always
    def within_quota():
        return sum_(held[j] for j in Job) <= quota

    @m.eventually(fairness=[m.progress()])
    def every_gang_starts(j: Job):
        return started[j]

    _ = policy  # few cases decide by it, and a parameter that is never read is an error
    return m
"""
PARTS = {
    "parameters": "jobs: int = 2, sizes: tuple[int, ...] = (1, 2)",
    "jobs": "jobs",
    "declaration": "",
    "domain": "by_size(lambda: range(quota + 1))",
    "fits": "sum_(held[k] for k in Job) + need[j] <= quota",
    "taken": "need[j]",
}
NUMBER = {"parameters": "jobs: int = 2, sizes: int = 2"}
EITHER = {"parameters": "jobs: int = 2, sizes: int | tuple[int, ...] = 2"}
COUNTED = {"parameters": "sizes: tuple[int, ...] = (1, 2)", "jobs": "len(sizes)"}
TWO = {
    "parameters": PARTS["parameters"] + ", units: tuple[int, ...] = (1, 1)",
    "declaration": "m.constant('units', Job, units)",
}
NODES = {"parameters": TWO["parameters"], "declaration": "m.sort(Node, jobs); m.constant('units', Node, units)"}
Write = Callable[..., str]


@pytest.fixture
def write(tmp_path: Path) -> Write:
    def written(python: str = "", **parts: str) -> str:
        file = tmp_path / "design.py"
        file.write_text(TEMPLATE.format(python=textwrap.indent(python, "    "), **PARTS | parts))
        return str(file)

    return written


def family(spec: str, names: str = "sizes,units,quota", **options: bool) -> Family:
    opened = [name for name in names.split(",") if name in load_family(spec).parameters]
    loaded = load_family(spec, (), opened)
    return open_family(loaded.build, loaded.parameters, opened, Deadline(None), **options)


def family_of_sizes(spec: str) -> Family:
    loaded = load_family(spec)
    return family_of(loaded.build, loaded.parameters)


def reject(test: str) -> str:
    return f"if {test}:\n    raise ValueError(f'found {{sizes}}')"


def loop(head: str, body: str) -> str:
    return f"for {head}:\n{textwrap.indent(body, '    ')}"


def value_at(expr: Expr, point: dict[str, Any], positions: dict[int, int]) -> Any:
    """Evaluate a condition on the parameters, for sorts of two elements."""
    match expr:
        case Const():
            return expr.value
        case Lookup(indices=indices):
            return point[expr.table.label][positions[indices[0].uid]] if indices else point[expr.table.label]
        case Op():
            operands = [value_at(operand, point, positions) for operand in expr.args]
            return {"&": all, "|": any}[expr.op](operands) if expr.op in "&|" else OPERATORS[expr.op](*operands)
    assert isinstance(expr, Quantified)
    uids = [symbol.uid for symbol in expr.symbols]
    choices = (dict(zip(uids, chosen, strict=True)) for chosen in itertools.product((0, 1), repeat=len(uids)))
    combine = {"all": all, "sum": sum, "max": max, "min": min}[expr.kind]
    return combine(value_at(expr.body, point, positions | chosen) for chosen in choices)


# ---- tuples

CHECKS = {
    "max": (reject("max(sizes) > quota"), {}),
    "min": (reject("min(sizes) > quota"), {}),
    "sum": (reject("sum(sizes) > quota"), {}),
    "spread": (reject("max(sizes) > min(sizes) + 1"), {}),
    "some is largest": (reject("max(sizes) != 2"), {}),
    "length": (reject("not sizes or len(sizes) != jobs or min(sizes) < 1"), {}),
    "counted": ("largest = max(sizes)\n" + reject("largest > quota"), COUNTED),
    "any": (reject("any(size < 1 or size > quota for size in sizes)"), {}),
    "all": ("assert all([1 <= size <= quota for size in sizes]), f'{sizes}'", {}),
    "loop": (loop("size in sizes", reject("size > quota")) + "\nsize = 1\nassert size", {}),
    "enumerate": (loop("at, size in enumerate(sizes)", "if size > quota:\n    raise ValueError(f'{at + 1}')"), {}),
    "zip": (loop("size, unit in zip(sizes, units, strict=True)", reject("size * unit > quota")), TWO),
    "max of zip": (reject("max(size + unit for size, unit in zip(sizes, units)) > quota"), TWO),
    "two extremes": (reject("max(units) > min(sizes)"), TWO),
    "two sorts": (reject("max(sizes) > max(units) + 1"), NODES),
    "either": (
        "sizes = sizes if isinstance(sizes, tuple) else (sizes,) * jobs\n" + reject("sum(sizes) > quota"),
        EITHER,
    ),
    "product": (reject("max(sizes) * jobs > quota"), {}),
    "quotient": (reject("max(sizes) > quota // jobs"), {}),
    "strict quotient": (reject("quota // jobs <= max(sizes)"), {}),
}


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize("name", CHECKS)
def test_the_proof_assumes_just_what_python_accepts(write: Write, name: str) -> None:
    python, parts = CHECKS[name]
    spec = write(python, **parts)
    found = family(spec)
    assert all(found.extent().sorts.values())
    loaded = load_family(spec)
    for sizes, units, quota in itertools.product([(0, 2), (1, 1), (2, 1), (1, 3)], [(1, 1), (2, 1)], (1, 2, 3, 4)):
        point = {"jobs": 2, "sizes": sizes, "units": units, "quota": quota}
        bounds = found.known.bounds
        is_assumed = quota >= bounds["quota"][0] and all(
            bounds["sizes"][0] <= size <= (bounds["sizes"][1] or size) for size in sizes
        )
        is_assumed &= found.known.accepted is None or value_at(found.known.accepted, point, {})
        machine = built(loaded.build, {name: point.get(name, value) for name, value in loaded.parameters.items()})
        assert is_assumed == (machine is not None), point


READS = {
    "some item": reject("not any(size <= quota for size in sizes)"),
    "all items": reject("all(size > quota for size in sizes)"),
    "least item": reject("min(size for size in sizes) > quota"),
    "asserted": "assert any(size <= quota for size in sizes)",
    "else": "if any(size <= quota for size in sizes):\n    pass\nelse:\n    raise ValueError",
    "total": "total = 0\n" + loop("size in sizes", "total += size"),
    "first item": loop("size in sizes", "assert size <= quota\nbreak"),
    "last item": loop("size in sizes", "assert size >= 0") + "\nassert size <= quota",
    "position": loop("at, size in enumerate(sizes)", "assert at > 0 or size <= quota"),
    "shorter": loop("size, limit in zip(sizes, [quota])", "assert size <= limit"),
    "used up": "limits = iter([quota])\n" + loop("size in sizes", "assert all(size <= limit for limit in limits)"),
    "rows twice": "rows = zip(sizes)\n" + 2 * loop("size, in rows", "assert size <= quota\n"),
    "own any": "any = lambda items: False not in items\n" + reject("any(size > quota for size in sizes)"),
    "caught": "with contextlib.suppress(Exception):\n    assert all(size > 9 for size in sizes)\n    raise KeyError",
}


@pytest.mark.parametrize("name", READS)
def test_a_loop_that_one_item_cannot_stand_for_is_refused(write: Write, name: str) -> None:
    with pytest.raises(Unreadable, match=r"sizes is (read|compared).* at \S*design\.py:\d+"):
        family(write(READS[name]))


def test_tuples_of_two_sorts_are_not_zipped(write: Write) -> None:
    with pytest.raises(Unreadable, match="same sort"):
        family(write(CHECKS["zip"][0], **NODES))


def test_a_length_that_changes_the_spec_is_part_of_the_claim(write: Write) -> None:
    extent = family(write(**COUNTED, taken="need[j] + (1 if len(sizes) > 50 else 0)")).extent()
    assert (extent.sorts, extent.conditions) == ({"Job": ()}, ("len(sizes) == 2",))


def test_a_length_is_the_size_of_its_sort_on_every_path(write: Write) -> None:
    assert "jobs" in family(write(reject("len(sizes) > quota"), jobs="min(jobs, 50)")).fixed_sizes


@pytest.mark.parametrize(
    ("python", "parts", "units", "length"),
    [
        ("nodes = len(units)\nassert 2 <= len(sizes) <= nodes", COUNTED, "tuple[int, ...] = (1, 1)", "len(sizes)"),
        ("nodes = len(units) if isinstance(units, tuple) else jobs", NUMBER, "int | tuple[int, ...] = 1", "jobs"),
    ],
)
def test_a_length_that_is_only_assumed_is_part_of_the_claim(
    write: Write, python: str, parts: Any, units: str, length: str
) -> None:
    parts = parts | {"parameters": f"{parts['parameters']}, units: {units}"}
    spec = write(python, **parts, declaration="m.sort(Node, nodes); m.constant('units', Node, units)")
    loaded = load_family(spec)
    assert built(loaded.build, {**loaded.parameters, "units": (1, 1, 1)})
    assert family(spec).extent().conditions == (f"len(units) == {length}",)


def test_a_size_stays_fixed_with_its_tuple(write: Write) -> None:
    assert "sizes" in family(write(), "quota").fixed_sizes["jobs"]


def test_the_family_of_an_older_certificate_keeps_its_length(write: Write) -> None:
    assert not family(write(), follows_tuples=False).sizes


def test_the_module_gets_its_builtins_back(write: Write) -> None:
    loaded = load_family(write(**COUNTED))
    open_family(loaded.build, loaded.parameters, ["sizes"], Deadline(None))
    assert "len" not in loaded.instance.written.__globals__


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("python", "parts", "claim"),
    [
        (reject("max(sizes) > quota"), COUNTED, "deadlock_free"),
        (reject("sum(sizes) > quota"), {"fits": "held[j] == 0"}, "within_quota"),
        (reject("max(sizes) > quota"), {"fits": "sum_(held[k] for k in Job) + max(sizes) <= quota"}, "within_quota"),
    ],
)
def test_both_solvers_use_what_the_spec_checks(
    write: Write, tmp_path: Path, python: str, parts: Any, claim: str
) -> None:
    spec = write(python, **parts)
    proof = gangproof.prove(spec, any_values="sizes,quota", only=claim, certificate=tmp_path / "proof.smt2")
    assert (proof.outcome, proof.not_certified) == (Outcome.HOLDS, None)
    assert gangproof.verify_certificate(tmp_path / "proof.smt2", spec).answer is Answer.VERIFIED


@pytest.mark.parametrize("parts", [{}, COUNTED])
def test_a_fault_that_needs_a_longer_tuple_is_found(write: Write, parts: Any) -> None:
    fits = f"({PARTS['fits']}) | (count_(started[k] for k in Job) >= 3) & (need[j] <= quota)"
    spec = write("from model.language import count_", fits=fits, **parts)
    claimed = gangproof.prove(spec, any_values="sizes,quota", only="within_quota")["within_quota"]
    assert gangproof.check(spec, **claimed.found_by.parameters)["within_quota"].outcome is Outcome.VIOLATED


def test_a_tuple_is_searched_although_its_largest_item_alone_is_rejected(write: Write) -> None:
    proof = gangproof.prove(write(reject("min(sizes) > quota")), any_values="sizes,quota", only="deadlock_free")
    assert proof.outcome is Outcome.VIOLATED


# ---- ends that are computed from a tuple

LARGEST = "by_size(lambda: range(max(sizes) + 1))"


@pytest.mark.parametrize(
    ("parts", "has_caveat"),
    [
        ({"domain": LARGEST}, False),
        ({"domain": "by_size(lambda: range(sorted(sizes)[-1] + 1))"}, True),
        ({"domain": LARGEST, "taken": "need[j] + need[j] // 10**7"}, True),  # no search goes that far
    ],
)
def test_liveness_has_a_caveat_unless_the_end_is_proved(
    write: Write, tmp_path: Path, parts: Any, has_caveat: bool
) -> None:
    spec = write(reject("max(sizes) > quota"), **parts)
    file = tmp_path / "proof.smt2"
    proof = gangproof.prove(spec, any_values="sizes,quota", only="every_gang_starts", samples=200, certificate=file)
    assert (proof.outcome, bool(proof.faulty_steps.unbounded)) == (Outcome.HOLDS, has_caveat)
    checked = gangproof.verify_certificate(file, spec)
    assert (checked.answer, checked.has_unknown_ends) == (Answer.VERIFIED, has_caveat)


@pytest.mark.parametrize("domain", [LARGEST, "by_size(lambda: range(sorted(sizes)[-1] + 1))"])
def test_a_run_beyond_an_end_is_found(write: Write, domain: str) -> None:
    spec = write(reject("max(sizes) > quota"), domain=domain, taken="need[j] + need[j] // 9")
    proof = gangproof.prove(spec, any_values="sizes,quota", only="every_gang_starts")
    assert proof["values_in_range"].verdict.outcome is Outcome.VIOLATED
    assert proof["every_gang_starts"].verdict.outcome is not Outcome.HOLDS


@pytest.mark.parametrize(("end", "holds"), [("max(sizes)", True), ("min(sizes)", False), ("max(sizes) + jobs", False)])
def test_an_end_is_proved_only_if_it_fits_a_number_and_a_tuple(write: Write, end: str, holds: bool) -> None:
    spec = write(domain=f"by_size(lambda: range(({end} if isinstance(sizes, tuple) else sizes) + 1))", **EITHER)
    proof = gangproof.prove(spec, any_values="sizes,quota", only="values_in_range", samples=200)
    assert (proof.outcome is Outcome.HOLDS) is holds


# ---- rejections


@pytest.mark.parametrize("crash", ["finsh", "[][0]", "int('x')", "Gate(7)", "1 // 0", "raise ValueError(finsh)"])
def test_a_crash_rejects_nothing(write: Write, crash: str) -> None:
    spec = write(f"if jobs == 1:\n    {crash}", **NUMBER)
    with pytest.raises(Unreadable, match=r"design\.py:\d+: \w+Error"):
        family(spec, "jobs")
    loaded = load_family(spec)
    with pytest.raises(Unreadable, match=r"design\.py:\d+: \w+Error"):
        family_of(loaded.build, loaded.parameters)


@pytest.mark.parametrize(
    ("test", "condition"),
    [
        ("sizes > quota", "sizes <= quota"),
        ("sizes < 1 or (sizes + 1) * jobs > quota", "(sizes + 1) * jobs <= quota"),
        ("jobs > 1 and sizes > quota", "(sizes <= quota or jobs <= 1)"),
    ],
)
def test_the_claim_states_the_condition(write: Write, test: str, condition: str) -> None:
    extent = family(write(reject(test), **NUMBER)).extent()
    assert extent.to_json()["conditions"] == [condition]
    assert condition in covered_text(extent)


def test_a_limit_on_a_size_that_no_expression_has_is_not_assumed(write: Write) -> None:
    found = family(write(reject("jobs > 9 or jobs * sizes > quota"), **NUMBER))
    assert (found.extent().sorts, found.known.bounds["jobs"]) == ({"Job": ("jobs",)}, (1, None))


# ---- probes

GATE = "gate = by_size(lambda: Gate.QUICK if jobs > 16 else Gate.EXACT)\n"
OPTIONS = "options = types.SimpleNamespace(large=by_size(lambda: jobs > 16), policy=policy)\nquick = False\n"
SORT = "m = Machine('m')\nm.sort(Node, 2, symmetric=by_size(lambda: jobs > 16))\ndeclared = m.sorts[Node]\n"
PROBES = {
    "is": GATE + "quick = gate is Gate.QUICK",
    "is not": GATE + "gate = (\n    Gate.QUICK\n    is not gate\n)\nquick = not gate",
    "helper": GATE + "quick = is_quick(gate)",
    "attribute": GATE + "options = types.SimpleNamespace(gate=gate)\nquick = options.gate is Gate.QUICK",
    "entry": GATE + "options = {'gate': gate}\nquick = options.get('gate') is Gate.QUICK",
    "result": GATE + "get = lambda: gate\nquick = get() is Gate.QUICK",
    "generator": GATE + "quick = not any(each is not Gate.QUICK for each in [gate])",
    "list": GATE + "quick = any([each is Gate.QUICK for each in [gate]])",
    "second by_size": GATE + "quick = by_size(lambda: gate is Gate.QUICK)",
    "direct": "quick = by_size(lambda: jobs > 16) is True",
    "none": "limit = by_size(lambda: None if jobs > 16 else 3)\nquick = True if limit is None else False",
    "isinstance": "limit = by_size(lambda: () if jobs > 16 else 3)\nquick = isinstance(limit, tuple)",
    "match": "quick = False\nmatch by_size(lambda: jobs > 16):\n    case True:\n        quick = True",
    "field of a result": OPTIONS + "get = lambda: options\nquick = get().large is True",
    "getattr": OPTIONS + "quick = getattr(options, 'large', False) is True",
    "matched field": OPTIONS + "match options:\n    case types.SimpleNamespace(large=True):\n        quick = True",
    "matched item": OPTIONS + "pair = (options.large, 1)\nmatch pair:\n    case (True, _):\n        quick = True",
    "operator": GATE + "quick = operator.is_(gate, Gate.QUICK)",
    "alias": GATE + "same = operator.is_\nquick = same(\n    gate,\n    Gate.QUICK,\n)",
    "table": GATE + "tests = {'is': operator.is_}\nquick = tests['is'](gate, Gate.QUICK)",
    "partial": GATE + "test = functools.partial(operator.is_, Gate.QUICK)\nquick = test(gate)",
    "map": GATE + "quick = any(map(operator.is_, [gate], [Gate.QUICK]))",
    "unpacked": GATE + "pair = (gate, Gate.QUICK)\nquick = operator.is_(*pair)",
    "operator in by_size": GATE + "quick = by_size(lambda: operator.is_(gate, Gate.QUICK))",
    "library": "kind = by_size(lambda: Gate if jobs > 16 else 3)\nquick = inspect.isclass(kind)",
    "dispatch": (
        "test = functools.singledispatch(lambda _: False)\ntest.register(tuple, lambda _: True)\n"
        "quick = test(by_size(lambda: () if jobs > 16 else 3))"
    ),
    "class": "limit = by_size(lambda: () if jobs > 16 else 3)\nquick = limit.__class__ == tuple",
    "renamed type": "kind = type\nquick = kind(jobs) == int and jobs > 16",
    "method of int": "many = 17\nquick = many.__eq__(jobs) == True",
    "vars": OPTIONS + "quick = vars(options)['large'] is True",
    "attrgetter": OPTIONS + "quick = operator.attrgetter('large')(options) is True",
    "iterator": GATE + "gates = iter(collections.deque([gate]))\nquick = next(gates) is Gate.QUICK",
    "new object": GATE + "quick = types.SimpleNamespace(gate=gate).gate is Gate.QUICK",
    "class body": GATE + "class Options:\n    quick = gate is Gate.QUICK\nquick = Options.quick",
    "class attribute": GATE + "class Options:\n    chosen = gate\nquick = Options().chosen is Gate.QUICK",
    "cached property": GATE
    + (
        "class Options:\n    chosen = functools.cached_property(lambda _: gate)\nquick = Options().chosen is Gate.QUICK"
    ),
    "yielded": "def limits():\n    yield by_size(lambda: () if jobs > 16 else 3)\nquick = tuple in map(type, limits())",
    "unpacked iterator": "quick = isinstance(*iter([by_size(lambda: () if jobs > 16 else 3), tuple]))",
    "type error": (
        "text = by_size(lambda: 'a' if jobs > 16 else 3)\nquick = False\n"
        "with contextlib.suppress(TypeError):\n    quick = ''.join([text])"
    ),
    "far jump": "limit = by_size(lambda: None if jobs > 16 else 3)\nquick = False\nif limit is None:\n"
    + 300 * "    quick = True\n",
    "type error of in": (
        "text = by_size(lambda: 'a' if jobs > 16 else 3)\nquick = False\n"
        "with contextlib.suppress(TypeError):\n    quick = text in 'abc'"
    ),
    "after a caught error": GATE
    + "with contextlib.suppress(TypeError):\n    isinstance(jobs, tuple[int, ...])\nquick = gate is Gate.QUICK",
    "one line": GATE.strip() + "; quick = gate is Gate.QUICK",
    "bundled spec": (
        "from specs.yunikorn.design import Policy, design\nquick = False\n"
        "inspect.unwrap(design)(policy=by_size(lambda: Policy.FAIR if jobs > 16 else Policy.FIFO))"
    ),
    "symmetry": SORT + "quick = declared.symmetric",
    "symmetry by a getter": SORT + "quick = operator.attrgetter('symmetric')(declared)",
    "symmetry in a copy": SORT + "quick = dataclasses.asdict(dataclasses.replace(declared, at=None))['symmetric']",
    "symmetry as text": SORT + "quick = 'symmetric=True' in repr(declared)",
    "type": "quick = type(jobs) is int and jobs > 16",
    "missing entry": "quick = by_size(lambda: {0: [1]}.get(jobs // 5000)) is None",
    "compiled class": (
        "import json\nquick = False\nwith contextlib.suppress(TypeError):\n    quick = len(json.dumps([jobs])) > 6"
    ),
    "kept by a library": (
        "import queue\nkept = queue.Queue()\nkept.put(by_size(lambda: None if jobs > 5000 else 1))\n"
        "quick = kept.get() is None"
    ),
    "identity": "many = 17\nquick = jobs is many",
    "caught": "quick = False\ntry:\n    by_size(lambda: range(17)[jobs])\nexcept IndexError:\n    quick = True",
}
QUICK = {**NUMBER, "taken": "need[j] + (1 if quick else 0)"}


@pytest.mark.extended(cases=27)
@pytest.mark.parametrize("name", PROBES)
def test_a_probe_that_a_stand_in_cannot_answer_is_refused(write: Write, name: str) -> None:
    spec = write(PROBES[name], **QUICK)
    with pytest.raises(Unreadable, match=r"jobs.* at \S*design\.py:\d+"):
        family(spec, "jobs")
    loaded = load_family(spec)
    with pytest.raises(Unreadable, match=r"jobs.* at \S*design\.py:\d+"):
        family_of(loaded.build, loaded.parameters)


@pytest.mark.extended(cases=18)
@pytest.mark.parametrize("name", PROBES)
def test_a_probe_is_noticed_without_source(write: Write, name: str) -> None:
    with pytest.raises(Unreadable, match=r"jobs.* at <string>:\d+"):
        family_of(without_source(write(PROBES[name], **QUICK)), {"jobs": 2})


def without_source(spec: str) -> Any:
    names: dict[str, Any] = {"__name__": "__main__"}
    exec(Path(spec).read_text(), names)  # noqa: S102
    return names["design"]


def test_a_spec_without_source_keeps_its_proof(write: Write) -> None:
    design = without_source(write("quick = isinstance(sizes, tuple) or quota is None or policy is Gate.QUICK", **QUICK))
    found = open_family(design, {"jobs": 2, "sizes": 2, "quota": 6}, ["sizes", "quota"], Deadline(None))
    assert found.extent().open_parameters == {"jobs", "sizes", "quota"}


UNSEEN = {
    "thread": "import threading\nthreading.Thread(target=int).start()",
    "another thread": "import concurrent.futures\nconcurrent.futures.ThreadPoolExecutor().submit(int)",
    "has disturbed Python's tracing": "import sys\nsys.settrace(None)",
}


@pytest.mark.parametrize("cause", UNSEEN)
def test_a_use_that_no_stand_in_would_see_is_refused(write: Write, cause: str) -> None:
    with pytest.raises(Unreadable, match=rf"{cause}.* at \S*design\.py:\d+"):
        family(write(UNSEEN[cause], **NUMBER))


def test_an_excuse_may_not_decide_which_sizes_are_rejected(write: Write) -> None:
    excuse = (
        "m = Machine('m')\nis_on = m.scalar('is_on', bool, init=False)\n"
        "@m.action\ndef switch():\n    is_on.next = True\n"
        "m.excuse(switch, unless=by_size(lambda: jobs > 40))\n"
    )
    spec = write(excuse + reject("(quick := jobs > 16) and not m.actions[0].must_fire"), **QUICK)
    with pytest.raises(Unreadable, match="must_fire"):
        family(spec, "jobs")
    loaded = load_family(spec)
    with pytest.raises(Unreadable, match="must_fire"):
        family_of(loaded.build, loaded.parameters)


def test_the_solvers_own_thread_is_not_the_specs(write: Write) -> None:
    # It starts with the first question of a process, which this spec's comparison asks.
    spec = write(reject("jobs > 16"), **NUMBER)
    program = f"from {__name__} import family\nassert 'jobs' in family({spec!r}, 'jobs').extent().open_parameters"
    subprocess.run([sys.executable, "-c", program], check=True, cwd=Path(__file__).parents[4])


@pytest.mark.parametrize("division", ["quota / 2", "100 / quota"])
def test_a_true_division_is_refused_with_its_correction(write: Write, division: str) -> None:
    with pytest.raises(Unreadable, match="`//`"):
        family(write(f"share = {division}", **NUMBER))


def test_a_comparison_behind_a_test_of_the_class_is_found(write: Write) -> None:
    loaded = load_family(write("quick = isinstance(jobs, numbers.Integral) and jobs > 16", **QUICK))
    with pytest.raises(Unreadable, match=r"differs at jobs=17.*jobs is compared at \S*design\.py"):
        family_of(loaded.build, loaded.parameters)


@pytest.mark.extended(cases=6)
@pytest.mark.parametrize(
    "python",
    [
        GATE + "quick = policy is Gate.QUICK or is_quick(policy)",
        GATE + "options = types.SimpleNamespace(gate=gate, policy=policy)\nquick = options.policy is Gate.QUICK",
        GATE + "quick = False\nby_size(lambda: gate is Gate.QUICK)",
        OPTIONS + "get = lambda: options\nquick = get().policy is Gate.QUICK or getattr(options, 'policy') is None",
        "quick = isinstance(sizes, tuple) or quota is None or not isinstance(jobs, int)",
        "quick = isinstance(sizes, typing.Sequence) or not isinstance(jobs, numbers.Integral)",
        GATE + "options = {'gate': gate, 'quota': quota, 'name': 'a'}\nquick = options['name'].upper() is None",
        OPTIONS + "sorted([options], key=operator.attrgetter('policy.value'))",
        "quick = functools.singledispatch(lambda *_: False)(policy, quota)",
        "quick = False\nwith contextlib.suppress(TypeError):\n    isinstance(quota, tuple[int, ...])",
        "quick = False\nassert isinstance(quota, int), f'found {type(quota).__name__}'",
        "quick = False\nfor name, value in locals().items():\n    assert value is not None, name",
        "@dataclasses.dataclass\nclass Limits:\n    quota: int\nlimits = Limits(quota)\nquick = False\n"
        "by_size(lambda: range(limits.quota + 1))",
        GATE + "quick = operator.is_(policy, Gate.QUICK)\nby_size(lambda: inspect.isclass(gate))",
        "quick = False\nlogging.debug('%s', quota)\nquota = functools.reduce(operator.add, [math.prod([quota]), 0])",
        "quick = False\nrows = collections.defaultdict(list)\nrows[0].append(typing.cast(int, quota))",
        GATE + "Row = collections.namedtuple('Row', 'gate quota')\nquick = Row(gate, 0)._replace(quota=quota) == 1",
        GATE
        + (
            "Row = dataclasses.make_dataclass('Row', ['gate', 'quota'], frozen=True)\nquick = False\n"
            "quota = dataclasses.replace(Row(gate, 0), quota=quota).quota"
        ),
    ],
)
def test_other_tests_of_identity_and_type_keep_their_proofs(write: Write, python: str) -> None:
    assert family(write(python, **QUICK)).extent().open_parameters == {"jobs", "sizes", "quota"}


SAME_FOR_ALL = {
    "library": "import numpy\nassert numpy.isscalar(jobs) and numpy.isscalar(quota)",
    "type": "assert type(jobs) is int and type(quota) is not bool and isinstance(jobs, int | float)",
    "default": "weights = by_size(lambda: [j + 1 for j in range(jobs)])\nassert weights is not None",
    "class of a result": "assert isinstance(by_size(lambda: sorted(range(jobs))), list)",
    "heap": "import heapq\nassert sizes < quota\nquota, sizes = heapq.nlargest(2, [sizes, quota])",
    "graph": "import networkx\ntree = networkx.Graph()\ntree.add_node(0, jobs=jobs)\njobs = tree.nodes[0]['jobs']",
}


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", SAME_FOR_ALL)
def test_python_that_does_the_same_for_all_values_keeps_its_proof(write: Write, name: str) -> None:
    spec = write(SAME_FOR_ALL[name], **NUMBER)
    assert family(spec).extent().open_parameters == {"jobs", "sizes", "quota"}
    assert "jobs" in family_of_sizes(spec).sizes


@pytest.mark.extended
def test_a_library_may_reject_values(write: Write) -> None:
    found = family(write("import threading\nthreading.Semaphore(quota - 3)", **NUMBER))
    assert found.known.bounds["quota"][0] == 3


def test_a_use_in_a_library_has_the_line_of_the_spec(write: Write) -> None:
    with pytest.raises(Unreadable, match=r"quota is looked up.* at \S*design\.py"):
        family(write("import networkx\nnetworkx.Graph().add_node(quota)", **NUMBER))


@pytest.mark.extended
def test_an_optional_action_does_not_change_the_text_of_the_rest(write: Write) -> None:
    declaration = (
        "is_on = m.scalar('is_on', bool, init=False)\n"
        "    def switch(held: Job):\n"
        "        require(any_(need[k] > need[held] for k in Job), choose(Gate) == Gate.QUICK)\n"
        "        is_on.next = True\n"
        "    if jobs > 1:\n        m.action(switch)"
    )
    spec = write("from model.language import any_, choose", **NUMBER, declaration=declaration)
    assert family_of_sizes(spec).fewer == ("jobs=1",)


# ---- derived defaults


@pytest.fixture
def derived(write: Write, tmp_path: Path) -> Path:
    file = tmp_path / "proposal.py"
    file.write_text(
        "import gangproof\n"
        "def inner(jobs: int = 2, **rest):\n"
        "    rest.setdefault('quota', 3 * jobs)\n"
        f"    return gangproof.vary({write(**NUMBER)!r}, jobs=jobs, **rest)\n"
        "def outer(**rest):\n"
        "    return gangproof.vary(inner, **rest)\n"
    )
    return file


@pytest.mark.parametrize("function", ["inner", "outer"])
def test_a_default_that_follows_an_open_parameter_is_not_called_fixed(derived: Path, function: str) -> None:
    extent = family(f"{derived}:{function}", "sizes").extent()
    assert extent.derived == {"quota": "3 * jobs"}
    assert "quota" in extent.open_parameters
    widest = widest_family(Instance.parse(f"{derived}:{function}"), Deadline(None))
    assert (widest.any_values, widest.why_fixed) == (("sizes",), {})


def test_a_derived_default_can_be_open_by_itself(derived: Path) -> None:
    extent = family(f"{derived}:inner").extent()
    assert (extent.derived, extent.open_parameters) == ({}, {"jobs", "sizes", "quota"})


# ---- advice


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("domain", ["range(quota + 1)", "range(0, max(sizes) + 1)"])
def test_the_corrected_line_opens_a_range(write: Write, domain: str) -> None:
    file = Path(write(domain=domain))
    (reason,) = widest_family(Instance.parse(str(file)), Deadline(None)).why_fixed.values()
    (corrected,) = re.findall("`(.*)`", reason)
    file.write_text(re.sub("held = .*", corrected, file.read_text()))
    assert family(str(file)).extent().open_parameters == {"jobs", "sizes", "quota"}


@pytest.mark.parametrize(
    ("declaration", "advice"),
    [
        ("m.scalar('spare', range(999), init=by_size(lambda: jobs // 2))", "as in init="),
        ("m.sort(Node, jobs); m.mapping('home', Job, Node, [j for j in range(jobs)])", r"by_size\(lambda: \[j "),
        ("m.sort(Node, 2); m.mapping('home', Node, Job, [0, jobs - 1])", r"by_size\(lambda: \["),
    ],
)
def test_a_start_or_a_mapping_from_a_size_gets_advice(write: Write, declaration: str, advice: str) -> None:
    spec = write(**NUMBER, declaration=declaration)
    with pytest.raises(Unreadable, match=advice):
        family(spec, "jobs")
    with pytest.raises(Unreadable, match=advice):
        family_of_sizes(spec)


@pytest.mark.parametrize(("parts", "is_advised"), [(NUMBER, True), (EITHER, False)])
def test_a_tuple_is_advised_only_if_the_spec_takes_none(write: Write, parts: Any, is_advised: bool) -> None:
    assert (own_values_advice(family(write(**parts)).extent()) is not None) is is_advised


def test_a_range_up_to_a_table_asks_for_its_index(write: Write) -> None:
    with pytest.raises(SpecError, match=r"need\[\.\.\.\]"):
        load_family(write(domain="range(need)"))
