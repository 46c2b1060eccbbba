"""YuniKorn's gang scheduling as a state machine: the design of 2020/21 and the current code. See README.md."""

from specs.yunikorn.machine import yunikorn
from specs.yunikorn.parameters import Edition, Queues, Timers

__all__ = ["Edition", "Queues", "Timers", "yunikorn"]
