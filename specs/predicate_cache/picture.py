"""A state of the predicate_cache spec as a cluster."""

from typing import Any

from model.scene import Scene

_RESULTS = {"FITS": "fits", "FAILED": "does not fit", "REFUSED": "refused by the cache"}


def picture(room: int, s: Any, cluster: Scene) -> None:
    """Each node shows its cached errors, and its result for the task that is being placed."""
    keys = {g: "+".join(r for r in s.Replica if s.key[r, g]) or g for g in s.TaskGroup}
    for n in s.Node:
        words = [f"{s.task} {_RESULTS[s.checked[n]]}"] if s.checked[n] in _RESULTS else []
        words += [f"error cached under the key {j}/{keys[g]}" for j in s.Job for g in keys if s.error[j, g, n]]
        cluster.node(n, room, status=", ".join(words))
    for j in s.Job:
        for r in s.Replica:
            cluster.gang((j, r), s.pods[r], status=s.phase[j])
            for n in s.Node:
                cluster.pods((j, r), n, **{"running" if s.phase[j] == "BOUND" else "tentative": s.placed[j, r, n]})
            if s.phase[j] != "DONE":
                cluster.pods((j, r), pending=max(s.pods[r] - sum(s.placed[j, r, n] for n in s.Node), 0))
    if s.task in s.Replica:
        suitable = ", ".join(n for n in s.Node if s.suits[s.task, n])
        cluster.note(f"Placing a {s.task}, which may run on {suitable or 'no node'}")


def picture_of_design(sizes: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture of design.py alone. ``sizes`` has its parameters."""
    picture(sizes["room"], s, cluster)
