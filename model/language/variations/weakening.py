"""Edits of a property that do not restate it."""

from collections.abc import Callable
from dataclasses import replace
from types import FunctionType

from model.language.machine import checks
from model.language.machine.machine import Machine
from model.language.python.errors import SpecError, where
from model.language.python.redirection import as_read
from model.language.terms.amendments import is_rerun, parameters_among, reader
from model.language.terms.expressions import Expr, Op, Operand, Quantified, Symbol, implies
from model.language.terms.fairness import Fairness
from model.language.terms.operators import boolean
from model.language.terms.properties import Property, PropertyKind, premises
from model.language.terms.tracing import Kind, record
from model.language.terms.walking import children, with_children


def weakened(machine: Machine, claim: Property, unless: Callable[..., Operand]) -> Property:
    """Return ``claim``, which also holds where ``unless`` does; see `Variation.weaken`."""
    if not isinstance(unless, FunctionType):
        raise SpecError("unless takes a function, as in lambda: crashed", where())
    if claim.counted:
        raise SpecError(
            f"{claim.name} is about actions, so it has no condition to weaken. Declare the property again", where()
        )
    if not is_rerun():
        machine._check_code(unless)
    known = _named_symbols(claim)
    wanted = {name: known[name] for name in parameters_among(unless, list(known), claim.name)}
    kind = Kind.STEP if claim.kind is PropertyKind.STEP else Kind.PROPERTY
    _, result = record(claim.name, kind, lambda: boolean(as_read(unless)(**wanted), "unless"), (), machine)
    assert isinstance(result, Expr)
    bound = frozenset(each.uid for each in claim.parameters)
    inner = {each.uid for each in wanted.values()} - bound
    condition = _with_exception(claim.condition, result, inner, claim.kind.is_universal)
    checks.check_expression(reader(machine), claim.name, condition, bound, claim.at)
    is_audited = claim.kind.is_universal and not claim.remarks.is_auxiliary
    assumed = premises(condition) if is_audited else claim.premises
    return replace(claim, condition=condition, premises=assumed).with_remarks(is_weakened=True)


def _named_symbols(claim: Property) -> dict[str, Symbol]:
    """Return the parameters, and the variables of the outermost ``all_`` and of those directly inside it.

    An earlier exception stands around or between these quantifiers, so they are also looked for behind one.
    """
    known = {parameter.name: parameter for parameter in claim.parameters}
    part: Expr | None = claim.condition
    is_behind_exception = False
    while part is not None and part.stands_for is None:
        if isinstance(part, Quantified) and part.kind == "all":
            symbols = {symbol.name: symbol for symbol in part.symbols}
            known = symbols | known if is_behind_exception else known | symbols
            part = part.body
        else:
            part, is_behind_exception = _excepted(part, claim.kind.is_universal), True
    return known


def _excepted(condition: Expr, as_premise: bool) -> Expr | None:
    """Return the condition to which `_with_exception` may have added an exception, to give this one."""
    if not isinstance(condition, Op) or condition.op != ("=>" if as_premise else "|"):
        return None
    return condition.args[1 if as_premise else 0]


def _with_exception(condition: Expr, exception: Expr, unbound: set[int], as_premise: bool) -> Expr:
    """Put ``exception`` inside the quantifiers that bind its symbols. As a premise, it is checked for vacuity."""
    if not unbound:
        return implies(~exception, condition) if as_premise else condition | exception
    if isinstance(condition, Quantified):
        rest = unbound - {each.uid for each in condition.symbols}
        return Quantified("all", condition.symbols, _with_exception(condition.body, exception, rest, as_premise))
    excepted = _excepted(condition, as_premise)
    assert excepted is not None
    inner = _with_exception(excepted, exception, unbound, as_premise)
    return with_children(condition, tuple(inner if part is excepted else part for part in children(condition)))


def with_fairness(claim: Property, fairness: tuple[Fairness, ...]) -> Property:
    """Return the liveness property ``claim`` with another fairness."""
    if not claim.kind.is_liveness:
        kinds = "eventually, leads_to or finitely_often property"
        raise SpecError(f"{claim.name} is not an {kinds}, so it assumes no fairness", where())
    return replace(claim, fairness=fairness)
