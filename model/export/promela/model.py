"""A machine as one Promela process with one loop.

Each option of the loop is an action instance, or a failing assertion that is enabled where a property is false. Helper
variables are hidden, so Spin stores only the machine's states.
"""

import itertools
import re
import textwrap
from collections.abc import Collection, Iterator
from dataclasses import dataclass

from model.export.enums import enums_of
from model.export.promela import terms
from model.export.promela.ground import MOST, Environment, Grounder, NeedsStatements
from model.export.promela.recurrence import Recurrences, has_never_claim
from model.export.promela.steps import Flags, OptionWriter
from model.language import Action, Expr, Machine, Property, PropertyKind, SpecError, VariableBase
from model.language.terms.listed import argument_values
from model.language.terms.properties import BUILT_IN
from model.language.terms.types import EnumType, domain_type
from model.semantics import Semantics

_DEADLOCK, _RANGE, _WRITE = BUILT_IN
_WORDS = """
    active assert atomic bit bool break byte chan d_step D_proctype do else empty enabled end eval false fi for full
    get_p goto hidden if in init inline int len local ltl mtype nempty never nfull noclaim notrace nr_pr np_ od of
    pc_value pid printf printm priority proctype progress provided return run select set_p short show skip STDIN
    timeout trace true type typedef unless unsigned xr xs
    c_code c_decl c_expr c_state c_track get_priority set_priority defined linux unix machine
"""
_RESERVED = frozenset(_WORDS.split())
"""The words of Promela and its preprocessor."""
_MAX_STARTS = 5_000
_MAX_STATEMENTS = 1_000
"""Spin allows 2,047 in one ``d_step``."""
_WIDTH = 100
_NOT_SAID = {
    PropertyKind.POSSIBLE: "Spin cannot express that a state stays reachable",
    PropertyKind.EVENTUALLY: "Spin has no fairness for actions",
    PropertyKind.LEADS_TO: "Spin has no fairness for actions",
    PropertyKind.FINITELY_OFTEN: "a never claim cannot state its strong fairness",
}


@dataclass(frozen=True)
class Model:
    """The ``text`` of a model.

    ``starts``: there are several initial states, so Spin stores one extra state before them. ``left_out`` gives the
    reason for each omitted property.
    """

    name: str
    text: str
    starts: int
    left_out: tuple[tuple[str, str], ...]


def promela(machine: Machine, claims: Collection[str] | None = None) -> Model:
    """``machine`` in Promela. ``claims`` selects properties; a selected ``sometimes`` fails when it is reached. Raises
    SpecError if the machine is too large."""
    try:
        return _Model(machine.finish(), claims, tests_inside=False).model()
    except NeedsStatements:
        return _Model(machine, claims, tests_inside=True).model()


class _Model:
    def __init__(self, machine: Machine, claims: Collection[str] | None, *, tests_inside: bool) -> None:
        self.machine = machine
        self.claims = claims
        self._taken: set[str] = set(_RESERVED)
        for variable in machine.variables:
            if isinstance(variable.domain, range) and not -MOST <= variable.domain.start < variable.domain.stop <= MOST:
                raise SpecError(f"{variable.name}: the range exceeds Spin's 32-bit integers", variable.at)
        # The flags come first, because users find a violated property by the name of its flag.
        claim_names = [*(p.name for p in machine.properties), *BUILT_IN]
        self.flags = {name: self.fresh(f"holds_{name}") for name in claim_names}
        self.names = {id(v): self.fresh(v.name) for v in machine.variables}
        self.members = {cls: [self._member(cls.__name__, m.name) for m in cls] for cls in enums_of(machine)}
        elements = {sort: [self.fresh(n) for n in d.names] for sort, d in machine.sorts.items()}
        self.elements = elements
        # The verifier is a C program, with too many names to avoid. It sees only these, which macros stand for.
        self.stored = {id(v): self.fresh(f"var_{self.names[id(v)]}") for v in machine.variables}
        self.starts = _initial_states(machine)
        self.split = self._with_negative_lists()
        cells = [
            self._cell(c.variable, [elements[s][i] for s, i in zip(c.variable.sorts, c.indices, strict=True)])
            for c in machine.cells()
        ]
        self.grounder = Grounder(machine, cells, self.members)
        step_claims = [(p, self.flags[p.name]) for p in machine.properties if self._looked_at(p, PropertyKind.STEP)]
        flags_of_steps = Flags(self.flags[_WRITE], self.flags[_RANGE], step_claims)
        self.steps = OptionWriter(machine, self.grounder, flags_of_steps, self._unused_prefix("new_"), tests_inside)
        recurring = [claim for claim in machine.properties if has_never_claim(claim)]
        self.recurrences = Recurrences(machine, recurring, self.steps, self.fresh) if recurring else None

    def fresh(self, name: str) -> str:
        """Reserve ``name``, or a similar one if it is taken or invalid in Promela."""
        plain = re.sub(r"[^A-Za-z0-9_]", "_", name)
        plain = plain if re.match("[A-Za-z]", plain) else f"v{plain}"
        found = next(
            n for n in itertools.chain([plain], (f"{plain}_{i}" for i in itertools.count(2))) if n not in self._taken
        )
        self._taken.add(found)
        return found

    def _unused_prefix(self, prefix: str) -> str:
        """Return a prefix that gives no taken name, whatever number follows it."""
        while any(re.fullmatch(rf"{prefix}\d+", name) for name in self._taken):
            prefix = f"new_{prefix}"
        return prefix

    def _with_negative_lists(self) -> set[int]:
        """Return the arrays that become one variable for each cell: Spin reads no negative number in a list."""
        values: dict[int, set[int]] = {}
        for cell, value in zip(self.machine.cells(), self.starts[0], strict=True):
            values.setdefault(id(cell.variable), set()).add(value)
        return {key for key, own in values.items() if len(self.starts) == 1 and len(own) > 1 and min(own) < 0}

    def _member(self, cls: str, name: str) -> str:
        return self.fresh(name if name not in self._taken else f"{cls}_{name}")

    def _cell(self, variable: VariableBase, indices: list[str]) -> str:
        name = self.names[id(variable)]
        if not indices:
            return name
        if id(variable) in self.split:
            return self.fresh("_".join([self.stored[id(variable)], *indices]))
        return f"{name}[{indices[0]}]" if len(indices) == 1 else f"{name}({', '.join(indices)})"

    def _looked_at(self, p: Property, kind: PropertyKind) -> bool:
        return p.kind is kind and (self.claims is None or p.name in self.claims)

    def model(self) -> Model:
        """The whole."""
        starts = self.starts
        loop = [*self.loop(), *self.probes()]
        lines = [
            *self.head(),
            *self.definitions(),
            *self.declarations(starts[0] if len(starts) == 1 else None),
            "",
            *self.hidden(),
            *(self.recurrences.declarations() if self.recurrences else ()),
            "",
            "active proctype machine() {",
            *self.beginning(starts if len(starts) > 1 else []),
            "  do",
            *loop,
            "  od",
            "}",
            *self.never_claims(),
        ]
        not_said = (p for p in self.machine.properties if p.kind in _NOT_SAID and not has_never_claim(p))
        left_out = tuple((p.name, _NOT_SAID[p.kind]) for p in not_said)
        return Model(self.machine.name, "\n".join(lines) + "\n", len(starts), left_out)

    # ---- declarations

    def head(self) -> Iterator[str]:
        """The opening comment, with the commands to run the model."""
        name = self.machine.name
        given = " ".join(f"{k}={v}" for k, v in self.machine.parameters.items())
        yield from comment(f"The spec {name}{f' with {given}' if given else ''}, written by gangproof.", "")
        run = f"spin -o2 -a {name}.pml; gcc -O2 -w -DSAFETY -DNOREDUCE -DVECTORSZ=8192 -o pan pan.c; ./pan -m1000000"
        yield f"/* {run} */"
        yield "/* -o2 keeps variables that are never read; without it Spin stores fewer states. */"
        yield "/* -DBFS gives a shortest trail. A bad state is reported one step later. */"
        yield ""

    def definitions(self) -> Iterator[str]:
        """Numbers for elements and enum members, and the spec's name for each variable."""
        for sort, names in self.elements.items():
            yield f"/* {sort.__name__} */"
            yield from (f"#define {name} {i}" for i, name in enumerate(names))
        for cls, names in self.members.items():
            yield f"/* {cls.__name__} */"
            yield from (f"#define {name} {i}" for i, name in enumerate(names))
        yield "/* The variables have a prefix, which keeps them apart from the names in the verifier. */"
        for v in self.machine.variables:
            sizes = [self.machine.sorts[s].size for s in v.sorts]
            name = self.names[id(v)]
            stored = self.stored[id(v)]
            if id(v) in self.split:
                continue
            if len(sizes) < 2:
                yield f"#define {name} {stored}"
            elif len(sizes) == 2:
                yield f"#define {name}(i, j) {stored}[(i) * {sizes[1]} + (j)]"
            else:
                yield f"#define {name}(i, j, k) {stored}[((i) * {sizes[1]} + (j)) * {sizes[2]} + (k)]"
        yield ""

    def declarations(self, start: tuple[int, ...] | None) -> Iterator[str]:
        """The state, with its initial values if it has only these."""
        position = 0
        for v in self.machine.variables:
            size = 1
            for s in v.sorts:
                size *= self.machine.sorts[s].size
            values = start[position : position + size] if start else ()
            name = self.stored[id(v)] if len(v.sorts) > 1 else self.names[id(v)]
            array = f"[{size}]" if v.sorts else ""
            same = len(set(values)) == 1
            shown = f" = {self.grounder.value_in(position, values[0]).text}" if same else ""
            if values and not same:
                shown = " = { " + ", ".join(self.grounder.value_in(position, x).text for x in values) + " }"
            if id(v) in self.split:
                cells = self.grounder.cells[position : position + size]
                yield from (f"{self._type(v)} {cell.text} = {x};" for cell, x in zip(cells, values, strict=True))
            else:
                yield f"{self._type(v)} {name}{array}{shown};"
            position += size

    def _type(self, v: VariableBase) -> str:
        values = self.machine.values(v.domain)
        if v.domain is bool:
            return "bool"
        if isinstance(domain_type(v.domain), EnumType) or (values.start >= 0 and values.stop <= 256):
            return "byte"
        return "short" if values.start >= -(2**15) and values.stop <= 2**15 else "int"

    def hidden(self) -> Iterator[str]:
        """The hidden variables, which are not part of the state."""
        yield "/* A failed assertion names the violated property. */"
        used = [f for f in self.flags.values() if f in self.steps.used]
        yield from (f"bool {flag} = true;" for flag in used)
        if self.steps.most:
            yield "/* New values until they are stored; 0 between steps. */"
            yield from (f"int {self.steps.temporary}{i};" for i in range(self.steps.most))

    # ---- behaviour

    def beginning(self, starts: list[tuple[int, ...]]) -> Iterator[str]:
        """The choice of an initial state."""
        if not starts:
            return
        yield "  if"
        for start in starts:
            values = [
                f"{c.text} = {self.grounder.value_in(n, start[n]).text}" for n, c in enumerate(self.grounder.cells)
            ]
            yield from _statements(values)
        yield "  fi;"

    def loop(self) -> Iterator[str]:
        """Every instance, then every claim."""
        for action in self.machine.actions:
            first = True
            for env in self.grounder.bindings(action.symbols, {}, argument_values(self.machine, action)):
                note = self.recurrences.note(action, env) if self.recurrences else None
                statements = self.steps.step(action, env, note)
                if statements is not None:
                    if first:
                        yield from comment(f"{action.name}: {action.doc}" if action.doc else action.name)
                    first = False
                    yield f"  /* {self._call(action, env)} */"
                    yield from _statements(statements)
        if self.steps.tests_inside:
            yield "  /* some action is enabled, or the state is terminal */"
            yield from _statements(self.steps.deadlock(self.flags[_DEADLOCK]))
        elif self.machine.terminals:
            ends = terms.either([self.grounder.ground(t.condition, {}) for t in self.machine.terminals])
            yield "  /* a terminal state is not a deadlock */"
            yield from _statements([ends.text, "skip"])
        for p in self.machine.properties:
            if self._looked_at(p, PropertyKind.ALWAYS):
                yield from comment(f"{p.name}: {p.doc}" if p.doc else p.name)
                yield from self._never(p, ~p.condition)
            elif p.kind is PropertyKind.SOMETIMES:
                yield from comment(f"{p.name}: {p.doc} Uncomment the next option to get a witness.")
                if self.claims is None or p.name not in self.claims:
                    lines = list(self._never(p, p.condition, count=False))
                    yield from (f"  /*{line[2:]}" + (" */" if line is lines[-1] else "") for line in lines[:1])
                    yield from (line + (" */" if line is lines[-1] else "") for line in lines[1:])
                else:
                    yield from self._never(p, p.condition)

    def probes(self) -> Iterator[str]:
        """The further options of the loop that the never claims need."""
        if self.recurrences is None:
            return
        for claim, switch in self.recurrences.switches.items():
            yield f"#ifdef {switch}"
            for statements in self.recurrences.probes(claim):
                yield from _statements(statements)
            yield "#endif"

    def never_claims(self) -> Iterator[str]:
        """Each ``finitely_often``, with the commands that check it."""
        if self.recurrences is None:
            return
        for claim, switch in self.recurrences.switches.items():
            yield from ("", *comment(f"{claim.name}: {claim.doc} An acceptance cycle violates it.", ""))
            build = "gcc -O2 -w -DNOREDUCE -DVECTORSZ=8192 -o pan pan.c"
            yield f"/* spin -D{switch} -o2 -a {self.machine.name}.pml; {build}; ./pan -a -m1000000 */"
            yield from (f"#ifdef {switch}", *self.recurrences.never_claim(claim), "#endif")

    def _call(self, action: Action, env: Environment) -> str:
        shown = (self.machine.show(s.domain, env[s.uid]) for s in action.symbols)
        return f"{action.name}({', '.join(shown)})".replace("*/", "* /")

    def _never(self, p: Property, condition: Expr, count: bool = True) -> Iterator[str]:
        """An option that fails where ``condition`` holds."""
        flag = self.flags[p.name]
        if (statements := self.steps.failure(condition, flag)) is None:
            return
        if count:
            self.steps.used.add(flag)
        yield from _statements(statements)


def _initial_states(machine: Machine) -> list[tuple[int, ...]]:
    starts = Semantics(machine).initial_states()
    if len(starts) > _MAX_STARTS:
        problem = f"{len(starts):,} initial states; the Promela export allows at most {_MAX_STARTS:,}"
        raise SpecError(problem, machine.variables[0].at)
    return starts


def _statements(parts: list[str]) -> list[str]:
    """An option of a loop: one ``d_step``."""
    flat = f"  :: d_step {{ {' -> '.join([parts[0], '; '.join(parts[1:])] if len(parts) > 1 else parts)} }}"
    if len(flat) <= _WIDTH:
        return [flat]
    first, *rest = parts
    if len(rest) > _MAX_STATEMENTS:
        lines = _lines(f":: atomic {{ {first} ->", "  ", "       ")
        for start in range(0, len(rest), _MAX_STATEMENTS):
            lines += ["     d_step {", *_sequence(rest[start : start + _MAX_STATEMENTS]), "     };"]
        return [*lines, "     skip }"]
    lines = _lines(f":: d_step {{ {first} ->", "  ", "       ")
    return [*lines, *_sequence(rest), "     }"]


def _sequence(statements: list[str]) -> list[str]:
    return [line for each in statements for line in _lines(f"{each};", "       ", "         ")]


def _lines(text: str, first: str, others: str) -> list[str]:
    """Wrap ``text`` only after ``&&`` and ``||``, because Spin reads a line break after a name as ``;``."""
    parts = re.split(r"(?<=&&) |(?<=\|\|) ", text)
    lines = [first + parts[0]]
    for part in parts[1:]:
        if len(lines[-1]) + len(part) < _WIDTH:
            lines[-1] += f" {part}"
        else:
            lines.append(others + part)
    return lines


def comment(text: str, indent: str = "  ") -> list[str]:
    """``text`` as a comment."""
    plain = " ".join(text.split()).replace("*/", "* /").replace("/*", "/ *")
    lines = textwrap.wrap(plain, _WIDTH - len(indent) - 6, break_long_words=False) or [""]
    return [
        f"{indent}{'/* ' if i == 0 else '   '}{line}{' */' if i == len(lines) - 1 else ''}"
        for i, line in enumerate(lines)
    ]
