"""Writes the shell functions that stop a plan if the cluster has moved on since the snapshot."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gangproof.analysis.editing.shell import KubectlLine
from reference.cluster import GangStatus, RunningPod
from reference.cluster.owners import GangOrigin

CHECK: Final = "(check_snapshot)"
"""Makes all checks. Without the subshell, zsh would skip the trap on EXIT after Ctrl-C in the function."""
_UNFINISHED: Final = "status.phase!=Succeeded,status.phase!=Failed"
_PODS_AND_OWNERS: Final = (
    "jsonpath={range .items[*]} {.metadata.namespace}/{.metadata.name}"
    r'{range .metadata.ownerReferences[*]} {.kind}/{.name}{end} {"\n"}{end}'
)
_NAMES_UNLESS_DELETED: Final = r'jsonpath={range .items[*]}{.metadata.name}{.metadata.deletionTimestamp}{"\n"}{end}'
_STATE: Final = (
    "jsonpath={.status.phase}{.status.admission.clusterQueue}{.spec.active}"
    '{.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Finished")].type}'
)
"""Prints ``GangOrigin.state``, and more for an object that has ended."""
_WORDS_PER_LINE: Final = 3
"""A terminal may cut a pasted line after 1,024 characters."""


def check_functions(
    gang: GangStatus | None, nodes: Sequence[str], pods: Iterable[RunningPod], kubectl: KubectlLine
) -> Iterator[str]:
    """Yield the lines that define ``CHECK``. It fails unless the gang waits, and the nodes have only these pods.

    Any new pod can spoil a plan, by its size, its ports or its affinity. The successor of a DaemonSet's pod does not.
    """
    known: dict[str, set[str]] = {node: set() for node in nodes}
    for pod in (pod for pod in pods if pod.node in known):
        owner = pod.origin
        known[pod.node].add(f"DaemonSet/{owner.name}" if owner and owner.kind == "DaemonSet" else pod.name)
    listing = kubectl("get", "pods", "-A", "-o", _PODS_AND_OWNERS)
    # Each failure calls exit, because set -e is off in a command whose status is tested.
    yield "has_only() {"
    yield f"  node=$1; shift; pods=$({listing} '--field-selector={_UNFINISHED},spec.nodeName='\"$node\") || exit"
    yield """  if printf %s "$pods" | grep -vF "$(printf ' %s \\n' "$@")"; then"""
    yield '    echo "These pods are new on $node." >&2; exit 1'
    yield "  fi"
    yield "}"
    yield "check_snapshot() {"
    if gang and gang.origin:
        yield from _still_waits(gang.origin, gang.definition.namespace, kubectl)
    for node, names in known.items():
        yield from _wrapped(f"has_only {shlex.quote(node)}", sorted(names))
    yield "}"


def _still_waits(gang: GangOrigin, namespace: str, kubectl: KubectlLine) -> Iterator[str]:
    stop = "{ echo 'The gang no longer waits as it did.' >&2; exit 1; }"
    if gang.waiting_pods:
        selector = f"--field-selector={_UNFINISHED},spec.nodeName="
        yield from _wrapped("set --", gang.waiting_pods)
        yield f"  pods=$({kubectl('get', 'pods', '-n', namespace, selector, '-o', _NAMES_UNLESS_DELETED)}) || exit"
        yield f"""  [ $(echo "$pods" | grep -cxF "$(printf '%s\\n' "$@")") = $# ] || {stop}"""
    else:
        yield f"  now=$({kubectl('get', '-n', namespace, f'{gang.resource}/{gang.name}', '-o', _STATE)}) || exit"
        yield f'  [ "$now" = {shlex.quote(gang.state)} ] || {stop}'


def _wrapped(command: str, arguments: Sequence[str]) -> Iterator[str]:
    """A terminal would act on a control character even in quotes, and no real name has one."""
    words = [word for word in arguments if word.isprintable()]
    line = f"  {command}"
    for start in range(0, len(words), _WORDS_PER_LINE):
        yield f"{line} \\"
        line = f"    {shlex.join(words[start : start + _WORDS_PER_LINE])}"
    yield line
