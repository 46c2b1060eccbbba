"""After kill -9 at any moment, work goes on to the same answer, and unfinished files do not pile up."""

import os
import signal
import time
from collections import Counter
from pathlib import Path
from random import Random

import psutil
import pytest

from tests.helpers.drills.drilling import finish, start, steady_answer
from tests.helpers.samples import example_count

pytestmark = pytest.mark.slow

CHECK = "exec $GP check yunikorn queues=two_leaves apps=3 --json"
SAVING = f"{CHECK} --checkpoint=saved --checkpoint-every=0.02"
KILLS = example_count(20, full=100)


def cpu_seconds(process: psutil.Popen) -> float:
    """Moments are measured in these, so that the load of the machine does not move them."""
    return sum(process.cpu_times()[:2])


def test_a_check_is_killed_again_and_again(tmp_path: Path) -> None:
    """Each check is killed and resumed ten times and then runs to its end: counts, verdicts and trace are the same."""
    status, out, _ = finish(start(tmp_path, CHECK))
    expected, saved = (status, steady_answer(out)), tmp_path / "saved"
    assert expected[1]["trace"]
    process, first, last = start(tmp_path, SAVING), 0.0, 0.0
    while process.poll() is None:
        last = cpu_seconds(process)
        first = first if saved.exists() else last
        time.sleep(0.005)
    finish(process)
    chance, seen, sizes = Random(os.environ.get("GANGPROOF_DRILL_SEED", "0")), Counter[str](), set()
    # The search is short, so the first kills may all meet the same checkpoint.
    while seen["kills"] < (KILLS if len(sizes) > 1 else 5 * KILLS):
        saved.unlink()
        for attempt in range(11):
            before = set(tmp_path.glob("*.part"))
            process = start(tmp_path, SAVING + " --resume=saved" * saved.exists())
            # Mostly early, so that the search is met at every stage; the last time anywhere up to the answer.
            moment = chance.uniform(0.8 * first, last if attempt == 9 else first + (last - first) / 5)
            while attempt < 10 and process.poll() is None:
                if cpu_seconds(process) > moment:
                    process.kill()
                    break
                time.sleep(0.005)
            status, out, _ = finish(process)
            if status != -signal.SIGKILL:
                break
            seen["kills"] += 1
            seen["while writing"] += bool(set(tmp_path.glob("*.part")) - before)
            sizes |= {saved.stat().st_size} if saved.exists() else set()
            assert sum(part.stat().st_size > 0 for part in tmp_path.glob("*.part")) <= 1
        assert (status, steady_answer(out)) == expected
        seen["identical answers"] += 1
    print(f"\n{expected[1]['distinct_states']:,} states: {dict(seen)}, {len(sizes)} different checkpoints")
    assert len(sizes) > 1


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGINT], ids=lambda how: how.name)
def test_a_sweep_is_ended(tmp_path: Path, how: signal.Signals) -> None:
    sweep, results = "exec $GP sweep gang apps=1..3 quota=2..7 --workers=2 --json", tmp_path / "results"
    results.touch()
    process = start(tmp_path, f"{sweep} --results=results")
    while results.read_text().count("\n") < 3:
        assert process.poll() is None
        time.sleep(0.005)
    process.send_signal(how)
    finish(process)  # returns when the workers, which share its pipes, have ended too
    _, resumed, _ = finish(start(tmp_path, f"{sweep} --results=results"))
    assert results.read_text().count("\n") == 1 + 18
    assert steady_answer(resumed) == steady_answer(finish(start(tmp_path, sweep))[1])
