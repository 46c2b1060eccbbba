"""Sets, optional elements, fixed maps, queues, records, channels and timers, lowered to plain variables.

A set has one boolean per element. A FIFO channel has a length and the fields of each slot, cleared after the last
message. A bag counts messages by content. Equal contents are therefore one state, elements stay symmetric, and the
engines only see variables, guards and updates. A `View` shows several cells as one value, such as ``{app1, app2}``.
"""
