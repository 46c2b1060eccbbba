"""Shortcuts for the orders in which YuniKorn's gangs request their placeholders, which are too many for the model.

Counting, CP-SAT and a search of the allocations alone rule out stuck states, or propose an order that leads to one. A
violation is always a run of the transition model.
"""
