"""Validates one gang (its minima and topology domains), and fractional requests on devices."""

from collections.abc import Iterator, Mapping, Sequence

from reference.cluster import Application, CompositeGroup, Node, TaskGroup, TopologyConstraint

Fault = tuple[str, str]
"""A location and a message."""


def no_pod(app: Application, placed: Mapping[str, int]) -> Iterator[Fault]:
    """Yield a fault for each group with pods in a gang that is not admitted."""
    for group in app.task_groups:
        if found := placed[group.name]:
            yield f"{app.name}/{group.name}", f"{_placed(found)}, but the gang is not admitted"


def whole_gang(app: Application, placed: Mapping[str, int]) -> Iterator[Fault]:
    """Yield the faults of an admitted gang with ``placed`` pods of each group."""
    inside = {child for composite in app.composites for child in composite.children}
    for group in app.task_groups:
        found = placed[group.name]
        least, most = group.min_member, group.min_member if group.size is None else group.size
        if not least <= found <= most and not (found == 0 and group.name in inside):
            yield f"{app.name}/{group.name}", f"{_placed(found)}, but the gang needs {_wanted(group)}"
    whole = {group.name for group in app.task_groups if placed[group.name] >= group.min_member}
    # Visit children before their parents.
    waiting = {each.name: each for each in app.composites}
    while ready := [each for each in waiting.values() if not waiting.keys() & set(each.children)]:
        for each in ready:
            there = sum(child in whole for child in each.children)
            if there >= each.min_children:
                whole.add(each.name)
            elif each.name not in inside or any(placed[name] for name in groups_below(app, each)):
                text = f"{there} of {len(each.children)} groups reach their minimum, but {each.min_children} must"
                yield f"{app.name}/{each.name}", text
            del waiting[each.name]
    total = sum(placed.values())
    if app.min_members is not None and total < app.min_members:
        yield app.name, f"{_placed(total)}, but the gang needs at least {app.min_members}"


def _placed(pods: int) -> str:
    return "1 pod is placed" if pods == 1 else f"{pods} pods are placed"


def _wanted(group: TaskGroup) -> str:
    elastic = group.size is not None and group.size > group.min_member
    return f"{group.min_member} to {group.size}" if elastic else str(group.min_member)


def groups_below(app: Application, composite: CompositeGroup) -> list[str]:
    """Return the task groups of a composite, at any depth."""
    inner = {each.name: each for each in app.composites}
    found: list[str] = []
    waiting = list(composite.children)
    while waiting:
        name = waiting.pop()
        if name in inner:
            waiting += inner[name].children
        else:
            found.append(name)
    return sorted(found)


def apart(constraint: TopologyConstraint, used: Sequence[Node]) -> str | None:
    """Return why the nodes ``used`` are not in one domain, or None."""
    key = ", ".join(constraint.keys)
    first: tuple[str, tuple[str, ...]] | None = None
    for node in used:
        name, labels = node.name, node.labels
        missing = [each for each in constraint.keys if each not in labels]
        if missing:
            return f"pods must be in one domain of {key}; node {name!r} has no label {missing[0]}"
        domain = tuple(labels[each] for each in constraint.keys)
        if first is None:
            first = (name, domain)
        elif domain != first[1]:
            both = f"{'/'.join(first[1])} (node {first[0]!r}) and {'/'.join(domain)} (node {name!r})"
            return f"pods must be in one domain of {key}; they are in {both}"
    return None


def shares_fit(shares: Sequence[int], devices: int, size: int) -> bool:
    """Return whether ``shares`` fit on ``devices`` devices of ``size``, by bin completion (Korf 2002)."""
    ways = [iter([tuple(sorted(shares, reverse=True))])]
    seen: set[tuple[tuple[int, ...], int]] = set()
    while ways:
        left, unused = next(ways[-1], None), devices + 1 - len(ways)
        if left is None:
            ways.pop()
        elif not left:
            return True
        elif (slack := unused * size - sum(left)) >= 0 and left[0] <= size and (left, unused) not in seen:
            seen.add((left, unused))
            ways.append(_completions(left[1:], 0, size - left[0], slack))
    return False


def _completions(shares: tuple[int, ...], first: int, free: int, slack: int) -> Iterator[tuple[int, ...]]:
    """Yield the shares that remain after each way to fill ``free`` with those from index ``first`` on.

    ``shares`` is sorted largest first. A filling leaves room for no other share, and wastes at most ``slack``.
    """
    if free <= slack and (not shares or shares[-1] > free):
        yield shares
    while first < len(shares) and free - sum(shares[first:]) <= slack:
        share, alike = shares[first], shares.count(shares[first])
        for k in range(min(alike, free // share), 0, -1):
            yield from _completions(shares[:first] + shares[first + k :], first + alike - k, free - k * share, slack)
        first += alike
