"""Liveness checking: finds the nearest fair cycle and reports it as a lasso.

Each property names the fairness that it assumes. As in TLA+, a run may stutter forever unless fairness forbids it.
The tests compare the results with a plain search in the interpreter.
"""
