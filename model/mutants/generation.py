"""Generates a mutant for each guard, write, comparison, constant, variable and helper that the actions of a spec use.

Every expression records the instruction of the source that built it. A mutant changes all that one instruction built.
"""

import ast
import copy
import dis
import enum
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from types import CodeType
from typing import Final

from model.language.machine.machine import Machine
from model.language.machine.relinking import Relinker
from model.language.python.errors import Location
from model.language.python.origins import Call, Site
from model.language.python.source import source_of
from model.language.terms.components import Action
from model.language.terms.definitions import as_written, stage_of
from model.language.terms.expressions import Const, Expr, Lookup, Op, Read
from model.language.terms.partial import Demand
from model.language.terms.tracing import Guard
from model.language.terms.types import EnumType
from model.language.terms.variables import VariableBase
from model.language.terms.walking import children, in_text
from model.language.variations.guards import guard_text
from model.mutants.confusions import Confusions
from model.mutants.result import Mutation, MutationKind

type Change = Callable[[Expr], Expr]

_OTHER_OPERATOR: Final = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "=="}
_OPERATORS: Final = {ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.Eq: "==", ast.NotEq: "!="}
_SAME_AS_OTHER_OPERATOR: Final = {"<": 1, "<=": -1, ">": -1, ">=": 1}
"""What to add to the right operand for the effect of the other operator: ``x < n + 1`` is ``x <= n``."""
_CLAIMS: Final = ("properties", "auxiliaries", "terminals", "initial_constraints")


@dataclass(frozen=True, slots=True)
class Mutant:
    """A mutation, and the parts of one machine that it changes. Parts are given by their identity."""

    mutation: Mutation
    action: str
    """The first action that it changes."""
    dropped: frozenset[int] = frozenset()
    """Guards and writes."""
    changes: Mapping[int, Change] = field(default_factory=dict)
    """Expressions."""
    key: Hashable = None
    """Identifies the edit of the source. Unlike the name, it does not depend on the sizes."""

    def applied_to(self, machine: Machine, *, only_actions: bool = False) -> Machine:
        """Return a mutated copy of ``machine``, which must be the one that this mutant was generated from.

        A slip in a helper also changes the properties that call it, except with ``only_actions``.
        """
        mutated = copy.copy(machine)
        mutated.actions = [
            replace(
                action,
                guards=tuple(guard for guard in action.guards if id(guard) not in self.dropped),
                updates=tuple(update for update in action.updates if id(update) not in self.dropped),
            )
            for action in machine.actions
        ]
        rewriter = _Rewriter(mutated, self.changes)
        mutated.actions = [rewriter.action(action.name) for action in machine.actions]
        if only_actions:
            rewriter = _Rewriter(mutated, {})
        for claims in _CLAIMS:
            setattr(mutated, claims, [rewriter.property(claim) for claim in getattr(machine, claims)])
        return mutated


class _Rewriter(Relinker):
    def __init__(self, machine: Machine, changes: Mapping[int, Change]) -> None:
        super().__init__(machine, {}, frozenset(action.name for action in machine.actions))
        self._changes = changes

    def _rebuilt(self, expr: Expr) -> Expr:
        rebuilt = super()._rebuilt(expr)
        return self._changes[id(expr)](rebuilt) if id(expr) in self._changes else rebuilt


def generate(machine: Machine) -> list[Mutant]:
    """Return the mutants of ``machine`` in the order of the source. Their names are distinct."""
    return [by_scope[0] for by_scope in generate_in_scopes([machine])]


def generate_in_scopes(machines: Sequence[Machine]) -> list[dict[int, Mutant]]:
    """For each edit of the source, return its mutant of each machine that it changes, by the machine's position.

    The machines are one spec at several sizes. The first that an edit changes gives it its name.
    """
    chosen: dict[Hashable, str] = {}
    edits: dict[Hashable, dict[int, Mutant]] = defaultdict(dict)
    mutations: dict[Hashable, Mutation] = {}
    for position, machine in enumerate(machines):
        for mutant in (*_dropped_guards(machine), *_dropped_writes(machine), *_changed_expressions(machine, chosen)):
            edits[mutant.key][position] = mutant
            mutations.setdefault(mutant.key, mutant.mutation)
    found = []
    seen = Counter[str]()
    for key in sorted(mutations, key=lambda key: (mutations[key].file, mutations[key].line)):
        mutation = mutations[key]
        seen[mutation.name] += 1
        if (number := seen[mutation.name]) > 1:
            mutation = replace(mutation, change=f"{mutation.change} ({number})")
        found.append({position: replace(mutant, mutation=mutation) for position, mutant in edits[key].items()})
    return found


# ---- guards and writes


def _dropped_guards(machine: Machine) -> Iterator[Mutant]:
    same_source = defaultdict(list)
    for action in machine.actions:
        for guard in _written_guards(action):
            if guard.origin is None or not guard.origin.is_construct:  # a channel's own guards are not the user's
                text = guard.name or guard_text(guard)
                same_source[_instruction(guard.origin) or action.name, text].append((action, guard))
    seen = Counter[Hashable]()
    for (place, text), uses in same_source.items():
        action, guard = uses[0]
        function = _function(guard.origin, action.name)
        mutation = _mutation(MutationKind.GUARD, function, f"drop the guard `{text}`", guard.at)
        seen[place] += 1  # the text of a guard without a name may contain a size
        key = place, guard.name or seen[place], "guard"
        yield Mutant(mutation, action.name, frozenset(id(guard) for _, guard in uses), key=key)


def _written_guards(action: Action) -> list[Guard]:
    """Leave out the guards by which the translation only checks that Python would raise no error."""
    return [guard for guard in action.guards if not isinstance(as_written(guard.condition), Demand)]


def _dropped_writes(machine: Machine) -> Iterator[Mutant]:
    same_source = defaultdict(list)
    for action in machine.actions:
        for position, update in enumerate(action.updates):
            if not update.variable.is_generated:
                same_source[_instruction(update.origin) or (action.name, position)].append((action, update))
    for place, uses in same_source.items():
        action, update = uses[0]
        text = _source_text(update.origin) or update.variable.label
        function = _function(update.origin, action.name)
        mutation = _mutation(MutationKind.WRITE, function, f"drop the write `{text}`", update.at)
        yield Mutant(mutation, action.name, frozenset(id(update) for _, update in uses), key=(place, "write"))


# ---- expressions


@dataclass(frozen=True, slots=True)
class _Slip:
    """A change of one expression. Slips with equal ``key`` are the same edit of the source."""

    key: Hashable
    kind: MutationKind
    description: str
    expr: Expr
    change: Change
    call: Call | None = None
    """If the slip is in the name of a helper, the call that returned ``expr``."""


def _changed_expressions(machine: Machine, chosen: dict[Hashable, str]) -> Iterator[Mutant]:
    in_actions: dict[Hashable, tuple[Mutation, str]] = {}
    changes: dict[Hashable, dict[int, Change]] = defaultdict(dict)
    claims = [claim for name in _CLAIMS for claim in getattr(machine, name)]
    in_claims = [part for claim in claims for part in (claim.trigger, claim.condition) if part is not None]
    roots = [root for action in machine.actions for root in _expressions_of(action)]
    confusions = Confusions(machine, [*roots, *in_claims], chosen)
    for action in machine.actions:
        for slip in _slips_below(_expressions_of(action), confusions):
            in_actions.setdefault(slip.key, (_mutation_of(slip, action.name), action.name))
            changes[slip.key][id(slip.expr)] = slip.change
    for slip in _slips_below(in_claims, confusions):
        changes[slip.key][id(slip.expr)] = slip.change
    for key, (mutation, name) in in_actions.items():
        yield Mutant(mutation, name, changes=changes[key], key=key)


def _expressions_of(action: Action) -> Iterator[Expr]:
    yield from (as_written(guard.condition) for guard in _written_guards(action))
    for update in action.updates:
        if not update.variable.is_generated:
            yield update.value
            if not isinstance(update.condition, Const):
                yield update.condition


def _mutation_of(slip: _Slip, action: str) -> Mutation:
    if slip.call is None or slip.call.caller is None:
        return _mutation(slip.kind, _function(slip.expr.origin, action), slip.description, slip.expr.at)
    caller = slip.call.caller
    line = next(line for start, end, line in caller.code.co_lines() if start <= slip.call.offset < end)
    at = Location(caller.code.co_filename, line or caller.code.co_firstlineno)
    return _mutation(slip.kind, _enclosing_helper(caller) or action, slip.description, at)


def _slips_below(roots: Iterable[Expr], confusions: Confusions) -> Iterator[_Slip]:
    todo: list[tuple[Expr, Expr | None]] = [(root, None) for root in reversed(list(roots))]
    seen: set[int] = set()
    while todo:
        expr, parent = todo.pop()
        # ``enabled`` is a copy of guards, which follows their mutation.
        if id(expr) in seen or expr.stands_for is not None:
            continue
        seen.add(id(expr))
        yield from _other_helpers(expr, confusions)
        if isinstance(expr, Const):
            yield from _other_constants(expr, parent)
        elif isinstance(expr, Read):
            yield from _other_variables(expr, confusions)
        elif isinstance(expr, Op) and (parent is None or expr.origin is None or expr.origin is not parent.origin):
            yield from _other_operations(expr)
        todo += [(child, expr) for child in reversed(_operands(expr))]


def _operands(expr: Expr) -> tuple[Expr, ...]:
    """The operands that may change: not indices or divisors."""
    if isinstance(expr, Read | Lookup):
        return ()
    if isinstance(expr, Op) and expr.op in ("//", "%"):
        return expr.args[:1]
    return children(expr) if stage_of(expr) is None else (as_written(expr),)


def _other_operations(expr: Op) -> Iterator[_Slip]:
    node = _node(expr.origin)
    place = _instruction(expr.origin) or (expr.at, in_text(expr))
    is_unknown = node is None and not (expr.origin and expr.origin.is_construct)
    text = in_text(expr) if node is None else ast.unparse(node)
    if expr.op in _OTHER_OPERATOR and (isinstance(node, ast.Compare) or is_unknown):
        # Python turns ``3 < x`` into ``x > 3``.
        written = (
            _OPERATORS.get(type(node.ops[0]), expr.op)
            if isinstance(node, ast.Compare) and len(node.ops) == 1
            else expr.op
        )
        description = f"`{_OTHER_OPERATOR[written]}` for `{written}` in `{text}`"
        yield _Slip((place, "operator"), MutationKind.COMPARISON, description, expr, _with_other_operator)
    elif expr.op == "&" and (_is_conjunction(node) or is_unknown):
        operands = [node.left, node.right] if isinstance(node, ast.BinOp) else [_node(arg.origin) for arg in expr.args]
        for side, operand in enumerate(operands):
            if not _is_conjunction(operand):  # whose own operands are dropped one by one
                dropped = in_text(expr.args[side]) if operand is None else ast.unparse(operand)
                change = partial(_operand, 1 - side)
                yield _Slip((place, side), MutationKind.CONDITION, f"drop the condition `{dropped}`", expr, change)


def _other_variables(read: Read, confusions: Confusions) -> Iterator[_Slip]:
    other = confusions.other_variable(read.variable)
    if other is not None and read.origin is not None and not read.origin.is_construct:
        key = _instruction(read.origin), "variable", read.variable.name
        description = f"`{other.name}` for `{read.variable.name}` in `{_source_text(read.origin) or in_text(read)}`"
        yield _Slip(key, MutationKind.VARIABLE, description, read, partial(_with_variable, other))


def _other_helpers(result: Expr, confusions: Confusions) -> Iterator[_Slip]:
    for use in confusions.calls.get(id(result), ()):
        if use.call.caller is not None and (other := confusions.other_helper(use)) is not None:
            key = _instruction_at(use.call.caller.code, use.call.offset), "helper", use.name
            description = f"call `{other.name}` for `{use.name}`"
            yield _Slip(key, MutationKind.HELPER, description, result, partial(other.in_place_of, use), use.call)


def _other_constants(constant: Const, parent: Expr | None) -> Iterator[_Slip]:
    site = constant.origin
    if site is None or site.is_construct:
        return
    siblings = [id(built) for built in site.built if isinstance(built, Const)]
    if id(constant) not in siblings:
        return
    text = _source_text(site) or in_text(constant if parent is None else parent)
    is_added = parent is None and isinstance(_node(site), ast.AugAssign)
    for step in _steps(constant, parent):
        other = _moved(step, constant)
        if is_added and other.raw == 0:  # the same as dropping the write
            continue
        # ``x -= 1`` is stored as the addition of -1.
        new, old = (abs(value.raw) if is_added else _value_text(value) for value in (other, constant))
        key = _instruction(site), "constant", siblings.index(id(constant)), step
        description = f"{new} for {old} in `{text}`"
        yield _Slip(key, MutationKind.CONSTANT, description, constant, partial(_moved, step))


def _steps(constant: Const, parent: Expr | None) -> list[int]:
    """How far to move a constant: a number up and down, and a member or a truth value to the next one."""
    if isinstance(constant.value, bool | enum.Enum):
        return [1] if _moved(1, constant).raw != constant.raw else []
    if isinstance(parent, Op) and parent.op in _SAME_AS_OTHER_OPERATOR:
        repeated = _SAME_AS_OTHER_OPERATOR[parent.op]
        return [-repeated if parent.args[1] is constant else repeated]
    return [1, -1]


def _moved(step: int, constant: Expr) -> Const:
    assert isinstance(constant, Const)
    if isinstance(constant.type, EnumType):
        members = constant.type.members
        return Const(members[(constant.raw + step) % len(members)])
    return Const(not constant.value) if isinstance(constant.value, bool) else Const(constant.raw + step)


def _with_other_operator(comparison: Expr) -> Expr:
    assert isinstance(comparison, Op)
    other = Op(_OTHER_OPERATOR[comparison.op], comparison.type, *comparison.args)
    other.stage = comparison.stage
    return other


def _with_variable(variable: VariableBase, read: Expr) -> Expr:
    assert isinstance(read, Read)
    other = copy.copy(read)
    other.variable = variable
    return other


def _operand(side: int, conjunction: Expr) -> Expr:
    return children(conjunction)[side]


# ---- the source


def _mutation(kind: MutationKind, function: str, change: str, at: Location) -> Mutation:
    return Mutation(kind, function, change, at.file, at.line)


def _instruction(site: Site | None) -> ast.AST | tuple[CodeType, int] | None:
    """Identify the place of ``site``. A helper may run both as it stands and translated, so its source is preferred."""
    if site is None:
        return None
    node = _node(site)
    has_several_operators = isinstance(node, ast.BoolOp) or (isinstance(node, ast.Compare) and len(node.ops) > 1)
    return _instruction_at(site.call.code, site.offset) if node is None or has_several_operators else node


def _instruction_at(code: CodeType, offset: int) -> tuple[CodeType, int]:
    """Once Python has specialized an instruction, a frame's offset points into the cache entries that follow it."""
    while code.co_code[offset] == dis.opmap["CACHE"]:
        offset -= 2  # an entry has two bytes
    return code, offset


def _function(site: Site | None, action: str) -> str:
    """The name of the helper in which ``site`` stands, or else ``action``."""
    return action if site is None else _enclosing_helper(site.call) or action


def _enclosing_helper(innermost: Call) -> str | None:
    return next((call.code.co_name for call in innermost.stack() if call.is_helper), None)


def _node(site: Site | None) -> ast.AST | None:
    """The expression that ``site`` evaluates, or the assignment whose target it sets."""
    if site is None or (source := source_of(site.call.code)) is None:
        return None
    node = source.expression(site.call.code, site.offset)
    if node is None:
        return source.statement(site.call.code, site.offset)
    is_only_target = isinstance(getattr(node, "ctx", None), ast.Store) and isinstance(source.parents[node], ast.stmt)
    return source.parents[node] if is_only_target else node


def _source_text(site: Site | None) -> str | None:
    node = _node(site)
    return None if node is None else ast.unparse(node)


def _is_conjunction(node: ast.AST | None) -> bool:
    return isinstance(node, ast.BinOp | ast.BoolOp) and isinstance(node.op, ast.BitAnd | ast.And)


def _value_text(constant: Const) -> str:
    return constant.value.name if isinstance(constant.value, enum.Enum) else str(constant.value)
