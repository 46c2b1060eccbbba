"""Both editions of the yunikorn spec, as input for today's YuniKorn."""

from collections.abc import Iterator, Mapping
from typing import Any, ClassVar, Final

from gangproof.analysis.editing.text import as_json, as_yaml
from gangproof.designs.reproduction.translation import (
    POOL,
    File,
    Object,
    RunTranslation,
    amounts,
    job,
    manifest,
    template,
)
from model.scene import Name, PodState
from specs.yunikorn.current.parameters import Recovery, Style
from specs.yunikorn.design import Policy
from specs.yunikorn.parameters import Gate, Timers

_NO_TIMEOUT: Final = 365 * 24 * 3600
"""The placeholder timeout cannot be turned off."""


class YuniKorn(RunTranslation):
    """Each task group is a Job. The defaults below are those of the design, which lacks these parameters."""

    requires = "YuniKorn in the namespace yunikorn"
    submits = ("submit", "submit_application", "reject_oversized", "reject_fair")
    finishes = ("finish_pod",)
    name_parts = 1
    inexpressible: ClassVar = {
        **dict.fromkeys(("placeholder_timeout", "placeholder_timer_expires"), "a timeout at that exact moment"),
        **dict.fromkeys(("confirm_again", "release_again", "tell_again"), "a duplicated message"),
        **dict.fromkeys(
            ("confirm_unschedulable", "replace_on_other_node"), "a node that takes a placeholder and refuses its pod"
        ),
        "ask_late": "a delayed message",
        "delete_placeholder_pod": "the loss of a placeholder at that exact moment",
        "fail_to_bind": "a failed binding",
        "preempt_placeholder": "a preemptor that is not in the spec",
        "remove_node": "the loss of a node at that exact moment",
        "remove_application": "the removal of an application at that exact moment",
        "restart": "a restart of the scheduler",
        "update_configuration": "a new configuration at that exact moment",
    }

    @staticmethod
    def as_shipped(parameters: Mapping[str, Any]) -> Mapping[str, object]:
        if "gate" not in parameters:
            return {"repaired": False, "recovery": Recovery.KEPT}
        policy = Policy.FAIR if parameters["policy"] is Policy.FAIR else Policy.FIFO
        return {"gate": Gate.NONE, "reject_fair": True, "strict_order": False, "policy": policy}

    def remarks(self) -> Iterator[str]:
        if self.count(self.scenes[-1], PodState.PLACEHOLDER):
            yield "Bound pods include placeholders, which stay until their timeout."
        if (reals := self.parameters.get("reals")) and reals < max(self.minimum.values()):
            yield f"As in the spec with reals={reals}, each Job has fewer pods than its gang has placeholders."

    def setup(self) -> Iterator[File]:
        root = {"name": "root", "submitacl": "*", "queues": list(self._queues_below(None))}
        data = {"queues.yaml": as_yaml({"partitions": [{"name": "default", "queues": [root]}]})}
        config = manifest("v1", "ConfigMap", "yunikorn-configs", "yunikorn", data=data)
        yield File("config", [config], ("kubectl apply -f {}", "sleep 5"))
        yield self.nodes()

    def _queues_below(self, parent: Name | None) -> Iterator[Object]:
        for name, queue in self.cluster.queues.items():
            if queue.parent != parent:
                continue
            found: Object = {"name": name}
            if queue.quota is not None:
                found["resources"] = {"max": {"vcore": queue.quota}}
            if most := self.parameters.get("max_apps"):
                found["maxapplications"] = most
            if limit := self.parameters.get("user_limit"):
                limit = min(limit, queue.quota or self.parameters["quota"])  # YuniKorn refuses a higher one
                found["limits"] = [{"limit": "each user", "users": ["*"], "maxresources": {"vcore": limit}}]
            if children := list(self._queues_below(name)):
                found["queues"] = children
            elif self.parameters.get("policy") is Policy.FAIR:
                found["properties"] = {"application.sort.policy": "fair"}
            yield found

    def workload(self, gang: str) -> list[Object]:
        given, size = self.parameters, self.minimum[gang]
        count = given.get("groups", 1)
        groups = [
            {
                "name": f"group{i + 1}",
                "minMember": len(range(i, size, count)),
                "minResource": amounts(given.get("placeholder", 1), given.get("placeholder_memory", 0)),
                "nodeSelector": POOL,
            }
            for i in range(count)
        ]
        policy = f"gangSchedulingStyle={given.get('style', Style.HARD).value.title()}"
        if given["timers"] is Timers.OFF:
            policy += f" placeholderTimeoutInSeconds={_NO_TIMEOUT}"
        queue = ".".join(map(str, ["root", *reversed(self.cluster.path(self.gangs[gang].queue))]))
        jobs = []
        for group in groups:
            annotations = {
                "yunikorn.apache.org/task-group-name": str(group["name"]),
                "yunikorn.apache.org/task-groups": as_json(groups),
                "yunikorn.apache.org/schedulingPolicyParameters": policy,
            }
            resources = amounts(given.get("real", 1), given.get("real_memory", 0))
            pods = template(gang, resources, annotations, schedulerName="yunikorn")
            pods["metadata"]["labels"] |= {"applicationId": gang, "queue": queue}
            jobs.append(job(gang if count == 1 else f"{gang}-{group['name']}", given.get("reals", size), pods))
        return jobs
