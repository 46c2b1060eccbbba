"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.yunikorn.current.groups")
class Group(Sort):
    """A task group of an application. Placeholders take turns: the first is of the first group, and so on."""


@shared_with("specs.yunikorn.current.parameters")
class Style(enum.Enum):
    """gangSchedulingStyle: what a placeholder timeout does to an application that is still Accepted."""

    SOFT = "soft"
    """It resumes: its placeholders are released, its pods are scheduled like any other."""
    HARD = "hard"
    """It fails."""


@shared_with("specs.yunikorn.current.parameters")
class Recovery(enum.Enum):
    """What a recovered allocation keeps of its gang information."""

    KEPT = "kept"
    """The placeholder flag and the name of its task group."""
    LOST = "lost"
    """Nothing: a placeholder looks like any pod."""


@shared_with("specs.yunikorn.current.state")
class App(Sort):
    """An application with one task group."""


@shared_with("specs.yunikorn.current.state")
class Member(Sort):
    """A placeholder of an application, by its place in the task group."""


@shared_with("specs.yunikorn.current.state")
class Node(Sort):
    """A node."""


@shared_with("specs.yunikorn.current.state")
class Queue(Sort):
    """A leaf queue. Applications take turns: the first goes to the first leaf, the second to the second, ..."""


@shared_with("specs.yunikorn.current.state")
class Core(enum.Enum):
    """The core's application states."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    RESUMING = 3
    COMPLETING = 4
    COMPLETED = 5
    FAILING = 6
    FAILED = 7
    REJECTED = 8
    EXPIRED = 9


@shared_with("specs.yunikorn.current.state")
class Shim(enum.Enum):
    """The shim's application states."""

    NEW = 0
    SUBMITTED = 1
    ACCEPTED = 2
    RESERVING = 3
    RUNNING = 4
    RESUMING = 5
    FAILING = 6
    FAILED = 7
    COMPLETED = 8
    REJECTED = 9
    KILLING = 10
    KILLED = 11


@shared_with("specs.yunikorn.current.state")
class Task(enum.Enum):
    """The shim's task states, of a placeholder pod."""

    NEW = 0
    PENDING = 1
    SCHEDULING = 2
    ALLOCATED = 3
    BOUND = 4
    COMPLETED = 5
    FAILED = 6


@shared_with("specs.yunikorn.current.state")
class Placeholder(enum.Enum):
    """A placeholder's state in the core."""

    NONE = 0
    PENDING = 1
    ALLOCATED = 2
    GONE = 3


@shared_with("specs.yunikorn.current.state")
class Reason(enum.Enum):
    """TerminationType: why a placeholder is released."""

    NONE = 0
    REPLACED = 1
    TIMEOUT = 2
    PREEMPTED = 3
    STOPPED = 4


@shared_with("specs.yunikorn.current.state")
class Timer(enum.Enum):
    """A timer of the core. FIRED: its handler waits for the application's lock."""

    OFF = 0
    ON = 1
    FIRED = 2
