# A deprecated name. At run time, gangproof/_aliases/names.txt resolves it.
from reference.strategies.rich import LEVELS as LEVELS
from reference.strategies.rich import rich_clusters as rich_clusters
