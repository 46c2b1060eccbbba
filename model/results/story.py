"""A run as it is told to a reader who has not seen the spec. `model.explain` writes it.

job1  size 3                              the constants
1  submit(job1): phase = PENDING          the steps
2  admit(job1): phase = RUNNING
     because fits(job1) is true           what a step has decided
After step 2, the property is false:      the ending: what is wrong, and what is blocked
  used() = 3, which is more than quota = 2
"""

from dataclasses import dataclass, field

from model.results.json_types.traces import ReasonJson, StoryJson


@dataclass(frozen=True, slots=True)
class Reason:
    """A fact that an engine has found. It explains the nearest one above it that has a smaller ``depth``."""

    depth: int
    text: str
    is_about_original: bool = field(default=False, kw_only=True, compare=False, repr=False)
    """Whether it says what a step of a variation would have done without the change."""

    def to_json(self) -> ReasonJson:
        """The same as JSON."""
        return {"depth": self.depth, "text": self.text}


@dataclass(frozen=True, slots=True)
class Constants:
    """The constants of the elements of one sort. Elements with the same values share a row."""

    sort: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, tuple[str, ...]], ...]
    left_out: int = 0


@dataclass(frozen=True, slots=True)
class Row:
    """The steps from ``first`` to ``last``, where 0 is the start. ``doc`` quotes the docstring of their action."""

    first: int
    last: int
    calls: str
    changes: str
    doc: str = ""
    notes: tuple[Reason, ...] = ()
    mark: str = ""
    """In a variation, whether the action is "new" or "changed"."""

    @property
    def title(self) -> str:
        """The calls with their mark."""
        return marked(self.calls, self.mark)

    @property
    def numbers(self) -> str:
        """Such as "3" or "1-5"."""
        return str(self.last) if self.first == self.last else f"{self.first}-{self.last}"


@dataclass(frozen=True, slots=True)
class Story:
    """``parameters`` are the numbers that it mentions by name. ``loop`` has the steps that repeat, if any do."""

    constants: tuple[Constants, ...]
    parameters: tuple[tuple[str, int], ...]
    rows: tuple[Row, ...]
    loop: tuple[Row, ...]
    ending: tuple[Reason, ...]

    def to_json(self) -> StoryJson:
        """The same as JSON."""
        return {
            "constants": [
                {"sort": sort.sort, "elements": names, "values": dict(zip(sort.columns, values, strict=True))}
                for sort in self.constants
                for names, values in sort.rows
            ],
            "parameters": dict(self.parameters),
            "steps": [
                {
                    "first": row.first,
                    "last": row.last,
                    "calls": row.calls,
                    "mark": row.mark,
                    "changes": row.changes,
                    "doc": row.doc,
                    "notes": [note.to_json() for note in row.notes],
                }
                for row in (*self.rows, *self.loop)
            ],
            "ending": [reason.to_json() for reason in self.ending],
        }


def marked(text: str, mark: str) -> str:
    """Return ``text`` with its mark, as in ``restart(pod1) [new]``."""
    return f"{text} [{mark}]" if mark else text
