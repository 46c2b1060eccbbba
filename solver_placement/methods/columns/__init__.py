"""Column generation over patterns of whole nodes.

``master`` is the linear program, ``pricing`` and ``knapsack`` find its columns, ``dive`` turns
its solution into a packing, and ``admissions`` lowers its bound by making gangs whole.
"""
