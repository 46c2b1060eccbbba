"""YuniKorn's current gang scheduling code as a state machine. See README.md."""

from specs.yunikorn.current.machine import yunikorn_current
from specs.yunikorn.current.parameters import Recovery, Style
from specs.yunikorn.current.state import App, Core, Member, Node, Placeholder, Queue, Reason, Shim, State, Task, Timer
from specs.yunikorn.parameters import Queues, Timers

__all__ = [
    "App",
    "Core",
    "Member",
    "Node",
    "Placeholder",
    "Queue",
    "Queues",
    "Reason",
    "Recovery",
    "Shim",
    "State",
    "Style",
    "Task",
    "Timer",
    "Timers",
    "yunikorn_current",
]
