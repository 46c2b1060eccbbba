"""Queue limits as linear rows over gang classes: maxima, application counts and reservations."""

import itertools
import math
from collections.abc import Iterator, Mapping, Sequence

from reference.cluster import Application, Cluster, Queue, Resources
from solver_placement.classes.accounts import Account, Accounts
from solver_placement.classes.problem import GangClass, Limit
from solver_placement.classes.sizes import ProblemTooLarge

MAX_FORMS = 4096
"""The most rows for one maximum. Each child queue with a reservation doubles their number."""

Form = tuple[frozenset[str], int]
"""The sum of the direct usage of some queues and a constant."""


def queue_rows(
    cluster: Cluster, gangs: Sequence[GangClass], asks: Sequence[Resources], accounts: Accounts | None = None
) -> tuple[Limit, ...]:
    """Return the queue rows that can bind. ``asks[g]`` is the request of a gang of class g.

    A limit that running pods already exceed allows nothing more. Raises ProblemTooLarge.
    """
    usage = (accounts or Accounts(cluster)).usage
    rows: list[Limit] = []
    for queue in cluster.queues:
        names = frozenset(each.name for each in queue.walk())
        wanted: dict[str, tuple[dict[int, int], int]] = {}
        for r, limit in queue.maximum.items():
            running = sum(usage[name][r] for name in names)
            wanted[f"{queue.name}: {r}"] = (_uses(gangs, asks, names, r), limit - running)
            for i, (uses, room) in enumerate(_reserved(queue, gangs, asks, usage, r, limit)):
                wanted[f"{queue.name}: {r} beside what is reserved, {i + 1}"] = (uses, room)
        rows += binding_rows(gangs, wanted)
    return tuple(rows)


def account_rows(
    accounts: Accounts, apps: Mapping[str, Application], gangs: Sequence[GangClass], asks: Sequence[Resources]
) -> tuple[tuple[GangClass, ...], list[Limit]]:
    """Return the rows of the accounts that can bind, and the indicator classes that they need after ``gangs``.

    Gangs of one application count once: its indicator takes their place in the row, and they depend on it.
    """
    charged: dict[Account, dict[int, Application]] = {}
    for g, gang in enumerate(gangs):
        for account in accounts.of(app := apps[gang.members[0]]):
            charged.setdefault(account, {})[g] = app
    indicators: list[GangClass] = []
    rows: list[Limit] = []
    for account, members in charged.items():
        for r, limit in account.maximum.items():
            uses = {g: n for g in members if (n := asks[g].amount(r)) > 0}
            rows += binding_rows(gangs, {f"{account.name}: {r}": (uses, limit - account.held[r])})
        starting: dict[str, list[int]] = {}
        for g, app in members.items():
            if account.counts(app) and not gangs[g].extra:
                starting.setdefault(accounts.shared_id(app), []).append(g)
        uses, room = dict.fromkeys(starting.pop("", ()), 1), max(account.applications_left, 0)
        if sum(gangs[g].count for g in uses) + len(starting) <= room:
            continue
        for name, classes in starting.items():
            first, indicator = gangs[classes[0]], len(gangs) + len(indicators)
            indicators.append(GangClass((), 0, first.queue, first.members, first.family, extra=1, opens=tuple(classes)))
            link = dict.fromkeys(classes, 1) | {indicator: -sum(gangs[g].count for g in classes)}
            rows.append(Limit(f"{account.name}: application {name} has started", link, 0))
            uses[indicator] = 1
        rows.append(Limit(f"{account.name}: applications", uses, room))
    return tuple(indicators), rows


def binding_rows(gangs: Sequence[GangClass], wanted: Mapping[str, tuple[dict[int, int], int]]) -> Iterator[Limit]:
    """Yield the rows that the gangs can exceed, each divided by its common divisor."""
    for name, (uses, room) in wanted.items():
        unit = math.gcd(*uses.values())
        room = max(room, 0)
        if sum(n * gangs[g].count for g, n in uses.items()) > room:
            yield Limit(name, {g: n // unit for g, n in uses.items()}, room // unit)


def _uses(gangs: Sequence[GangClass], asks: Sequence[Resources], names: frozenset[str], r: str) -> dict[int, int]:
    return {g: n for g, gang in enumerate(gangs) if gang.queue in names and (n := asks[g].amount(r)) > 0}


def _reserved(
    queue: Queue,
    gangs: Sequence[GangClass],
    asks: Sequence[Resources],
    usage: Mapping[str, Mapping[str, int]],
    r: str,
    limit: int,
) -> Iterator[tuple[dict[int, int], int]]:
    """A child counts with the larger of its usage and its reservation, so yield a row for each alternative."""
    if not any(below.reserved.amount(r) for below in queue.walk() if below is not queue):
        return
    forms = _forms(queue, r)
    held = [sum(usage[name].get(r, 0) for name in names) + constant for names, constant in forms]
    most = max(limit, *held)
    for (names, _), old in zip(forms, held, strict=True):
        if uses := _uses(gangs, asks, names, r):
            yield uses, most - old


def _forms(queue: Queue, r: str) -> list[Form]:
    """Return the sums whose maximum is the usage of ``queue``."""
    choices: list[list[Form]] = []
    count = 1
    for child in queue.children:
        below = _forms(child, r)
        if reserved := child.reserved.amount(r):
            below.append((frozenset(), reserved))
        choices.append(below)
        count *= len(below)
        if count > MAX_FORMS:
            raise ProblemTooLarge(f"queue {queue.name!r}: too many queues below it have {r} reserved")
    return [
        (frozenset({queue.name}).union(*(names for names, _ in chosen)), sum(constant for _, constant in chosen))
        for chosen in itertools.product(*choices)
    ]
