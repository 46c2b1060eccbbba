"""Finds the greatest total of each cost in one run, from the state graph of a complete search.

A cost never falls. So a step inside a loop that adds to it leaves it without a limit. If there is no such step, the
total is the longest path through the strongly connected components, which one pass over the edges finds.

`prices` works out what each step adds, `totals` makes that pass, and `runs` finds a run that shows its result.
"""
