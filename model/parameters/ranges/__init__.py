"""Checks a spec for every set of values in some ranges, as in ``check laws.py cpu=1..3 quota=1..4``. Start at `check`.

A spec is a Python function that builds a state machine from its parameters. A *plain* check calls it for one *set* of
values, such as ``cpu=2 quota=3``, and visits every state. Ranges may have millions of sets, which is too many for that.

The idea is to call the function once, with a stand-in for each number. The stand-in records what is done with it, so

    require(used + cpu <= quota)

becomes a guard that reads ``cpu`` and ``quota`` from two extra cells of the state, which no action writes. We call this
*symbolic evaluation*, and the result a *program*. One search of the program, from an initial state for each set, then
covers all sets. If Python itself compares a number, as in ``if quota > 2:``, each outcome gets a program of its own.

Why HOLDS then covers every set:

1. The program is the spec at each set. `symbolic_build` and `program` make it, and `model.parameters.family` has the
argument that the function cannot tell a stand-in from a number in any other way than by those comparisons.
2. No set is left out. If the function needs a real value, as ``range(nodes)`` does, or if anything else goes wrong,
   `cover` takes the values of that parameter one after another. At worst that ends in a plain check of each set.
3. The search is exhaustive. There are two engines, and `deciding` chooses the faster. `explicit` runs the usual
   explorer. `symbolic` keeps each state once, with a binary decision diagram of the sets that reach it.

These searches only point to sets. Each violation in the answer, with its trace, comes from a plain check of such a set,
and so does each sign that an action can happen. So a mistake here could give a false HOLDS, but no false VIOLATED.

Nothing like a certificate backs that HOLDS. Instead `spot_checks` compares each program with plain checks at a few
sets, and a difference makes the answer UNKNOWN. We assume that the machine depends only on the function's arguments,
that the function does not inspect gangproof's internals, and that code which it wraps in ``by_size``, to compute with
real values, changes no object.

`check` ends soon after a violation. A `census` goes on through all sets, for a table of the results and for ``diff``.
"""
