"""The result of ``check``."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from gangproof.designs.check.answer import how_to_repeat, verdict_blocks
from gangproof.designs.check.json import check_answer
from gangproof.designs.check.record import CheckRecord
from gangproof.output.answer import Answer, Json, as_markdown
from gangproof.output.document import Block, Hint, Lines
from gangproof.output.rows import Row, searched_rows
from gangproof.runtime.errors import UsageError


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class Checked(Answer, CheckRecord):
    """A verdict for each property. ``result[name]`` is that of one, with its trace."""

    commands: Mapping[str, str] = field(default_factory=dict, compare=False)
    """For each property with a trace, the command or the call in Python that shows that run again."""
    find_rows: Callable[[float | None], list[dict[str, object]]] | None = field(default=None, compare=False)

    json_format = Json("check", check_answer)

    @searched_rows
    def rows(self, *, time_limit: float | None = None) -> list[Row]:
        """With ranges, one row for each set that the spec accepts, for ``pandas.DataFrame``. This searches them again.

        A row has the parameters with a range, and each property's verdict. Above 100,000 sets, the rows are a seeded
        uniform sample, and a warning says so.
        """
        if self.find_rows is None:
            raise UsageError("`rows` needs a check with a range, as in quota=gangproof.Between(1, 6)")
        return self.find_rows(time_limit)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(
        self, *, shown: str | None = None, verbose: bool = False, command: str | None = None
    ) -> Iterator[Block]:
        """Yield the answer, with the trace of the property ``shown`` and lastly the ``command`` that repeats it."""
        yield from verdict_blocks(self, shown=shown, verbose=verbose, is_repeated_last=bool(command))
        yield self.manifests_note(shown)
        if command:
            yield how_to_repeat(command)

    def manifests_note(self, shown: str | None) -> Lines:
        """Say what the option ``manifests`` wrote, if it was given."""
        if self.manifests is None:
            return Lines([])
        lines: list[Block] = [*str(self.manifests).splitlines()]
        other, first = self.manifests.property, self.leading_violation
        if shown is None and first is not None and other != first.name:
            lines.append(
                Hint(
                    "These manifests are for another run than the one above",
                    command=f"To see it, add --property {other}",
                )
            )
        return Lines(lines)

    def markdown(self, name: str | None = None) -> str:
        """Return the answer as a comment that is fit to post, with the trace of ``name`` or the first violation."""
        told = self.leading_violation if name is None else self[name]
        if told is not None and told.trace is None:
            raise UsageError(f"there is no run to show for {told.name} ({told.outcome.value}: {told.how})")
        return as_markdown(self, shown=name, command=None if told is None else self.commands.get(told.name))
