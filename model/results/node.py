"""An expression without quantifiers, as `model.lowering` builds it and as a lemma of a proof keeps it."""


class Node:
    """One ground expression.

    ``op``: ``const cell next`` (``value`` is the constant or the number of the cell; ``next`` reads the state after
    the step), ``+ - * // % min max`` and ``int`` (of a boolean) on integers, ``== <`` on integers, ``and or not
    same`` on booleans (``same``: both equal), ``ite`` on either. ``low`` and ``high`` bound the value; ``number``
    orders nodes so that operands come first.
    """

    __slots__ = ("args", "boolean", "high", "low", "number", "op", "value")

    def __init__(
        self, op: str, args: tuple[Node, ...], value: int, boolean: bool, low: int, high: int, number: int
    ) -> None:
        self.op = op
        self.args = args
        self.value = value
        self.boolean = boolean
        self.low = low
        self.high = high
        self.number = number

    def __repr__(self) -> str:
        if self.op in ("const", "cell", "next"):
            return f"{self.op}:{self.value}"
        return f"({self.op} {' '.join(map(repr, self.args))})"
