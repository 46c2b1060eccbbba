"""Scenario files: upstream tests restated as JSON, and run against the reference schedulers.

A file is ``{"system": ..., "edition": ..., "upstream": ..., "scenarios": [...]}``, or a bare list of YuniKorn
scenarios. A scenario has an ``id``, an optional ``upstream`` (the test that it restates) and ``steps``, each with an
``op``. The function ``reference.schedulers.<system>.scenario.run`` reads the rest and returns the differences. A
scenario that cannot fail is rejected: it needs an ``expect`` step, or a step with one of ``files.OUTCOMES``.
"""

from reference.scenarios.files import Scenario, load
from reference.scenarios.runner import Outcome, run, systems

__all__ = ["Outcome", "Scenario", "load", "run", "systems"]
