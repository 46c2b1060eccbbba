"""What a snapshot keeps of a scheduler's message, and of the names of a job's runs."""

import pytest

from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.messages import known_phrases
from reference.manifests.core.objects import RUN_SUFFIX

WORDS = {"speech", "fpga", "acme", "io", "main", "ml", "w", "0"}
MESSAGES = [
    "Queue 'NAME' does not exist",
    '0/1 nodes are available: persistentvolumeclaim "NAME" is being deleted.',
    '0/1 nodes are available: waiting for ephemeral volume controller to create the persistentvolumeclaim "NAME-0".',
    "queue resource quota insufficient: insufficient acme.io/NAME, insufficient acme.io/fpga",
    "NonPreemptibleOverQuota: Non-preemptible workload is over quota. Workload requested 1.5 CPU cores, but NAME quota "
    "is 1 cores, while 0 cores are already allocated for non-preemptible pods.",
    "OverLimit: NAME quota has reached the allowable limit of GPUs. Limit is 8 GPUs, currently 6 GPUs allocated and "
    "workload requested 4 GPUs.",
    "PodSchedulingErrors: Resources were not found for pod ml/NAME due to: no nodes with enough resources were found: "
    "3 node(s) didn't have enough resources: GPU memory. \n2 node(s) didn't have enough resources: GPUs..",
    'spec.podSets[1].template.spec.resourceClaims[0].resourceClaimTemplateName: Not found: "DeviceClass NAME.acme.io '
    'is not mapped in DRA configuration for podset main"',
    "pre-filter pod NAME-0 cannot find enough sibling pods, current pods number: 2, minMember of group: 4",
    "topology main, requirement acme.io/w couldn't be satisfied for job <ml/NAME>, subgroup w: not enough resources in "
    "the cluster to allocate the job",
    '0/2 placements are available, first placement status: waiting for composite pod group "NAME" tree to meet quorum',
    "insufficient matching devices for CEL selector in DeviceClass NAME: 1 device(s) match in the cluster "
    "but 2 requested",
]


@pytest.mark.parametrize("template", MESSAGES)
def test_a_message_stays_whole_and_a_secret_does_not(template):
    message = template.replace("NAME", "speech")
    assert known_phrases(message, WORDS) == message
    planted = [template.replace("NAME", "hunter2")]
    planted += [f"{message[:i]} hunter2 {message[i:]}" for i in range(len(message) + 1)]
    planted += [f"{message[:i]}hunter2{message[i:]}" for i in range(len(message) + 1)]
    assert not [each for each in planted if "hunter2" in known_phrases(each, WORDS)]


def test_anonymized_jobs_are_runs_of_the_same_series():
    ends = ["20270101", "20270102", "1798761600000", "7", "x7k2p", "5d9f8c7b6", "daily", "weekly", "3d", "v2"]
    ends += [f"q{a}{b}" for a in "abcdefghijklmnopqrstuvwxyz" for b in "abcdefgh"]
    ends += [f"9{a}{b}" for a in "abcdefghijklmnopqrstuvwxyz" for b in "abcdefghijklmnop"]
    jobs = [{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": f"backup-{end}"}} for end in sorted(ends)]
    old, new = ([job["metadata"]["name"] for job in each] for each in (jobs, anonymize({"jobs": jobs})["jobs"]))
    assert [bool(RUN_SUFFIX.search(name)) for name in new] == [bool(RUN_SUFFIX.search(name)) for name in old]
    assert new == sorted(set(new))
