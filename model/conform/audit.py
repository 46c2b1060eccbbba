"""Support for audits: checks of a log of any size in one pass, without an instance of the spec."""

from collections.abc import Collection, Sequence

from model.conform.answer import Broken, Conformance, Divergence, Ending


class RuleError(Exception):
    """A record contradicts the earlier ones. The message says what was expected."""


class BeyondSpecError(Exception):
    """The log shows something that the spec cannot express. The message names it, as in "gangs of different sizes"."""


def expect(condition: object, expected: str) -> None:
    """Raise RuleError unless ``condition`` holds."""
    if not condition:
        raise RuleError(expected)


def refuse(condition: object, what: str, given: Collection[str] = (), *unless_given: str) -> None:
    """Raise BeyondSpecError if ``condition`` holds, unless the user gave one of the parameters that model it."""
    if condition and not any(name in given for name in unless_given):
        raise BeyondSpecError(what)


def verdict(
    records: int, failed: tuple[int, str, str, str] | None, broken: Sequence[Broken], not_checked: Sequence[str]
) -> Conformance:
    """Return the answer. ``failed`` has the number, place and text of the first bad record, and what was expected."""
    ending, matched, divergence = Ending.CONFORMS if records else Ending.VACUOUS, records, None
    if failed is not None:
        number, where, record, expected = failed
        ending, matched = Ending.DIVERGES, number - 1
        divergence = Divergence(
            number, where, record, tied=1, expected=(expected,), seen={}, fault=None, nearest=None, run=None, states=0
        )
    return Conformance(
        ending,
        matched,
        records,
        candidates=0,
        most=0,
        names={},
        divergence=divergence,
        broken=tuple(broken),
        run=None,
        samples=(),
        not_checked=(*not_checked,),
    )
