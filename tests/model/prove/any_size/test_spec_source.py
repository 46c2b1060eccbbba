"""A printed lemma can be pasted into its spec, and then means the same."""

import enum
import inspect
import textwrap

import pytest

import gangproof
import model.language
from gangproof.designs.prove.proof_text import lemma_blocks
from model.explore import Exploration
from model.language import Machine, Quantified, Read, Sort, require
from model.prove.any_size.spec_source import SpecSource
from model.results.verdict import Outcome
from model.semantics import Semantics
from tests.helpers.model import admission

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


class Job(Sort):
    """A gang."""


class Node(Sort):
    """A machine."""


class Phase(enum.Enum):
    NEW = 0
    RUNNING = 1


def constructs():
    """Return the Python names, which all differ from the declared ones."""
    m = Machine("constructs")
    m.sort(Job, 2)
    m.sort(Node, 2)
    state = m.variable("phase", Job, Phase, init=Phase.NEW)
    line = m.queue("fifo", Job)
    holder = m.element("owner", Job, over=Node)
    visited = m.set("seen", Node, over=Job)
    pairs = m.set("placed", (Job, Node))
    wait = m.timer("backoff", Job, most=1)
    node_of = m.mapping("home", Job, Node, [1, 0])
    is_big = m.constant("big", Job, [True, False])
    m.clock(wait)

    @m.action
    def place(j: Job, n: Node):
        require(state[j] == Phase.NEW, (node_of[j] == n) | is_big[j])
        state[j] = Phase.RUNNING
        line.append(j)
        holder[n] = j
        visited[j].add(n)
        pairs.add((j, n))
        wait.start(j)

    return locals()


def test_each_construct_is_written_with_its_own_words():
    names = constructs()
    machine = names["m"].finish()
    source, semantics = SpecSource(machine), Semantics(machine)
    formulas = [(machine.actions[-1].symbols, machine.actions[-1].guard)]
    for variable in machine.variables:
        symbols = tuple(sort(f"x{place}") for place, sort in enumerate(variable.sorts))
        formulas.append((symbols, Read(variable, symbols)))
    states = list(map(tuple, Exploration(machine).states.tolist()))
    for symbols, formula in formulas:
        scope = vars(model.language) | globals() | names | {symbol.name: symbol for symbol in symbols}
        pasted = eval(source.expression(formula), scope)  # noqa: S307
        assert all(semantics.evaluate(Quantified("all", symbols, pasted == formula), state, {}) for state in states)


def test_a_bound_name_hides_no_other():
    names = constructs()
    one, other = Job("state"), Job("state")
    text = SpecSource(names["m"]).lemma((one, other), names["state"][one] == names["state"][other])
    assert text == "all_(state[state_2] == state[state_3] for state_2 in Job for state_3 in Job)"


def test_the_lemmas_of_a_proof_hold_as_auxiliary_invariants(tmp_path):
    proof = gangproof.prove(admission.design, any_values=True, only="within_quota")
    (section,) = lemma_blocks(proof)
    lemmas = section.blocks[0].blocks
    assert any("quota" in lemma for lemma in lemmas)
    pasted = "".join(f"@m.auxiliary\ndef lemma{n}():\n    return {lemma}\n" for n, lemma in enumerate(lemmas))
    text = inspect.getsource(admission).replace("    return m\n", textwrap.indent(f"{pasted}return m\n", "    "))
    (tmp_path / "pasted.py").write_text(f"{text}\nfrom model.language import any_, count_, implies, ite\n")
    names = [f"lemma{number}" for number in range(len(lemmas))]
    again = gangproof.prove(f"{tmp_path}/pasted.py:design", any_values=True, only=["within_quota", *names])
    assert again.outcome is Outcome.HOLDS
    assert not again["within_quota"].lemmas
