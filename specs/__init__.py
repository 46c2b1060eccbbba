"""Declarative state machines of the schedulers."""

import pkgutil

from gangproof._aliases import install as _install_aliases

# Keep the modules in a user's own folder of this name importable.
__path__ = pkgutil.extend_path(__path__, __name__)

_install_aliases()
