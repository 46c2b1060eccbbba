"""Collision-free names for groups and pods, for schedulers that have a single namespace."""


def part(name: str) -> str:
    """Escape the bars in ``name``, in the style of a JSON pointer."""
    return name.replace("~", "~0").replace("|", "~1")


def group_name(app: str, group: str) -> str:
    """Return the name of a task group. The last bar is the separator."""
    return f"{app}|{part(group)}"


def pod_name(app: str, group: str, number: int) -> str:
    """Return the name of a pod. The last two bars are the separators."""
    return f"{group_name(app, group)}|{number}"


def running_name(pod: str) -> str:
    """Return the name of a bound pod. It has one bar, so it is never the name of a pending pod."""
    return f"running|{part(pod)}"
