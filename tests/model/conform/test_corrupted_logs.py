"""A table of bench/README.md: how many logs are refused after one record was corrupted, in each format.

Each log must conform before it is corrupted. If it still does, the interpreter replays the run that explains it.
``pytest -s`` prints these cases.
"""

import importlib
import itertools
import json
import re
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import pytest

import gangproof
from gangproof.designs.conform import simulated_logs
from model.conform import Ending, Log, conform
from model.language import Machine
from model.results.errors import FileError
from model.semantics import Semantics
from specs._support.loading import build_spec
from specs.kubernetes.conformance import log as kubernetes
from specs.ray.conformance.logs import events as ray_events
from specs.ray.conformance.logs import instances
from specs.yunikorn.conformance.logs import dumps, events
from tests.helpers.model.ray_lines import lines_of
from tests.helpers.model.yunikorn_events import dumps_of, events_of
from tests.helpers.paths import ROOT
from tests.specs.kubernetes import test_log as test_kubernetes_log
from tests.specs.ray import test_log as test_ray_log
from tests.specs.ray.test_real_log import played
from tests.specs.yunikorn import test_log as test_yunikorn_log
from tests.specs.yunikorn import test_simulated_log
from tests.specs.yunikorn.test_real_logs import LOGS

pytestmark = pytest.mark.slow

RUNS = 20
KINDS = ("dropped", "swapped", "doubled", "altered")
SEEDS = range(3 * RUNS)


@dataclass(frozen=True)
class Source:
    """Logs as lines. A line that ``record`` matches may be corrupted; altering gives the match another of ``values``.
    ``stamp`` matches a time or an id: it stays in place when lines are swapped."""

    machine: Callable[[], Machine]
    logs: Callable[[Machine, Any], Iterable[list[str]]]
    read: Callable[[Machine, list[str], str], Log]
    record: str
    values: str
    stamp: str = "^"


def as_lines(objects: Iterable[Any]) -> list[str]:
    return list(map(json.dumps, objects))


def dump_lines(machine: Machine, seed: int) -> list[str]:
    """One full dump without its history, which follows entry by entry."""
    dump = dumps_of(machine, Random(seed), 8 + seed)[-1]
    return as_lines([dump, *(entry for app in dump["applications"] for entry in app.pop("stateLog"))])


def read_dump(machine: Machine, lines: list[str], name: str) -> Log:
    dump, *history = map(json.loads, lines)
    dump["applications"][0]["stateLog"] = history
    return dumps.read(machine, as_lines([dump]), name)


def read_ray_events(machine: Machine, lines: list[str], name: str) -> Log:
    """With new ids: a copy under the same id would just be read once."""
    return ray_events.read(machine, as_lines(json.loads(x) | {"event_id": str(n)} for n, x in enumerate(lines)), name)


RAY_LINES = (instances.read, r"(?:->|New instance )(\w+)(?!.*type=head)", test_ray_log.STATUSES, r"^\S+ \S+")
SOURCES = {
    "`ray`, the reference": Source(
        lambda: test_ray_log.machine_for("current"),
        lambda m, ray: (lines_of(m, Random(s), 40) for s in SEEDS),
        *RAY_LINES,
    ),
    "`ray`, Ray 2.60": Source(
        lambda: build_spec("ray", {}), lambda m, ray: (a["log"] for a in played(m, ray, len(SEEDS))), *RAY_LINES
    ),
    "`ray-events`, Ray 2.60": Source(
        lambda: build_spec("ray", {"crash": False, "vanish": False}),
        lambda m, ray: (a["events"] for a in played(m, ray, len(SEEDS))),
        read_ray_events,
        r"(?:Adding|Removing) (\d+)",
        "1 2",
    ),
    "`yunikorn`": Source(
        lambda: test_yunikorn_log.machine_for("free timers"),
        lambda m, ray: (as_lines(events_of(m, Random(s), 40)) for s in SEEDS),
        events.read,
        r'"type": 2,.*("eventChangeType": \d, "eventChangeDetail": \d+)',
        " ".join(f'"eventChangeType":1,"eventChangeDetail":{state}' for state in (204, 206, 207, 208, 211)),
    ),
    "`yunikorn-dump`": Source(
        lambda: test_yunikorn_log.machine_for("free timers"),
        lambda m, ray: (dump_lines(m, s) for s in SEEDS),
        read_dump,
        r'^\{"time": \d+, "applicationState": "(\w+)"',
        "Accepted Running Completing Completed Resuming",
        r"\d+",
    ),
    "`kubernetes`": Source(
        test_kubernetes_log.machine,
        lambda m, ray: (as_lines(test_kubernetes_log.objects_of(s, 40)) for s in SEEDS),
        kubernetes.read,
        r"assigned \S+ to (\w+)",
        "node1 node2",
        r'2026-[^"]*',
    ),
    "`simulation`": Source(
        test_simulated_log.machine,
        lambda m, ray: map(test_simulated_log.log_of, SEEDS),
        simulated_logs.read,
        r'^(?=.*"by": ?"yunikorn").*"application": ?"(\w+)"',
        "app1 app2 app3",
    ),
}


def corrupted(source: Source, lines: list[str], how: str, chance: Random) -> tuple[list[str], list[str]]:
    """The log with one record dropped, swapped with the next, doubled or altered; and the lines concerned."""
    records = [n for n, line in enumerate(lines) if re.search(source.record, line)]
    at, new = chance.choice(records), list(lines)
    if how == "swapped":
        at, other = chance.choice(list(itertools.pairwise(records)))
        for here, there in ((at, other), (other, at)):
            new[here] = re.sub(source.stamp, re.findall(source.stamp, lines[here])[0], lines[there], count=1)
        return new, [lines[at], lines[other]]
    if how == "altered":
        found = next(re.finditer(source.record, lines[at]))
        value = chance.choice([v for v in source.values.split() if v != found[1].replace(" ", "")])
        new[at] = lines[at][: found.start(1)] + value + lines[at][found.end(1) :]
        return new, [lines[at], value]
    new[at : at + 1] = [] if how == "dropped" else [lines[at]] * 2
    return new, [lines[at], *["(the last)"] * (at == records[-1])]


@pytest.mark.parametrize("name", SOURCES)
def test_how_many_corrupted_logs_are_refused(name: str, ask_ray: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    source, engine = SOURCES[name], importlib.import_module("model.conform.conform")
    machine = source.machine()
    program = engine.pack(machine)
    native = engine.Native(program)
    # compiled once for the hundred logs
    monkeypatch.setattr(engine, "pack", lambda _: program)
    monkeypatch.setattr(engine, "Native", lambda _: native)
    usable = (
        log for log in source.logs(machine, ask_ray) if sum(bool(re.search(source.record, line)) for line in log) > 1
    )
    refused: Counter[str] = Counter()
    for seed, lines in zip(range(RUNS), itertools.islice(usable, RUNS), strict=True):
        assert conform(machine, source.read(machine, lines, "log")).ending is Ending.CONFORMS, seed
        for how in KINDS:
            changed, concerned = corrupted(source, lines, how, Random(f"{how} {seed}"))
            try:
                found = conform(machine, source.read(machine, changed, "log"))
            except FileError as error:
                print(how, "bad input:", error)
                refused[how] += 1
                continue
            if found.ending is Ending.DIVERGES:
                refused[how] += 1
            else:
                assert found.ending is Ending.CONFORMS
                assert found.run is not None
                assert Semantics(machine).replay(found.run) is None
                print(how, "conforms:", *concerned)
    check_row(name, refused)


def check_row(name: str, refused: Counter[str]) -> None:
    row = f"| {name} | {' | '.join(str(refused[how]) for how in KINDS)} |"
    print(row)
    assert row in (ROOT / "bench" / "README.md").read_text()


@pytest.mark.parametrize("edition", ["", "current"])
def test_how_many_corrupted_real_logs_are_refused(edition: str, tmp_path: Path) -> None:
    logs, path = [as_lines(each["events"]) for each in LOGS.values()], tmp_path / "events.json"
    source = SOURCES["`yunikorn`"]
    refused: Counter[str] = Counter()
    for seed, how in itertools.product(range(RUNS), KINDS):
        changed, concerned = corrupted(source, logs[seed % len(logs)], how, Random(f"{how} {seed}"))
        path.write_text("\n".join(changed))
        found = gangproof.conform("yunikorn", path, **({"edition": edition} if edition else {}))
        if found.ending is Ending.DIVERGES:
            refused[how] += 1
        else:
            print(how, "conforms:", *concerned)
    check_row(f"`yunikorn`, real core, {'inferred parameters' if edition else 'audit'}", refused)
