"""Ray's autoscaler v2, releases 2.60 and 2.48. Start at `scheduler` for one decision, and `autoscaler` for the loop.

`node` states how a node is filled and scored, and `candidates` computes the same answer incrementally. Arithmetic uses
doubles where Ray does, because its answer depends on them; ``EXACT`` shows where rounding alone decides. Requests and
scripts are JSON, so the same input can be run on the real Ray.
"""
