"""A spec's table of design rules. The table and the docstrings must cite each other."""

import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import cached_property

from model.language import Machine


class Rules:
    """The rules ``letter``1, ``letter``2, .... ``build`` returns machines that have every action and property."""

    def __init__(self, letter: str, readme: str, build: Callable[[], Sequence[Machine]]) -> None:
        self.rows = dict(re.findall(rf"^\| ({letter}\d+) \| (?:.+ \| )?(.+) \|$", readme, re.MULTILINE))
        self._letter, self._build = letter, build

    @cached_property
    def machines(self) -> Sequence[Machine]:
        return self._build()

    @cached_property
    def cited(self) -> dict[str, set[str]]:
        cited: dict[str, set[str]] = defaultdict(set)
        for machine in self.machines:
            for each in (*machine.actions, *machine.properties):
                for rule in re.findall(rf"\b{self._letter}\d+\b", each.doc):
                    cited[rule].add(each.name)
        return cited

    def assert_none_is_lost(self, count: int) -> None:
        """Assert that the table has all rules in order, and that docstrings cite no others."""
        assert list(self.rows) == [f"{self._letter}{i}" for i in range(1, count + 1)]
        assert self.cited.keys() <= self.rows.keys()

    def assert_followed_or_left_out(self, rule: str) -> None:
        """Assert that the rule's row names exactly what cites it, or gives a reason why nothing does."""
        named = set(re.findall(r"`(\w+)`", self.rows[rule]))
        assert named == self.cited[rule], "run: make generated ONLY=reference.md"
        if not named:
            assert re.fullmatch(r"left out: .{20,}", self.rows[rule])

    def assert_every_action_cites_one(self) -> None:
        """No action is without a rule."""
        actions = {action.name for machine in self.machines for action in machine.actions}
        without = actions.difference(*self.cited.values())
        assert not without, f"cite a rule such as ({self._letter}1) in the docstring of {without}, in design.py"
