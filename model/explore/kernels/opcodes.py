"""The bytecode into which a spec is compiled. Each instruction works on a *tile* of up to `LANES` states at once.

A register holds one value for each state of the tile: a bit (a *mask*), a byte (*narrow*) or 64 bits (*wide*). So one
machine instruction evaluates an operator for up to 512 states, and nothing branches on the contents of a state.

An instruction is `SIZE` words: the opcode, the destination, and four operands a, b, c, d. Registers are byte offsets
into the workspace of the thread. A mask operand with its lowest bit set is negated.
"""

from typing import Final

from model.explore.kernels.context import ROWS

LANES: Final = 1024
SIZE: Final = 6

# Operations on whole registers: see `columns`. The wide form of each of the first group is its opcode plus WIDE.
CONSTANT: Final = 0  # the number a
ADD: Final = 1
SUBTRACT: Final = 2
MULTIPLY: Final = 3
MIN: Final = 4
MAX: Final = 5
EQUAL: Final = 6
LESS: Final = 7
SELECT: Final = 8  # a where the mask c is set, else b; c is not negated
WIDE: Final = 9
AND: Final = 18  # of the masks a, b and c
BYTE: Final = 19  # the low byte of wide a, shifted right by the number b
FIELD: Final = 20  # from the adjacent bytes a and b, the bits from c that the number d selects
WIDE_FIELD: Final = 21  # the same from wide a
WIDEN: Final = 22
SET_BIT: Final = 23  # wide a, with the bits of the number b set where the mask c is; c is not negated

# The other operations: see `interpreter`.
WORD: Final = 24  # word number a of the states
DIVIDE: Final = 25  # wide a by the positive number b, rounded down
TOTAL: Final = 26  # the states of mask a will each have a successor
CUT: Final = 27  # shorten the tile so that those successors fit in the buffers
STEP: Final = (
    28  # start successors of the states of mask a; the constants b words from here keep and add bits of each word
)
PATCH: Final = 29  # add narrow a, shifted left by c, to word b of these successors
WIDE_PATCH: Final = 30
ROUTE: Final = 31  # write these successors to the buffers, as records of instance a; b: some may equal their source
COUNT: Final = 32  # add the number of states of mask a to counter b
QUIET: Final = 33  # stop if word a of the events seen has every bit set: nobody asks for events
EVENT: Final = 34  # event c occurs where masks a and b are set, in a step of instance d or, if that is -1, in the state
STORE: Final = 35  # write wide a to the output
SKIP: Final = 36  # if event a was seen, go on b words from here
STOP: Final = 37

CANON: Final = 0
"""The first word of a program is the address of the function that canonicalises states, or 0."""
HEADER: Final = 1

# The start of the workspace. The mask VALID, the states of the tile, stands for true.
VALID: Final = 0
SAVED: Final = LANES // 8  # the cursors at the start of the tile
PRODUCED: Final = SAVED + 128  # the number of successors of the tile
CHOSEN: Final = PRODUCED + 128  # the lanes of the states that take the current step, 32 bits each
PLACES: Final = CHOSEN + 4 * LANES + 128  # 32 bits for each row: scratch space for `record_edges` and `route`
SUCCESSORS: Final = PLACES + 4 * ROWS  # the successors of the chosen states; the registers follow
