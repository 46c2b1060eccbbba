"""The blocks of 64-bit words that Python and the kernels share, and the meaning of each word.

A few bits of a state's hash select its shard. Each shard has its own states, hash table and block. Python owns the
arrays; kernels only read and write what the blocks point to.

A *record* is a successor on its way to its shard: the words of the state, then one word with 32 bits of hash, 12 bits
for the row of its source (its number, less that of the first state expanded) and 20 bits for the action instance.
"""

from typing import Final

from model.explore.layout import INSTANCE_BITS

STATES: Final = 0  # address of the shard's packed states, in the order found
COUNT: Final = 1  # number of states
LIMIT: Final = 2  # states beyond this number are dropped
DROPPED: Final = 3  # number of dropped states
TABLE: Final = 4  # address of the hash table: 32-bit entries, 0 for empty
BITS: Final = 5  # log2 of the table's size
SEEN: Final = 6  # address of one bit per event that has occurred
FIRED: Final = 7  # address of one counter per action
LOG: Final = 8  # address of the log of first occurrences: word of SEEN, bits, state, instance
LOG_COUNT: Final = 9  # entries in the log
PAUSE: Final = 10  # return to grow when a round could exceed this number of states
NEXT: Final = 11  # the next state to expand
END: Final = 12  # where to stop expanding
CAPACITY: Final = 13  # room for states
SCRATCH: Final = 15  # address of 32 bits per record of a buffer: numbers on their way to another thread
ROOM: Final = 16  # a buffer holds this many records, plus the successors of one state
MOST: Final = 17  # most records that this shard can receive in one round
BYTES: Final = 18  # size of a buffer
OUTPUT: Final = 19  # address of one word per state, for programs that compute conditions
MOVES_ONLY: Final = 20  # 1: write no record for a step that leaves the state unchanged
TARGETS: Final = 21  # address of the target of each edge, or 0 if edges are not recorded
INSTANCES: Final = 22  # address of the instance of each edge
DEGREES: Final = 23  # address of the number of edges of each state
INSTANCE_BYTES: Final = 24  # size of an instance, and of a degree
EDGE: Final = 25  # number of edges recorded
EDGE_LIMIT: Final = 26  # room for edges, and for degrees
LINKED: Final = 27  # number of states whose edges are recorded
BUFFERS: Final = 32  # for each shard, the address of the records that this shard has for it
CURSORS: Final = 48  # for each shard, where the next record goes
NUMBERS: Final = 64  # for each shard, the address of 32 bits per record: the number of its state
COPIES: Final = 80  # for each shard, the address of the copy of its records that another thread reads
SIZE: Final = 96

LOG_WORDS: Final = 4
ROWS: Final = 1 << (32 - INSTANCE_BITS)  # most states that one call expands

# Words that all threads of a search share.
ARRIVED: Final = 0  # arrivals at barriers so far
NAP: Final = 8  # address of a function that sleeps for some microseconds
LEVELS: Final = 9  # address of the levels begun: for each, the number of states of every shard before it
LEVEL_COUNT: Final = 10  # number of levels begun
LEVEL_MOST: Final = 11  # begin at most this many levels; 0: only expand up to each shard's END
STOP: Final = 12  # begin no level that would take the number of expanded states to this
ABORT: Final = 13  # not 0: a thread raised an exception, so leave the next barrier and return
EACH: Final = 14  # begin no level in which a shard has more states than this, as it is more than one batch
PROGRAM: Final = 15  # address of the bytecode that computes successors
STATUS: Final = 16  # one status per thread
STATUS_STRIDE: Final = 8
