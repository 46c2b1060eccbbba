"""A long call shows a bar in a real kernel, leaves none behind, and can be interrupted."""

import pytest
from jupyter_client import BlockingKernelClient

import gangproof
from tests.helpers.notebooks.executed import kernel

pytestmark = pytest.mark.extended

SETUP = "import gangproof, gangproof.runtime.progress as bar; bar._QUIET_SECONDS = bar._REFRESH_SECONDS = 0.02"
CHECK = "gangproof.check('gang', apps=9, size=4, nodes=5, capacity=6, quota=20, {})"


@pytest.fixture(scope="module")
def running():
    with kernel() as manager:
        client = BlockingKernelClient()
        client.load_connection_info(manager.get_connection_info())
        client.start_channels(hb=False)  # a busy machine misses a heartbeat
        client.wait_for_ready(120)
        client.execute_interactive(SETUP)
        yield manager, client
        client.stop_channels()


def displayed(client, code, on_display=lambda data: None):
    shown = []

    def note(message):
        if "display_data" in message["msg_type"]:
            shown.append(message["content"]["data"])
            on_display(shown[-1])

    return client.execute_interactive(code, output_hook=note, timeout=200)["content"], shown


@pytest.mark.slow
def test_the_bar_counts_states_and_is_empty_at_the_end(running):
    reply, shown = displayed(running[1], f"_ = {CHECK.format('time_limit=1')}")
    assert reply["status"] == "ok"
    assert any("states" in data["text/plain"] for data in shown[:-1])
    assert shown[-1] == {}


@pytest.mark.slow
def test_a_function_without_a_count_shows_its_time(running):
    _, shown = displayed(running[1], "_ = gangproof.compare('../examples/spark-gangs')")
    assert shown[0]["text/plain"].startswith("compare")
    assert shown[-1] == {}


@pytest.mark.slow
def test_a_verdict_stays_while_the_proof_goes_on(running):
    code = "_ = gangproof.prove('reservation', any_size=True, only='no_instance_overfull,no_partial_gang_runs')"
    _, shown = displayed(running[1], code)
    assert sum("no_instance_overfull: holds" in data["text/plain"] for data in shown[:-1]) > 1
    assert shown[-1] == {}


def test_the_progress_of_the_caller_wins(running):
    code = f"seen = []; _ = {CHECK.format('time_limit=0.3, progress=seen.append')}; assert seen"
    reply, shown = displayed(running[1], code)
    assert (reply["status"], shown) == ("ok", [])


def test_an_interrupt_raises_and_removes_the_bar(running):
    manager, client = running
    interrupted = []

    def interrupt(data):
        if "states" in data.get("text/plain", "") and not interrupted:
            interrupted.append(data)
            manager.provisioner.process.send_signal(2)

    reply, shown = displayed(client, CHECK.format("time_limit=150"), interrupt)
    assert (reply["ename"], shown[-1]) == ("KeyboardInterrupt", {})


def test_a_script_stays_silent(monkeypatch, capfd):
    monkeypatch.setattr("gangproof.runtime.progress._QUIET_SECONDS", 0)
    gangproof.check("gang")
    assert capfd.readouterr() == ("", "")


@pytest.mark.parametrize("then", ["pass", "while True: pass"])
def test_an_interrupt_in_a_callback_of_the_garbage_collector_stops_the_call(running, then):
    code = f"""
import gc, signal

def interrupt_once(phase, info):
    gc.callbacks.remove(interrupt_once)
    signal.raise_signal(signal.SIGINT)

@bar.shows_progress()
def search():
    gc.callbacks.append(interrupt_once)
    gc.collect(0)
    {then}

search()
"""
    reply, _ = displayed(running[1], code)
    assert reply["ename"] == "KeyboardInterrupt"
    assert len(reply["traceback"]) == 1
