"""The five designs of version 0.3.0, with the variations that their released functions apply.

That release identified a user's changes by their effect on the bundled machine, and stored nothing for an imported
``design``. Classes, parameters and pictures are those of version 0.2.0.
"""
