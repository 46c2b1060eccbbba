"""Answers "what if?" by asking the usual questions about a changed copy of a snapshot.

``changes.py`` makes the copy, ``timing.py`` plays it until a gang starts, and ``api.py`` puts the answer together.
"""
