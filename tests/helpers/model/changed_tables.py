"""Pairs of tiny machines that are given as tables, so that a test can enumerate their runs."""

from dataclasses import dataclass, replace

from hypothesis import strategies as st

from model.language import Machine, after, among, ite, require, strong, weak

STATES = range(5)
ACTIONS = ("a", "b", "c")


@dataclass(frozen=True)
class Table:
    """``steps`` has the target for each state and action. A step into ``bad`` violates two properties."""

    steps: dict[tuple[int, str], int]
    bad: int
    goal: int
    fairness: tuple[str, ...]
    actions: tuple[str, ...] = ACTIONS

    def after(self, state, calls):
        """The states that the calls lead through, from ``state`` on, as far as they are possible."""
        states = [state]
        for call in calls:
            if (states[-1], call) not in self.steps:
                break
            states.append(self.steps[states[-1], call])
        return states

    def machine(self):
        m = Machine("table")
        x = m.scalar("x", STATES, init=0)
        actions = [self._action(m, x, name) for name in self.actions]
        kinds = {"weak": weak, "strong": strong}
        fairness = [kinds[kind](action) for kind, action in zip(self.fairness, actions, strict=False) if kind in kinds]

        @m.terminal
        def done():
            return x == self.goal

        @m.always
        def never_bad():
            return x != self.bad

        @m.step
        def never_enters():
            return after(x) != self.bad

        @m.possible
        def can_end():
            return x == self.goal

        @m.eventually(fairness=fairness)
        def ends():
            return x == self.goal

        @m.leads_to(fairness=fairness)
        def recovers():
            return x == self.bad, x == self.goal

        @m.finitely_often(fairness=fairness)
        def settles():
            return actions[0]

        return m.without_slips()

    def _action(self, m, x, name):
        targets = {state: target for (state, action), target in self.steps.items() if action == name}

        def body():
            require(among(x, *targets) if targets else x < 0)
            value = x
            for state, target in targets.items():
                value = ite(x == state, target, value)
            x.next = value

        body.__name__ = name
        return m.action(must_fire=False)(body)


@st.composite
def changed_tables(draw, new_actions=()):
    """A table, and one with up to two other entries. The second may have ``new_actions``."""
    states = st.sampled_from(STATES)
    targets = st.one_of(st.none(), states, states)
    cells = [(state, action) for state in STATES for action in ACTIONS]
    before = {cell: draw(targets) for cell in cells}
    places = cells + 3 * [(state, action) for state in STATES for action in new_actions]
    edits = draw(st.dictionaries(st.sampled_from(places), targets, min_size=1, max_size=2))
    old, new = ({cell: to for cell, to in steps.items() if to is not None} for steps in (before, before | edits))
    fairness = draw(st.tuples(*[st.sampled_from(("weak", "strong", "none"))] * len(ACTIONS)))
    table = Table(old, draw(st.sampled_from(STATES[1:])), draw(st.sampled_from(STATES[1:])), fairness)
    return table, replace(table, steps=new, actions=(*ACTIONS, *new_actions))
