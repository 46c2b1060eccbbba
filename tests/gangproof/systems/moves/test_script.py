"""The block in an interactive shell, with a stand-in for kubectl that contacts nothing."""

import json
import os
import shutil
import subprocess
import sys

import pytest

import gangproof as gp
from bench.live.terminal import BASH, Terminal
from gangproof.analysis.editing.shell import block
from reference.errors import InputError
from reference.manifests.list_metadata import CONTEXT, TAKEN_AT
from tests.helpers.gangproof.fragmented import advised, stranded, work
from tests.helpers.gangproof.review_objects import pod

pytestmark = [pytest.mark.extended, pytest.mark.skipif(sys.platform != "linux", reason="needs setsid")]

ODD_CONTEXT = 'it\'s "a" $(b) !c'
KUBECTL = """#!/bin/sh
case "$*" in *"-f -"*) body=$(cat);; esac
printf '%s\\n' "$* $body" >> "$LOG"
case "$*" in
  *readyReplicas*) echo 3;;  # one more than in the snapshot
  *"spec.nodeName= "*) echo "$WAITING";;
  *"get -n ml podgroup."*) echo "$PHASE";;
  *" -A "*"=$NODE") grep -q "^$AFTER" "$LOG" && echo " $POD ";;
esac
[ "$STOP_AT" != 0 ] && [ "$(sed -n "${STOP_AT}p" "$LOG")" = "$* $body" ] || exit 0
[ "$HOW" = fail ] && exit 1
[ "$1" = wait ] && trap 'exit 1' INT  # as the real one does
echo hanging >&2
while :; do "$SLEEP" 0.1; done
"""


def snapshot(cluster, context):
    file = cluster(2, work("web", "00"), work("fixed", "1", is_protected=True)).written()
    metadata = {TAKEN_AT: "2026-03-02T00:01:00Z", CONTEXT: context}
    file.write_text(json.dumps(json.loads(file.read_text()) | {"metadata": metadata}))
    return file


@pytest.fixture(params=[BASH, ("sh", "-i"), ("zsh", "-f", "-i", "+Z", "-o", "promptsubst")], ids=["bash", "sh", "zsh"])
def paste(request, cluster, tmp_path):
    """Return the exit status and the calls of kubectl, if the call of some number fails or is interrupted."""
    if not shutil.which(request.param[0]):
        pytest.skip("the shell is not installed")
    script = stranded(snapshot(cluster, ODD_CONTEXT))["advised_plan"]["script"].replace("-le 900", "-le 5")
    (tmp_path / "kubectl").write_text(KUBECTL)
    (tmp_path / "kubectl").chmod(0o755)
    (tmp_path / "sleep").symlink_to(shutil.which("true"))
    log = tmp_path / "log"
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "LOG": str(log), "SLEEP": shutil.which("sleep")}

    variables |= {"WAITING": "train-0", "NODE": "gpu-0", "POD": "ml/web-0 ReplicaSet/web"}

    def run(stop_at=0, how="fail", script=script, **state):
        log.write_text("")
        with Terminal(request.param, STOP_AT=str(stop_at), HOW=how, **variables | state) as terminal:
            terminal.paste(script)
            if how == "interrupt":
                terminal.expect("hanging")
                terminal.press_ctrl_c()
            return terminal.status(), log.read_text().splitlines()

    return run


def test_each_call_names_its_cluster_and_each_eviction_its_pod(paste):
    status, calls = paste()
    evictions = [call for call in calls if "/eviction" in call]
    assert (status, ["?dryRun=All" in call for call in evictions]) == (0, [True, True, False, False])
    assert all('"preconditions":{"uid":"uid-' in call for call in evictions)
    assert all(f"--context={ODD_CONTEXT} " in call for call in calls)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("how", ["fail", "interrupt"])
def test_only_the_clean_up_follows_any_step_that_stops(paste, how):
    _, whole = paste()
    for number in range(1, len(whole) + 1):
        status, calls = paste(number, how)
        has_cordoned = any(call.startswith("cordon") for call in calls)
        assert status != 0
        later = [call for call in calls[number:] if call != calls[number - 1]]  # a poll tries again
        assert later == ([f"uncordon --context={ODD_CONTEXT} gpu-0 "] if has_cordoned else [])


@pytest.mark.parametrize(
    ("state", "changes"),
    [
        ({"POD": "ml/web-00 Job/eval"}, []),
        ({"POD": "other/fixed-0", "NODE": "gpu-1"}, []),
        ({"POD": "ml/eval", "AFTER": "cordon"}, ["cordon", "uncordon"]),
        ({"WAITING": "train-00"}, []),
    ],
)
def test_a_plan_that_is_out_of_date_evicts_nothing(paste, state, changes):
    status, calls = paste(**state)
    assert status == 1
    assert [call.split()[0] for call in calls if "cordon" in call or "/eviction " in call] == changes


def test_the_next_pod_of_a_daemon_set_is_not_new(paste, cluster):
    objects = cluster(2, work("web", "00"), work("fixed", "1", is_protected=True))
    objects.pods.append(pod("logs", "DaemonSet", nodeName="gpu-0"))
    script = advised(objects)["script"]
    assert [paste(script=script, POD=f"default/next DaemonSet/{name}")[0] for name in ("logs", "other")] == [0, 1]


def test_a_gang_without_pods_waits_while_its_group_is_unchanged(paste, cluster):
    objects = cluster(2, work("web", "00"), work("fixed", "1", is_protected=True), system="volcano")
    del objects.pods[0]
    script = advised(objects)["script"]
    assert [paste(script=script, PHASE=phase)[0] for phase in ("Inqueue", "Running")] == [0, 1]


def test_a_context_with_a_control_character_is_refused(cluster):
    with pytest.raises(InputError, match="context"):
        gp.load(snapshot(cluster, "a\x03b"))


def test_a_failed_subshell_ends_the_block_where_set_e_ignores_it():
    script = block(["set +e", "(exit 7)", "echo evicted"])
    done = subprocess.run(["sh", "-c", script], capture_output=True, check=False)
    assert (done.returncode, done.stdout) == (7, b"")
