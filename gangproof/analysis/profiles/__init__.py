"""What the analysis asks of a scheduling system, and how it finds the system's answers.

The analysis is the same for every scheduler. What differs is in ``gangproof/systems``, where each system subclasses
the analysis's own classes, and lists those in a `Profile`. So the systems import the analysis, and never the reverse:
``registry.py`` loads a profile by its system's name, as a plug-in.
"""
