"""``compare --samples``: ranks policies by the share of a resource that they leave waiting.

Each workload keeps only the gangs that the solver has placed. Its optimum is therefore 100 % in any order, and needs
no proof. On an overloaded cluster, even a perfect packer would lose, only because it keeps the order of submission.
"""
