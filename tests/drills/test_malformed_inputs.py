"""Fuzzed inputs get an answer or a message, never a traceback. GANGPROOF_DRILL_SEED draws others."""

import itertools
import os
import shutil
import sys
from pathlib import Path
from random import Random

import pytest

from gangproof.cli import BAD_INPUT, INTERNAL_ERROR, run
from tests.helpers.drills.fuzzing import damaged
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = pytest.mark.filterwarnings("ignore::SyntaxWarning")

CLUSTERS = {
    "spark-gangs": "yunikorn",
    "volcano-queues": "volcano",
    "podgroup-topology": "kubernetes",
    "kueue-cohort": "kubernetes",
}
SWEEP = "sweep gang apps=2 --results=results.jsonl"
# For each kind: how many inputs have to be refused as malformed; the files to damage, and the command that reads them.
KINDS = {
    "manifests": (
        example_count(50, full=200),
        [
            *((f"{name}/*.yaml", f"schedule {name} --policy={policy}") for name, policy in CLUSTERS.items()),
            *((f"{name}/*.yaml", f"lint {name} --sarif=out.sarif --junit=out.xml") for name in CLUSTERS),
            ("raycluster/[cd]*", "schedule --policy=ray raycluster/cluster.yaml raycluster/demand.json"),
            ("scenarios/*.json", "scenario scenarios"),
        ],
    ),
    "specs": (
        example_count(30, full=150),
        [
            ("mine.py", "check mine.py --max-states=500"),
            ("async-interface/*.py", "check async-interface/interface.py --max-states=500"),
        ],
    ),
    "logs": (
        example_count(8, full=100),
        [
            ("gang-log/queue.jsonl", "conform gang gang-log/queue.jsonl"),
            ("logs/monitor.log", "conform ray logs/monitor.log"),
            ("events.jsonl", "conform ray crash=false vanish=false --max-candidates=2000 events.jsonl"),
            ("logs/kubernetes.json", "conform kubernetes pods=2 nodes=2 misfits=0 logs/kubernetes.json"),
            ("logs/yunikorn-events.json", "conform yunikorn edition=current logs/yunikorn-events.json"),
            ("logs/fullstatedump.json", "conform yunikorn edition=current logs/fullstatedump.json"),
        ],
    ),
    "certificates": (example_count(15, full=100), [("proof.smt2", "verify-certificate proof.smt2 --time-limit=60")]),
    "saved work": (
        example_count(15, full=50),
        [
            ("saved", "check gang --resume=saved"),
            ("trace.json", "replay gang --trace=trace.json"),
            ("results.jsonl", SWEEP),
        ],
    ),
}
MADE_BY = {
    "certificates": ["prove gang --certificate=proof.smt2"],
    "saved work": [
        "check gang --checkpoint=saved --max-states=100",
        "check gang --property=every_app_finishes --trace-format=itf --trace=trace.json",
        SWEEP,
    ],
}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("kind", KINDS)
def test_no_traceback(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GANGPROOF_DEBUG", "1")
    monkeypatch.setattr(sys, "dont_write_bytecode", True)  # a spec may change twice in a second and keep its size
    sys.stderr.reconfigure(errors="backslashreplace")  # as that of a process is
    shutil.copytree(ROOT / "examples", ".", dirs_exist_ok=True)
    shutil.copy(ROOT / "specs" / "gang" / "machine.py", "mine.py")
    shutil.copy("logs/event_AUTOSCALER.log", "events.jsonl")
    wanted, targets = KINDS[kind]
    for command in [*MADE_BY.get(kind, ()), *(command for _, command in targets)]:
        assert run(command.split()) not in (BAD_INPUT, INTERNAL_ERROR), (command, capsys.readouterr().err)
    capsys.readouterr()
    refused, faults = 0, []
    for number, (pattern, command) in zip(range(1, 20 * wanted), itertools.cycle(targets)):
        chance = Random(f"{os.environ.get('GANGPROOF_DRILL_SEED', '0')} {kind} {number}")
        file = chance.choice(sorted(Path().glob(pattern)))
        whole = file.read_bytes()
        file.write_bytes(damaged(whole, file.suffix, chance))
        status, said = run(command.split()), capsys.readouterr().err
        misleading = kind != "specs" and "the spec nests" in said
        if (
            status not in range(5)
            or "Traceback" in said
            or misleading
            or (status == BAD_INPUT and "error: " not in said)
        ):
            faults.append(f"{command}, with {shutil.copy(file, tmp_path / f'fault-{number}')} as {file}\n{said[-600:]}")
        file.write_bytes(whole)
        refused += status == BAD_INPUT or (kind == "certificates" and status == 1)
        if refused == wanted:
            break
    with capsys.disabled():
        print(f"\n{kind}: {number} damaged inputs, {refused} refused, {len(faults)} faults")
    if faults:
        pytest.fail("\n".join(faults), pytrace=False)
    assert refused == wanted
