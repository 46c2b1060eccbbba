"""Remedies for applications that YuniKorn rejects: missing queues, access and sort policy."""

from collections.abc import Iterator
from dataclasses import replace

from gangproof.analysis.editing.edits import END, assign
from gangproof.systems.remedies.pods import intended
from gangproof.systems.remedies.references import renamed
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import NOBODY, Application, ReasonCode
from reference.manifests.core.templates import text_at
from reference.manifests.yunikorn.labels import DOMAIN, queue_label


def requested_queues(scope: Scope) -> Iterator[Setting]:
    """Yield the leaf that a gang probably means, if it names a parent or makes a slip."""
    leaves = [each.name for each in scope.cluster.queues.leaves() if scope.field(each) is not None]
    if not leaves:
        return
    for gang, _ in scope.with_cause(ReasonCode.MISSING_QUEUE):
        work, old = scope.work(gang.name), _asked_queue(scope, gang)
        by_name = {each.rpartition(".")[2]: each for each in leaves}
        alike = by_name.get(intended(old.rpartition(".")[2], list(by_name)))
        new = next((each for each in leaves if each.startswith(f"{old}.")), alike)
        if new and new != old and (edits := renamed(work, ("queue", DOMAIN + "queue"), old, new)):
            yield one_of(scope.resubmit(work, f"move {work.title} to queue {new}", Risk.CAUSE, edits))


def missing_queues(scope: Scope) -> Iterator[Setting]:
    """Yield the creation of each leaf that a gang asks for below an existing parent."""
    tree = scope.cluster.queues
    for gang, why in scope.with_cause(ReasonCode.MISSING_QUEUE):
        placed = str(why.details.get("queue", ""))  # a placement rule may ignore the queue that it asks for
        name = _asked_queue(scope, gang).lower() or placed if "default" in why.details else placed
        above, _, last = (name if name.startswith("root.") else f"root.{name}").rpartition(".")
        parent = tree.find(above)
        if parent and not parent.is_leaf and not tree.find(f"{above}.{last}") and (field := scope.field(parent)):
            leaf = {
                "name": last,
                **({"maxapplications": parent.max_applications} if parent.max_applications else {}),
            }
            edit = assign(field, ("queues", END), leaf)
            yield one_of(_for_rejected(scope, gang, SettingChange(f"create queue {above}.{last}", Risk.CAUSE, (edit,))))


def queue_refusals(scope: Scope) -> Iterator[Setting]:
    """Yield the access and the sort policy for which a queue rejects a gang."""
    for gang, why in scope.with_cause(ReasonCode.REJECTED):
        queue = scope.cluster.queues.find(str(why.details.get("queue", gang.queue)))
        if queue is None or (field := scope.field(queue)) is None:
            continue
        if user := why.details.get("user"):
            users, space, groups = text_at(field, "submitacl").partition(" ")
            acl = "*" if user == NOBODY.name else f"{users}{',' if users else ''}{user}{space}{groups}"
            text, edit = f"set submitacl of queue {queue.name} to '{acl}'", assign(field, "submitacl", acl)
        elif queue.sort_policy.value == "fair":
            text = f"set application.sort.policy of queue {queue.name} to fifo"
            edit = assign(field, ("properties", "application.sort.policy"), "fifo")
        else:
            continue
        yield one_of(_for_rejected(scope, gang, SettingChange(text, Risk.CAUSE, (edit,))))


def _asked_queue(scope: Scope, gang: Application) -> str:
    label = next(filter(None, map(queue_label, scope.work(gang.name).pods)), None)
    return label.string() if label else ""


def _for_rejected(scope: Scope, gang: Application, change: SettingChange) -> SettingChange:
    """A rejected application has failed, and YuniKorn does not look at its pods again."""
    if not (work := scope.work(gang.name)).is_live or not work.owners:
        return change
    return replace(change, text=f"{change.text}, and submit {work.title} again", resubmits=(work,))
