"""Versions of one scheduler that may deadlock or run for ever, and the comparison of their proofs with the explorer.

`python -m tests.helpers.model.stuck_specs 200` judges that many generated ones, and prints the counts.
"""

import itertools
import linecache
import random
import sys
from collections import Counter
from collections.abc import Callable
from unittest import mock

from model.explore import Exploration
from model.language import Machine
from model.parameters.points import built
from model.prove.any_size import induction, prove_any_size
from model.prove.any_size.search.refutation import Refuter
from model.results.proof import Proof
from model.results.verdict import Outcome

DEFAULTS = {"jobs": 2, "size": 2, "quota": 3}
DEADLOCK_FREE, ENDS = CLAIMS = ("deadlock_free", "every_job_ends")

TEMPLATE = """
import enum
from model.language import *

class Job(Sort):
    pass

class Phase(enum.Enum):
    NEW = 0
    ADMITTED = 1
    RUNNING = 2
    DONE = 3
    REJECTED = 4

NEW, ADMITTED, RUNNING, DONE, REJECTED = Phase

def spec(jobs=2, size: int | tuple[int, ...] = 2, quota=3):
    m = Machine("stuck")
    m.sort(Job, jobs, ordered=True)
    need = m.constant("need", Job, size)
    phase = m.variable("phase", Job, Phase, init=NEW)
    granted = m.variable("granted", Job, by_size(lambda: range(quota + 1)), init=0)
    pods = m.variable("pods", Job, {pods}, init=0)
    retried = m.variable("retried", Job, bool, init=False)

    @m.action(must_fire=False)
    def reject(j: Job):
        require(phase[j] == NEW, {too_large})
        phase[j] = REJECTED

    @m.action
    def admit(j: Job):
        require(phase[j] == NEW, sum_(granted[k] for k in Job) + need[j] <= quota, {turn})
        phase[j] = ADMITTED
        granted[j] = need[j]

    @m.action
    def bind(j: Job):
        require(phase[j] == ADMITTED, pods[j] < granted[j])
        pods[j] += {bound}

    @m.action
    def start(j: Job):
        require(phase[j] == ADMITTED, {whole})
        phase[j] = RUNNING

    @m.action
    def restart(j: Job):
        require(phase[j] == RUNNING, ~retried[j])
        phase[j] = ADMITTED
        pods[j] = 0
        retried[j] = {retried}

    @m.action
    def finish(j: Job):
        require(phase[j] == RUNNING)
        phase[j] = {finished}
        pods[j] = 0
        granted[j] = {kept}

    {extra}

    @m.terminal
    def all_are_over():
        return {terminal}

    @m.{kind}(fairness={fairness})
    def every_job_ends(j: Job):
        return {claim}

    return m
"""

FIFO = "all_(implies(k < j, phase[k] != NEW) for k in Job)"
RIGHT = {
    "pods": "by_size(lambda: range(quota + 1))",
    "too_large": "need[j] > quota",
    "turn": FIFO,
    "bound": "1",
    "whole": "pods[j] >= granted[j]",
    "retried": "True",
    "finished": "DONE",
    "kept": "0",
    "extra": "",
    "terminal": "all_(among(phase[j], DONE, REJECTED) for j in Job)",
    "kind": "leads_to",
    "fairness": "[m.progress()]",
    "claim": "phase[j] == ADMITTED, phase[j] == DONE",
}


def faults(large: int) -> dict[str, tuple[str, dict[str, str]]]:
    """Faults that need a size or a number of jobs of ``large``: the property that fails, and the changed parts."""
    is_large = f"(need[j] >= {large})"
    return {
        "never_rejected": (DEADLOCK_FREE, {"too_large": f"(need[j] > quota) & ~{is_large}"}),
        "never_starts": (DEADLOCK_FREE, {"whole": f"(pods[j] >= granted[j]) & ~{is_large}"}),
        "leaks_quota": (DEADLOCK_FREE, {"kept": f"ite({is_large}, 1, 0)"}),
        "all_give_way": (
            DEADLOCK_FREE,
            {"turn": f"all_(implies((k < j) | ((k != j) & {is_large}), phase[k] != NEW) for k in Job)"},
        ),
        "long_queue_blocks": (DEADLOCK_FREE, {"turn": f"{FIFO}, count_(phase[k] == NEW for k in Job) < {large}"}),
        "restarts_for_ever": (ENDS, {"retried": f"~{is_large}"}),
        "is_queued_again": (ENDS, {"finished": f"ite({is_large}, NEW, DONE)"}),
        "binds_nothing": (ENDS, {"bound": f"ite(pods[j] == {large - 1}, 0, 1)"}),
        "loses_a_pod": (ENDS, {"bound": f"ite(pods[j] == {large - 1}, -1, 1)"}),
        "is_rejected_late": (ENDS, {"finished": f"ite({is_large}, REJECTED, DONE)"}),
    }


FAULTS = faults(40)


def action(guard: str, write: str) -> str:
    """The source of a further action, for the part ``extra``."""
    return f"@m.action(must_fire=False)\n    def other(j: Job):\n        require({guard})\n        {write}"


_numbers = itertools.count()


def spec_with(**changes: str) -> Callable[..., Machine]:
    """The right design, with other source text for some of its parts."""
    return compiled(TEMPLATE.format_map(RIGHT | changes))


def compiled(source: str) -> Callable[..., Machine]:
    file = f"<stuck spec {next(_numbers)}>"
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)
    namespace = {"__name__": "stuck_spec"}
    exec(compile(source, file, "exec"), namespace)  # noqa: S102
    return namespace["spec"]


def proved(spec: Callable[..., Machine], *properties: str) -> Proof:
    return prove_any_size(spec, DEFAULTS, properties=properties or CLAIMS, any_values=("size", "quota"), samples=1_000)


def proved_blindly(spec: Callable[..., Machine], *properties: str, with_lemmas: bool = True) -> Proof:
    """The prover learns of no violation and no slip, so only its logic stands between a fault and HOLDS. To save time,
    it stops after the first group of lemmas."""
    attempts = induction.attempts

    def first_attempts(*arguments):
        found = attempts(*arguments)
        first = next(found)
        return [first, next(found) if with_lemmas else first]

    with (
        mock.patch.multiple(Refuter, _note=mock.DEFAULT, search=mock.DEFAULT, _search=mock.DEFAULT),
        mock.patch.multiple(Refuter, draw=mock.DEFAULT, draw_first=mock.DEFAULT),
        mock.patch.object(induction, "attempts", first_attempts),
        mock.patch.object(Machine, "warnings", ()),
    ):
        return proved(spec, *properties)


_LARGE = 6
"""Beyond the prover's samples, and within the explorer's reach."""
_CHOICES = {
    "turn": [
        FIFO,
        "~retried[j]",
        "~any_(phase[k] == ADMITTED for k in Job)",
        "count_(phase[k] == RUNNING for k in Job) < 2",
    ],
    "bound": ["1", "granted[j] - pods[j]", "ite(retried[j], granted[j] - pods[j], 1)"],
    "whole": ["pods[j] >= granted[j]", "pods[j] == granted[j]", "2 * pods[j] >= granted[j]"],
    "extra": [
        "",
        action("phase[j] != NEW", "retried[j] = True"),
        action("phase[j] == NEW", "phase[j] = REJECTED"),
        action("phase[j] == RUNNING, pods[j] > 0", "pods[j] -= 1"),
        action("phase[j] == DONE", "for k in Job:\n            retried[k] = True"),
        action("phase[j] == ADMITTED", "retried[j] = retried[j] | choose(bool)"),
    ],
    "fairness": [
        "[m.progress()]",
        "[m.progress(but=[restart])]",
        "[weak(reject, admit), weak(each(bind), each(start)), strong(each(finish))]",
    ],
}
_CLAIMS = [
    {},
    {"claim": "phase[j] == ADMITTED, phase[j] == RUNNING"},
    {"claim": "pods[j] > 0, pods[j] == 0"},
    {"kind": "eventually", "claim": "among(phase[j], DONE, REJECTED)"},
    {"kind": "eventually", "claim": "phase[j] != NEW"},
]
_RISKS = [
    *(changes for _, changes in faults(_LARGE).values()),
    *({"fairness": f"[m.progress(but=[{name}])]"} for name in ("reject", "admit", "bind", "start", "finish")),
    {"fairness": "[]"},
    {"terminal": "all_(phase[j] == DONE for j in Job)"},
    {"terminal": "any_(phase[j] != NEW for j in Job)", "whole": "pods[j] > 0"},
    {"kind": "eventually", "claim": "phase[j] == DONE"},
    {"kind": "leads_to", "claim": "phase[j] == DONE, phase[j] == RUNNING"},
    {"extra": action("phase[j] == ADMITTED", "retried[j] = False")},
    {"extra": action(f"phase[j] == ADMITTED, pods[j] >= {_LARGE - 1}", "pods[j] = 0")},
]
_POINTS = [(1, 0, 0), (2, 2, 1), (3, (2, 1, 3), 3), (2, _LARGE, _LARGE), (2, (1, _LARGE), 2), (_LARGE, 1, 1)]


def generated(seed: int) -> dict[str, str]:
    """The parts of a design. Two in five have a change that may break it."""
    rng = random.Random(seed)
    parts = {name: rng.choice(options) for name, options in _CHOICES.items()} | rng.choice(_CLAIMS)
    return parts | (rng.choice(_RISKS) if rng.random() < 0.4 else {})


SCHEDULERS = 16
"""The first seeds give versions of the scheduler. The others give random machines, which are much faster to judge."""
_RANDOM_HEAD = """
from model.language import *

class Job(Sort):
    pass

def spec(jobs=2, size=2, quota=3):
    m = Machine("random")
    m.sort(Job, jobs, ordered=True)
    x = m.variable("x", Job, by_size(lambda: range(size + 1)), init=0)
    done = m.variable("done", Job, bool, init=False)
"""
_GROWING = [("x[j] < size", f"x[j] {write}") for write in ("+= 1", "= size", "+= ite(x[j] == 5, 0, 1)", "+= 1")]
_ENDING = [(guard, "done[j] = True") for guard in ("~done[j], x[j] == size", "x[j] >= size", "~done[j]")]
_OTHERS = [
    ("done[j]", "x[j] = size"),
    ("done[j], x[j] > 0", "x[j] -= 1"),
    ("x[j] > 4", "x[j] = 0"),
    ("done[j]", "done[j] = x[j] < 5"),
    ("x[j] > 0", "done[j] = done[j] | choose(bool)"),
]
_GUARDS = ["", "", "", "", "~done[j]", "all_(implies(k < j, done[k]) for k in Job)", "x[j] != 5", "x[j] <= quota"]
_RANDOM_POINTS = [(1, 0, 0), (3, 2, 0), (1, 5, _LARGE), (2, _LARGE, _LARGE)]
_RESPONSES = ["done[j]", "done[j]", "x[j] == size", "all_(done[k] for k in Job)", "done[j] | (x[j] > 0)"]


def random_source(seed: int) -> str:
    """A machine of two or three actions, with random guards, fairness and claim."""
    rng = random.Random(seed)
    actions = [rng.choice(_GROWING), rng.choice(_ENDING), *rng.sample(_OTHERS, rng.randrange(2))]
    lines = []
    for number, (guard, write) in enumerate(actions):
        lines += [
            "@m.action",
            f"def a{number}(j: Job):",
            f"    require({guard}, {rng.choice(_GUARDS)})",
            f"    {write}",
        ]
    lines += ["@m.terminal", "def over():", f"    return {rng.choice(['all_', 'any_'])}(done[j] for j in Job)"]
    fairness = rng.choice(["m.progress()", "weak(a0, a1)", "weak(each(a0)), strong(each(a1))", "strong(a1)"])
    trigger = rng.choice(["", "", "x[j] > 0, ", "x[j] == size, ", "~done[j], "])
    lines += [f"@m.{'leads_to' if trigger else 'eventually'}(fairness=[{fairness}])", f"def {ENDS}(j: Job):"]
    lines += [f"    return {trigger}{rng.choice(_RESPONSES)}", "return m"]
    return _RANDOM_HEAD + "".join(f"    {line}\n" for line in lines)


@mock.patch.object(Machine, "warnings", ())
def violated_at(spec: Callable[..., Machine], *points: tuple[object, ...]) -> set[str]:
    """The properties that the explorer refutes at some of the ``points``, which give jobs, size and quota."""
    found = set()
    for point in points:
        verdict = Exploration(built(spec, dict(zip(DEFAULTS, point, strict=True)))).verdict
        assert verdict.coverage.complete
        found |= {claim.name for claim in verdict.properties if claim.outcome is Outcome.VIOLATED}
    return found


def judge(seed: int) -> Counter[tuple[str, str]]:
    """Count each claim as proved, violated or open. Fails if it is both proved and violated."""
    is_scheduler = seed < SCHEDULERS
    spec = spec_with(**generated(seed)) if is_scheduler else compiled(random_source(seed))
    proof = proved_blindly(spec, with_lemmas=is_scheduler)
    holding = {claim.name for claim in proof.properties if claim.outcome is Outcome.HOLDS}
    violated = violated_at(spec, *(_POINTS if is_scheduler else _RANDOM_POINTS))
    assert not holding & violated, seed
    return Counter(
        (name, "proved" if name in holding else "violated" if name in violated else "open") for name in CLAIMS
    )


if __name__ == "__main__":
    print(sorted(sum(map(judge, range(int(sys.argv[1]))), Counter()).items()))
