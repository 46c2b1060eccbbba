"""Coverage findings: actions that never fire, values never taken, and steps that change nothing.

These are not violations, but show where a spec does less than intended. A *case* is a state with an action's arguments.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.english import plural
from model.results.doubts import ResultCode
from model.results.json_types.coverage import BlockedJson, CoverageJson, ValuesJson
from model.results.trace import Trace
from model.results.wording import listed

Arguments = tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Conjunct:
    """A conjunct of a guard, with the number of cases in which it is false, and in which it alone is false.

    ``nearest`` has the arguments for which it alone blocks the action in the most states (``nearest_states``), or None.
    """

    condition: str
    at: str
    false: int
    alone: int
    nearest: Arguments | None = None
    nearest_states: int = 0


@dataclass(frozen=True, slots=True)
class BlockedAction:
    """An action that never fired, examined in ``cases`` cases with ``looked_at`` of its ``instances``.

    ``never_together`` lists the smallest sets of conjuncts, by number, that no case satisfies. It is empty if such a
    set needs more than three.
    """

    action: str
    instances: int
    looked_at: int
    cases: int
    conjuncts: tuple[Conjunct, ...]
    never_together: tuple[tuple[int, ...], ...]


@dataclass(frozen=True, slots=True)
class Taken:
    """The values of one variable over all its cells: ``taken`` of ``size`` occur.

    ``never`` lists the others, integers as "4" or "0..2". For a very large domain it has only those outside the range
    seen, and ``taken`` is None.
    """

    variable: str
    domain: str
    size: int
    taken: int | None
    never: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Idle:
    """An action of which ``idle`` of ``fired`` steps change nothing."""

    action: str
    idle: int
    fired: int


@dataclass(frozen=True, slots=True)
class Stuck:
    """Non-terminal states in which no enabled step changes anything. ``trace`` is a shortest run to one."""

    states: int
    trace: Trace


@dataclass(frozen=True, slots=True)
class Unseen:
    """The coverage findings of one exploration. ``values`` has an entry for each variable.

    If ``unfinished`` gives a reason, the analysis stopped early and findings may be missing.
    """

    blocked: tuple[BlockedAction, ...]
    values: tuple[Taken, ...]
    idle: tuple[Idle, ...]
    stuck: Stuck | None
    unfinished: str | None = None

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """The findings that are probably mistakes in the spec. The verdict has its own warning about ``stuck``."""
        found = [_idle_warning([idle.action for idle in self.idle])] if self.idle else []
        if self.unfinished is not None:
            found.append(
                Diagnostic.note(
                    ResultCode.UNFINISHED,
                    f"{self.unfinished} before the report on unused actions and values was complete",
                )
            )
        return tuple(found)

    @property
    def never_taken(self) -> tuple[str, ...]:
        """The variables of which some value of the range is never taken."""
        return tuple(each.variable for each in self.values if each.never)

    def to_json(self) -> CoverageJson:
        """The ``coverage`` object of ``gangproof check --json``."""
        return {
            "blocked": [_blocked(each) for each in self.blocked],
            "values": [values_json(each) for each in self.values],
            "idle": [{"action": each.action, "idle": each.idle, "fired": each.fired} for each in self.idle],
            "stuck": None
            if self.stuck is None
            else {"states": self.stuck.states, "trace_length": len(self.stuck.trace)},
            "unfinished": self.unfinished,
        }


def _idle_warning(actions: Sequence[str]) -> Diagnostic:
    happens = "it happens only when it has" if len(actions) == 1 else "they happen only when they have"
    return Diagnostic.note(
        ResultCode.IDLE_ACTION,
        f"the {plural('action', len(actions))} {listed(actions)} can happen without changing anything. If you do not "
        f"intend that, add a require() so that {happens} work to do.",
    )


def values_json(taken: Taken) -> ValuesJson:
    """One entry of ``coverage.values``."""
    return {
        "variable": taken.variable,
        "domain": taken.domain,
        "size": taken.size,
        "taken": taken.taken,
        "never": list(taken.never),
    }


def _blocked(blocked: BlockedAction) -> BlockedJson:
    return {
        "action": blocked.action,
        "instances": blocked.instances,
        "looked_at": blocked.looked_at,
        "cases": blocked.cases,
        "conjuncts": [
            {
                "condition": c.condition,
                "at": c.at,
                "false": c.false,
                "alone": c.alone,
                "nearest": None if c.nearest is None else dict(c.nearest),
                "nearest_states": c.nearest_states,
            }
            for c in blocked.conjuncts
        ],
        "never_together": [list(each) for each in blocked.never_together],
    }
