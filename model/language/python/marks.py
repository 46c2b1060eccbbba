"""The comment ``# intended``, by which an author accepts code that looks like a mistake."""

import re
from types import CodeType

from model.language.python.errors import Location
from model.language.python.source import remember

INTENDED = re.compile(r"#\s*intended\b", re.IGNORECASE)
HOW_TO_MARK = "If this is deliberate, end the line with '# intended'"

_MAX_HEADER_LINES = 20


def is_header_marked(code: CodeType, line: int) -> bool:
    """Return whether the ``def`` with its decorators, or the ``with``, that starts at ``line`` is marked."""
    for text in remember(code)[line - 1 : line - 1 + _MAX_HEADER_LINES]:
        if INTENDED.search(text):
            return True
        statement = text.partition("#")[0].rstrip()
        if statement.endswith(":") or "): " in statement:
            break
    return False


def is_property_marked(code: CodeType, result: Location) -> bool:
    """Return whether a property is marked in its header, or on the line that builds its ``result``."""
    is_own = result.file == code.co_filename and any(line == result.line for _, _, line in code.co_lines())
    line = "".join(remember(code)[result.line - 1 : result.line]) if is_own else ""
    return is_header_marked(code, code.co_firstlineno) or INTENDED.search(line) is not None
