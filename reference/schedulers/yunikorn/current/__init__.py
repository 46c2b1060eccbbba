"""YuniKorn's core and shim as of 2026, on a virtual clock. Start at `partition`, then `cycle` and `releases`.

It reproduces upstream's bugs, except where upstream crashes or corrupts its accounting; comments mark those places.
The ``repaired`` option applies the fixes that the findings suggest.
"""
