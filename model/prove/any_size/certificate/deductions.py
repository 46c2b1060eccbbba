"""The deductions of a liveness proof as entries of the file. The entry of each rule is followed by its details."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.language import Const, Machine, Property, Sort, Symbol
from model.language.terms.types import INT
from model.prove.any_size.certificate.notation import Notation, NotationError
from model.results.argument import Deduction, Disabling, ElementNaming, Order, Settling, Stopping

_RULES: Final = (":settling", ":stopping", ":disabling", ":naming")
KEYS: Final = (*_RULES, ":measure", ":where", ":along")


def deduction_entries(
    deductions: Sequence[Deduction], claim: Property, notation: Notation
) -> Iterator[tuple[str, str]]:
    """Yield the key and value of each entry."""
    for number, deduction in enumerate(deductions):
        named = _named(claim, deductions[:number])
        match deduction:
            case Settling(symbols, measures):
                yield ":settling", " ".join(type(symbol).__name__ for symbol in symbols)
                yield from ((":measure", notation.text(measure, (*named, *symbols))) for measure in measures)
            case Stopping(action):
                yield ":stopping", action
            case Disabling(fairness, symbols, selected):
                yield ":disabling", str(fairness)
                yield ":where", notation.text(selected, (*named, *symbols))
            case ElementNaming(element, condition):
                yield ":naming", type(element).__name__
                yield ":where", notation.text(condition, (*named, element))
        if isinstance(deduction, Settling | ElementNaming) and (order := deduction.order) is not None:
            yield ":along", notation.text(order.precedes, (order.earlier, order.later))


def with_entry(
    deductions: Sequence[Deduction], key: str, text: str, claim: Property | None, notation: Notation
) -> tuple[Deduction, ...]:
    """``deductions`` after one more entry. Each gets new symbols, so none can capture another. Raises NotationError."""
    if claim is None or not claim.kind.is_liveness:
        raise NotationError("must follow the :proof-of of a liveness property")
    if key in _RULES:
        return (*deductions, _begun(key, text, claim, notation.machine))
    earlier = deductions[:-1]
    named = _named(claim, earlier)
    match key, deductions[-1:]:
        case ":measure", [Settling() as settling]:
            measure = notation.parse(text, INT, (*named, *settling.symbols))
            return (*earlier, replace(settling, measures=(*settling.measures, measure)))
        case ":where", [Disabling() as disabling]:
            return (*earlier, replace(disabling, selected=notation.parse(text, free=(*named, *disabling.symbols))))
        case ":where", [ElementNaming() as naming]:
            return (*earlier, replace(naming, condition=notation.parse(text, free=(*named, naming.element))))
        case ":along", [(Settling(symbols=[element, *_]) | ElementNaming(element=element)) as last]:
            pair = (type(element)("earlier"), type(element)("later"))
            return (*earlier, replace(last, order=Order(*pair, notation.parse(text, free=pair))))
    raise NotationError("does not fit the deduction before it")


def _begun(key: str, text: str, claim: Property, machine: Machine) -> Deduction:
    if key == ":settling":
        return Settling(tuple(_sort(name, machine)("element") for name in text.split()), ())
    if key == ":naming":
        sort = _sort(text, machine)
        return ElementNaming(sort("first"), Const(True), Order(sort("earlier"), sort("later"), Const(False)))
    if key == ":stopping":
        if all(action.name != text for action in machine.actions):
            raise NotationError(f"the spec has no action {text:.60}")
        return Stopping(text)
    for number, fairness in enumerate(claim.fairness):
        symbols = tuple(type(symbol)("argument") for symbol in fairness.apart if isinstance(symbol, Sort))
        if text == str(number) and len(symbols) == len(fairness.apart):
            return Disabling(number, symbols, Const(True))
    raise NotationError(f"{claim.name} has no fairness {text:.60} over elements")


def _sort(name: str, machine: Machine) -> type[Sort]:
    for sort in machine.sorts:
        if sort.__name__ == name:
            return sort
    raise NotationError(f"the spec has no sort {name:.60}")


def _named(claim: Property, deductions: Sequence[Deduction]) -> tuple[Symbol, ...]:
    return (*claim.parameters, *(deduction.element for deduction in deductions if isinstance(deduction, ElementNaming)))
