"""Checks that a certificate matches the spec, and that its lemmas and claims are inductive.

The certificate is regenerated from the spec and the file's lemmas, and any difference is refused. cvc5 then answers the
checks in a separate process.
"""

import copy
import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from gangproof.runtime.diagnostic import Diagnostic, diagnostics_json
from model.language import Machine
from model.lowering.lower import Program, lower, lower_as_released
from model.parameters.smt.solving import Deadline, OutOfTime
from model.prove.certificate.process import NoAnswer, Solver
from model.prove.certificate.read import Certified, check_order
from model.prove.certificate.syntax import one_line
from model.prove.certificate.write import FilePart, certificate, text_of
from model.prove.claims import claims
from model.results.errors import FileError
from model.results.json_types.proofs import CertificateJson
from model.results.proof import assumptions
from model.results.proof_extent import AnySize
from model.results.wording import typed

Tell = Callable[[str], None]


def tell_nobody(_: str) -> None:
    """Ignore a line of progress."""


class Answer(enum.Enum):
    """The outcome of a check."""

    VERIFIED = "verified"
    REFUSED = "refused"
    UNKNOWN = "unknown"

    @property
    def exit_status(self) -> int:
        """Of the command line."""
        return {Answer.VERIFIED: 0, Answer.REFUSED: 1, Answer.UNKNOWN: 3}[self]


@dataclass(frozen=True, slots=True)
class CheckedCertificate:
    """The result for one file. ``problem`` names the check that failed or timed out. ``passed`` of ``checks``
    succeeded."""

    certified: Certified
    answer: Answer
    problem: str | None
    lemmas: int
    checks: int
    passed: int
    solver: str | None
    seconds: float
    warnings: tuple[Diagnostic, ...] = ()
    any_size: AnySize | None = field(default=None, kw_only=True)
    """The sizes and values that it covers, if it is not about one machine."""
    liveness: tuple[str, ...] = field(default=(), kw_only=True)
    """The claims that are about fair runs."""
    has_unknown_ends: bool = field(default=False, kw_only=True)
    """Whether some end of a range is not known for all values, so that no certificate can prove it."""
    about: str = field(default="", kw_only=True, repr=False, compare=False)
    """What the spec that it was checked against models, in words."""

    def to_json(self) -> CertificateJson:
        """The JSON of ``gangproof verify-certificate``."""
        return {
            "file": str(self.certified.path),
            "spec": self.certified.spec,
            "parameters": list(self.certified.parameters),
            "verdict": self.answer.value,
            "problem": self.problem,
            "claims": list(self.certified.claims),
            "assumes": list(assumptions(self.certified.proved)),
            "assumption": self.certified.assumption or None,
            "k": self.certified.k,
            "lemmas": self.lemmas,
            "checks": self.checks,
            "passed": self.passed,
            "solver": self.solver,
            "seconds": round(self.seconds, 3),
            "any_size": None if self.any_size is None else self.any_size.to_json(),
            "diagnostics": diagnostics_json(self.warnings),
        }


def check_certificate(
    certified: Certified, machine: Machine, time_limit: float | None = None, tell: Tell = tell_nobody
) -> CheckedCertificate:
    """Check a certificate against ``machine``. The answer is UNKNOWN after ``time_limit`` seconds. Raises FileError for
    a malformed lemma, or one that cvc5 rejects."""
    deadline = Deadline(time_limit)

    def answer(
        answer: Answer, problem: str | None, lemmas: int, checks: int, passed: int, solver: str | None
    ) -> CheckedCertificate:
        return CheckedCertificate(certified, answer, problem, lemmas, checks, passed, solver, deadline.spent)

    # However short the limit is, a small spec gets the time to refuse a certificate of another one.
    lowering = Deadline(None if time_limit is None else max(time_limit, 1))
    try:
        program = lower(_as_stated(certified, machine), lowering.check)
    except OutOfTime as out:
        return answer(Answer.UNKNOWN, f"the {out} before the first check", 0, 0, 0, None)
    other = _of_another(certified, program)
    if other is not None:
        return answer(Answer.REFUSED, other, 0, 0, 0, None)
    invariant = certified.invariant(machine)
    check_order(certified)
    expected = certificate(program, invariant)
    names = [part.check for part in expected if part.check is not None]
    count, lemmas = len(names), len(invariant.lemmas)
    differs = first_difference(certified, expected)
    if differs is not None and not _has_released_guards(certified, program):
        return answer(Answer.REFUSED, differs, lemmas, count, 0, None)
    solved = solve_file(certified, expected, deadline, tell)
    return answer(solved.answer, solved.problem, lemmas, count, solved.passed, solved.solver)


@dataclass(frozen=True, slots=True)
class Solved:
    """The result of cvc5 for a certificate's checks, up to the first failure."""

    answer: Answer
    problem: str | None
    passed: int
    solver: str | None


def solve(commands: Sequence[FilePart], deadline: Deadline, tell: Tell = tell_nobody) -> Solved:
    """Have cvc5 answer the checks among ``commands``, in a process of its own."""
    passed = 0
    names = [part.check for part in commands if part.check is not None]
    with Solver(text_of(commands)).started() as solver:
        for name in names:
            tell(f"cvc5 is at check {passed + 1} of {len(names)}")
            try:
                found = solver.line(deadline)
            except NoAnswer as error:
                problem = f"cvc5 {error} at the check: {name}; after {deadline.spent:.1f} s"
                return Solved(Answer.UNKNOWN, problem, passed, solver.version)
            if found == "sat":
                return Solved(Answer.REFUSED, f"this check fails: {name}", passed, solver.version)
            if found.startswith("error "):
                raise _Rejected(found.removeprefix("error "))
            if found != "unsat":
                raise RuntimeError(f"cvc5 answers {found!r} to the check: {name}")
            passed += 1
        return Solved(Answer.VERIFIED, None, passed, solver.version)


def solve_file(
    certified: Certified, commands: Sequence[FilePart], deadline: Deadline, tell: Tell = tell_nobody
) -> Solved:
    """Like `solve`, for commands with the lemmas of a file. Raises FileError if cvc5 rejects them."""
    try:
        return solve(commands, deadline, tell)
    except _Rejected as error:
        raise FileError(f"{certified.path}: cvc5 cannot read the certificate: {_short(str(error), 200)}") from None


def is_same_call(certified: Certified, machine: Machine) -> bool:
    """Return whether the certificate has the name and the parameters of ``machine``, which may have gained more."""
    today = tuple(f"{name}={typed(value)}" for name, value in machine.parameters.items())
    return certified.spec == machine.name and set(certified.parameters) <= set(today)


def _as_stated(certified: Certified, machine: Machine) -> Machine:
    """Leave out the parameters that the spec has gained since. If they make a difference, the transitions differ."""
    stated = copy.copy(machine.with_auxiliary())
    stated.parameters = dict(list(machine.parameters.items())[: len(certified.parameters)])
    return stated


def _has_released_guards(certified: Certified, program: Program) -> bool:
    """Return whether the file differs only in that any two conflicting writes make a later guard true.

    Its lemmas are checked against today's guards, so accepting the file trusts nothing in it.
    """
    machine = program.machine
    if not any(action.later_stages for action in machine.actions):
        return False
    stated = certificate(lower_as_released(machine), certified.invariant(machine))
    return first_difference(certified, stated) is None


def _of_another(certified: Certified, program: Program) -> str | None:
    expected = tuple(f"{name}={typed(value)}" for name, value in program.machine.parameters.items())
    return other_subject(certified, program.machine.name, expected, [c.name for c in claims(program) if not c.is_goal])


def other_subject(certified: Certified, spec: str, expected: tuple[str, ...], known: Sequence[str]) -> str | None:
    """How the file differs from ``spec``, with the ``expected`` parameters and the ``known`` properties, or None."""
    if certified.spec != spec:
        return f"it was written for the spec {certified.spec}, not {spec}"
    if certified.parameters != expected:
        wrong = [p for p in certified.parameters if p not in expected] or ["nothing"]
        missing = [p for p in expected if p not in certified.parameters] or ["nothing"]
        return f"the parameters differ: the certificate has {' '.join(wrong)}, the spec has {' '.join(missing)}"
    for name in certified.claims:
        if name not in known:
            kind = "provable" if certified.is_for_any_size else "safety"
            return f"it claims {name}, which is not a {kind} property of {spec}"
        if certified.claims.count(name) > 1:
            return f"it claims {name} more than once"
    return None if certified.claims else "it claims nothing"


def first_difference(certified: Certified, expected: Sequence[FilePart]) -> str | None:
    """Describe the first command that differs from the expected one."""
    for part, command in zip(expected, certified.commands, strict=False):
        if part.expr != command.expr:
            return (
                f"{certified.path}:{command.line}: {part.what} differs from the spec {certified.spec}: "
                f"expected {_short(one_line(part.expr))}, found {_short(one_line(command.expr))}"
            )
    there, all_ = len(certified.commands), len(expected)
    if there < all_:
        return f"{certified.path}: it ends before {expected[there].what}"
    if there > all_:
        command = certified.commands[all_]
        return f"{certified.path}:{command.line}: unexpected command after the checks: {_short(one_line(command.expr))}"
    return None


def _short(text: str, most: int = 100) -> str:
    return text if len(text) <= most else f"{text[: most - 4]} ..."


class _Rejected(RuntimeError):
    """The solver cannot read a command."""
