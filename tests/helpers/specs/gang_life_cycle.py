"""The gang spec with the properties of its life cycle, which the benchmark model leaves out."""

from model.language import Expr, Machine, Variable, Variation, after, all_, among, implies, sum_
from specs.gang.machine import App, AppState, Node, gang


def life_cycle(apps: int = 2, size: int = 2, nodes: int = 2, capacity: int = 2, quota: int = 3) -> Machine:
    """`gang`, with properties that say when a gang may end and what it leaves behind."""
    m = Variation(gang(apps, size, nodes, capacity, quota), "life_cycle")
    state: Variable[App] = m.state.state
    placeholders = m.state.placeholders
    reals = m.state.reals

    def becomes(a: App, new: AppState) -> Expr:
        return (state[a] != new) & after(state[a] == new)

    @m.always
    def ended_gang_holds_nothing() -> Expr:
        """A gang that has finished or was killed holds no placeholder and no real pod."""
        return all_(
            implies(among(state[a], AppState.FINISHED, AppState.KILLED), placeholders[a, n] + reals[a, n] == 0)
            for a in App
            for n in Node
        )

    @m.step
    def only_a_partial_gang_is_killed() -> Expr:
        """A gang times out only while it waits, and only after it has got a placeholder."""
        return all_(
            implies(
                becomes(a, AppState.KILLED),
                (state[a] == AppState.PENDING) & (sum_(placeholders[a, n] for n in Node) > 0),
            )
            for a in App
        )

    @m.step
    def only_a_complete_gang_finishes() -> Expr:
        """A gang finishes only when all its real pods run."""
        return all_(implies(becomes(a, AppState.FINISHED), sum_(reals[a, n] for n in Node) == size) for a in App)

    return m
