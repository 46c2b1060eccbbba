"""Checks a spec for every set of values in some ranges, as in ``gangproof check laws.py cpu=1..3``. Start at `check`.

A *number* is an integer parameter or one item of a tuple, such as ``cpu[0]``. A `box` gives each number a range, and a
*set* gives each one value, as in ``cpu=1,3 quota=2``. A *plain* check builds and searches one set, as `check` does
without ranges. A number is *open* while a stand-in takes its place, which records what the spec does with it.
A *program* is the spec's machine without quantifiers, over numbered cells of the state. A *path* is one sequence of
outcomes of the comparisons in the spec's function. A spec may wrap any other use of a number in `by_size`.

Why a verdict of HOLDS covers every set:

1. One program is the spec at each set. `opening` calls the spec's function on the prover's open numbers, once for each
   outcome of its comparisons. `model.parameters.family` has the argument that the function cannot tell those from
   values in any other way. `program` lowers the machine of each path, with a constant cell for each number.
2. Nothing is left out. If the function needs the value of a number, or if anything else goes wrong in that call,
   `check` takes the values of that number one after another. In the end that is a `plain` check of each set.
3. The search is exhaustive. `explicit` has the compiled explorer start from each set. `symbolic` keeps each state once,
   with a binary decision diagram of the sets that reach it. `deciding` chooses between the two.
4. All else comes from plain checks: each violation and its trace, and each sign that an action or a premise is
   exercised (`cases`). So a mistake here cannot give a false VIOLATED.

`cover` divides the ranges for `check`, and for a `census`, which finds facts about every set for `rows` and for `diff`.

There is no certificate. Instead `spot_checks` compares each program with plain builds, and a difference is UNKNOWN.
What is assumed: the machine depends only on the arguments, `by_size` changes no object, and the function does not
inspect gangproof's internals. The `lengths` of the tuples are found by trial, and the answer prints them.
"""
