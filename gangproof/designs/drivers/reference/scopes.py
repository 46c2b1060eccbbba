"""The parameters with which a reference scheduler is tested if the user gives none.

A spec's defaults are small enough for a complete search, and leave many rules without effect: they have one edition, no
resource request and no change of a quota. So further scopes vary every parameter that the driver supports.
"""

from collections.abc import Mapping
from typing import Final

from gangproof.designs.specs import Instance, Spec

SCOPES: Final = {
    "yunikorn": (
        "apps=4 size=2,3,2,1 capacity=3 quota=2",
        "apps=3 size=2,3,1 nodes=3 capacity=1,2,1 quota=5 policy=stateaware timers=free",
        "apps=4 size=2,3,2,1 capacity=3 queues=two_leaves leaf_quota=3 gate=reserves",
        "apps=3 size=2,3,2 capacity=3 strict_order=true timers=off",
        "apps=3 size=1,3,5 policy=fair",
        "apps=3 size=2 policy=fair reject_fair=false gate=none",
    ),
    "ray": (
        "request_resources=2 min_workers=1 retries=0",
        "max_workers=3 jobs=4 upscaling_speed=1 max_concurrent_launches=1 timers=free vanish=false kuberay=true",
        "kuberay=true autoscaler_crashes=2 upscaling_speed=2 errors=true",
        "reconfigure=true drains=true errors=true",
        "types=2 max_nodes=3 jobs=4",
        "edition=design crash=false forget=false errors=true",
    ),
    "volcano": (
        "queues=1 size=5 minimum=1 capacity=6 namespace_weight=3,1 quota_changes=2",
        "queues=1 namespaces=3 size=5,4,1 capacity=6 memory=1,2,3 memory_capacity=8",
        "edition=shipped jobs=2 capacity=7 queue_weight=2,1 bind_failures=1",
        "capacity=5 drains=1 scale_ups=1",
        "edition=current jobs=2 capacity=7 queue_weight=1,2 bind_failures=1",
        "edition=current capacity=5 drains=1 scale_ups=1",
    ),
    "predicate_cache": (
        "first=worker workers=1 spare_nodes=1",
        "first=worker annotation=none",
        "first=master workers=1 spare_cpu_nodes=1",
        "first=worker annotation=none cache=false",
        "first=worker annotation=none edition=current constraint=affinity jobs=3 room=2",
        "workload=daemonset annotation=one_role edition=current",
        "workload=tfjob",
    ),
    "kubernetes": (
        "edition=design",
        "nodes=2 capacity=2 failures=2 misfits=0",
        "groups=3 pods=4 min_count=3 nodes=2 capacity=3 ranked=false",
        "min_count=1 nodes=2 capacity=3 memory=3 needs=1,2",
    ),
}
_RAY_RECORDS: Final = 6
"""Ray replaces a worker while its record is still being terminated. With two workers, few runs need more records."""


def scopes_of(spec: Spec, saved: Mapping[str, object]) -> tuple[Spec, list[Instance]]:
    """Return the spec to test first, and its further scopes. ``saved`` are the parameters of a run to replay."""
    if not isinstance(spec, Instance) or spec.bundled is None:
        return spec, []
    scopes = () if spec.assignments else SCOPES.get(spec.bundled, ())
    further = (spec.given(scope.split()) for scope in scopes)
    return _with_spare_records(spec, saved), [_with_spare_records(scope, {}) for scope in further]


def _with_spare_records(spec: Instance, saved: Mapping[str, object]) -> Instance:
    """Give `ray` enough records for whole runs, unless the user or the ``saved`` parameters set their number."""
    if spec.bundled != "ray" or any(assignment.startswith("instances=") for assignment in spec.assignments):
        return spec
    instances = saved.get("instances", _RAY_RECORDS)
    return spec.given([*spec.assignments, f"instances={instances}"])
