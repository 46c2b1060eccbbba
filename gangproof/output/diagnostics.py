"""What must be said beside any result. The command, ``print`` and the view all take it from here.

A result takes part by its attributes: ``warnings``, ``caveats``, the ``refusals`` of the validator, and the other
``violations`` of a user's policy.
"""

from typing import Final

_LISTED: Final = 5


def alarm_of(result: object) -> str:
    """Return the sentence that comes before all else if a placement or a policy is at fault. Otherwise it is empty."""
    for opening, faults in (
        ("INVALID: a placement below breaks a rule", _refusals(result)),
        ("VIOLATED: a policy below fails a check", _violations(result)),
    ):
        if faults:
            more = f" (and {len(faults) - 1:,} more)" if len(faults) > 1 else ""
            return f"{opening}: {faults[0]}{more}"
    return ""


def warnings_of(result: object) -> list[str]:
    """Return each warning once."""
    return list(dict.fromkeys(map(str, getattr(result, "warnings", ()))))


def likely_mistakes_of(result: object) -> list[str]:
    """Return the warnings that come before the answer, because they may explain it."""
    return list(dict.fromkeys(map(str, getattr(result, "likely_mistakes", ()))))


def faults_of(result: object) -> list[tuple[str, str]]:
    """Return the first refusals and violations, each after the words that introduce it."""
    listed = []
    for kind, faults in (("placement validation failed", _refusals(result)), ("violated", _violations(result))):
        listed += [(kind, fault) for fault in faults[:_LISTED]]
        if len(faults) > _LISTED:
            listed.append((kind, f"{len(faults) - _LISTED:,} more, which --json lists"))
    return listed


def other_warnings(result: object) -> list[str]:
    """Return the warnings that are not also caveats. The text of a caveat may or may not have the place."""
    caveats = {caveat.text for caveat in getattr(result, "caveats", ())}
    warnings = dict.fromkeys(getattr(result, "warnings", ()))
    return [str(warning) for warning in warnings if caveats.isdisjoint((warning, getattr(warning, "message", warning)))]


def unsaid(result: object, text: str) -> list[str]:
    """Return what the command sends to stderr, unless ``text`` has it. Every text shows its result's caveats."""
    said = " ".join(text.split())
    faults = [f"{kind}: {fault}" for kind, fault in faults_of(result) if fault not in said]
    return faults + [warning for warning in other_warnings(result) if " ".join(warning.split()) not in said]


def _refusals(result: object) -> list[str]:
    """A result with several placements has ``all_refusals``."""
    return list(map(str, getattr(result, "all_refusals", getattr(result, "refusals", ()))))


def _violations(result: object) -> list[str]:
    """The ``violations`` of a spec are no sentences, and its headline has them."""
    return [fault for fault in getattr(result, "violations", ()) if isinstance(fault, str)]
