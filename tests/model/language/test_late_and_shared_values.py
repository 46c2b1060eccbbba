"""A Python value that a body misses, shares by accident, or forgets to call or to use is named with its line."""

import pytest

import gangproof
from model.language.storage.digest import digest
from tests.model.language.test_likely_slips import named_lines, write

STOP = "@m.action\ndef stop(j: Job): {mark}\n    require({guard})\n    held[j] = 1\n"
TOTAL = "def total(): return sum_(held[k] for k in Job)\ndef spare(): return 2 - total()\n"
USED = "require(total() < 5, spare() < 9)\n"
COUNTING = "for n in (0, 1):\n    then()\n    counts[n].next += 1\nthen()\nrequire(counts[0] + counts[1] < 3)"


def stop(guard, *, is_slip):
    return STOP.format(guard=guard, mark="#!" if is_slip else "")


@pytest.mark.parametrize(
    ("before", "guard", "after", "is_slip"),
    [
        ("rules = [idle]", "all_(rule(j) for rule in rules)", "rules.append(waiting.contains)", True),
        ("rules = [idle]", "all_(rule(j) for rule in rules)", "rules += [waiting.contains]", True),
        ("rules = (idle,)", "all_(rule(j) for rule in rules)", "rules += (waiting.contains,)", True),
        ("rules = [idle, waiting.contains]", "all_(rule(j) for rule in rules)", "rules.pop()", True),
        ("limits = {'gpu': 1}", "held[j] < limits['gpu']", "limits['gpu'] = 2", True),
        ("limits = {'gpu': 1}", "held[j] < limits['gpu']", "limits['cpu'] = 2", False),
        ("limits = {'gpu': 1}", "held[j] < limits['gpu']", "limits.clear()", True),
        ("class Limits: gpu = 1", "held[j] < Limits.gpu", "Limits.gpu = 2", True),
        ("limit = 1", "held[j] < limit", "limit = 2", True),
        ("limit = 1", "held[j] < limit", "for limit in (2, 3): pass", False),
        ("limit = 1", "held[j] < limit", "for extra in (2, 3): limit += extra", True),
        ("limit = 0\nfor extra in (0, 1): limit += extra", "held[j] < limit", "limit = 2", True),
        ("rules = (idle,)", "all_(rule(j) for rule in rules)", "for new in [waiting.contains]: rules += (new,)", True),
    ],
)
def test_a_value_that_changes_after_its_action(tmp_path, before, guard, after, is_slip):
    spec, lines = write(tmp_path, scope=f"{before}\n{stop(guard, is_slip=is_slip)}{after}")
    assert named_lines(spec) == lines


@pytest.mark.parametrize(
    "parts",
    [
        {"action": f"counts = [local(0)] * 2 #!\n{COUNTING}"},
        {"action": f"counts = dict.fromkeys((0, 1), local(0)) #!\n{COUNTING}"},
        {"action": f"zero = local(0)\ncounts = [zero for _ in (0, 1)] #!\n{COUNTING}"},
        {"action": f"counts = [local(0) for _ in (0, 1)]\n{COUNTING}"},
        {"action": "a = b = local(0) #!\na.next += 1\nthen()\nb.next += 1\nthen()\nrequire(a + b < 3)"},
        {"scope": TOTAL, "action": USED + "require(idle(j) | (total == (3 if strict else 2))) #!"},
        {"scope": TOTAL, "action": USED + "require(idle(j) | ((total if strict else spare()) == 3)) #!"},
        {"scope": TOTAL, "action": USED + "require(idle(j) | (total != (size or 2))) #!"},
        {"scope": TOTAL, "action": USED + "count = total if strict else spare\nif count: #!\n    held[j] = 1"},
        {"scope": TOTAL, "action": USED + "count = total if strict else None\nif count:\n    held[j] = count()"},
        {"scope": TOTAL, "action": USED + "require((total if strict else spare)() == 0)"},
        {"scope": "rules = [waiting.is_empty(), waiting.size() < 2] #!"},
        {"scope": "rules = [] #!\nrules.append(waiting.is_empty())"},
        {"scope": "rules = [idle, lambda k: held[k] < 2] #!"},
        {"scope": "rules = [waiting.is_empty()]", "action": "require(*rules)"},
        {"scope": "mode = m.scalar('mode', Phase, Phase.DONE)\nif mode.name == 'DONE': #!\n    size += 1"},
        {"scope": "mode = m.scalar('mode', Phase, Phase.DONE)\nsize += mode.type == Phase.DONE #!"},
        {"scope": "mode = m.scalar('mode', Phase, Phase.DONE)\nsize += str(mode) == 'Phase.DONE' #!"},
        {"scope": "mode = m.scalar('mode', Phase, Phase.DONE)\ntext = mode.name #!\nsize += text == 'DONE'"},
    ],
)
def test_a_value_that_is_shared_uncalled_or_unused(tmp_path, parts):
    spec, lines = write(tmp_path, **parts)
    assert named_lines(spec) == lines


def test_default_arguments_bind_the_variables_of_a_loop(tmp_path):
    scope = """
for limit in (1, 2):
    def take(j: Job, limit=limit):
        require(held[j] == limit - 1)
        held[j] = limit
    def within(*, limit: int = limit):
        return all_(held[j] <= limit for j in Job)
    def reaches(j: Job, limit=limit):
        return held[j] == limit
    for body in (take, within, reaches):
        body.__name__ += f"_{limit}"
    m.action(take)
    m.always(within)
    m.eventually(fairness=[weak(each(take))])(reaches)
"""
    spec, _ = write(tmp_path, scope=scope)
    result = gangproof.check(spec)
    assert gangproof.machine(spec).warnings == ()
    assert result["within_1"].outcome == "violated"
    assert result["within_2"].outcome == "holds"
    assert result["reaches_1"].outcome == "holds"


def test_a_loop_may_add_up_a_limit_for_the_property_of_each_round(tmp_path):
    scope = """
limit = 0
for extra in (1, 1):
    limit += extra
    def within():
        return all_(held[j] <= limit for j in Job)
    within.__name__ += f"_{limit}"
    m.always(within)
"""
    spec, _ = write(tmp_path, scope=scope)
    assert gangproof.machine(spec).warnings == ()


def test_a_chosen_variable_is_that_variable(tmp_path):
    pools = "gpus, cpus = m.scalar('gpus', range(3), 2), m.scalar('cpus', range(3), 2)"
    listings = []
    for name, lines in {"chosen": "pool = gpus if strict else cpus\npool.next -= 1", "named": "gpus.next -= 1"}.items():
        (tmp_path / name).mkdir()
        spec, _ = write(tmp_path / name, scope=pools, action=f"require(gpus > 0, cpus > 0)\n{lines}")
        listings.append(digest(gangproof.machine(spec)))
    assert listings[0] == listings[1]
