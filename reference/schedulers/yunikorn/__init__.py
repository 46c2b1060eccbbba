"""YuniKorn's original gang scheduling design. Start at `core`.

The core has one method per event, so tests can drive it with random events and match each to a step of the spec.
`batch` is a loop over the same core.
"""

import lazy_loader

# On first use, because `current`, which most runs use, needs neither.
__getattr__, __dir__, __all__ = lazy_loader.attach(__name__, submod_attrs={"core": ["Core"], "events": ["EventName"]})
