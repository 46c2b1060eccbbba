"""Generated specs with open parameters, and the comparison of their proofs with the explorer.

`python -m tests.helpers.model.open_specs 300` judges that many, and prints the counts.
"""

import linecache
import random
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from model.explore import Exploration
from model.language import Machine
from model.parameters.points import built
from model.prove.any_size import prove_any_size
from model.results.proof import Proof
from model.results.verdict import Outcome

DEFAULTS = {"jobs": 2, "size": 3, "quota": 4}

TEMPLATE = """
from model.language import Machine, Sort, after, all_, any_, by_size, count_, implies, ite, max_, min_, require, sum_

class Job(Sort):
    pass

def spec(jobs=2, size=3, quota=4):
    {tuples}
    {check}
    m = Machine("generated")
    m.sort(Job, jobs)
    need = m.constant("need", Job, {need})
    held = m.variable("held", Job, {held}, init=0)
    runs = m.variable("runs", Job, bool, init=False)
    free = m.scalar("free", {free}, init=quota)

    def used():
        return sum_(held[k] for k in Job)

    @m.action
    def take(j: Job):
        require(~runs[j], held[j] < need[j], {room})
        held[j] += 1
        free.next -= 1

    @m.action
    def start(j: Job):
        require(~runs[j], {enough})
        runs[j] = True

    @m.action
    def leave(j: Job):
        require(held[j] > 0)
        free.next += held[j]
        held[j] = 0
        runs[j] = False

    @m.always
    def claim():
        return {claim}

    return m
"""

WHOLE = "held[j] == need[j]"
ROOM = "used() < quota"

# Each part has its sound forms first. {high} is above the defaults, and {low} below them.
PARTS = {
    "check": (
        [
            "",
            "if quota < {low}: raise ValueError('quota')",
            "if not isinstance(size, tuple) and size < {low}: raise ValueError('size')",
            "if isinstance(size, int) and size > quota: raise ValueError('too large')",
            "if quota > {high}: raise ValueError('quota')",
        ],
        ["if quota in range({low}): raise ValueError('quota')", "if len(str(quota)) > 2: raise ValueError('quota')"],
    ),
    "need": (
        ["size", "size", "size if isinstance(size, tuple) else by_size(lambda: (size,) * jobs)"],
        ["by_size(lambda: size if isinstance(size, tuple) or size < {high} else 1)"],
    ),
    "held": (
        [
            "by_size(lambda: range(max(size if isinstance(size, tuple) else [size]) + 1))",
            "by_size(lambda: range(quota + 2))",
        ],
        ["range({high})", "by_size(lambda: range(-(quota // {high}), quota + 2))"],
    ),
    "free": (["by_size(lambda: range(quota + 1))", "by_size(lambda: range(-2, quota + 1))"], ["range(-2, {high})"]),
    "room": (
        [ROOM, "used() + 1 <= quota", "quota - 1 >= used()", "free > 0", f"({ROOM}) & (need[j] <= quota)"],
        [
            f"({ROOM}) | (used() == {{high}})",
            "used() < max_(quota, {low} + 1)",
            "used() < max(quota, {low} + 1)",
            "used() < quota + quota // {high}",
            "used() < quota if quota != {high} else used() <= quota",
            "used() < ite(need[j] >= {high}, quota + 1, quota)",
            f"({ROOM}) | any_(need[k] > need[j] + {{low}} for k in Job)",
            "used() <= quota",
        ],
    ),
    "enough": (
        [WHOLE, "held[j] >= need[j]", "need[j] - held[j] < 1"],
        [
            f"({WHOLE}) | (held[j] >= {{high}} - 1)",
            "any_(held[j] == need[k] for k in Job)",
            "held[j] >= min_(need[k] for k in Job)",
            "held[j] >= min_(need[j], quota)",
            f"({WHOLE}) | (need[j] == {{low}})",
            "held[j] * {high} >= need[j] * ({high} - 1)",
            "held[j] >= 3",
            f"{WHOLE} if isinstance(size, int) else held[j] >= size[0]",
        ],
    ),
    "claim": (
        [
            f"all_(implies(runs[j], {WHOLE}) for j in Job)",
            "used() <= quota",
            f"(used() <= quota) & all_(implies(runs[j], {WHOLE}) for j in Job)",
            "all_(held[j] <= need[j] for j in Job)",
            "free + used() == quota",
        ],
        ["all_(held[j] < {high} for j in Job)", "all_(implies(runs[j], held[j] > {low}) for j in Job)"],
    ),
}

# The odds that a part has one of its other forms.
ODDS = {"check": 0.06, "need": 0.05, "held": 0.1, "free": 0.05, "room": 0.4, "enough": 0.5, "claim": 0.1}


def source(seed: int) -> str:
    chance = random.Random(seed)
    numbers = {"low": chance.randint(0, 2), "high": chance.randint(5, 8)}
    parts = {name: chance.choice(PARTS[name][chance.random() < odds]).format(**numbers) for name, odds in ODDS.items()}
    tuples = "if isinstance(size, tuple): raise ValueError('one size')" if chance.random() < 0.3 else ""
    return TEMPLATE.format(tuples=tuples, **parts)


def function_of(text: str, name: str) -> Callable[..., Machine]:
    """The function ``spec`` of ``text``, whose source can be looked up as a notebook cell's can."""
    file = f"<{name}>"
    linecache.cache[file] = (len(text), None, text.splitlines(keepends=True), file)
    names: dict[str, Any] = {"__name__": name}
    exec(compile(text, file, "exec"), names)  # noqa: S102
    return names["spec"]


def points(seed: int) -> Iterator[dict[str, Any]]:
    """The defaults, the values at which each kind of fault shows, and two random ones."""
    chance = random.Random(seed)
    chosen = [(3, 4), (0, 0), (1, 1), (2, 2), (3, 1), (9, 10), ((1, 4), 4), ((5, 1), 3), ((0, 2), 2)]
    chosen += [(5, high) for high in range(5, 9)]
    yield from ({"jobs": 2, "size": size, "quota": quota} for size, quota in chosen)
    yield {"jobs": 1, "size": chance.randint(0, 30), "quota": chance.randint(0, 30)}
    yield {"jobs": 3, "size": tuple(chance.randint(0, 8) for _ in range(3)), "quota": chance.randint(0, 9)}


def is_covered(proof: Proof, point: dict[str, Any]) -> bool:
    assert proof.any_size is not None
    if "jobs" not in proof.any_size.open_parameters and point["jobs"] != DEFAULTS["jobs"]:
        return False
    for value in proof.any_size.values:
        given = point[value.name]
        if isinstance(given, tuple) and value.each is None:
            return False
        items = given if isinstance(given, tuple) else [given]
        if min(items) < value.least or (value.most is not None and max(items) > value.most):
            return False
    return True


@dataclass(frozen=True)
class Judged:
    """``violations`` has the points at which the explorer finds the claim violated. ``contradictions`` has each
    property that is proved for a point at which the explorer finds it violated."""

    answer: str
    violations: list[dict[str, Any]]
    contradictions: list[str]

    @property
    def needs_another_value(self) -> bool:
        return bool(self.violations) and DEFAULTS not in self.violations


def judge(seed: int) -> Judged:
    """Prove the spec of ``seed``, and explore it at many values."""
    spec = function_of(source(seed), f"generated{seed}")
    names = ["claim", "values_in_range"]
    proof = prove_any_size(spec, DEFAULTS, any_values=["size", "quota"], properties=names, samples=500)
    violations, contradictions = [], []
    for point in points(seed):
        if (machine := built(spec, point)) is not None:
            verdict = Exploration(machine).verdict
            for name in (name for name in names if verdict[name].outcome is Outcome.VIOLATED):
                if proof[name].verdict.outcome is Outcome.HOLDS and is_covered(proof, point):
                    contradictions.append(f"{name} at {point}")
                violations += [point] if name == "claim" else []
    outcome = proof["claim"].verdict.outcome
    is_refused = outcome is Outcome.UNKNOWN and proof.any_size is None
    return Judged("refused" if is_refused else outcome.value, violations, contradictions)


if __name__ == "__main__":
    counts: Counter[str] = Counter()
    for number in range(int(sys.argv[1])):
        judged = judge(number)
        assert not judged.contradictions, (number, judged.contradictions)
        fault = "fault at another value" if judged.needs_another_value else "fault" if judged.violations else "no fault"
        counts[f"{judged.answer}, {fault}"] += 1
        print(number, judged.answer, fault, file=sys.stderr)
    for kind, count in sorted(counts.items()):
        print(f"{count:4} {kind}")
