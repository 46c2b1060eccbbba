"""Group identical pods, gangs and nodes into counted classes. Start with `problem` and `reduction`.

Names would add symmetry, which slows exact search. Each way to complete a gang (a rack, a choice of children, extra
members) is its own class, so the models and bounds need no knowledge of topology or composites. Classes are only as
fine as the objectives require.
"""
