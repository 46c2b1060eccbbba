"""Sets, optional elements, fixed maps, queues, records, channels and timers, lowered to plain variables.

A set has one boolean per element. A FIFO channel has a length and the fields of each slot, cleared after the last
message. A bag counts messages by content. Equal contents are therefore one state, elements stay symmetric, and the
engines only see variables, guards and updates. A `View` shows several cells as one value, such as ``{app1, app2}``.
"""

from model.language.data.channels import Channel, ChannelFamily, Message, Order
from model.language.data.elements import ElementArray, ElementScalar, ElementValue
from model.language.data.mappings import FixedMapping
from model.language.data.queues import ElementQueue, QueueFamily
from model.language.data.records import Record, RecordType, record
from model.language.data.sets import BoundedSet, SetFamily, SetValue
from model.language.data.store import Delivery
from model.language.data.timers import Timer

__all__ = [
    "BoundedSet",
    "Channel",
    "ChannelFamily",
    "Delivery",
    "ElementArray",
    "ElementQueue",
    "ElementScalar",
    "ElementValue",
    "FixedMapping",
    "Message",
    "Order",
    "QueueFamily",
    "Record",
    "RecordType",
    "SetFamily",
    "SetValue",
    "Timer",
    "record",
]
