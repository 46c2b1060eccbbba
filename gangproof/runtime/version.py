"""The version, for every package. An import of `gangproof` itself would tie them all into a cycle with its API."""

import sys

# Python has run the package's __init__.py, which states the version, before any module of the package.
__version__: str = sys.modules["gangproof"].__version__
