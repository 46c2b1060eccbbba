"""Benchmark the prover: ``python bench/prove.py``.

    python bench/prove.py [--time-limit SECONDS] [--proofs | --traces] [SPEC | SPEC-MUTANT]...

The first table proves every bundled spec with the defaults of `gangproof prove`, and has cvc5 verify the certificate.
The second finds the mutants' traces by bounded search, beside the explorer. Times are CPU seconds. The exit status is 1
if a property is not proved, a certificate is not verified, or a time limit is exceeded.
"""

import argparse
import math
import os
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from model.explore import explore
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove import prove
from model.prove.bounded import bounded
from model.prove.certificate.check import Answer, check_certificate
from model.prove.certificate.making import write_certificate
from model.prove.certificate.read import read_certificate
from model.prove.claims import claims
from model.prove.encoding import Encoding
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from specs.mutant import Mutant
from specs.registry import SHIPPED, mutants

PROOFS = (*SHIPPED, "yunikorn edition=current")
PROOF_SECONDS = 120
TRACE_SECONDS = 30
"""The time limit for a trace of up to `DEPTH` steps."""
DEPTH = 12
HEAD = """| spec | states | proved | short proofs | largest invariant | prove, CPU s | cvc5, CPU s |
|---|--:|--:|--:|--:|--:|--:|"""
SHORT = 200
"""The most atoms that a readable invariant may have."""


def _cpu() -> float:
    """CPU seconds of this process and its children."""
    return sum(os.times()[:4])


def proof(call: str, limit: float) -> tuple[bool, str]:
    """Prove the spec that ``call`` names. Returns whether it is proved in time, and the table row."""
    spec, *given = call.split()
    started = _cpu()
    machine = load_spec(spec, given)
    found = prove(machine, time_limit=limit)
    seconds = _cpu() - started
    proved = [c for c in found.claimed if c.verdict.outcome is Outcome.HOLDS]
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory) / "proof.smt2"
        written = write_certificate(machine, found, file)
        started = _cpu()
        verified = written is not None and check_certificate(read_certificate(file), machine).answer is Answer.VERIFIED
        checking = f"{_cpu() - started:.1f}" if verified else "NOT VERIFIED"
    cells = (
        call,
        f"{explore(machine).coverage.distinct_states:,}",
        f"{len(proved)} of {len(found.claimed)}",
        str(sum(c.atoms <= SHORT for c in proved)),
        f"{max((c.atoms for c in proved), default=0):,}",
        f"{seconds:.1f}" + ("" if seconds < PROOF_SECONDS else " TOO LONG"),
        checking,
    )
    return found.outcome is Outcome.HOLDS and verified and seconds < PROOF_SECONDS, f"| {' | '.join(cells)} |"


def trace(mutant: Mutant, limit: float) -> tuple[float, str] | None:
    """The seconds of bounded search for a mutant's shortest trace, infinite if it fails, and a description.

    None if the explorer finds no safety violation within `DEPTH` steps.
    """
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
    outcome = f"{len(result)} steps" if result is not None else f"not found: {found.length} steps searched"
    of_explorer = f"{seconds / explorer:.1f} times the explorer's {explorer:.2f}"
    return math.inf if result is None else seconds, f"{seconds:8.1f}   {outcome}; {of_explorer}"


def traces(names: list[str], limit: float) -> bool:
    """Print the slowest searches among the mutants ``names``, or among all; return whether all are in time."""
    print(f"Bounded search for the traces of mutants, CPU seconds (limit: {TRACE_SECONDS})")
    every = {f"{spec}-{mutant.name}": mutant for spec in SHIPPED for mutant in mutants(spec)}
    rows = {name: row for name in names or every if (row := trace(every[name], limit))}
    in_time = sum(seconds < TRACE_SECONDS for seconds, _ in rows.values())
    print(f"  {in_time} of {len(rows)} traces of up to {DEPTH} steps are found in time. The slowest:")
    for name in sorted(rows, key=rows.__getitem__, reverse=True)[: len(rows) - in_time + 5]:
        print(f"  {name:<42}{rows[name][1]}")
    return in_time == len(rows)


def main() -> int:
    """Print each row as soon as it is measured."""
    parser = argparse.ArgumentParser(description="Benchmark proofs, and bounded search for traces.")
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these specs or SPEC-MUTANT pairs")
    parser.add_argument("--time-limit", type=float, default=600.0, help="wall seconds for each row")
    only = parser.add_mutually_exclusive_group()
    only.add_argument("--proofs", action="store_true", help="only the proofs")
    only.add_argument("--traces", action="store_true", help="only the traces")
    options = parser.parse_args()
    specs = [name for name in options.names if name.split()[0] in SHIPPED]
    faulty = [name for name in options.names if name not in specs]
    met = []
    if not options.traces and (specs or not faulty):
        print(HEAD)
        for call in specs or PROOFS:
            passed, row = proof(call, options.time_limit)
            met.append(passed)
            print(row, flush=True)
    if not options.proofs and (faulty or not specs):
        met.append(traces(faulty, options.time_limit))
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
