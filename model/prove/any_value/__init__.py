"""Proves safety properties for every value of a spec's numbers, at fixed numbers of elements. Start at `prover`.

A scheduling cycle loops over the jobs, so its step is another formula for each number of jobs, and the prover for any
size cannot read it. With three jobs it is one formula, in which the requests and quotas can stay unknown.

A *layout* says how many elements there are, and which parameters are *open*. For example, with ``queue=0,1,1`` fixed
and ``cpu`` open, it has three jobs, and covers ``cpu=3,2,1`` as well as ``cpu=0,500,7``. One such choice of all open
numbers is a *set*. A *map* is a parameter such as ``queue``, whose items are positions in a sort.

Why a proof covers every set of its layout that the spec accepts:

1. `layouts` calls `open_box` of the ranges, with no upper end. That gives one ground program for each path through
   the spec's function, in which each open number is a cell that no step writes. The paths that reject are left out.
   The certificate trusts this step too. To catch a spec that breaks its rules, `comparison` tests it on plain builds.
2. `encoding` states a program over the integers, so nothing overflows. It assumes the conditions of the path, and that
   each variable is within the range that it has in its own set.
3. `induction` proves the properties in each program, initially and after every step, with the lemmas of the `Learner`.
4. Those steps leave out faults. So `prover` counts no proof unless `values_in_range`, `one_write_per_cell` and all
   generated properties, which say that each expression is defined, are proved in all programs of the layout too.

The folder `search` only guesses: layouts, sets to explore, and lemmas. A mistake there gives UNKNOWN, or a proof whose
answer names fewer sizes. A violation always comes from a plain build. `certificate` has cvc5 repeat steps 2 to 4.
"""
