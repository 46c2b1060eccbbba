"""The bundled spec `gang` with two more properties: members neither appear nor vanish, and none is left behind."""

from model.language import Machine, after
from model.language.mutation import without_update
from specs.gang.machine import App, AppState, Node, gang
from specs.mutant import Mutant


def conserved(apps: int = 2, size: int = 2, nodes: int = 2, capacity: int = 2, quota: int = 3) -> Machine:
    """`gang`, with conservation."""
    m = gang(apps, size, nodes, capacity, quota)
    state, placeholders, reals = m.variables

    def held(a: App):
        return sum(placeholders[a, n] + reals[a, n] for n in Node)

    @m.step
    def members_are_conserved():
        """While a gang runs, each removed placeholder becomes a real pod on the same node."""
        return all(
            after(placeholders[a, n] + reals[a, n]) == placeholders[a, n] + reals[a, n]
            for a in App
            for n in Node
            if state[a] == AppState.RUNNING and after(state[a] == AppState.RUNNING)
        )

    @m.always
    def nothing_leaks():
        """Only a pending or running gang holds resources."""
        return all(state[a] in (AppState.PENDING, AppState.RUNNING) for a in App if held(a) > 0)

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
