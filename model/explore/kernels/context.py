"""The blocks of 64-bit words that Python and the kernels share, and the meaning of each word.

A few bits of a state's hash select its shard. Each shard has its own states, hash table and block. Python owns the
arrays; kernels only read and write what the blocks point to.

A *record* is a successor on its way to its shard: the words of the state, then one word with 32 bits of hash, 12 bits
for the row of its source (its number, less that of the first state expanded) and 20 bits for the action instance.
"""

from __future__ import annotations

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
NEW_TABLE: Final = 13  # address of a larger table, zeroed
NEW_BITS: Final = 14  # log2 of its size
GUESSES: Final = 15  # address of 32 bits per record of a buffer, where `find` writes the state numbers
ROOM: Final = 16  # a buffer holds this many records, plus the successors of one state
MOST: Final = 17  # most records that this shard can receive in one round
BYTES: Final = 18  # size of a buffer
OUTPUT: Final = 19  # address of one word per state, for programs that compute conditions
BUFFERS: Final = 32  # for each shard, the address of the records that this shard has for it
CURSORS: Final = 48  # for each shard, where the next record goes
SIZE: Final = 64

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

# Words that describe the job of one thread that builds the graph: see `edges`.
JOB_OFFSETS: Final = 0  # address of the number of each state's first edge
JOB_TARGETS: Final = 1  # address of each edge's target
JOB_INSTANCES: Final = 2  # address of each edge's instance
JOB_INSTANCE_BYTES: Final = 3
JOB_ASKS: Final = 4  # address of a word of bits for each instance
JOB_BUSY: Final = 5  # address of, for each state, the union of those words over the steps that change it
JOB_BUSY_BYTES: Final = 6
JOB_KEPT: Final = 7  # address of a byte for each state whose edges are wanted, or 0 for all
JOB_PLACES: Final = 8  # address of 2 * ROWS words of scratch space
JOB_BLOCKS: Final = 32  # for each shard, the address of a block of this thread
JOB_BASES: Final = 48  # for each shard, the number in the graph of its first state
