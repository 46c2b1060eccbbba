"""Column generation over node patterns.

``master`` is the linear program, ``pricing`` and ``knapsack`` find its columns, ``dive`` rounds its solution to a
packing, and ``admissions`` tightens its bound with integer gang counts.
"""
