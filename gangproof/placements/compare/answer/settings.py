"""The placement setting that helps, or why none is advised, in words."""

import shlex
from collections.abc import Iterator, Sequence

from gangproof.placements.compare.answer.finding import Recommendation, Setting, Subject, verb
from gangproof.placements.compare.helpful_setting import HelpfulSetting, SettingTrials
from gangproof.placements.compare.pod_replay import PodReplay, ReplayedSetting
from gangproof.placements.wording.amounts import amount_text
from gangproof.runtime.english import capitalised, counted
from reference.cluster import MEMORY
from reference.cluster.edits import own_foreign_pods
from reference.cluster.owners import UNLISTED
from reference.errors import series
from reference.manifests.core.pods import DEFAULT_SCHEDULER
from solver_placement.comparison.scarce_resource import CPU, amount_of
from solver_placement.disruption import was_placed

_REPLAY = "a simulation that schedules the running pods again"


def replay_change(subject: Subject, replay: PodReplay) -> Recommendation | None:
    """A replay does not know the jobs that have ended, so no gain is promised."""
    if setting := replay.setting:
        opening = f"With ties broken {subject.tie_rule}, that setting" if _rests_on_names(setting) else "That setting"
        effect = f"{opening} starts {subject.names(setting.started)} in {_REPLAY}"
        sentences = [f"To prevent this in future, {setting.text}.", f"{effect}.", "It moves no pod that runs now."]
        pods = (*subject.cluster.running, *subject.cluster.foreign)
        if any(pod.is_pinned and was_placed(pod) and pod.origin != UNLISTED for pod in pods):
            sentences.append("The simulation assumes that the pods' volumes allow other nodes.")
        sentences += _tie_sentences(subject, setting)
        return Recommendation(
            " ".join(sentences) + ("" if subject.brief else _untried(subject, replay.untried)),
            policy_option(setting.policy),
        )
    if schedulers := _other_schedulers(subject):
        return Recommendation(
            f"Pods that are in the way were placed by {series(schedulers, 2)}, so check the settings of that scheduler."
        )
    if replay.tried:
        return Recommendation(
            f"gangproof tried {counted(len(replay.tried), 'scheduler setting')} in {_REPLAY}, and none "
            f"helps.{_untried(subject, replay.untried)}"
        )
    if replay.untried:
        return Recommendation(f"There was no time to try a setting in {_REPLAY}. Raise {subject.time_limit}.")
    if replay.started_anyway:
        gangs = f"{subject.names(replay.started_anyway)} {verb(replay.started_anyway, 'start')}"
        return Recommendation(f"No setting is advised, because {gangs} without one in {_REPLAY}.")
    return None


def _other_schedulers(subject: Subject) -> list[str]:
    """Name the schedulers of the pods that are in the way, but that the replay leaves where they are."""
    stranding = subject.result.stranding
    cluster = subject.cluster
    if stranding is None:
        return []
    own = {pod.name for pod in own_foreign_pods(cluster)}
    plan = stranding.requeues or stranding.plan
    moved = {move.pod for move in (*plan.moves, *(subject.plan.moves if subject.plan else ()))}
    others = (pod for pod in cluster.foreign if pod.name not in own and was_placed(pod))
    # Every cluster has system pods that hold a little CPU and memory.
    is_device = stranding.resource not in (CPU, MEMORY)
    in_the_way = (
        pod for pod in others if pod.name in moved or (is_device and amount_of(stranding.resource, pod.resources))
    )
    names = {pod.origin.scheduler if pod.origin else "another scheduler" for pod in in_the_way}
    return sorted("kube-scheduler" if name == DEFAULT_SCHEDULER else name for name in names)


def setting_change(subject: Subject, trials: SettingTrials, resource: str) -> Recommendation | None:
    """Return the best setting for the waiting gangs with all its effects, or why there is none."""
    untried = _untried(subject, trials.untried)
    if (best := trials.best) is None:
        if trials.tried:
            return Recommendation(
                f"gangproof tried {counted(len(trials.tried), 'scheduler setting')} for choosing other nodes, and none "
                f"helps.{untried}"
            )
        if trials.untried:
            return Recommendation(f"There was no time to try a scheduler setting. Raise {subject.time_limit}.")
        return None
    if best.displaced and best.gain <= 0:
        return Recommendation(
            f"No scheduler setting is advised, because the best one displaces as much work as it starts.{untried}"
        )
    if best.starts_fewer_gangs:
        effect = f"starts {subject.names(best.started)}, but displaces {counted(len(best.displaced), 'gang')}"
        return Recommendation(f"No scheduler setting is advised, because the best one {effect}.{untried}")
    replay = subject.compared.replays.get(subject.result.name)
    stated = replay.setting.policy if replay and replay.setting else ""
    condition = f"On this input with ties broken {subject.tie_rule}," if _rests_on_names(best) else "On this input,"
    effect = f"starts {subject.names(best.started)}"
    harms = list(_harms(subject, best))
    effect += f", but {series(harms)}" if harms else " and displaces no other gang"
    if best.gain:
        change = "loss" if best.gain < 0 else "gain"
        effect += f". The {'net ' * bool(harms)}{change} is {amount_text(resource, abs(best.gain))}"
    effect = " ".join([f"{effect}.", *_tie_sentences(subject, best)]) + ("" if subject.brief else untried)
    if stated == best.policy:
        return Recommendation(f"{condition} the same setting {effect}")
    if stated and subject.brief:
        return Recommendation(f"{condition} the setting below (see --verbose) {effect}", policy_option(best.policy))
    instruction = f"{capitalised(best.text)}."
    text = f"{instruction} {condition} that setting {effect}"
    return Recommendation(text, policy_option(best.policy), Setting(instruction, condition, effect))


def _harms(subject: Subject, setting: HelpfulSetting) -> Iterator[str]:
    if setting.displaced:
        yield f"displaces {subject.names(setting.displaced)}"
    if len(setting.shrunk) == 1:
        (shrunk,) = setting.shrunk
        yield f"shrinks {shrunk.gang} from {counted(shrunk.pods, 'pod')} to {shrunk.pods_with_setting:,}"
    elif setting.shrunk:
        yield f"shrinks {subject.names([shrunk.gang for shrunk in setting.shrunk])}"


def _rests_on_names(setting: HelpfulSetting | ReplayedSetting) -> bool:
    """Return whether other outcomes of the ties may be worse, although none is known to be."""
    return not (setting.all_ties_tried or setting.depends_on_ties)


def _tie_sentences(subject: Subject, setting: HelpfulSetting | ReplayedSetting) -> Iterator[str]:
    if gangs := setting.depends_on_ties:
        yield f"The scheduler breaks ties between nodes at random, so {subject.names(gangs)} may still do worse."


def _untried(subject: Subject, settings: Sequence[str]) -> str:
    return f" Raise {subject.time_limit} to try {counted(len(settings), 'more setting')}." if settings else ""


def policy_option(policy: str) -> str:
    """Return the option that runs a policy, quoted for a shell."""
    return shlex.join(["--policy", policy])
