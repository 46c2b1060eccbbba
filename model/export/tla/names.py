"""Valid TLA+ names, as close to the spec's as possible."""

import itertools
import re
from collections.abc import Iterable, Mapping
from typing import Any

from model.export.enums import enums_of
from model.language import Machine, Sort, SpecError, Symbol, Table, VariableBase
from model.language.terms.types import SortType

_WORDS = """
    ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DEF DEFINE DEFS DOMAIN ELSE ENABLED EXCEPT
    EXTENDS HAVE HIDE IF IN INSTANCE LAMBDA LEMMA LET LOCAL MODULE NEW OBVIOUS OMITTED ONLY OTHER PICK PROOF
    PROPOSITION PROVE QED RECURSIVE SF_ STATE STRONG SUBSET SUFFICES TAKE TEMPORAL THEN THEOREM UNCHANGED UNION USE
    VARIABLE VARIABLES WEAK WF_ WITH WITNESS ACTION TRUE FALSE BOOLEAN STRING
    Int Nat Cardinality IsFiniteSet
    Seq Len Append Head Tail SubSeq SelectSeq BoundedSeq SortSeq Permutations Print PrintT Assert JavaTime TLCGet TLCSet
    ToString Any RandomElement
    SPECIFICATION INVARIANT INVARIANTS PROPERTY PROPERTIES CONSTRAINT CONSTRAINTS SYMMETRY VIEW INIT NEXT ALIAS
    CHECK_DEADLOCK POSTCONDITION ACTION_CONSTRAINT ACTION_CONSTRAINTS TYPE TYPE_CONSTRAINT
"""
_RESERVED = frozenset(_WORDS.split())
_IDENTIFIER = re.compile(r"(?!WF_|SF_)[A-Za-z0-9_]*[A-Za-z][A-Za-z0-9_]*")

Names = Mapping[int, str]
"""The names of the symbols in scope, by uid."""


class ModuleNames:
    """Unique top-level names of a module. The spec's names take precedence over generated ones."""

    def __init__(self, machine: Machine, module: str | None) -> None:
        self.machine = machine
        self._taken: set[str] = {*_RESERVED, *([module] if module else [])}
        self._bound: set[str] = set()
        self.variables = self._each(machine.variables, lambda v: v.name)
        self.sorts = self._each(machine.sorts, lambda s: s.__name__)
        self.actions = self._each(machine.actions, lambda a: a.name)
        claims = [*machine.properties, *machine.terminals, *machine.initial_constraints]
        self.properties = self._each(claims, lambda p: p.name)
        self.tables = self._each(machine.tables, lambda t: t.name)
        self.enums = self._each(enums_of(machine), lambda e: e.__name__)
        words = re.split(r"\W|_", machine.name)
        self.module = module or self.fresh("".join(w[:1].upper() + w[1:] for w in words if w))

    def _each(self, things: Iterable[Any], name: Any) -> dict[int, str]:
        return {id(each): self.fresh(name(each)) for each in things}

    def fresh(self, name: str) -> str:
        """Reserve ``name``, or a similar one if it is taken or invalid in TLA+."""
        found = _free(name, self._taken | self._bound)
        self._taken.add(found)
        return found

    def bind(self, symbols: Iterable[Symbol], names: Names) -> dict[int, str]:
        """Extend ``names`` with unused names for ``symbols``. TLA+ forbids shadowing."""
        inner = dict(names)
        for symbol in symbols:
            inner[symbol.uid] = self.local(symbol.name, inner)
        return inner

    def local(self, name: str, names: Names) -> str:
        """A name like ``name`` that nothing in scope has."""
        found = _free(name, {*self._taken, *names.values()})
        self._bound.add(found)  # a definition that is named later may stand earlier in the module
        return found

    def of(self, thing: VariableBase | Table[Any]) -> str:
        """The name of a variable or a table."""
        return self.variables[id(thing)] if isinstance(thing, VariableBase) else self.tables[id(thing)]

    def domain(self, domain: object) -> str:
        """The set of a domain's values."""
        if isinstance(domain, range):
            return f"{integer(domain.start)}..{integer(domain.stop - 1)}"
        if domain is bool:
            return "BOOLEAN"
        return self.sorts[id(domain)] if id(domain) in self.sorts else self.enums[id(domain)]

    def value(self, domain: Any, raw: int) -> str:
        """``raw`` of ``domain``: a number, TRUE or FALSE, or the name in quotes."""
        if isinstance(domain, range):
            return integer(raw)
        return ("FALSE", "TRUE")[raw] if domain is bool else quoted(self.machine.show(domain, raw))


def is_identifier(name: str) -> bool:
    """Whether ``name`` can stand in a module as it is."""
    return _IDENTIFIER.fullmatch(name) is not None


def is_module_name(name: str) -> bool:
    """Whether a module may be called ``name``."""
    return is_identifier(name) and name not in _RESERVED


def quoted(text: str) -> str:
    """``text`` as a string of TLA+. SpecError where it is not ASCII, which TLC does not read."""
    if not text.isascii():
        raise SpecError(f"the name {text!r} is not ASCII, which TLA+ requires", None)
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def integer(value: int) -> str:
    """A number; a negative one in parentheses."""
    return str(value) if value >= 0 else f"({value})"


def sort_of(symbol: Symbol) -> type[Sort] | None:
    """The sort that ``symbol`` is an element of, if it is."""
    return symbol.type.sort if isinstance(symbol.type, SortType) else None


def _free(name: str, taken: set[str]) -> str:
    plain = re.sub(r"[^A-Za-z0-9_]", "_", name)
    plain = plain if is_identifier(plain) else f"v{plain}"
    return next(n for n in itertools.chain([plain], (f"{plain}_{i}" for i in itertools.count(2))) if n not in taken)
