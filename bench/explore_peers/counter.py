"""A counter: one state in each level, which is the worst case for an explorer that works on many states at once."""

from model.language import Expr, Machine, require


def counter(top: int = 1000) -> Machine:
    """Counts from 0 to ``top``."""
    m = Machine("counter")
    x = m.scalar("x", range(top + 1), init=0)

    @m.action
    def count() -> None:
        require(x < top)
        x.next += 1

    @m.terminal
    def done() -> Expr:
        return x == top

    return m
