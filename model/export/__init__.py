"""Exports of machines and traces: TLA+, Promela, ITF, Mermaid, DOT and networkx.

Exports do not use the explorer's lowering, so that TLC and Spin can contradict it. TLA+ keeps the quantifiers, for
readers. Promela keeps no variable of its own between steps, so that Spin's state count equals ours.
"""
