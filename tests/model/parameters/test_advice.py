"""The advice on a spec that differs between sizes follows the kind of the declaration that differs."""

from model.language import Machine, Sort, require
from model.language.data.mappings import IN_BY_SIZE
from model.parameters.family.advice import advice_on_difference
from model.parameters.family.forms import Form


class Job(Sort):
    pass


class Team(Sort):
    pass


def text(mapping="team", end=3, limit=2):
    m = Machine("counter")
    m.sort(Job, 2)
    m.sort(Team, 2)
    m.mapping(mapping, Job, Team, (0, 1))
    count = m.scalar("count", range(end), init=0)

    @m.action
    def add():
        require(count < limit)
        count.next += 1

    return Form(m.finish()).text()


def test_a_mapping_and_a_variable_get_their_own_advice_and_an_action_none():
    on_mapping = advice_on_difference(text(), text(mapping="owner"))
    on_variable = advice_on_difference(text(), text(end=4))
    assert IN_BY_SIZE in on_mapping
    assert on_variable not in ("", on_mapping)
    assert advice_on_difference(text(), text(limit=1)) == ""
