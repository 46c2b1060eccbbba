"""The words for the state of a node or a job, in Slurm, in Kubernetes and in people's own tables."""

import enum
import functools
import re
from typing import Final


class NodeState(enum.IntEnum):
    """Of several words, as in ``MIXED+DRAIN``, the highest decides."""

    OPEN = 0
    """It takes new pods, and may or may not have any."""
    IDLE = 1
    BUSY = 2
    FULL = 3
    CLOSED = 4


class JobState(enum.Enum):
    """A job that is held waits for something other than nodes."""

    WAITING = "waiting"
    HELD = "held"
    RUNNING = "running"
    ENDED = "ended"


_NODE_WORDS: Final = {
    NodeState.OPEN: "ready|up|ok|online|healthy|active|enabled|available|schedulable|normal|planned|plnd|cloud"
    "|dynamic(norm|future)?|power(ed)?down|power(ing)?up|resume|powdn|powereddn|powup|resm",
    NodeState.IDLE: "idle|free|empty|unused",
    NodeState.BUSY: "mix(ed)?|busy|(in)?used?|partial(ly)?|running|comp(leting)?",
    NodeState.FULL: "alloc(ated)?|full",
    NodeState.CLOSED: "down|off(line)?|drain(ed|ing)?|drng|cordon(ed)?|(scheduling)?disabled|unschedulable|notready"
    "|unhealthy|unavailable|inactive|broken|dead|error|fail(ed|ing|g)?|maint(enance)?|repair|resv|reserved|blocked"
    "|block|inval(id(reg)?)?|future|futr|unk(nown)?|not?respond(ing)?|(re)?boot(issued)?|poweringdown"
    "|powringdn|ext(ernal)?",
}
_CLOSING_MARKS: Final = "*$^%"
"""Slurm's marks of a node that does not respond, is in maintenance, reboots or is powering down."""
_OTHER_MARKS: Final = "~#!-+@"
_REBOOT_REQUESTED: Final = "rebootrequested"
_JOB_WORDS: Final = {
    JobState.WAITING: "pd|pend(ing)?|wait(ing)?|queu(ed|ing|eing)|q|submitted|new|rq|requeued|rf|requeuefed|expediting",
    JobState.HELD: "h|held|(on)?hold|blocked|rh|requeuehold|rd|resvdelhold|se|specialexit",
    # Slurm's suspended and stopped jobs keep their memory and GPUs.
    JobState.RUNNING: "r|run(ning)?|active|started|cf|configuring|s|suspended|st|stopped|rs|resizing|si|signaling",
    JobState.ENDED: "cd|complete(d)?|cg|completing|done|finished|succe(ss|eded)|ended|f|failed|error|killed|terminated"
    "|ca|cancell?ed(by[0-9]+)?|to|timeout|nf|nodefail|oom|outofmemory|pr|preempted|bf|bootfail|dl|deadline"
    "|rv|revoked|so|stageout",
}


@functools.lru_cache(maxsize=256)
def node_state(text: str) -> NodeState | None:
    """Return None if a word is unknown."""
    states = [NodeState.CLOSED if set(text) & set(_CLOSING_MARKS) else NodeState.OPEN]
    words = list(filter(None, map(_letters, re.split("[+,/]", text))))
    awaits_reboot = "@" in text or _REBOOT_REQUESTED in words
    for word in (word for word in words if word != _REBOOT_REQUESTED):
        word = word.rstrip(_CLOSING_MARKS + _OTHER_MARKS)
        state = next((state for state, known in _NODE_WORDS.items() if re.fullmatch(known, word)), None)
        if state is None:
            return None
        states.append(state)
    # A node reboots as soon as it is idle, and takes jobs until then. To prevent that, Slurm adds the state DRAIN.
    return NodeState.CLOSED if awaits_reboot and max(states) < NodeState.BUSY else max(states)


@functools.lru_cache(maxsize=256)
def job_state(text: str) -> JobState | None:
    """Return None for an unknown word."""
    return next((state for state, words in _JOB_WORDS.items() if re.fullmatch(words, _letters(text))), None)


def _letters(text: str) -> str:
    return re.sub(r"[\s_-]", "", text.lower())
