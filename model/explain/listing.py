"""A machine as it was built, for a reader: parameters are resolved, and helpers keep their names."""

import copy
import enum
import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Self

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UnknownKeyError
from model.explain.quoting import body_lines, is_quoted, quoted_helpers
from model.language import Machine, VariableBase
from model.language.data.base import View
from model.language.data.mappings import MappingTable
from model.language.printing.helpers import HelperWording
from model.language.printing.statements import Part, behaviour, doc_summary
from model.language.terms.types import describe_domain
from model.language.terms.variables import BooleanTable
from model.results.trace import show
from model.results.wording import assignment, with_subject

_INDENT = "  "


@dataclass(frozen=True, slots=True, repr=False)
class Listing:
    """The parts of a machine."""

    spec: str
    parameters: Mapping[str, Any]
    parts: tuple[Part, ...]
    warnings: tuple[Diagnostic, ...] = ()
    about: str = field(default="", kw_only=True, repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""

    def __getitem__(self, name: str) -> Self:
        """Return the listing of one action or property, with the helpers that it uses directly."""
        parts = [each for each in self.parts if each.name == name]
        if not parts:
            known = ", ".join(each.name for each in self.parts if each.lines)
            raise UnknownKeyError(f"{self.spec} has nothing named {name!r}; it has {known}")
        called = set(re.findall(r"\b\w+\(", " ".join(line for each in parts for line in each.lines)))
        parts += [each for each in self.parts if each.kind == "helper" and each.name.startswith(tuple(called))]
        return replace(self, parts=tuple(parts))

    def text(self, width: int = 80) -> str:
        """Return the listing within ``width`` columns."""
        words = [self.spec, *(assignment(name, value) for name, value in self.parameters.items())]
        lines = wrapped(with_subject(" ".join(words), self.about), width)
        before = ""
        for part in self.parts:
            if part.kind != before or part.lines:
                lines.append("")
            lines += wrapped(part.head, width)
            lines += textwrap.wrap(part.doc, width, initial_indent=f"{_INDENT}# ", subsequent_indent=f"{_INDENT}# ")
            lines += [line for each in part.lines for line in wrapped(_INDENT + each, width)]
            before = part.kind
        return "\n".join(lines)


def wrapped(line: str, width: int = 80) -> list[str]:
    """Wrap a line of code, and indent its continuation."""
    indent = " " * (len(line) - len(line.lstrip()) + 4)
    return textwrap.wrap(line, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)


def listing(machine: Machine) -> Listing:
    """List ``machine``. The helpers that its actions and properties use are defined at the end."""
    wording = HelperWording(machine, constructs=True)
    quoted = {action.name: action.translation for action in machine.actions if is_quoted(action)}
    listed = copy.copy(machine)
    listed.actions = [
        replace(action, choices=(), guards=(), updates=(), later_stages=()) if action.name in quoted else action
        for action in machine.actions
    ]
    parts = [*declarations(machine), *behaviour(listed, wording)]
    helpers: dict[str, Part] = {}
    for position, part in enumerate(parts):
        if part.kind == "action" and (translation := quoted.get(part.name)) is not None:
            parts[position] = replace(part, lines=body_lines(translation.functions[0]))
            helpers |= {helper.head: helper for helper in quoted_helpers(translation.functions)}
    parts += helpers.values()
    for head, body in sorted(wording.definitions.items()):
        if all(not head.startswith(helper.name.partition("(")[0] + "(") for helper in helpers.values()):
            parts.append(Part("helper", head, f"{head} = {body}", doc=doc_summary(wording.docs[head])))
    return Listing(machine.name, dict(machine.parameters), tuple(parts), machine.warnings)


def declarations(machine: Machine) -> Iterator[Part]:
    """Yield the sorts, enums, constants and variables."""
    for sort, declared in machine.sorts.items():
        flags = ", symmetric" * declared.symmetric + ", ordered" * declared.ordered
        yield Part(
            "sort", sort.__name__, f"sort {sort.__name__} = {{{', '.join(declared.names)}}}{flags}", at=declared.at
        )
    for domain in dict.fromkeys(each.domain for each in machine.variables):
        if isinstance(domain, type) and issubclass(domain, enum.Enum):
            yield Part(
                "enum", domain.__name__, f"enum {domain.__name__} = {{{', '.join(each.name for each in domain)}}}"
            )
    for table in machine.tables:
        sorts, values = table.sorts, [str(value) for _, value in sorted(table.values.items())]
        if isinstance(table, BooleanTable):
            values = [show(bool(value)) for _, value in sorted(table.values.items())]
        if isinstance(table, MappingTable):
            names = machine.sorts[sorts[1]].names
            sorts, values = sorts[:1], [names[target] for (_, target), is_it in sorted(table.values.items()) if is_it]
        yield Part("constant", table.name, f"constant {_indexed(table.name, sorts)} = {', '.join(values)}")
    views = {id(view.variables[0]): view for view in machine.views if len(view.variables) == 1}
    for variable in (each for each in machine.variables if not each.is_generated):
        yield Part("variable", variable.name, _variable(machine, variable, views.get(id(variable))), at=variable.at)


def _variable(machine: Machine, variable: VariableBase, view: View | None) -> str:
    """Declare a set, an element or a timer as such, not as its encoding."""
    sorts, domain, initial = variable.sorts, describe_domain(variable.domain), _initial(machine, variable)
    if view is not None and view.is_element and initial == "false":
        sorts, domain, initial = sorts[:-1], f"{sorts[-1].__name__} or none", "none"
    elif view is not None and view.is_queue:
        sorts, domain, initial = sorts[:-2], f"queue of {sorts[-1].__name__}", "[]"
    elif view is not None and view.holder is not None and initial in ("true", "false"):
        sorts, members = sorts[: len(view.holder.over)], sorts[len(view.holder.over) :]
        domain, initial = (
            f"set of {' x '.join(each.__name__ for each in members)}",
            "all" if initial == "true" else "{}",
        )
    elif view is not None and isinstance(variable.domain, range) and initial == "-1":
        domain, initial = f"timer of up to {variable.domain[-1]} units", "off"
    return f"variable {_indexed(variable.label, sorts)}: {domain} = {initial}"


def _indexed(name: str, sorts: tuple[type, ...]) -> str:
    return f"{name}[{', '.join(each.__name__ for each in sorts)}]" if sorts else name


def _initial(machine: Machine, variable: VariableBase) -> str:
    cells = [
        " or ".join(each.name if isinstance(each, enum.Enum) else show(each) for each in choice.values)
        for _, choice in machine.initial_choices(variable)
    ]
    return cells[0] if len(set(cells)) == 1 else ", ".join(cells)
