"""What a review knows about each scheduling system, beyond its reference scheduler.

A system's folder has its rules for the proofs, its part of the transition model, its remedies, and the differences
between its releases. Its profile.py lists them for the analysis: see ``gangproof/analysis/profiles``.

A *review* analyses a cluster's manifests and proposes fixes. A *reference scheduler* is this project's Python version
of a real one, such as Kueue. The *transition model* plays the cluster's possible futures, and a *remedy* is a change
that the search for fixes may try.
"""
