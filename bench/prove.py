"""The prover: proofs for every depth, and the traces of mutants by bounded search: ``make bench-prove``.

    python bench/prove.py [--time-limit SECONDS] [SPEC-MUTANT...]

CPU seconds, as the solver works on one core, beside what they should stay below; of each proof the largest k and the
most atoms that a claim needs. The explorer finds the same traces in the same run, and the ratio to it is told.
"""

from __future__ import annotations

import argparse
import math
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from model.explore import explore
from model.lowering.lower import lower
from model.prove import prove
from model.prove.bounded import bounded
from model.prove.claims import claims
from model.prove.encoding import Encoding
from model.prove.solving import Deadline
from model.verdict import Outcome
from specs._support.loading import load_spec
from specs.mutant import Mutant
from specs.registry import SHIPPED, mutants

PROOFS = {"gang": 60, "yunikorn": 60, "predicate_cache": None, "composite": None, "yunikorn edition=current": None}
"""Specs, and the seconds in which all that one claims of states and steps is to be proved; None where none are said."""
TRACE_SECONDS = 30
"""A trace of up to 12 steps is to be found in less."""
DEPTH = 12


def proof(call: str, bound: int | None, limit: float) -> str:
    """One line about the proof of a spec, called by its name and parameters."""
    spec, *given = call.split()
    before = time.process_time()
    found = prove(load_spec(spec, given), time_limit=limit)
    seconds = time.process_time() - before
    proved = [c for c in found.claimed if c.verdict.outcome is Outcome.HOLDS]
    k, atoms = max((c.k or 0 for c in proved), default=0), max((c.atoms for c in proved), default=0)
    told = f"{len(proved)} of {len(found.claimed)} proved, k <= {k}, {atoms} atoms at most"
    unknown = [c for c in found.claimed if c.verdict.outcome is Outcome.UNKNOWN]
    if unknown:
        # What is shown by more than a proof may have is known to hold, but not by what anybody reads.
        longer = [c.atoms for c in unknown if c.atoms]
        told += f"; {len(unknown)} unknown" + (
            f", {len(longer)} by {min(longer)} to {max(longer)} atoms" if longer else ""
        )
    return f"  {call:<42}{_bounded(seconds, bound)}   {told}"


def _bounded(seconds: float, bound: int | None) -> str:
    """``seconds`` beside what they should stay below."""
    if bound is None:
        return f"{seconds:8.1f}      "
    return f"{seconds:8.1f} of {bound}{'' if seconds < bound else ', TOO LONG'}"


def trace(mutant: Mutant, limit: float) -> tuple[float, str] | None:
    """The seconds that bounded search takes for the shortest trace of a mutant, infinite if it finds none, and a line
    about it; None where the explorer has no trace of at most `DEPTH` steps into a bad state or step."""
    machine = mutant.make()
    before = time.process_time()
    known = explore(machine, threads=1)[mutant.violated].trace
    explorer = time.process_time() - before
    before = time.process_time()
    program = lower(machine)
    asked = [c for c in claims(program) if c.name == mutant.violated]
    if not asked or known is None or len(known) > DEPTH:
        return None
    found = bounded(Encoding(program), asked, DEPTH, Deadline(limit))
    seconds = time.process_time() - before
    result = found.traces.get(mutant.violated)
    told = f"{len(result)} steps" if result is not None else f"not found: {found.length} steps looked at"
    of_explorer = f"{seconds / explorer:.1f} times the explorer's {explorer:.2f}"
    return math.inf if result is None else seconds, f"{_bounded(seconds, TRACE_SECONDS)}   {told}; {of_explorer}"


def main() -> None:
    """Print line by line, as the answers come."""
    parser = argparse.ArgumentParser(description="The prover: proofs for every depth, and traces by bounded search.")
    parser.add_argument("mutant", nargs="*", help="only the traces of these")
    parser.add_argument("--time-limit", type=float, default=600.0, help="wall seconds for each line")
    options = parser.parse_args()
    if not options.mutant:
        print("proofs for every depth, CPU seconds")
        for call, bound in PROOFS.items():
            print(proof(call, bound, options.time_limit), flush=True)
    print(f"traces of mutants by bounded search, CPU seconds, of at most {TRACE_SECONDS}")
    every = {f"{spec}-{mutant.name}": mutant for spec in SHIPPED for mutant in mutants(spec)}
    rows = {name: row for name in options.mutant or every if (row := trace(every[name], options.time_limit))}
    in_time = sum(seconds < TRACE_SECONDS for seconds, _ in rows.values())
    print(f"  {in_time} of the {len(rows)} traces of up to {DEPTH} steps are found in time; the slowest:")
    for name in sorted(rows, key=rows.__getitem__, reverse=True)[: len(rows) - in_time + 5]:
        print(f"  {name:<42}{rows[name][1]}")


if __name__ == "__main__":
    main()
