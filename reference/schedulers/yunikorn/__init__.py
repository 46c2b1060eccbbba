"""YuniKorn's original gang scheduling design. Start at `core`.

The core has one method per event, so tests can drive it with random events and match each to a step of the spec.
`batch` is a loop over the same core.
"""

from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Event, EventName

__all__ = ["Core", "Event", "EventName"]
