"""Every route from a machine to an answer. Each agrees with the interpreter, says UNKNOWN, or refuses the machine."""

import re
import time
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from model.explore import Exploration
from model.export.promela import promela
from model.export.tla import tla
from model.language import Machine, Read, SpecError
from model.language.terms.definitions import stage_of
from model.language.terms.properties import BUILT_IN
from model.language.terms.walking import walk
from model.parameters.smt.solving import Deadline
from model.prove import prove
from model.prove.any_size import prove_any_size
from model.prove.certificate.check import Answer
from model.prove.certificate.making import certificate_of
from model.results.verdict import Outcome
from model.semantics import Semantics
from model.strategies import wide_machines
from tests.helpers.model import breadth_first
from tests.helpers.model.certificates import checked
from tests.helpers.model.families import at_size, is_family
from tests.helpers.model.peers import run_spin, run_tlc
from tests.helpers.model.peers_agreement import disagreement_of_spin, disagreement_of_tlc, expected

# Words of the tools that read an export, which need not occur in it.
TOOL_WORDS = """
    and not as _ div mod ite let piand push Int Bool
    IF ENABLED SUBSET COROLLARY Nat Naturals FiniteSets Cardinality INIT VIEW TYPE WF_x
    run len printf c_code defined linux static now sv depth EOF BFS uchar errno st_mtime si_pid
"""
MAX_OVERRUN = 2
"""The CPU seconds that a prover may take after it was told to stop."""


def names_in_exports(machine: Machine) -> set[str]:
    texts = [TOOL_WORDS]
    with suppress(SpecError):
        texts.append(re.sub(r"/\*.*?\*/", "", promela(machine).text, flags=re.DOTALL))
    with suppress(SpecError):
        module = tla(machine)
        texts.append(re.sub(r"\\\*.*", "", module.text + module.configuration))
    return set(re.findall(r"\b[A-Za-z_]\w*", " ".join(texts))) - set(BUILT_IN)


def machines_for_routes(most_states: int = 100):
    return wide_machines(most_states, names_in_exports)


class Budget:
    """CPU seconds for a prover, which do not depend on the load of the machine."""

    def __init__(self, seconds: float) -> None:
        self.end = time.process_time() + seconds

    def is_spent(self) -> bool:
        return time.process_time() > self.end

    def assert_kept(self) -> None:
        overrun = time.process_time() - self.end
        assert overrun < MAX_OVERRUN, f"it ran {overrun:.0f} s past its limit"


class Routes:
    """Each method asserts that one route agrees. ``answers`` counts what the routes have decided."""

    def __init__(self, machine: Machine, folder: Path, answers: Counter[str], seconds: float = 1) -> None:
        self.machine = machine
        self.folder = folder
        self.answers = answers
        self.seconds = seconds
        self.known = breadth_first.explore(machine)
        self.proof = None

    def late_guards(self) -> None:
        """A guard that reads nothing of what its action writes means the same before and after the writes."""
        interpreter = Semantics(self.machine)
        for instance in interpreter.instances:
            written = {id(update.variable) for update in instance.action.updates}
            for guard in (each.condition for each in instance.action.guards if stage_of(each.condition)):
                if any(isinstance(part, Read) and id(part.variable) in written for part in walk(guard.body)):
                    continue
                for state in self.known.distance:
                    after, before = (
                        interpreter.evaluate(x, state, instance.environment()) for x in (guard, guard.body)
                    )
                    assert after == before, "a false guard does not disable its action"
                self.answers["late guard"] += 1

    def explorer(self) -> None:
        found = Exploration(self.machine)
        assert set(map(tuple, found.states.tolist())) == self.known.distance.keys()
        violated = {each.name for each in found.verdict.properties if each.outcome is Outcome.VIOLATED}
        assert violated == self.known.violated.keys()
        self.answers["explorer"] += 1

    def induction(self) -> None:
        budget = Budget(self.seconds)
        self.proof = prove(self.machine, stop=budget.is_spent)
        budget.assert_kept()
        for verdict in (claimed.verdict for claimed in self.proof.claimed):
            if verdict.outcome is not Outcome.UNKNOWN:
                assert (verdict.outcome is Outcome.VIOLATED) == (verdict.name in self.known.violated), verdict.name
            self.answers[f"induction {verdict.outcome.value}"] += 1

    def certificate(self) -> None:
        """It is of the proof of `induction`."""
        written = self.proof and certificate_of(self.machine, self.proof)
        if written:
            found = checked(written.text, self.machine, self.folder, time_limit=20)
            assert found.answer is not Answer.REFUSED, found.problem
            self.answers[f"certificate {found.answer.value}"] += 1

    def any_size(self) -> None:
        if not is_family(self.machine):
            return
        build = at_size(self.machine)
        budget = Budget(self.seconds)
        proof = prove_any_size(build, {"size": 1}, samples=50, deadline=Deadline(None, budget.is_spent))
        budget.assert_kept()
        held = {claimed.verdict.name for claimed in proof.claimed if claimed.verdict.outcome is Outcome.HOLDS}
        self.answers.update(f"any size {claimed.verdict.outcome.value}" for claimed in proof.claimed)
        assert not held & self.known.violated.keys()
        for size in (1, 4) if held else ():
            with suppress(SpecError):  # too many initial states
                found = Exploration(build(size), max_states=500).verdict
                assert not [name for name in held if found[name].outcome is Outcome.VIOLATED]

    def spin(self) -> None:
        found = run_spin(promela(self.machine), self.folder)
        assert disagreement_of_spin(found, expected(self.machine)) is None
        self.answers["spin"] += 1

    def tlc(self) -> None:
        module = tla(self.machine)
        found = run_tlc(module, self.folder)
        wanted = expected(self.machine, idle_steps=False)
        live = {each.name for each in self.machine.properties if each.kind.is_liveness} - dict(module.left_out).keys()
        if found.violated == "temporal":
            # TLC goes on after a faulty step, where our runs end.
            assert wanted.violated or live & self.known.violated.keys()
        else:
            assert wanted.violated or not live & self.known.violated.keys()
            # A property whose name is taken has a suffix in the module.
            names = sorted(wanted.violated, key=len, reverse=True)
            name = next((n for n in names if re.fullmatch(rf"v?{n}(_\d+)?", found.violated or "")), found.violated)
            assert disagreement_of_tlc(replace(found, violated=name), wanted) is None
        self.answers["tlc"] += 1


OWN_ROUTES = (Routes.late_guards, Routes.explorer, Routes.induction, Routes.certificate, Routes.any_size)
