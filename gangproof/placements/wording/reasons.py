"""The reason of a pending gang as sentences."""

from gangproof.runtime.english import capitalised, with_period
from reference.cluster import Reason, ReasonCode


def about(gang: str, reason: str) -> str:
    """State a gang and its reason."""
    typed = Reason.of(reason)
    return _sentences(f"{gang} " if typed.has_gang_subject else f"{gang}: ", typed)


def as_example(gang: str, reason: str, *, is_certain: bool = True) -> str:
    """State the reason of one of several gangs. Unless it ``is_certain``, it takes a certain order of events."""
    typed = Reason.of(reason)
    if typed.has_gang_subject:
        return _sentences(f"{'For example' if is_certain else 'In one order of events'}, {gang} ", typed)
    return _sentences(f"Cause for {gang}{'' if is_certain else ', in one order of events'}: ", typed)


def cause_sentence(reason: str) -> str:
    """State the reason of a gang that has just been named."""
    typed = Reason.of(reason)
    return _sentences("It " if typed.has_gang_subject else "Cause: ", typed)


def stays_pending(gang: str, reason: str) -> str:
    """Say that a gang stays pending, and why."""
    typed = Reason.of(reason)
    if typed.code is ReasonCode.OTHER and not typed.has_gang_subject:  # it may be the text of a user's policy
        return _sentences(f"{gang} stays pending: ", typed)
    return f"{gang} stays pending. {_sentences('It ' if typed.has_gang_subject else '', typed)}"


def in_cell(reason: str) -> str:
    """Return a reason for the column "why" of a table. A single clause needs no capital and no period."""
    typed = Reason.of(reason)
    if not typed.clauses[1:]:
        return str(typed)
    return _sentences("It " if typed.has_gang_subject else "", typed)


def _sentences(opening: str, reason: Reason) -> str:
    """Make a sentence of each clause. One that begins with a name or a setting keeps its spelling."""

    def alone(clause: str) -> str:
        word = clause.split(" ", 1)[0].removesuffix(":")
        is_plain_word = word.isalpha() and word.islower() and word not in reason.details.values()
        return capitalised(clause) if is_plain_word else clause

    first, *others = reason.clauses
    sentences = [opening + first if opening else alone(first), *map(alone, others)]
    return " ".join(map(with_period, sentences))
