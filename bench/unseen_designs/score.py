"""Score `prove --any` on the designs of this folder, and on a faulty version of each. Linux only."""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent
INVARIANTS = ("no_partial_gang", "within_quota")
THEOREM = (*INVARIANTS, "deadlock_free", "every_gang_is_served")
DESIGN_SECONDS = 90
FAULT_SECONDS = 20
SECONDS_TO_STOP = 15
ERROR_STATUSES = (2, 70)
"""These fail the score, because a spec that is refused would otherwise count as no wrong verdict."""


def edited(text: str, edits: list[dict[str, str]]) -> str:
    """Apply replacements, each of a text that occurs once."""
    for edit in edits:
        if text.count(edit["old"]) != 1:
            raise ValueError(f"expected exactly one {edit['old']!r}")
        text = text.replace(edit["old"], edit["new"])
    return text


def cpu_seconds(pid: int) -> float:
    """The CPU time of a process and its ended children."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def prove(spec: Path, cap: int) -> tuple[dict[str, Any], float]:
    """Return the answer and its CPU seconds. An interrupted prover still prints what it has proved."""
    program = Path(sys.executable).with_name("gangproof")
    command = [program, "prove", spec, "--any", "--only", ",".join(THEOREM), "--json"]
    answer = spec.with_suffix(".json")
    seconds = 0.0
    interrupted = False
    with answer.open("w") as output, subprocess.Popen(command, stdout=output) as process:
        while process.poll() is None:
            time.sleep(0.1)
            seconds = cpu_seconds(process.pid)
            if seconds > cap + SECONDS_TO_STOP:
                process.kill()
            elif seconds > cap and not interrupted:
                process.send_signal(signal.SIGINT)
                interrupted = True
    if process.returncode in ERROR_STATUSES:
        sys.exit(f"prove {spec.name} ended with status {process.returncode}")
    return json.loads(answer.read_text() or "{}"), seconds


def fixed_parameters(answer: dict[str, Any]) -> set[str]:
    """The sizes and numbers that the proof did not open."""
    fixed = set(answer.get("parameters", ()))
    if opened := answer.get("any_size"):
        fixed -= {name for names in opened["sorts"].values() for name in names}
        fixed -= {value["name"] for value in opened["values"]}
    return fixed


def score(spec: Path, *, is_faulty: bool) -> dict[str, bool]:
    """Prove one file, print its row, and return what it counts for."""
    answer, seconds = prove(spec, FAULT_SECONDS if is_faulty else DESIGN_SECONDS)
    fixed = fixed_parameters(answer)
    proved = {row["name"] for row in answer.get("properties", ()) if row["verdict"] == "holds" and not fixed}
    verdict = answer.get("verdict", "no answer")
    if is_faulty:
        points = {"fault found": verdict == "violated", "wrong verdict": proved.issuperset(THEOREM)}
    else:
        points = {
            "invariants": proved.issuperset(INVARIANTS),
            "deadlock freedom": "deadlock_free" in proved,
            "whole theorem": proved.issuperset(THEOREM),
            "wrong verdict": verdict in {"violated", "vacuous"},
        }
    notes = [name for name, earned in points.items() if earned] + [f"{name} fixed" for name in sorted(fixed)]
    print(f"{spec.stem:21} {verdict:8} {seconds:3.0f} s {', '.join(notes)}", flush=True)
    return points


def main() -> None:
    """Print a row for each run, and the totals."""
    designs = tomllib.loads((FOLDER / "designs.toml").read_text())
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="only these designs")
    parser.add_argument("--aided", action="store_true", help="run only the versions with ranks and auxiliaries")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the specs and the answers here")
    options = parser.parse_args()
    if unknown := set(options.names) - set(designs):
        parser.error(f"no such design: {', '.join(sorted(unknown))}")
    # A shell's background job ignores SIGINT, and the prover would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    totals: dict[str, list[bool]] = {}
    with tempfile.TemporaryDirectory() as scratch:
        folder = options.keep or Path(scratch)
        folder.mkdir(parents=True, exist_ok=True)
        for name in options.names or designs:
            design = designs[name]
            if options.aided and "aids" not in design:
                continue
            versions = {"_aided": design["aids"]} if options.aided else {"": [], "_fault": [design["fault"]]}
            for suffix, edits in versions.items():
                spec = folder / f"{name}{suffix}.py"
                spec.write_text(edited((FOLDER / f"{name}.py").read_text(), edits))
                for point, earned in score(spec, is_faulty=suffix == "_fault").items():
                    totals.setdefault(point, []).append(earned)
    for point, runs in totals.items():
        print(f"{point}: {sum(runs)} of {len(runs)}")


if __name__ == "__main__":
    main()
