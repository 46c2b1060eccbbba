"""The cluster, what users' files say about it, the readable schedulers, and the independent judge of a placement."""

import pkgutil

from reference import _aliases

# Keep the modules in a user's own folder of this name importable.
__path__ = pkgutil.extend_path(__path__, __name__)

_aliases.install()
