"""The properties of a TLA+ module, and its TLC configuration."""

import math
import re
from collections.abc import Iterator, Mapping, Sequence

from model.export.tla.expressions import WIDTH, Writer, comment, hanging, indented
from model.export.tla.names import Names
from model.export.tla.stages import condition_lines
from model.language import Action, Expr, Fairness, Machine, Op, Property, PropertyKind, Read
from model.language.terms.properties import BUILT_IN
from model.language.terms.walking import walk

_DEADLOCK, _RANGE, _WRITE = BUILT_IN
_MAX_STRONG = 6
"""TLC's work doubles with each strong fairness condition, so it would not finish with more."""
_NO_POSSIBLE = "TLA+ cannot express that a state stays reachable"


class Claims:
    """Writes the properties. ``calls`` has the name and parameters of each action's operator, by id."""

    def __init__(
        self, machine: Machine, writer: Writer, vars_: str, next_: str, calls: Mapping[int, tuple[str, list[str]]]
    ) -> None:
        self.machine = machine
        self.writer = writer
        self.vars = vars_
        self.next = next_
        self.calls = calls
        self.invariants: list[str] = []
        self.temporal: list[str] = []
        self.too_strong: list[tuple[str, int]] = []
        self.goals: list[tuple[str, str]] = []
        self.left_out: list[tuple[str, str]] = []

    def name(self, claim: Property) -> str:
        """The name of a property."""
        return self.writer.naming.properties[id(claim)]

    def lines(self, faulty: str | None) -> Iterator[str]:
        """All definitions."""
        for terminal in self.machine.terminals:
            yield from ("", *self._definition(terminal.doc, self.name(terminal), self._block(terminal)))
        yield from self.built_in(faulty)
        for p in self.machine.properties:
            match p.kind:
                case PropertyKind.ALWAYS:
                    self.invariants.append(self.name(p))
                    yield from ("", *self._definition(p.doc, self.name(p), self._block(p)))
                case PropertyKind.STEP:
                    self.temporal.append(self.name(p))
                    body = self._block(p)
                    # After a bracket, the parser takes "x \in S" for the start of a function.
                    body = indented(_closed(body) if re.match(r"\w+ \\in ", body[0]) else body)
                    lines = [f"[][{body[0].strip()}]_{self.vars}"] if len(body) == 1 else []
                    lines = lines or ["[][", *body, f"]_{self.vars}"]
                    yield from ("", *self._definition(p.doc, self.name(p), lines))
                case PropertyKind.SOMETIMES:
                    never = self.writer.naming.fresh(f"never_{p.name}")
                    self.goals.append((p.name, never))
                    yield from ("", *self._definition(p.doc, self.name(p), self._block(p)))
                    yield f"{never} == ~{self.name(p)}"
                case PropertyKind.POSSIBLE:
                    self.left_out.append((p.name, _NO_POSSIBLE))
                    claim = "that a state where it holds is reachable from every reachable state"
                    doc = f"{p.doc}\n\nNot checked, as {_NO_POSSIBLE}: {claim}."
                    yield from ("", *self._definition(doc, self.name(p), self._block(p)))
                case _:
                    strong = sum(self._demands(f) for f in p.fairness if f.strong)
                    if strong > _MAX_STRONG:
                        self.too_strong.append((self.name(p), strong))
                        why = (
                            f"it has {strong} strong fairness conditions, for which TLC would examine 2^{strong} cases"
                        )
                        self.left_out.append((p.name, f"{why}: it is in the module, not in the configuration"))
                    else:
                        self.temporal.append(self.name(p))
                    yield from ("", *self.liveness(p))

    def initial(self) -> Iterator[str]:
        """The constraints on initial states."""
        for each in self.machine.initial_constraints:
            yield from ("", *self._definition(each.doc, self.name(each), self._block(each)))

    def built_in(self, faulty: str | None) -> Iterator[str]:
        """The built-in properties."""
        fresh, naming = self.writer.naming.fresh, self.writer.naming
        if faulty is not None:
            name = fresh(_WRITE)
            self.invariants.append(name)
            yield from ("", *self._definition("No step writes a cell twice.", name, [f"~{faulty}"]))
        name = fresh(_RANGE)
        self.invariants.append(name)
        sets = []
        for v in self.machine.variables:
            product = self.writer.product(v.sorts)
            values = naming.domain(v.domain)
            sets.append(f"/\\ {naming.of(v)} \\in {f'[{product} -> {values}]' if v.sorts else values}")
        yield from ("", *self._definition("No step leaves a range.", name, sets))
        self.deadlock_free = name = fresh(_DEADLOCK)
        self.invariants.append(name)
        ends = [f"ENABLED {self.next}", *(self.name(t) for t in self.machine.terminals)]
        doc = "Some action can fire" + (", or the state is terminal." if len(ends) > 1 else ".")
        yield from ("", *self._definition(doc, name, [" \\/ ".join(ends)]))

    def liveness(self, p: Property) -> list[str]:
        """A liveness property, under the fairness that it assumes."""
        names = self.writer.naming.bind(p.parameters, {})
        claim = self._at_last(p, names)
        if p.parameters:
            opening = f"\\A {self.writer.bounds(p.parameters, names)} :"
            flat = f"{opening} {claim[0]}"
            claim = [flat] if len(claim) == 1 and len(flat) <= WIDTH - 4 else [opening, *indented(claim)]
        if not p.fairness:
            return self._definition(p.doc, self.name(p), claim)
        fair = self.writer.naming.fresh(f"fairness_of_{p.name}")
        demands = [f"/\\ {self.fairness(f)}" for f in p.fairness]
        claim = _closed(claim)
        flat = f"{fair} => {claim[0]}"
        if len(claim) > 1 or len(self.name(p)) + 4 + len(flat) > WIDTH:
            lines = [f"{fair} =>", *indented(claim)]
        else:
            lines = [flat]
        return [f"{fair} ==", *indented(demands), "", *self._definition(p.doc, self.name(p), lines)]

    def _at_last(self, p: Property, names: Names) -> list[str]:
        """``<>(goal)``, ``(trigger) ~> (goal)``, ``<>[](goal)`` or ``<>[][~action]_vars``."""
        if p.counted:
            steps = [self._step_of(action, {}) for action in self.machine.actions if action.name in p.counted]
            some = " \\/ ".join(f"({step})" for step in steps) or "FALSE"
            return [f"<>[][~({some})]_{self.vars}"]
        goal = self._of_states(p.condition, names)
        if p.kind is PropertyKind.FINITELY_OFTEN:
            return hanging("<>[]", goal)
        if p.trigger is None:
            return hanging("<>", goal)
        trigger = self._of_states(p.trigger, names)
        flat = f"{trigger[0]} ~> {goal[0]}"
        if len(trigger) == len(goal) == 1 and len(flat) <= WIDTH - 10:
            return [flat]
        return [*trigger, *hanging("  ~> ", goal)]

    def _of_states(self, expr: Expr, names: Names) -> list[str]:
        """``expr`` in parentheses, made to read a variable: TLC mishandles constants inside ``~>``."""
        lines = _closed(self.writer.block(expr, names, WIDTH - 10))
        if any(isinstance(part, Op) and part.op == "*" for part in walk(expr)):
            # TLC takes any product for a constant. It splits a formula at its connectives, but not at an equation.
            return _closed([*lines[:-1], f"{lines[-1]} = ({self.vars} = {self.vars})"])
        if any(isinstance(part, Read) for part in walk(expr)):
            return lines
        return _closed([*lines[:-1], f"{lines[-1]} /\\ {self.vars} = {self.vars}"])

    def fairness(self, fairness: Fairness) -> str:
        """One fairness assumption, quantified over its separate parameters."""
        sign = "SF" if fairness.strong else "WF"
        if fairness.progress and len(fairness.actions) == len(self.machine.actions):
            return f"WF_{self.vars}({self.next})"
        parts = []
        shared = self.writer.naming.bind(fairness.apart, {})
        for one in fairness.members():
            names = {own.uid: shared[s.uid] for own, s in zip(one.parameters, fairness.apart, strict=True)}
            parts.append(self._step_of(one.action, names))
        some = parts[0] if len(parts) == 1 else " \\/ ".join(f"({part})" for part in parts)
        demand = f"{sign}_{self.vars}({some})"
        if fairness.apart:
            return f"\\A {self.writer.bounds(fairness.apart, shared)} : {demand}"
        return demand

    def _step_of(self, action: Action, names: Names) -> str:
        """A step of ``action``, with any values of the parameters that have no ``names``."""
        rest = tuple(s for s in action.parameters if s.uid not in names)
        names = self.writer.naming.bind(rest, names)
        call = self.writer.call(self.calls[id(action)][0], [names[s.uid] for s in action.parameters])
        return f"\\E {self.writer.bounds(rest, names)} : {call}" if rest else call

    def _demands(self, fairness: Fairness) -> int:
        """The number of combinations of the separate parameters."""
        return math.prod(len(self.machine.values(s.domain)) for s in fairness.apart)

    def _block(self, p: Property) -> list[str]:
        return condition_lines(self.writer, p.condition, {}, WIDTH - 2)

    def _definition(self, doc: str, name: str, lines: list[str]) -> list[str]:
        if len(lines) == 1 and len(name) + 4 + len(lines[0]) <= WIDTH:
            return [*comment(doc), f"{name} == {lines[0]}"]
        return [*comment(doc), f"{name} ==", *indented(lines)]

    def configuration(self, spec: str, sets: Sequence[tuple[str, str]]) -> str:
        """The text of the .cfg: what TLC is to check."""
        lines = [
            f"\\* java -Xss64m -cp tla2tools.jar tlc2.TLC -deadlock {self.writer.naming.module}.tla",
            rf"\* (-deadlock turns off TLC's own check; {self.deadlock_free} allows terminal states)",
            f"SPECIFICATION {spec}",
        ]
        if sets:
            lines += ["CONSTANTS", *(f"  {name} {elements}" for name, elements in sets)]
        lines += ["INVARIANTS", *(f"  {name}" for name in self.invariants)]
        for name, never in self.goals:
            lines += [f"  \\* {never}", rf"  \* (a violation is a witness that {name} is reachable)"]
        if self.temporal:
            lines += ["PROPERTIES", *(f"  {name}" for name in self.temporal)]
        for name, strong in self.too_strong:
            lines += [
                f"  \\* {name}",
                rf"  \* ({strong} strong fairness conditions: TLC would examine 2^{strong} cases)",
            ]
        return "\n".join(lines) + "\n"


def _closed(lines: list[str]) -> list[str]:
    """``lines`` in parentheses."""
    lines = hanging("(", lines)
    return [*lines[:-1], f"{lines[-1]})"]
