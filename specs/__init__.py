"""The systems as declarative state machines."""

import pkgutil

# Keep the modules in a user's own folder of this name importable.
__path__ = pkgutil.extend_path(__path__, __name__)
