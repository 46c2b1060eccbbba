"""Decides how an error shows a value that it is about.

A message such as ``found 'two', expected a whole number`` quotes the value, because that helps the user to find it. But
a manifest may have passwords in its variables and arguments, and errors end up in the logs of CI. So a value that may
be secret is not quoted.
"""

import re
from decimal import Decimal
from typing import Final

from reference.errors import shorten
from reference.parsing.position import Path

_SECRET_KEYS: Final = frozenset({"env", "envVars", "args", "arguments", "command", "stringData"})
"""An error does not quote a value below one of these keys, because it may be a password or a token."""
_VARIABLE: Final = re.compile(
    r"\$[{(]?[A-Za-z_]|<[A-Za-z_%#][^<>]*>|\{[{%A-Za-z_]|[%@]\(?[A-Za-z_]|__[A-Z]"
    r"|^(\?+|\.\.\.|X+|N|TODO|TBD|[A-Z]+ME|(NUM|GPU|REPLICA)[A-Z]*|[A-Z][A-Z0-9]*[_-][A-Z0-9_-]+)([KMGT]i)?$"
)
"""The placeholders of templates and tutorials, such as ``${N}``, ``<GPUS>``, ``{{ .Values.n }}`` and ``CHANGEME``."""
_BLOCK: Final = re.compile(r"\n.|\b(?:env|value)\W?:|[A-Z_]{3}=")
"""Text that seems to hold several settings, any of which may be secret."""
_LONGEST_TEXT: Final = 60


def describe(value: object) -> str:
    """Describe a value briefly, for messages."""
    match value:
        case None:
            return "nothing"
        case bool():
            return str(value).lower()
        case int() | Decimal():
            return shorten(str(value), _LONGEST_TEXT)
        case str():
            return repr(shorten(value, _LONGEST_TEXT))
        case list():
            return "a list" if value else "an empty list"
        case dict():
            return "a mapping" if value else "an empty mapping"
        case _:
            return repr(value)


def may_be_secret(value: object, path: Path, *, is_whole_file: bool) -> bool:
    """Return whether an error must not quote the value at ``path``. A mapping or a list is never quoted anyway."""
    if value is None or isinstance(value, (dict, list)):
        return False
    # A wrong indentation or a .env file turns whole blocks of settings into one string.
    is_block = isinstance(value, str) and (is_whole_file or _BLOCK.search(value) is not None)
    return is_block or not _SECRET_KEYS.isdisjoint(path)


def is_variable(value: object) -> bool:
    """Return whether the value looks like a placeholder that nobody has filled in."""
    if isinstance(value, dict):  # YAML reads {count} as a mapping
        return list(value.values()) == [None]
    return isinstance(value, str) and len(value) < 200 and _VARIABLE.search(value) is not None
