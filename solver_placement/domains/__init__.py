"""Ruin-and-recreate search for gangs that must stay in topology domains, such as racks.

The counted classes of the other methods multiply with the domains, and a rule with a label of its own makes every gang
a class. This search keeps the classes of the problem without such rules, and applies the rules as it inserts a gang.
That problem is a relaxation, so it also gives the bounds.
"""

MANY_NODE_CLASSES = 200
"""From here on, the search goes first even without any domains."""
