"""Score `check --draws` on readings of public proposals: does it name each flaw, and leave each repair alone?

The rate counts the sets that were searched or screened in a CPU second of the whole command.
"""

import argparse
import json
import os
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent.resolve()
VERDICT_STATUSES = (0, 1, 3, 4)
"""Any other status fails the score, because a spec that is refused has not been left alone."""


def check(checkout: Path, *words: str, folder: Path = FOLDER) -> tuple[dict[str, Any], float]:
    """Return the answer of the gangproof in ``checkout``, and its CPU seconds."""
    before = os.times()
    command = [sys.executable, "-m", "gangproof", "check", *words, "--json"]
    environment = {**os.environ, "PYTHONPATH": str(checkout.resolve())}
    ran = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    after = os.times()
    if ran.returncode not in VERDICT_STATUSES:
        sys.exit(f"check {' '.join(words)} ended with status {ran.returncode}: {ran.stderr.strip()}")
    seconds = after.children_user + after.children_system - before.children_user - before.children_system
    return json.loads(ran.stdout), seconds


def finding(answer: dict[str, Any], name: str) -> str:
    """Say how ``answer`` reports a violation of the property ``name``."""
    if any(result["name"] == name and result["verdict"] == "violated" for result in answer["properties"]):
        return "VIOLATED"
    return "no fault" if answer["verdict"] == "holds" else f"other: {answer['verdict']}"


def sets_per_second(checkout: Path, draws: str) -> float:
    """The rate on `borrow`. Its quota always holds, so no fault ends the draws early."""
    answer, seconds = check(checkout, "borrow.py", "--only", "quota_holds", "--draws", draws)
    counts = answer["draws"]
    return float(counts["explored"] - counts["cut_short"] + counts.get("screened", 0)) / seconds


def main() -> None:
    """Print a row for each design, and then the rate."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=Path, default=FOLDER, help="it has a file proposals.toml")
    parser.add_argument("--draws", default="100")
    parser.add_argument("--base", type=Path, help="measure only the rate, beside that of this other checkout")
    options = parser.parse_args()
    here = FOLDER.parents[1]
    designs = {} if options.base else tomllib.loads((options.folder / "proposals.toml").read_text())
    for design in designs.values():
        for file in (design["flawed"], design["repaired"]):
            answer, seconds = check(here, file, "--draws", options.draws, folder=options.folder)
            print(f"{file:34} {finding(answer, design['breaks']):20} {seconds:4.0f} CPU s", flush=True)
    rate = sets_per_second(here, options.draws)
    print(f"{rate:.1f} complete sets a CPU second")
    if options.base:
        base = sets_per_second(options.base, options.draws)
        print(f"{base:.2f} in {options.base}; the ratio is {rate / base:.0f}")


if __name__ == "__main__":
    main()
