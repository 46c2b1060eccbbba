"""A liveness property may state its rank. That is only a hint."""

import enum

import pytest

import gangproof
from model.language import Machine, Read, Sort, SpecError, Variation, by_size, count_, ite, require, sum_
from model.language.storage.digest import digest
from model.language.storage.lineage import shape_of
from model.language.storage.serializing import from_nodes, to_nodes
from model.language.terms.walking import walk
from model.parameters.draws.counterexamples import Finder
from model.prove.any_size.search.progress import ProgressSearch
from model.results.verdict import Outcome


class Job(Sort):
    pass


class Phase(enum.Enum):
    WAITING = 0
    DONE = 1


Stated = enum.Enum("Stated", "RIGHT RISES NEGATIVE CAPPED NONE")


def filling(jobs: int = 2, size: int = 2, rank: Stated = Stated.RIGHT) -> Machine:
    m = Machine("filling")
    m.sort(Job, jobs)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    held = m.variable("held", Job, by_size(lambda: range(size + 1)), init=0)

    @m.action
    def take(j: Job):
        require(phase[j] == Phase.WAITING, held[j] < size)
        held[j] += 1

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.WAITING, held[j] == size)
        phase[j] = Phase.DONE
        held[j] = 0

    def waiting():
        return count_(phase[j] == Phase.WAITING for j in Job)

    def work_left():
        if rank == Stated.RISES:
            return sum_(size - held[j] for j in Job), waiting()
        if rank == Stated.NEGATIVE:
            return waiting(), sum_(1 - held[j] for j in Job)
        if rank == Stated.CAPPED:
            return waiting(), sum_(ite(held[j] < 7, 7 - held[j], 0) for j in Job)
        return 2 * waiting() + 1, sum_(size - held[j] for j in Job)

    @m.eventually(fairness=[m.progress()], rank=None if rank == Stated.NONE else work_left)
    def ends(j: Job):
        return phase[j] == Phase.DONE

    return m


def prove(rank, **options):
    return gangproof.prove(filling, rank=rank, any_values=["size"], only="ends", samples=500, **options)


@pytest.fixture
def _no_guesses(monkeypatch):
    routes = ProgressSearch.routes
    monkeypatch.setattr(ProgressSearch, "routes", lambda search: [next(routes(search))])
    monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))


@pytest.mark.extended
@pytest.mark.usefixtures("_no_guesses")
def test_a_stated_rank_is_proved_and_certified(tmp_path):
    proof = prove(Stated.RIGHT, certificate=tmp_path / "proof.smt2")
    assert proof.outcome is Outcome.HOLDS
    assert len(proof["ends"].reasoning.rank) == 2
    assert proof.certified == 1


@pytest.mark.extended(cases=1)
@pytest.mark.usefixtures("_no_guesses")
@pytest.mark.parametrize(
    ("rank", "held", "shown"),
    [
        (Stated.RISES, 2, ["finish(job1)", "(0, 1)", "(2, 0)"]),
        (Stated.NEGATIVE, 2, ["-1"]),
        (Stated.CAPPED, 7, ["take(job"]),
    ],
)
def test_a_wrong_rank_is_shown_with_its_values(rank, held, shown):
    failed = prove(rank)["ends"]
    assert failed.verdict.outcome is Outcome.UNKNOWN
    assert held in failed.blocked.state.values()
    assert all(text in failed.advice for text in shown)


@pytest.mark.slow
def test_the_search_goes_on_after_a_wrong_rank():
    assert prove(Stated.RISES).outcome is Outcome.HOLDS


def test_a_rank_changes_no_digest_and_is_stored():
    ranked = filling().finish()
    plain = filling(rank=Stated.NONE).finish()
    assert digest(ranked) == digest(plain)
    assert shape_of(ranked.properties[0], ranked) == shape_of(plain.properties[0], plain)
    assert repr(from_nodes(to_nodes(ranked), plain).properties[0].remarks.rank) == repr(
        ranked.properties[0].remarks.rank
    )
    assert not any("rank" in node for node in to_nodes(plain))


@pytest.mark.extended
def test_a_rank_follows_a_variation():
    replaced = Variation(filling()).replace_helper("waiting", lambda: 20)
    assert repr(replaced.properties[0].remarks.rank[0]) == "41"
    assert len(Variation(filling()).remove("take", "finish", "held").properties[0].remarks.rank) == 1
    wider = Variation(filling())
    wider.add_members(Phase, "LOST")
    read = {id(part.variable) for part in walk(*wider.properties[0].remarks.rank) if isinstance(part, Read)}
    assert read == set(map(id, wider.variables))


@pytest.mark.parametrize("rank", [3, lambda: True, lambda: None, lambda: (1, "two"), lambda other: 1, tuple])
def test_a_rank_must_be_a_function_that_returns_numbers(rank):
    m = filling()
    with pytest.raises(SpecError, match="rank"):

        @m.eventually(fairness=[], rank=rank)
        def empties(j: Job):
            return m.variables[1][j] == 0
