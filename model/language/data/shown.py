"""Display values for sets, queues and bags: strings that also expose their parts for structured formats."""

from collections.abc import Iterable, Mapping, Sequence

type Plain = int | bool | str
type Message = Mapping[str, Plain]
type Element = str | tuple[str, ...]


class Compound(str):
    """The text of a compound value. Equal texts mean equal values.

    ``besides`` is a suffix for malformed contents, which only mutants reach, so that their states stay distinct. Copies
    and pickles are rebuilt from the parts.
    """

    besides: str = ""


class SetText(Compound):
    """``{app1, app2}``, ``{(app1, node2)}``."""

    elements: tuple[Element, ...]

    def __new__(cls, elements: Iterable[Element]) -> SetText:
        """The text of these."""
        some = tuple(elements)
        words = (e if isinstance(e, str) else f"({', '.join(e)})" for e in some)
        made = super().__new__(cls, "{" + ", ".join(words) + "}")
        made.elements = some
        return made

    def __reduce__(self) -> tuple[type[SetText], tuple[object]]:
        return SetText, (self.elements,)


class QueueText(Compound):
    """``[ASK(app1, 2), DONE(app1, 0)]``."""

    messages: tuple[Message, ...]

    def __new__(cls, messages: Iterable[Message], besides: str = "") -> QueueText:
        """The messages are in order of delivery."""
        some = tuple(messages)
        made = super().__new__(cls, f"[{', '.join(map(message_text, some))}]{besides}")
        made.messages, made.besides = some, besides
        return made

    def __reduce__(self) -> tuple[type[QueueText], tuple[object, str]]:
        return QueueText, (self.messages, self.besides)


class BagText(Compound):
    """``{ASK(app1), DONE(app1) x2}``."""

    counts: tuple[tuple[Message, int], ...]

    def __new__(cls, counts: Iterable[tuple[Message, int]], besides: str = "") -> BagText:
        """``counts`` pairs each message with its positive count."""
        some = tuple(counts)
        words = (message_text(m) + (f" x{n}" if n > 1 else "") for m, n in some)
        made = super().__new__(cls, "{" + ", ".join(words) + "}" + besides)
        made.counts, made.besides = some, besides
        return made

    def __reduce__(self) -> tuple[type[BagText], tuple[object, str]]:
        return BagText, (self.counts, self.besides)


def message_text(fields: Message) -> str:
    """``ASK(app1, 2)``: the first field, and the others in parentheses."""
    first, *rest = (str(v).lower() if isinstance(v, bool) else str(v) for v in fields.values())
    return f"{first}({', '.join(rest)})" if rest else first


def in_json(value: Plain | Compound) -> Plain | Sequence[object]:
    """``value`` for JSON: a list of elements, of messages, or of messages with their ``count``. A malformed value stays
    text."""
    if isinstance(value, Compound) and value.besides:
        return str(value)
    match value:
        case SetText(elements=elements):
            return [e if isinstance(e, str) else list(e) for e in elements]
        case QueueText(messages=messages):
            return [dict(m) for m in messages]
        case BagText(counts=counts):
            return [{"message": dict(m), "count": n} for m, n in counts]
    return value
