"""The certificate of a proof for every value, and its check with cvc5.

It has the format for one size, with a section for each program of each layout, and ``(reset)`` between them. An open
number is a cell such as ``|value of cpu[0]|``, which no step changes, and the conditions of a path are asserted. The
header has one further kind of entry, whose open parameters show only the lengths of their tuples:

    (set-info :layout "{""values"": {""cpu"": [3, 2, 1], ""queue"": [0, 1, 1]}, ""open"": [""cpu""]}")

Verification opens the layouts again, and takes only the lemmas from the file. The formulas come from the certificate's
own writer, which has the real products, and shares no code with `encoding`.
"""

import contextlib
import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, Final

from model.language import Const, Machine
from model.language.storage.lineage import present_release
from model.language.terms.properties import BUILT_IN, NO_FAULT
from model.lowering.ground import parts
from model.parameters.budget import WorkBudget
from model.parameters.points import Build
from model.parameters.ranges.program import NeedsValues, OpenProgram
from model.parameters.smt.solving import Deadline, OutOfTime
from model.parameters.smt.terms import Unreadable
from model.parameters.tuples import is_numeric
from model.prove.any_value.comparison import compare_at_large_values, compare_each_path
from model.prove.any_value.layouts import (
    Layout,
    OpenLayout,
    claims_to_prove,
    extent_of,
    not_always_declared,
    open_layout,
)
from model.prove.any_value.prover import Decided, Proofs
from model.prove.certificate.check import (
    Answer,
    CheckedCertificate,
    Tell,
    first_difference,
    other_subject,
    solve,
    solve_file,
)
from model.prove.certificate.contents import (
    FilePart,
    Invariant,
    NotCertified,
    OfAll,
    Refuted,
    Written,
    conjunction,
    disjunction,
    in_state,
)
from model.prove.certificate.definitions import Definitions
from model.prove.certificate.earlier_releases import renewal_warning
from model.prove.certificate.making import lemma_formulas
from model.prove.certificate.obligations import proof_obligations
from model.prove.certificate.read import ANY_VALUE_VERSION, Certified
from model.prove.certificate.syntax import Command, SExpr, quoted, unquoted
from model.prove.certificate.terms import Terms, is_linear
from model.prove.certificate.write import text_of
from model.prove.claims import Claim
from model.prove.ground_printer import GroundPrinter
from model.results.extent import covered_text
from model.results.lemmas import Lemma
from model.results.proof import Proof
from model.results.verdict import Outcome
from model.results.wording import typed

_RESET: Final = ("reset",)
_GIVEN_SECONDS: Final = 600
_FURTHER_SECONDS: Final = 60
"""For cvc5, which can take ten times as long as z3. A further layout that it does not confirm is left out."""


# ---- writing


def certificate_of(proof: Proof, deadline: Deadline, tell: Tell, assumption: str = "") -> Written:
    """The certificate of the layouts of ``proof`` that cvc5 confirms. Raises NotCertified if that is not the first."""
    proofs = proof.subject
    if not isinstance(proofs, Proofs) or all(verdict.outcome is not Outcome.HOLDS for verdict in proof.properties):
        raise NotCertified("nothing is proved by induction")
    # A search at other sizes may have overruled some of the proofs.
    overruled = {verdict.name for verdict in proof.properties if verdict.outcome is not Outcome.HOLDS}
    if faulty := [name for name in NO_FAULT if name in overruled]:
        raise NotCertified(f"every proof rests on {faulty[0]}, which does not hold")
    names = tuple(name for name in dict.fromkeys([*proofs.covered[0].proved, *NO_FAULT]) if name not in overruled)
    confirmed: list[OpenLayout] = []
    body: list[FilePart] = []
    lemmas = 0
    for decided in proofs.covered:
        seconds = _FURTHER_SECONDS if confirmed else _GIVEN_SECONDS
        limit = Deadline(seconds if deadline.left is None else min(seconds, deadline.left), deadline.stop)
        try:
            sections = _confirmed_sections(proofs.build, decided, names, limit, tell)
        except Refuted:
            raise
        except NotCertified:
            if not confirmed:
                raise
            continue
        confirmed.append(decided.opened)
        body += [part for section, _ in sections for part in section]
        lemmas += sum(count for _, count in sections)
    extent = extent_of(confirmed, proofs.machine, Deadline(None))
    parameters = [f"{name}={typed(value)}" for name, value in proofs.machine.parameters.items()]
    first, *others = _header(proofs.machine.name, parameters, names, [one.layout for one in confirmed], assumption)
    introduction = (
        f"Certificate of gangproof: {proofs.machine.name} {covered_text(extent)}",
        "",
        f"Properties proved for runs of any length: {', '.join(names)}.",
        "",
        "An SMT solver answers unsat to every check in this file. gangproof verify-certificate also regenerates",
        "the states, steps and properties from the spec, and compares them. Comments are not checked.",
        f"Written by gangproof {present_release()}.",
    )
    text = text_of([replace(first, comments=introduction), *others, *body])
    is_narrower = len(confirmed) < len(proofs.covered)
    return Written(text, names, k=1, lemmas=lemmas, covers_only=covered_text(extent) if is_narrower else None)


def _confirmed_sections(
    build: Build, decided: Decided, names: Sequence[str], deadline: Deadline, tell: Tell
) -> list[tuple[list[FilePart], int]]:
    """The section of each program, and its number of lemmas. Raises NotCertified unless cvc5 confirms them."""
    try:
        # The order of a program's expressions depends on its properties, so it is opened as verification will.
        opened = open_layout(build, decided.opened.layout, names, WorkBudget(deadline))
    except OutOfTime:
        raise NotCertified("no time is left for cvc5") from None
    sections = []
    for program, attempt in zip(opened.programs, decided.attempts, strict=True):
        used = [lemma for claim in claims_to_prove(program, names) for lemma in attempt.proved[claim.name].lemmas]
        printer = GroundPrinter(program.machine)
        lemmas = [
            Lemma(printer.lemma(lemma.clauses, lemma.schema), lemma.atoms, lemma.clauses, lemma.schema)
            for lemma in {lemma.clauses: lemma for lemma in used}.values()
        ]
        section = _section(program, names, lemma_formulas(program.machine, lemmas), [lemma.text for lemma in lemmas])
        solved = solve(section[:-1], deadline, tell)
        if solved.answer is Answer.REFUSED:
            raise Refuted(solved.problem)
        if solved.answer is Answer.UNKNOWN:
            raise NotCertified(solved.problem)
        sections.append((section, len(lemmas)))
    return sections


def _header(
    spec: str, parameters: Sequence[str], names: Sequence[str], layouts: Sequence[Layout], assumption: str
) -> list[FilePart]:
    def entry(what: str, key: str, text: str) -> FilePart:
        return FilePart(what, ("set-info", key, quoted(text)))

    return [
        entry("the version", ":gangproof-certificate", ANY_VALUE_VERSION),
        entry("the spec", ":spec", spec),
        *(entry("a parameter", ":parameter", parameter) for parameter in parameters),
        *([entry("the assumption", ":assume", assumption)] if assumption else []),
        *(entry("a claim", ":claim", name) for name in dict.fromkeys([*names, *NO_FAULT])),
        entry("the steps of induction", ":k", "1"),
        *(entry("a layout", ":layout", json.dumps({"values": one.values, "open": one.open})) for one in layouts),
    ]


def _section(
    opened: OpenProgram, names: Sequence[str], lemmas: Sequence[SExpr | OfAll], texts: Sequence[str] = ()
) -> list[FilePart]:
    """A script that proves the properties ``names`` in one program, and that no step of it is faulty."""
    claims = claims_to_prove(opened, names)
    definitions = _OpenDefinitions(opened, claims, Invariant(tuple(claim.name for claim in claims), 1, tuple(lemmas)))
    return [
        FilePart(
            "the logic", ("set-logic", definitions.logic()), ("One path through the spec's function, in one layout.",)
        ),
        *definitions.commands(texts),
        *proof_obligations(claims, definitions.calls_by_action(), k=1),
        FilePart("the end of a section", _RESET),
    ]


class _OpenDefinitions(Definitions):
    """The numbers start with any values on the program's path, and the ends of some ranges depend on them."""

    def __init__(self, opened: OpenProgram, claims: Sequence[Claim], invariant: Invariant) -> None:
        super().__init__(opened.program, claims, invariant)
        self._opened: Final = opened
        self._ends: Final = opened.open_ends()

    def logic(self) -> str:
        ends = [end for pair in self._ends.values() for end in pair]
        starts = [term for terms in self._opened.start_nodes.values() for term in terms]
        return super().logic() if is_linear(parts([self._opened.in_region, *ends, *starts])) else "QF_NIA"

    def _declarations(self, state: int) -> Iterator[FilePart]:
        yield from super()._declarations(state)
        conditions = [Terms(self._cells, state).of(self._opened.in_region)]
        conditions += [self._is_within_ends(cell, self._cells.cell(cell, state), state) for cell in self._ends]
        comment = "The conditions of this path, and the ranges that depend on the values."
        yield FilePart("the conditions on the values", ("assert", conjunction(conditions)), (comment,))

    def _is_within_ends(self, cell: int, value: SExpr, state: int) -> SExpr:
        least, greatest = map(Terms(self._cells, state).of, self._ends[cell])
        return ("<=", least, value, greatest)

    def _initial_condition(self) -> FilePart:
        cells, terms = self._cells, Terms(self._cells, 0)
        starts: dict[int, list[SExpr]] = {}
        for cell, values in enumerate(self._opened.ordinary_starts()):
            starts[cell] = [cells.value(cell, Const(value).raw) for value in values]
        for cell, nodes in self._opened.start_nodes.items():
            starts[cell] = list(map(terms.of, nodes))
        conditions = [disjunction([("=", cells.cell(cell, 0), start) for start in starts[cell]]) for cell in starts]
        body = conjunction([*conditions, terms.of(self._program.initially)])
        definition = ("define-fun", in_state("the start", 0), (), "Bool", body)
        return FilePart("the initial condition", definition, ("The initial states, for any values.",))

    def _range_faults(self, state: int) -> Iterator[SExpr]:
        yield from super()._range_faults(state)
        for step in self._steps:
            leaves_range: list[SExpr] = [
                ("not", self._is_within_ends(write.cell, self._terms[state].of(write.value), state))
                for write in step.instance.writes
                if write.cell in self._ends
            ]
            if leaves_range:
                yield conjunction([*self._enabled_without_conflict(step, state), disjunction(leaves_range)])


# ---- verifying


def check_certificate(
    certified: Certified, build: Build, machine: Machine, deadline: Deadline, tell: Tell
) -> CheckedCertificate:
    """Check a certificate against the spec ``build``, which takes the numbers. ``machine`` has its other parameters."""
    try:
        checked = _check(certified, build, machine, deadline, tell)
    except OutOfTime as out:
        checked = _unsolved(certified, Answer.UNKNOWN, f"the {out} before the first check")
    except NeedsValues as needs:
        problem = f"{', '.join(sorted(needs.parameters))} cannot be left open in this spec: {needs.advice}"
        checked = _unsolved(certified, Answer.REFUSED, problem)
    except Unreadable as why:
        checked = _unsolved(certified, Answer.UNKNOWN, str(why))
    return replace(checked, seconds=deadline.spent)


def _unsolved(certified: Certified, answer: Answer, problem: str) -> CheckedCertificate:
    return CheckedCertificate(certified, answer, problem, lemmas=0, checks=0, passed=0, solver=None, seconds=0)


def _check(certified: Certified, build: Build, machine: Machine, deadline: Deadline, tell: Tell) -> CheckedCertificate:
    layouts = _stated_layouts(certified)
    not_fixed = [name for name in machine.parameters if name not in layouts[0].fixed]
    if (problem := _of_another_spec(certified, layouts, machine, examples=not_fixed)) is not None:
        return _unsolved(certified, Answer.REFUSED, problem)
    budget = WorkBudget(deadline)
    covered = [open_layout(build, layout, certified.claims, budget) for layout in layouts]
    programs = [program for opened in covered for program in opened.programs]
    stated = _stated_sections(certified)
    if len(stated) != len(programs) or not all(opened.programs for opened in covered):
        problem = f"it has proofs for {len(stated)} paths through the spec's function, but there are {len(programs)}"
        return _unsolved(certified, Answer.REFUSED, problem)
    missing = [name for opened in covered for name in not_always_declared(opened, certified.claims, machine)]
    if missing:
        problem = f"it claims {missing[0]}, which the spec declares only for some of these sizes and values"
        return _unsolved(certified, Answer.REFUSED, problem)
    # Only now is it known which of the other parameters the spec computes from the open ones.
    extent = extent_of(covered, machine, deadline)
    examples = [*layouts[0].open, *extent.derived]
    if (problem := _of_another_spec(certified, layouts, machine, examples)) is not None:
        return _unsolved(certified, Answer.REFUSED, problem)

    invariants = [section.invariant(program.machine) for section, program in zip(stated, programs, strict=True)]
    sections = [
        _section(program, certified.claims, invariant.lemmas)
        for program, invariant in zip(programs, invariants, strict=True)
    ]
    header = _header(certified.spec, certified.parameters, certified.claims, layouts, certified.assumption)
    differs = first_difference(certified, [*header, *(part for section in sections for part in section)])
    # Another release may translate differently. Only the lemmas of the file are used in any case.
    if differs and certified.release == present_release():
        return _unsolved(certified, Answer.REFUSED, differs)
    for opened in covered:
        compare_each_path(build, opened, budget)
    compare_at_large_values(build, covered[0], budget)

    checked = CheckedCertificate(
        replace(certified, claims=tuple(dict.fromkeys([*certified.claims, *NO_FAULT]))),
        Answer.VERIFIED,
        problem=None,
        lemmas=sum(len(invariant.lemmas) for invariant in invariants),
        checks=sum(part.check is not None for section in sections for part in section),
        passed=0,
        solver=None,
        seconds=0,
        warnings=(renewal_warning(certified),) if differs else (),
        any_size=extent,
    )
    for section in sections:
        solved = solve_file(certified, section[:-1], deadline, tell)
        passed = checked.passed + solved.passed
        checked = replace(checked, answer=solved.answer, problem=solved.problem, passed=passed, solver=solved.solver)
        if solved.answer is not Answer.VERIFIED:
            break
    return checked


def _of_another_spec(
    certified: Certified, layouts: Sequence[Layout], machine: Machine, examples: Sequence[str]
) -> str | None:
    """How the file's spec, claims or parameters differ from those of ``machine``. The numbers ``examples`` may."""
    stated = dict(assignment.partition("=")[::2] for assignment in certified.parameters)
    actual = {name: typed(value) for name, value in machine.parameters.items()}
    numeric = {name for name, value in machine.parameters.items() if is_numeric(_as_tuple(value))}
    free = {name: stated[name] for name in examples if name in numeric and name in stated}
    expected = tuple(f"{name}={value}" for name, value in (actual | free).items())
    provable = [*BUILT_IN, *(claim.name for claim in machine.properties if claim.kind.is_universal)]
    if (problem := other_subject(certified, machine.name, expected, provable)) is not None:
        return problem
    unknown = [name for layout in layouts for name in layout.values if name not in numeric]
    return f"{unknown[0]} is not a numeric parameter of {machine.name}" if unknown else None


def _stated_layouts(certified: Certified) -> list[Layout]:
    """They only select what is claimed, which the answer repeats. Raises FileError for a malformed one."""
    layouts: list[Layout] = []
    for command in certified.commands:
        match command.expr:
            case ("set-info", ":layout", text):
                layout = _parsed_layout(unquoted(text) if isinstance(text, str) else None)
                if layout is None or (layouts and not _has_parameters_of(layout, layouts[0])):
                    raise certified.wrong(command.line, "a layout must have the spec's numbers, and name the open ones")
                layouts.append(layout)
    if not layouts:
        raise certified.wrong(1, "not a certificate: (set-info :layout ...) is missing")
    return layouts


def _parsed_layout(text: str | None) -> Layout | None:
    with contextlib.suppress(ValueError, RecursionError):
        match json.loads(text or ""):
            case {"values": dict(stated), "open": [*names]} if names:
                values = {name: _as_tuple(value) for name, value in stated.items()}
                are_known = all(isinstance(name, str) and values.get(name, ()) != () for name in names)
                if are_known and len(set(names)) == len(names) and all(map(is_numeric, values.values())):
                    return Layout(values, tuple(names))
    return None


def _has_parameters_of(layout: Layout, first: Layout) -> bool:
    return layout.values.keys() == first.values.keys() and set(first.open) <= set(layout.open)


def _stated_sections(certified: Certified) -> list[Certified]:
    sections = []
    commands: list[Command] = []
    for command in certified.commands:
        commands.append(command)
        if command.expr == _RESET:
            sections.append(replace(certified, commands=tuple(commands)))
            commands = []
    return sections


def _as_tuple(value: Any) -> Any:
    return tuple(value) if isinstance(value, list) else value
