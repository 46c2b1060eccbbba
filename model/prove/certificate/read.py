"""Reads a certificate's header and lemmas. The rest is only compared."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final

from model.language import Machine
from model.language.storage.lineage import Stamp
from model.language.storage.upgrades import present_parameters
from model.language.terms.properties import ONE_WRITE
from model.prove.certificate.cells import CellNames
from model.prove.certificate.syntax import (
    Command,
    NotSMT,
    SExpr,
    commands,
    one_line,
    quoted,
    symbol,
    symbols_in,
    unquoted,
)
from model.prove.certificate.write import VERSION, Invariant, Lineage, OfAll
from model.prove.limits import LONGEST_K
from model.results.errors import FileError

LARGEST: Final = 16 * 2**20
"""The largest file that is read, in bytes."""
ANY_SIZE_VERSION: Final = "3"
ANY_VALUE_VERSION: Final = "4"
MAX_LEMMAS: Final = 10_000
_NUMERAL = re.compile(r"0|[1-9][0-9]{0,18}")
_LEMMA = re.compile(r"\|lemma ([1-9][0-9]*)\|")
_LINEAGE = re.compile(
    r"^; Bundled spec (\w+), with the changes (\w+)\.$" r"(?:\n; Their wording is (\w+), in gangproof (\S+)\.$)?",
    re.MULTILINE,
)
_RELEASE = re.compile(r"^; Written by gangproof (\S+)\.$", re.MULTILINE)
_ONCE = (":gangproof-certificate", ":spec", ":k")
_INFO = (*_ONCE, ":parameter", ":claim", ":assume")


@dataclass(frozen=True, slots=True)
class Certified:
    """A parsed certificate: the spec's name, its parameters as ``name=value``, the claims and all commands."""

    path: Path
    spec: str
    parameters: tuple[str, ...]
    claims: tuple[str, ...]
    k: int
    commands: tuple[Command, ...] = field(repr=False)
    lineage: Lineage | None = None
    """From a comment. It only selects the spec to check against, so it need not be true."""
    is_for_any_size: bool = field(default=False, kw_only=True)
    is_for_any_value: bool = field(default=False, kw_only=True)
    """Whether it covers every value, but at fixed numbers of elements."""
    release: str | None = field(default=None, kw_only=True)
    """For one size, the version that wrote it, if that is after 0.6.0. It is from a comment too."""
    assumption: str = field(default="", kw_only=True)
    """For any size, the text of ``--assume``. The checks are generated for the sets that meet it."""

    @property
    def proved(self) -> tuple[str, ...]:
        """The claims, and the built-in properties that its checks show too."""
        return (*self.claims, ONE_WRITE) if self.is_for_any_size else self.claims

    def wrong(self, line: int, problem: str) -> FileError:
        """An error with the file and line."""
        return FileError(f"{self.path}:{line}: {problem}")

    def with_present_names(self, today: Mapping[str, Any]) -> Certified:
        """Return the certificate as if it had named its parameters like the spec that has those of ``today``."""

        def renewed(assignment: str) -> list[str]:
            name, _, value = assignment.partition("=")
            present = present_parameters({name: value}, today)
            return [assignment] if present == {name: value} else list(map("=".join, present.items()))

        renewed_commands: list[Command] = []
        for command in self.commands:
            match command.expr:
                case ("set-info", ":parameter", str(value)):
                    texts = renewed(str(unquoted(value)))
                    renewed_commands += (Command(command.line, ("set-info", ":parameter", quoted(t))) for t in texts)
                case _:
                    renewed_commands.append(command)
        parameters = tuple(text for assignment in self.parameters for text in renewed(assignment))
        return replace(self, parameters=parameters, commands=tuple(renewed_commands))

    def invariant(self, machine: Machine) -> Invariant:
        """The claims and lemmas. Raises FileError unless each lemma is a formula over the cells of ``machine``."""
        return Invariant(self.claims, self.k, tuple(_lemmas(self, machine)))

    def usable_invariant(self, machine: Machine) -> Invariant:
        """The claims, and those lemmas that ``machine`` has the cells for. It may have lost some since."""
        return Invariant(self.claims, self.k, tuple(_lemmas(self, machine, skips_wrong=True)))


def read_certificate(path: Path) -> Certified:
    """Parse the certificate at ``path`` without checking its commands. Raises FileError if it is not one."""
    try:
        if not path.is_file():  # reading a pipe or a device may have no end
            path.stat()
            raise FileError(f"{path}: not a regular file")
        if path.stat().st_size > LARGEST:
            raise FileError(f"{path}: larger than {LARGEST // 2**20} MiB, the limit for a certificate")
        source = path.read_text(encoding="utf-8-sig")
        read = tuple(commands(source))
    except NotSMT as error:
        raise FileError(f"{path}:{error.line}: {error.problem}") from None
    except UnicodeDecodeError as error:
        raise FileError(f"{path}: invalid UTF-8 at byte {error.start}") from None
    except OSError as error:
        raise FileError(f"{path}: {error.strerror}") from None
    found: dict[str, list[str]] = {name: [] for name in _INFO}
    for command in read:
        match command.expr:
            case ("set-info", str(name), str(value)) if name in found:
                text = unquoted(value)
                if text is None or (found[name] and name in (*_ONCE, ":assume")):
                    raise FileError(f"{path}:{command.line}: {name} must appear once, with a string value")
                found[name].append(text)
    for name in _ONCE:
        if not found[name]:
            raise FileError(f"{path}:1: not a certificate: (set-info {name} ...) is missing")
    version, k = found[":gangproof-certificate"][0], found[":k"][0]
    if version not in (VERSION, ANY_SIZE_VERSION, ANY_VALUE_VERSION):
        raise FileError(
            f"{path}:1: unsupported certificate version {version}; this gangproof reads up to {ANY_VALUE_VERSION}"
        )
    if not _NUMERAL.fullmatch(k) or not 1 <= int(k) <= LONGEST_K:
        raise FileError(f"{path}:1: the induction depth must be from 1 to {LONGEST_K}, not {k}")
    lineage = Lineage(stated[1], Stamp(*stated.groups("")[1:])) if (stated := _LINEAGE.search(source)) else None
    parameters, claims = tuple(found[":parameter"]), tuple(found[":claim"])
    release = written[1] if (written := _RELEASE.search(source)) else None
    assumption = "".join(found[":assume"]) if version != VERSION else ""
    return Certified(
        path,
        found[":spec"][0],
        parameters,
        claims,
        int(k),
        read,
        lineage,
        is_for_any_size=version == ANY_SIZE_VERSION,
        is_for_any_value=version == ANY_VALUE_VERSION,
        release=release,
        assumption=assumption,
    )


def check_order(certified: Certified) -> None:
    """Raise FileError if a definition uses a later one, because no solver reads such a file."""
    first_use: dict[str, int] = {}
    defined: set[str] = set()
    for command in certified.commands:
        match command.expr:
            case ("define-fun", str(name), (), _, body):
                if name in first_use and name not in defined:
                    problem = f"{name[:60]} is used before its definition at line {command.line}"
                    raise certified.wrong(first_use[name], f"{problem}; write the certificate again with `prove`")
                defined.add(name)
                for used in symbols_in(body):
                    first_use.setdefault(used, command.line)


def _lemmas(certified: Certified, machine: Machine, *, skips_wrong: bool = False) -> Sequence[SExpr | OfAll]:
    cells = CellNames(machine)
    sorts = {cells.cell(i, 0): cells.sort(i) for i in range(len(cells.cells))}
    sorts |= {symbol(name): "Int" for name in cells.constants} | {"true": "Bool", "false": "Bool"}
    found: list[SExpr | OfAll] = []
    count = 0
    for at, command in enumerate(certified.commands):
        match command.expr:
            case ("define-fun", str(name), parameters, _, body) if (told := _LEMMA.fullmatch(name)) is not None:
                count += 1
                if int(told[1]) != count or count > MAX_LEMMAS:
                    raise certified.wrong(command.line, f"expected lemma {count}, found lemma {told[1]}")
                try:
                    own = _parameters(parameters)
                    if _sort(body, {**sorts, **dict(own)}) != "Bool":
                        raise _WrongTerm("is a number, not a condition")
                    found.append(OfAll(own, body, _arguments(certified, at, told[1], own, sorts)) if own else body)
                except _WrongTerm as error:
                    if not skips_wrong:
                        raise certified.wrong(command.line, f"lemma {told[1]} {error}") from None
    return found


def _parameters(parameters: SExpr) -> tuple[tuple[str, str], ...]:
    """The symbols and sorts of a quantified lemma's parameters."""
    found: list[tuple[str, str]] = []
    for each in parameters:
        match each:
            case (str(name), "Bool" | "Int" as sort) if name not in dict(found):
                found.append((name, str(sort)))
            case _:
                raise _WrongTerm(f"has an invalid or duplicate parameter: {one_line(each)[:60]}")
    return tuple(found)


def _arguments(
    certified: Certified, at: int, number: str, own: Sequence[tuple[str, str]], sorts: Mapping[str, str]
) -> tuple[tuple[str, ...], ...]:
    """The cells that the next command substitutes for the parameters."""
    name, wanted = symbol(f"lemma {number}"), [sort for _, sort in own]
    match certified.commands[at + 1].expr if at + 1 < len(certified.commands) else None:
        case ("define-fun", str(of_all), (), "Bool", ("and", *every)) if of_all == symbol(f"lemma {number} of all"):
            for each in every:
                if not (
                    isinstance(each, tuple) and each[:1] == (name,) and [_cell(a, sorts) for a in each[1:]] == wanted
                ):
                    raise _WrongTerm(f"must be applied to cells: {one_line(each)[:60]}")
            return tuple(tuple(str(a) for a in each[1:]) for each in every)
    raise _WrongTerm("has parameters, but the list of its instances is missing")


def _cell(argument: SExpr, sorts: Mapping[str, str]) -> str | None:
    """The sort of a cell, or None if ``argument`` is not one."""
    return sorts.get(argument) if isinstance(argument, str) and argument not in ("true", "false") else None


class _WrongTerm(Exception):
    """A term that is not allowed in a lemma."""


_OF = {
    **dict.fromkeys(("and", "or", "=>", "not"), ("Bool", "Bool")),
    **dict.fromkeys(("<", "<=", ">", ">="), ("Int", "Bool")),
    **dict.fromkeys(("+", "-", "*"), ("Int", "Int")),
}
"""The operand and result sorts of each operator."""


def _sort(term: SExpr, sorts: Mapping[str, str]) -> str:
    """Bool or Int. Raises `_WrongTerm` unless ``term`` has only cells, numbers and the allowed operators."""
    if isinstance(term, str):
        if term not in sorts and not _NUMERAL.fullmatch(term):
            raise _WrongTerm(f"uses {term[:60]}, which is neither a cell nor a number")
        return sorts.get(term, "Int")
    if not term or not isinstance(term[0], str):
        raise _WrongTerm(f"has a term without an operator: {one_line(term)[:60]}")
    operator, of = term[0], [_sort(each, sorts) for each in term[1:]]
    if operator in _OF and of and set(of) == {_OF[operator][0]} and (operator != "not" or len(of) == 1):
        if len(of) > 1 or operator in ("not", "-", "and", "or"):
            return _OF[operator][1]
    if operator == "=" and len(of) == 2 and of[0] == of[1]:
        return "Bool"
    if operator == "ite" and len(of) == 3 and of[0] == "Bool" and of[1] == of[2]:
        return of[1]
    if (
        operator in ("div", "mod")
        and of == ["Int", "Int"]
        and isinstance(by := term[2], str)
        and _NUMERAL.fullmatch(by)
    ):
        if by != "0":
            return "Int"
    raise _WrongTerm(f"has an unsupported term: {one_line(term)[:60]}")
