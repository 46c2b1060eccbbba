"""YuniKorn's original gang scheduling design. Start at `core`.

The core has one method per event, so tests can drive it with random events and match each to a step of the spec.
`batch` is a loop over the same core.
"""

from typing import TYPE_CHECKING

import lazy_loader

__all__ = [
    "CORE_DECIDES",
    "SUPPORTED_FEATURES",
    "Allocation",
    "ApplicationState",
    "Ask",
    "Core",
    "Environment",
    "Event",
    "EventName",
    "Gate",
    "GroupCount",
    "NodeOrder",
    "NotEnabledError",
    "Options",
    "Outcome",
    "Record",
    "Timers",
    "TrackedApplication",
    "schedule",
]

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.batch import SUPPORTED_FEATURES, schedule
    from reference.schedulers.yunikorn.core import Core
    from reference.schedulers.yunikorn.enabled import Environment, Timers
    from reference.schedulers.yunikorn.events import CORE_DECIDES, Event, EventName, Outcome, Record
    from reference.schedulers.yunikorn.options import Gate, NodeOrder, Options
    from reference.schedulers.yunikorn.partition_state import NotEnabledError
    from reference.schedulers.yunikorn.state import Allocation, ApplicationState, Ask, GroupCount, TrackedApplication
else:  # `current`, which most runs use, needs none of these
    __getattr__, __dir__, _ = lazy_loader.attach(
        __name__,
        submod_attrs={
            "batch": ("SUPPORTED_FEATURES", "schedule"),
            "core": ("Core",),
            "enabled": ("Environment", "Timers"),
            "events": ("CORE_DECIDES", "Event", "EventName", "Outcome", "Record"),
            "options": ("Gate", "NodeOrder", "Options"),
            "partition_state": ("NotEnabledError",),
            "state": ("Allocation", "ApplicationState", "Ask", "GroupCount", "TrackedApplication"),
        },
    )
