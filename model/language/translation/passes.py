"""A running ``for`` statement, and one of its passes. All three forms of a loop share these."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from types import FrameType
from typing import Any

from model.language.translation import flow
from model.language.translation.conditions import Condition
from model.language.translation.flow import State
from model.language.translation.items import Item
from model.language.translation.iteration import Generated
from model.language.translation.reading import Place, current, refuse


@dataclass(eq=False)
class Loop:
    """A running ``for`` statement."""

    frame: FrameType
    name: str
    """The name of its variable."""
    assigned: list[Place]
    """The names that a pass may assign."""
    before: State
    may_break: bool
    generator: Generated | None = None
    """The generator expression that it iterates over, whose code runs at the start of each pass."""
    containers: list[Any] = field(default_factory=list)
    """The containers that it iterates over. Python would skip or repeat items if they changed."""
    gets_only_keys: bool = False
    is_backwards: bool = False
    value: Any = None
    """What the running pass has got."""
    breaks: list[State] = field(default_factory=list)
    continues: list[State] = field(default_factory=list)

    def __contains__(self, container: object) -> bool:
        return any(container is source for source in self.containers)


def one_pass(loop: Loop, item: Item) -> Iterator[Any]:
    """Yield the value of ``item``, and so run the user's statements, where it is present."""
    for _ in _only_if(item.is_present):
        if loop.generator is None:
            yield from _statements(loop, item.value)
            continue
        passes_filters, result = loop.generator.apply(item)
        if isinstance(result, list):
            refuse("a for statement cannot take a generator with several 'for'. Nest the loops, or make it a list")
        if result is not False:
            for _ in _only_if(passes_filters):
                yield from _statements(loop, result[0])


def _only_if(condition: Condition) -> Iterator[None]:
    flow.split(condition)
    if flow.first():
        yield
    flow.second()
    flow.join()


def _statements(loop: Loop, value: Any) -> Iterator[Any]:
    loop.value, loop.continues = value, []
    yield value
    flow.restore(flow.merged([*loop.continues, flow.capture(loop.frame)]))
    if current().is_alive and loop in current().disturbed:
        refuse("this loop changes the container that it iterates over. Iterate over a copy, as in list(...)")
