# A deprecated name. At run time, gangproof/_aliases/names.txt resolves it.
from reference.strategies.rich import *  # noqa: F403
