"""The steps from pods to a ``Cluster`` that all queue systems share: owners, task groups, gang states, queue trees."""
