"""Reproducible random streams, and exponential times without floats.

Each stream is seeded by the run's seed and its own name. Streams are therefore independent of how often others are
used, and all policies see identical arrivals and failures.
"""

import random

_BITS = 64


def stream(seed: int, *name: object) -> random.Random:
    """Return the stream with this name. Python seeds it by SHA-512, so it is the same on every machine."""
    return random.Random("/".join(map(str, (seed, *name))))


def exponential_ms(draw: random.Random, mean_ms: int) -> int:
    """Draw an exponentially distributed time with mean ``mean_ms``, in whole milliseconds and at least 1.

    Von Neumann, "Various techniques used in connection with random digits" (1951): take the longest falling run u1 >
    ... > un of uniform draws, and accept u1 if n is odd. u1 plus the number of rejections is exponential with mean 1.
    """
    whole = 0
    while True:
        first = last = draw.getrandbits(_BITS)
        falling = 1
        while (another := draw.getrandbits(_BITS)) < last:
            last = another
            falling += 1
        if falling % 2:
            return max(1, (mean_ms * ((whole << _BITS) + first)) >> _BITS)
        whole += 1
