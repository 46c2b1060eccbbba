"""A few random examples: what costs a solver's time for each."""

from hypothesis import HealthCheck, Phase, settings


def a_few(count: int) -> settings:
    """``count`` examples, however long each is drawn for."""
    return settings(
        max_examples=count,
        deadline=None,
        database=None,
        phases=[Phase.generate, Phase.shrink],
        suppress_health_check=list(HealthCheck),
    )
