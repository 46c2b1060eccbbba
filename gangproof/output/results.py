"""The text of each result, for its command and for ``print``."""

from __future__ import annotations

import pkgutil
from typing import Any, Final

from gangproof.output.notices import alarm_of, slips_of, unsaid
from gangproof.output.text import paragraph

TEXTS: Final = {
    # By result type. Names keep the other commands' engines unloaded.
}


def command_text(result: object, **options: Any) -> str:
    """Return what a command prints on stdout. ``options``, such as ``verbose``, go to the result's entry of `TEXTS`."""
    text: str = pkgutil.resolve_name(TEXTS[_type_name(result)])(result, **options)
    alarm = alarm_of(result)
    return f"{paragraph(alarm, indent='  ')}\n\n{text}" if alarm else text


def result_text(result: Any) -> str:
    """Return what ``print`` shows. A result that is not listed has the text of its view in a notebook."""
    if _type_name(result) not in TEXTS:
        return str(result._repr_mimebundle_()["text/plain"])
    slips = (paragraph(f"warning: {slip}", indent="  ") for slip in slips_of(result))
    return with_warnings(result, "\n".join([*slips, command_text(result)]))


def with_warnings(result: object, text: str) -> str:
    """Add what the command would send to stderr."""
    return "\n".join([text, *(paragraph(f"warning: {warning}", indent="  ") for warning in unsaid(result, text))])


def _type_name(result: object) -> str:
    return f"{type(result).__module__}.{type(result).__qualname__}"
