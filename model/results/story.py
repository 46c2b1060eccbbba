"""A run as it is told to a reader who has not seen the spec. `model.explain` writes it.

job1  size 3                              the constants
1  submit(job1): phase = PENDING          the steps
2  admit(job1): phase = RUNNING
     fits: size[job1] = 3 <= 4 = free()   what a step has decided
After step 2:                             the ending: what is wrong, and what is blocked
  used() = 3 > 2 = quota
"""

from __future__ import annotations

from dataclasses import dataclass, field

from gangproof.output import document
from gangproof.output.document import Block, Fact, Facts, Step, Steps, Table
from model.results.json_types.traces import ReasonJson, StoryJson


@dataclass(frozen=True, slots=True)
class Reason(Fact):
    """A fact that an engine has found."""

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

    def as_step(self) -> Step:
        """The row as a part of a document."""
        changes = [self.changes] if self.changes else []
        return Step(numbers=self.numbers, action=self.title, changes=changes, doc=self.doc, notes=self.notes)


@dataclass(frozen=True, slots=True)
class Story:
    """``parameters`` are the numbers that it mentions by name. ``loop`` has the steps that repeat, if any do."""

    constants: tuple[Constants, ...]
    parameters: tuple[tuple[str, int], ...]
    rows: tuple[Row, ...]
    loop: tuple[Row, ...]
    ending: tuple[Reason, ...]

    def blocks(self) -> list[Block]:
        """The constants, the steps and the ending."""
        steps = Steps(
            steps=[row.as_step() for row in (*self.rows, *self.loop)], loop_start=len(self.rows) if self.loop else None
        )
        return [self.setting(), steps, Facts(self.ending, is_finding=True)]

    def setting(self) -> document.Constants:
        """What stays the same during the run."""
        tables = [
            Table((sort.sort, *sort.columns), [(names, *values) for names, values in sort.rows])
            for sort in self.constants
        ]
        return document.Constants(
            tables=tables,
            left_out=[f"and {sort.left_out} more of {sort.sort}" for sort in self.constants if sort.left_out],
            values=", ".join(f"{name} = {value}" for name, value in self.parameters),
        )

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
