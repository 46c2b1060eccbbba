"""Exports of machines and traces: TLA+, Promela, ITF, Mermaid, DOT and networkx.

A *machine* is a spec as data, and a *trace* is one of its runs. TLA+ and Promela are the languages of the model
checkers TLC and Spin, and ITF is Apalache's format for traces.

Our own checker first *lowers* a machine: it unrolls the quantifiers and the parameters of actions. The exports to TLA+
and Promela do not use that code, so TLC and Spin can reveal a fault in it. TLA+ keeps the quantifiers, for readers.
Promela keeps no variable of its own between steps, so that Spin's state count equals ours.
"""
