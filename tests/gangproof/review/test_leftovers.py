"""A timeout or a clean-up that is long overdue is not assumed to happen."""

import pytest

import gangproof
from gangproof.analysis.diagnosis import Outlook
from reference.cluster.reasons import CaveatCode
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import SYSTEMS, created_gang, owned_by_job, settings
from tests.helpers.gangproof.review_objects import obj, written
from tests.helpers.gangproof.shortcuts import find_fixes

START = "2026-01-01T00:00:00Z"
SOON = "2026-01-01T00:05:00Z"
LATE = "2026-01-01T03:00:00Z"


def since_start(kind):
    return [{"type": kind, "status": "True", "lastTransitionTime": START}]


def terminating(system):
    objects = created_gang(system, "old", ["n1"])
    objects[-1]["metadata"]["deletionTimestamp"] = START
    return objects[-1:] if system == "kueue" else objects


def of_ended_job(system):
    job, *others = owned_by_job(system, "old", ["n1", "n1"])
    job["status"] = {"state": {"phase": "Failed", "lastTransitionTime": START}, "conditions": since_start("Failed")}
    return [job, *others]


def past_deadline(system):
    job, *others = owned_by_job(system, "old", ["n1", "n1"])
    job["spec"]["activeDeadlineSeconds"] = 600
    job["status"] = {"startTime": START}
    return [job, *others]


def unused_placeholder(system):
    placeholder, _, driver, _ = created_gang(system, "old", ["n1", ""])
    driver["spec"]["nodeName"] = "n1"
    driver["status"]["phase"] = "Succeeded"
    return [placeholder, driver]


def evicted(system):
    job, workload, *pods = owned_by_job(system, "old", ["n1", "n1"])
    workload["status"]["conditions"] = since_start("Evicted")
    return [job, workload, *pods]


def cluster_at(time, system, holders, tmp_path):
    waiting = created_gang(system, "next", ["", ""])
    for manifest in waiting:
        manifest["metadata"]["creationTimestamp"] = time
    return written(tmp_path / "cluster.json", [machine("n1", "a", 2), *settings(system, 2), *holders, *waiting])


def outlook_of_next(report):
    return next((found.outlook for found in report.pending if found.gang.endswith("next")), Outlook.WAIT)


every_leftover = pytest.mark.parametrize(
    ("system", "holders"),
    [
        *((system, holders) for system in SYSTEMS for holders in (terminating, of_ended_job)),
        ("kubernetes", past_deadline),
        ("yunikorn", unused_placeholder),
        ("kueue", evicted),
    ],
)


@every_leftover
def test_waiting_helps_only_until_the_removal_is_overdue(system, holders, tmp_path):
    early = gangproof.explain_pending(cluster_at(SOON, system, holders(system), tmp_path))
    late = gangproof.explain_pending(cluster_at(LATE, system, holders(system), tmp_path))
    assert (outlook_of_next(early), outlook_of_next(late)) == (Outlook.WAIT, Outlook.UNKNOWN)
    [caveat] = [caveat for caveat in late.caveats if caveat.code is CaveatCode.OVERDUE]
    assert "old" in caveat.text


@pytest.mark.extended(cases=2)
@every_leftover
def test_the_first_fix_deletes_the_leftover(system, holders, tmp_path):
    problems = find_fixes(cluster_at(LATE, system, holders(system), tmp_path), skip_waiting=True).problems
    [problem] = [problem for problem in problems if problem.name.endswith("next")]
    [step] = problem.fixes[0].steps
    assert step.words[1] == "delete"
    assert "old" in step.words[2]
    assert problem.fixes[0].gains == problem.gangs


def test_a_workload_that_has_long_outlived_its_job_keeps_its_quota(tmp_path):
    holders = of_ended_job("kueue")[:2]
    assert outlook_of_next(gangproof.explain_pending(cluster_at(SOON, "kueue", holders, tmp_path))) is Outlook.WAIT
    assert outlook_of_next(gangproof.explain_pending(cluster_at(LATE, "kueue", holders, tmp_path))) is Outlook.STUCK


@pytest.mark.parametrize(("time", "is_awaited"), [(SOON, True), (LATE, False)])
@pytest.mark.parametrize("system", ["yunikorn", "kueue"])
def test_no_answer_awaits_the_overdue_timeout_of_a_partly_placed_gang(system, time, is_awaited, tmp_path):
    holders = owned_by_job(system, "old", ["n1", "n1", ""])
    if system == "kueue":
        holders[1]["status"]["conditions"] = since_start("Admitted")
        text = "apiVersion: config.kueue.x-k8s.io/v1beta2\nkind: Configuration\nwaitForPodsReady: {timeout: 10m}\n"
        text += "integrations: {frameworks: [batch/job, pod]}\n"
        holders.append(obj("v1", "ConfigMap", "kueue-manager-config", data={"controller_manager_config.yaml": text}))
    report = gangproof.explain_pending(cluster_at(time, system, holders, tmp_path))
    [found] = [found for found in report.pending if found.gang.endswith("next")]
    assert bool(found.after_timeouts) is is_awaited
    assert is_awaited or found.outlook is not Outlook.WAIT


@pytest.mark.parametrize(("unready_since", "outlook"), [(LATE, Outlook.WAIT), (START, Outlook.STUCK)])
def test_the_recovery_timeout_runs_from_the_loss_of_a_pod(unready_since, outlook, tmp_path):
    holders = owned_by_job("kueue", "old", ["n1", "n1", ""])
    unready = {"type": "PodsReady", "status": "False", "reason": "WaitForRecovery", "lastTransitionTime": unready_since}
    holders[1]["status"]["conditions"] = [*since_start("Admitted"), unready]
    text = "apiVersion: config.kueue.x-k8s.io/v1beta2\nkind: Configuration\n"
    text += "waitForPodsReady: {timeout: 5h, recoveryTimeout: 10m}\nintegrations: {frameworks: [batch/job, pod]}\n"
    holders.append(obj("v1", "ConfigMap", "kueue-manager-config", data={"controller_manager_config.yaml": text}))
    assert outlook_of_next(gangproof.explain_pending(cluster_at(LATE, "kueue", holders, tmp_path))) is outlook
