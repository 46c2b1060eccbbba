"""The bundled spec `gang` with two more properties: members neither appear nor vanish, and none is left behind."""

from model.language import Expr, Machine, after, all_, among, implies, sum_
from model.language.mutation import without_update
from specs.gang.machine import App, AppState, Node, gang
from specs.mutant import Mutant


def conserved(apps: int = 2, size: int = 2, nodes: int = 2, capacity: int = 2, quota: int = 3) -> Machine:
    """`gang`, with conservation."""
    m = gang(apps, size, nodes, capacity, quota)
    state, placeholders, reals = m.variables

    def held(a: App) -> Expr:
        return sum_(placeholders[a, n] + reals[a, n] for n in Node)

    @m.step
    def members_are_conserved() -> Expr:
        """While a gang runs, each removed placeholder becomes a real pod on the same node."""
        return all_(
            implies(
                (state[a] == AppState.RUNNING) & after(state[a] == AppState.RUNNING),
                after(placeholders[a, n] + reals[a, n]) == placeholders[a, n] + reals[a, n],
            )
            for a in App
            for n in Node
        )

    @m.always
    def nothing_leaks() -> Expr:
        """Only a pending or running gang holds resources."""
        return all_(implies(held(a) > 0, among(state[a], AppState.PENDING, AppState.RUNNING)) for a in App)

    return m


MUTANTS = (
    Mutant(
        "placeholder_stays",
        "a real pod is added, and its placeholder is not released",
        "members_are_conserved",
        conserved,
        (without_update("replace", "placeholders"),),
    ),
    Mutant(
        "timeout_leaks",
        "a gang that timed out keeps its placeholders",
        "nothing_leaks",
        conserved,
        (without_update("timeout", "placeholders"),),
    ),
)
