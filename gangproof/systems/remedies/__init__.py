"""The changes that may resolve a problem, proposed from its cause.

This package has those that any Kubernetes cluster allows. ``Remedies`` in base.py collects them, and each system
extends it in its own folder. A proposal is only a candidate: the review verifies it and drops what it can.
"""
