"""Per-task-group variables. With one group there is no group sort, and a variable is indexed by application only."""

from collections.abc import Iterable
from typing import Any

from model.language import Expr, Machine, Operand, Sort, choose, ite, sum_, when
from model.language.terms.expressions import lift


class Group(Sort):
    """A task group of an application. Placeholders take turns: the first is of the first group, and so on."""


class Groups:
    """The task groups of an application. ``member`` is the sort of its ``size`` placeholders."""

    def __init__(self, m: Machine, member: type[Sort], size: int, number: int) -> None:
        self.several = number > 1
        if self.several:
            m.sort(Group, number)
            self._group_of = m.constant("group_of", member, [i % number for i in range(size)])
            self._number = m.constant("group_number", Group, list(range(number)))

    def each(self) -> Iterable[Group | None]:
        """Iterate over the groups. A single group is None."""
        return Group if self.several else (None,)

    def chosen(self) -> Group | None:
        """Choose any group in an action."""
        return choose(Group, "group") if self.several else None

    def has(self, g: Group | None, p: Any) -> Operand:
        """Whether placeholder ``p`` is of group ``g``."""
        return True if g is None else self._group_of[p] == self._number[g]

    def alike(self, p: Any, q: Any) -> Operand:
        """Whether two placeholders are of one group."""
        return self._group_of[p] == self._group_of[q] if self.several else True

    def within(self, g: Group | None, p: Any, value: Expr) -> Expr:
        """Restrict the condition ``value`` to placeholders of the group."""
        return value if g is None else value & self.has(g, p)


class Grouped:
    """A number per application and task group.

    ``x[a, g]`` is one group's and ``x[a]`` the total. Assigning zero to the total clears all groups.
    """

    def __init__(self, m: Machine, groups: Groups, name: str, app: type[Sort], values: range, init: int) -> None:
        self._groups = groups
        index: Any = (app, Group) if groups.several else app
        self._variable: Any = m.variable(name, index, values, init=init)

    def __getitem__(self, index: Any) -> Expr:
        a, g = index if isinstance(index, tuple) else (index, None)
        if not self._groups.several:
            return lift(self._variable[a])
        return lift(self._variable[a, g]) if g is not None else sum_(self._variable[a, h] for h in Group)

    def __setitem__(self, index: Any, value: Operand) -> None:
        a, g = index if isinstance(index, tuple) else (index, None)
        if not self._groups.several:
            self._variable[a] = value
        elif g is not None:
            self._variable[a, g] = value
        elif isinstance(value, int) and value == 0:
            for h in Group:
                self._variable[a, h] = 0
        else:
            raise ValueError("only one task group can be written at a time")

    def of(self, a: Any, p: Any) -> Expr:
        """Return the number for the group of placeholder ``p``."""
        if not self._groups.several:
            return lift(self._variable[a])
        return sum_(ite(self._groups.has(g, p), self._variable[a, g], 0) for g in Group)

    def add(self, a: Any, p: Any, value: Operand) -> None:
        """Add ``value`` to the group of placeholder ``p``."""
        if not self._groups.several:
            self._variable[a] += value
            return
        for g in Group:
            with when(self._groups.has(g, p)):
                self._variable[a, g] += value

    def take(self, a: Any, p: Any) -> None:
        """Subtract one from the group of placeholder ``p``."""
        if not self._groups.several:
            self._variable[a] -= 1
            return
        for g in Group:
            with when(self._groups.has(g, p)):
                self._variable[a, g] -= 1
