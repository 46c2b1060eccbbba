# A deprecated name. At run time, gangproof/_aliases/names.txt resolves it.
from gangproof.analysis.verification import *  # noqa: F403
