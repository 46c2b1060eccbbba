"""Methods that find packings and bounds: greedy, exact, relaxation, column generation and neighbourhood search.

Methods are scheduled by counted work instead of seconds, so a seed gives the same steps under any load. HiGHS only
proposes prices and packings. Bounds come from integer arithmetic or CP-SAT, except for a node's value at given prices,
a float that is widened by one part in 10^9.
"""
