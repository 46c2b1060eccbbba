"""What a review knows about each scheduling system, beyond its reference scheduler.

A system's folder has its rules for the proofs, its part of the transition model, its remedies, and the differences
between its releases. Its profile.py lists them for the analysis: see ``gangproof/analysis/profiles``.
"""
