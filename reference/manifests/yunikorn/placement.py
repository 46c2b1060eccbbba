"""Places applications in queues, and creates dynamic queues on the way.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/placement and partition.go (AddApplication, createQueue).
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Queue, QueueTree, Reason, ReasonCode, User
from reference.cluster.queue import WILDCARD
from reference.manifests.yunikorn.namespaces import Namespace
from reference.manifests.yunikorn.placement_rules import EVERYONE, PlacementRule, Principals, RuleKind
from reference.manifests.yunikorn.queue_parts import QUEUE_NAME, ChildTemplate, queue_properties, sort_policy
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE, MAX_DEPTH, ROOT, QueueConfig

RECOVERY_QUEUE: Final = "root.@recovery@"


@dataclass(frozen=True, slots=True)
class Submission:
    """The input of the placement rules. ``queue`` is the one that the application asks for, if any."""

    queue: str
    user: User
    namespace: Namespace
    is_user_known: bool = True
    """False for a workload that has not been submitted: the admission controller adds the user then."""


class _RuleError(Exception):
    """A rule has failed. The application is rejected, and later rules are not tried."""


class PlacementManager:
    """The queues of a partition. Place applications in order of submission, then call ``tree``."""

    def __init__(self, config: QueueConfig) -> None:
        self._config = config
        self._queues = {queue.name: queue for queue in config.tree}
        self.properties = dict(config.settings.queues)
        self.dynamic = set(config.dynamic)

    def place(self, submission: Submission) -> str | Reason:
        """Return the application's leaf queue, or why the core rejects it."""
        try:
            name = self._choose(submission)
            if not isinstance(name, Reason) and name not in self._queues:
                self._create(name)
        except _RuleError as error:
            return Reason(f"rejected: {error}", ReasonCode.REJECTED)
        if name in self.dynamic:
            queue, namespace = self._queues[name], submission.namespace
            if namespace.maximum or namespace.guaranteed:
                queue = replace(queue, maximum=namespace.maximum, guaranteed=namespace.guaranteed)
            self._queues[name] = replace(queue, max_applications=namespace.max_applications or queue.max_applications)
        return name

    def recovery_queue(self) -> str:
        """Return the queue for applications that have bound pods and that no rule places."""
        return self._queues.setdefault(RECOVERY_QUEUE, Queue(RECOVERY_QUEUE)).name

    def tree(self) -> QueueTree:
        """Return the configured and the dynamic queues."""
        children: dict[str, list[str]] = {}
        for name in self._queues:
            children.setdefault(name.rpartition(".")[0], []).append(name)

        def build(name: str) -> Queue:
            return replace(self._queues[name], children=tuple(map(build, children.get(name, ()))))

        return QueueTree(build(ROOT))

    def _choose(self, submission: Submission) -> str | Reason:
        refusals: list[Reason] = []
        user, acls = submission.user, self._config.acls
        for name in self._candidates(submission):
            if isinstance(name, Reason):
                refusals.append(name)
            elif name in self._queues and not self._queues[name].is_leaf:
                text = f"queue {name} is a parent: only leaf queues run applications"
                refusals.append(Reason(text, ReasonCode.MISSING_QUEUE, queue=name))
            elif acls and not self._may_submit(submission, name):
                text = f"rejected: no ACL lets user {user.name} submit to queue {name}"
                if not self._acls(name):
                    text += ": neither it nor a parent has a submitacl or adminacl"
                refusals.append(Reason(text, ReasonCode.REJECTED, queue=name, user=user.name))
            else:
                return name
        text = f"no placement rule gives it a queue, and {DEFAULT_QUEUE} does not exist"
        return refusals[0] if refusals else Reason(text, ReasonCode.MISSING_QUEUE, queue=DEFAULT_QUEUE, default=1)

    def rules_read_user(self) -> bool:
        """Return whether the placement rules can give different users different queues."""
        return any(map(_reads_user, self._config.rules))

    def depends_on_user(self, queue: str) -> bool:
        """Return whether another user could get another queue, be rejected, or have other limits in ``queue``."""
        acls = self._acls(queue)
        limits = (limit for level in _path(queue) for limit in self._queues[level].limits)
        has_named_limits = any(limit.groups or limit.users != (WILDCARD,) for limit in limits)
        return bool(acls and EVERYONE not in acls) or has_named_limits or self.rules_read_user()

    def _acls(self, queue: str) -> list[Principals]:
        return [acl for level in _path(queue) for acl in self._config.acls.get(level, ())]

    def _may_submit(self, submission: Submission, queue: str) -> bool:
        if submission.is_user_known:
            return any(submission.user in acl for acl in self._acls(queue))
        return any(any((*acl.users, *acl.groups)) for acl in self._acls(queue))

    def _candidates(self, submission: Submission) -> Iterator[str | Reason]:
        for rule in self._config.rules or (PlacementRule(RuleKind.PROVIDED),):
            if name := self._apply(rule, submission):
                yield name
        if DEFAULT_QUEUE in self._queues:
            yield DEFAULT_QUEUE

    def _apply(self, rule: PlacementRule, submission: Submission) -> str | Reason:
        """Return the rule's queue, why it is missing, or an empty string if the rule does not apply."""
        tags = {"namespace": submission.namespace.name, "namespace.parentqueue": submission.namespace.parent_queue}
        name = {
            RuleKind.PROVIDED: submission.queue,
            RuleKind.USER: submission.user.name.replace(".", "_dot_"),
            RuleKind.FIXED: rule.value,
            RuleKind.TAG: tags.get(rule.value, ""),
        }[rule.kind]
        if not name or (submission.user in rule.filter) == rule.deny:
            return ""
        is_full = name.startswith(f"{ROOT}.") or (rule.kind is RuleKind.FIXED and name == ROOT)
        if not is_full and rule.kind is not RuleKind.FIXED:
            name = name.replace(".", "_dot_")
        if name.count(".") >= MAX_DEPTH or not all(map(QUEUE_NAME.fullmatch, name.split("."))):
            raise _RuleError(f"{name!r} is not a valid queue name")
        if not is_full:
            parent = self._parent(rule.parent, submission) if rule.parent else ROOT
            if not parent or isinstance(parent, Reason):
                return parent
            name = f"{parent}.{name}"
        name = name.lower()
        if rule.create or name in self._queues:
            return name
        return Reason(f"queue {name} does not exist", ReasonCode.MISSING_QUEUE, queue=name)

    def _parent(self, rule: PlacementRule, submission: Submission) -> str | Reason:
        name = self._apply(rule, submission)
        if name in self._queues and self._queues[name].is_leaf:
            raise _RuleError(f"a parent rule returned the leaf queue {name}")
        return f"{ROOT}.{ROOT}" if name == ROOT else name  # upstream qualifies it a second time

    def _create(self, name: str) -> None:
        """A dynamic leaf has the settings of the nearest child template, and inherits no properties."""
        template = ChildTemplate()
        for level in _path(name)[:-1]:
            if self._queues.setdefault(level, Queue(level, is_parent=True)).is_leaf:
                raise _RuleError(f"queue {name} cannot be created below the leaf queue {level}")
            template = self._config.templates.get(level, template)
        policy = sort_policy(template.properties)
        self._queues[name] = Queue(name, template.maximum, template.guaranteed, policy, template.applications or None)
        self.properties[name] = queue_properties(template.properties)
        self.dynamic.add(name)


def _reads_user(rule: PlacementRule | None) -> bool:
    return rule is not None and (rule.kind is RuleKind.USER or rule.filter != EVERYONE or _reads_user(rule.parent))


def _path(name: str) -> list[str]:
    parts = name.split(".")
    return [".".join(parts[: i + 1]) for i in range(len(parts))]
