"""After one slip in a valid input, the answer is the same, an error, or in doubt. It is never another confident one."""

import csv
import io
import json
import re
import shutil

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.cli import run
from gangproof.runtime.errors import UserError
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

# In each input, nearly every cell or field decides whether some gang starts.
JOBS = """\
name,members,gpus,cpus,nodes,state,node_selector
serve,1,4,8,n1,running,
done,1,8,8,n2,completed,
wide,3,6,8,,pending,
hungry,1,1,80,,pending,
picky,1,8,8,,pending,rack=a
small,2,2,8,,pending,
"""
NODES = """\
name,gpus,cpus,state,rack
n1,8,64,ready,a
n2,8,64,ready,b
n3,8,64,drained,a
n4,2,64,ready,b
"""
TRACE = """\
name,arrival_s,duration_s,members,gpus,cpus
a,0,10,2,8,8
b,1,20,1,4,60
c,2,30,1,4,60
"""
SQUEUE = """\
JOBID|PARTITION|STATE|REASON|NODES|TASKS|TRES_ALLOC|TRES_PER_NODE|TRES_PER_JOB|TRES_PER_TASK|OVER_SUBSCRIBE|NODELIST
1|gpu|RUNNING|None|1|1|cpu=8,mem=8G,node=1|gres/gpu:4,gres/nvme:1|N/A|N/A|OK|n1
2|gpu|PENDING|Priority|1|1|cpu=8,mem=8G,node=1|gres/gpu:1,gres/nvme:1|N/A|N/A|OK|
3|gpu|PENDING|Priority|2|2|cpu=8,mem=8G,node=2|gres/gpu:8|N/A|N/A|OK|
4|gpu|PENDING|Priority|1|1|cpu=8,mem=499G,node=1|gres/gpu:1|N/A|N/A|OK|
5|gpu|PENDING|Priority|1|1|cpu=8,mem=8G,node=1|gres/gpu:8|N/A|N/A|OK|
"""
SINFO = """\
NODELIST|PARTITION|STATE|CPUS(A/I/O/T)|MEMORY|ALLOCMEM|GRES|GRES_USED
n1|gpu|mixed|8/56/0/64|512000|8192|gpu:8,nvme:1|gpu:4,nvme:1
n2|gpu|idle|0/64/0/64|400000|0|gpu:8|gpu:0
n3|gpu|drained|0/0/64/64|512000|0|gpu:8|gpu:0
"""
MANIFESTS = """\
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {rack: a}}, status: {allocatable: {nvidia.com/gpu: 8}}}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
spec: {taints: [{key: special, effect: NoSchedule}]}
status: {allocatable: {nvidia.com/gpu: 8}}
---
apiVersion: v1
kind: Node
metadata: {name: n3}
spec: {unschedulable: true}
status: {allocatable: {nvidia.com/gpu: 8}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: small}
spec: {capability: {nvidia.com/gpu: 1}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: wide}
spec:
  schedulerName: volcano
  tasks:
  - {name: w, replicas: 2, template: {spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 8}}}]}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: limited}
spec:
  schedulerName: volcano
  queue: small
  tasks:
  - {name: w, replicas: 1, template: {spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 2}}}]}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: picky}
spec:
  schedulerName: volcano
  tasks:
  - name: w
    replicas: 1
    template:
      spec:
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms: [{matchExpressions: [{key: rack, operator: In, values: [b]}]}]
        containers: [{name: c}]
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: tolerant}
spec:
  schedulerName: volcano
  tasks:
  - name: w
    replicas: 2
    template:
      spec:
        tolerations: [{key: special, operator: Exists}]
        containers: [{name: c, resources: {limits: {nvidia.com/gpu: 5}}}]
"""
KUEUE = """\
{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: 64}}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: small}, spec: {hard: {cpu: 1}}}
---
{apiVersion: kueue.x-k8s.io/v1beta1, kind: ResourceFlavor, metadata: {name: f}}
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: ClusterQueue
metadata: {name: q}
spec:
  namespaceSelector: {}
  resourceGroups: [{coveredResources: [cpu], flavors: [{name: f, resources: [{name: cpu, nominalQuota: 8}]}]}]
---
{apiVersion: kueue.x-k8s.io/v1beta1, kind: LocalQueue, metadata: {name: q}, spec: {clusterQueue: q}}
---
apiVersion: kueue.x-k8s.io/v1beta1
kind: Workload
metadata: {name: wide}
spec:
  queueName: q
  podSets: [{name: w, count: 9, template: {spec: {containers: [{name: c, resources: {requests: {cpu: 1}}}]}}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly}
spec:
  jobTemplate:
    metadata: {labels: {kueue.x-k8s.io/queue-name: q}}
    spec:
      parallelism: 2
      template: {spec: {restartPolicy: Never, containers: [{name: c, resources: {requests: {cpu: 4}}}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: limited, namespace: small}
spec: {template: {spec: {containers: [{name: c, resources: {requests: {cpu: 2}}}]}}}
"""
# A slip in one of these gives another valid input: a name, a label, or a reason of Slurm.
FREE_TEXT = {"name", "rack", "nvidia.com/gpu", "PARTITION", "REASON"}


def typos(word):
    """Two swapped letters, and a lost one."""
    return [word[0] + word[2] + word[1] + word[3:], word[:2] + word[3:]] if len(word) > 3 else []


def spoilt_tables(text):
    delimiter = "|" if "|" in text else ","
    head, *rows = (line.split(delimiter) for line in text.splitlines())

    def with_row(number, cells):
        return "".join(delimiter.join(cells if n == number else row) + "\n" for n, row in enumerate([head, *rows]))

    for column, name in enumerate(head):
        if name not in FREE_TEXT:
            yield from (with_row(0, [*head[:column], typo, *head[column + 1 :]]) for typo in typos(name))
            for number, row in enumerate(rows, 1):
                for junk in ("2-4", "what?", "-1") if row[column] else ():
                    yield with_row(number, [*row[:column], junk, *row[column + 1 :]])
    for number, row in enumerate(rows, 1):
        yield with_row(number, row[:2])
        yield with_row(number, [row[0], "1", *row[1:]])


def spoilt_manifests(text):
    for found in re.finditer(r"(?<![\w./])(?:([\w./]+): |(?<=kind: )(\w+)|(?<=: )(\d+)\b)", text):
        word = found[found.lastindex]
        start, end = found.span(found.lastindex)
        if word not in FREE_TEXT:
            yield from (text[:start] + slip + text[end:] for slip in (["many"] if word.isdigit() else typos(word)))


def starts(result):
    return sorted(result.placement.admitted), sorted(result.placement.pending)


def of_tables(command, in_memory=False):
    def answer(folder, jobs, nodes):
        for name, text in (("jobs", jobs), ("nodes", nodes)):
            (folder / name).write_text(text)
        given = [list(csv.DictReader(io.StringIO(text))) for text in (jobs, nodes)] if in_memory else None
        jobs, nodes = given or (folder / "jobs", folder / "nodes")
        if command is gangproof.simulate_cluster:
            result = command(jobs, "first-fit", nodes=nodes)
            return [(job.name, job.started, job.ended) for job in result.run.jobs], result.doubts
        result = command(jobs, nodes=nodes) if command is gangproof.place else command(jobs, "first-fit", nodes=nodes)
        return starts(result), result.doubts

    return answer


def of_manifests(command):
    def answer(folder, text):
        (folder / "cluster.yaml").write_text(text)
        result = command(folder / "cluster.yaml")
        return starts(result), result.doubts

    return answer


ROUTES = {
    "tables": (of_tables(gangproof.schedule), (JOBS, NODES), spoilt_tables),
    "tables, optimum": (of_tables(gangproof.place), (JOBS, NODES), spoilt_tables),
    "tables in memory": (of_tables(gangproof.schedule, in_memory=True), (JOBS, NODES), spoilt_tables),
    "trace": (of_tables(gangproof.simulate_cluster), (TRACE, NODES), spoilt_tables),
    "Slurm": (of_tables(gangproof.schedule), (SQUEUE, SINFO), spoilt_tables),
    "manifests": (of_manifests(gangproof.schedule), (MANIFESTS,), spoilt_manifests),
    "Kueue": (of_manifests(gangproof.schedule), (KUEUE,), spoilt_manifests),
    "manifests, optimum": (of_manifests(gangproof.place), (MANIFESTS,), spoilt_manifests),
}


def spoilt_inputs(texts, spoil):
    return [(*texts[:n], spoilt, *texts[n + 1 :]) for n, text in enumerate(texts) for spoilt in spoil(text)]


def is_honest(answer, folder, spoilt, expected):
    try:
        found, doubts = answer(folder, *spoilt)
    except UserError:
        return True
    return found == expected or bool(doubts)


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("route", ROUTES)
def test_one_slip_never_gives_another_confident_answer(route, tmp_path):
    answer, texts, spoil = ROUTES[route]
    expected, doubts = answer(tmp_path, *texts)
    assert not doubts

    @settings(max_examples=example_count(30, full=400))
    @given(st.sampled_from(spoilt_inputs(texts, spoil)))
    def check(spoilt):
        assert is_honest(answer, tmp_path, spoilt, expected)

    check()


NODE = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": {"allocatable": {"cpu": 8}}}


def job(name, **pod):
    template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "main"}], **pod}}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": {"template": template}}


@pytest.mark.parametrize(
    "pod",
    [
        {"containers": [{"name": "main", "resources": {"limit": {"cpu": 99}}}]},
        {"containers": [{"name": "main", "resources": {"requests": {"cpu": 2}, "limits": {"cpu": 1}}}]},
        {"nodeSelecter": {"pool": "a"}},
        {"resourceClaims": [{"name": "gpus", "resourceClaimName": "elsewhere"}], "runtimeClassName": "unlisted"},
        {"volumes": [{"name": "disk", "iscsi": {"lun": 1}}]},
    ],
    ids=["limit", "refused", "misspelt", "missing objects", "not modelled"],
)
def test_all_commands_doubt_the_same_gang(pod, tmp_path, capsys):
    path = tmp_path / "cluster.yaml"
    path.write_text(yaml.safe_dump_all([NODE, job("plain"), job("odd", **pod)]))

    def told(command):
        status = run([command, str(path), "--json"])
        return status, json.loads(capsys.readouterr().out)

    for command in ("place", "schedule", "simulate"):
        status, answer = told(command)
        assert (status, list(answer["doubts"])) == (3, ["default/odd"])
    status, answer = told("compare")
    assert (status, list(answer["policies"][0]["doubts"])) == (3, ["default/odd"])
    assert list(gangproof.explain_pending(path).doubts) == ["default/odd"]
    assert list(gangproof.compare(path, "best-fit").doubts) == ["default/odd"]
    assert "default/odd" in gangproof.review_cluster(path).review.placed.result.doubts


def test_a_caveat_about_the_scheduler_leaves_the_optimum_proved(tmp_path):
    configuration = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "extenders": [{"filterVerb": "filter"}],
    }
    path = tmp_path / "cluster.yaml"
    path.write_text(yaml.safe_dump_all([NODE, configuration, job("plain")]))
    assert (list(gangproof.schedule(path).doubts), gangproof.place(path).doubts) == (["default/plain"], {})


def test_the_groups_of_a_composite_keep_their_doubts(tmp_path):
    shutil.copytree(ROOT / "examples" / "podgroup-topology", tmp_path, dirs_exist_ok=True)
    groups = tmp_path / "groups.yaml"
    documents = list(yaml.safe_load_all(groups.read_text()))
    child = next(each["spec"] for each in documents if "parentCompositePodGroupName" in each.get("spec", ()))
    child["resourceClaims"] = [{"name": "fabric", "resourceClaimName": "fabric"}]
    groups.write_text(yaml.safe_dump_all(documents))
    assert list(gangproof.schedule(tmp_path).doubts) == ["ns/serve"]


@pytest.mark.parametrize(
    ("text", "is_in_doubt"),
    [
        (yaml.safe_dump(job("other")).replace("kind:", "Kind:"), True),
        (yaml.safe_dump(job("other")).replace("other", "{{ .Release.Name }}-job"), True),
        ("Error from server (Forbidden): pods is forbidden\n", True),
        ('error: the server doesn\'t have a resource type "podgroups"\n', False),
        ("site_name: notes\n", False),
    ],
    ids=["no kind", "template", "forbidden", "no such kind", "of another tool"],
)
def test_a_skipped_file_of_a_folder_is_a_doubt_if_it_hides_objects(text, is_in_doubt, tmp_path):
    (tmp_path / "cluster.yaml").write_text(yaml.safe_dump_all([NODE, job("plain")]))
    (tmp_path / "other.yaml").write_text(text)
    for command in (gangproof.place, gangproof.schedule, gangproof.explain_pending):
        assert bool(command(tmp_path).doubts) == is_in_doubt
