"""Where a bundled spec differs on purpose from its released version, or from the reference scheduler."""

# New actions of YuniKorn's design that the reference scheduler lacks, each with the reason. The two are compared
# without them. An action that the reference has cannot be listed.
NOT_IN_THE_REFERENCE: dict[str, str] = {}

CURRENT = "yunikorn edition=current"
ENDS_WITH_A_POD = [
    "reals=2",
    "reals=2 preemptions=1",
    "reals=2 node_removals=1",
    "restarts=1 recovery=lost",
    "groups=2",
]
RESULTS = ["graph", "exit", "property *"]

# Differences from the release: a pattern for the scope, a pattern for the key of the difference, and the reason.
CORRECTIONS = [
    # yunikorn
    *(
        (f"{CURRENT} {scope}", "graph", "queues kept the pod of an application that had ended")
        for scope in ENDS_WITH_A_POD
    ),
    (f"{CURRENT} reals=2 node_removals=1", "property user_usage_*", "a node's removal took that pod from its user"),
    *((f"{CURRENT} app_removals=1", key, "a removal freed a pod that is parked elsewhere") for key in RESULTS),
    *((f"{CURRENT} *max_apps=1 style=hard", key, "a failed gang freed its place in the parent") for key in RESULTS),
    # ray
    ("ray *split=true kuberay=true*", "graph", "a restarted node was taken for the one that a loop had seen draining"),
    # volcano and predicate_cache
    ("volcano *size=2 scale_ups=1*", "g*", "a job whose minMember had grown was given a task that it did not have"),
    ("volcano *namespace_weight=2,1 quota_changes=1*", "g*", "the first session reset every weight to 1"),
    # kubernetes
    # the others
    ("kueue *priority=1,1,0,0 strategy=*", "g*", "a preemptor could not give up after passing over a candidate"),
]
