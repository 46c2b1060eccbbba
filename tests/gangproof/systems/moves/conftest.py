from random import Random

import pytest

from bench.live.moves import fragmented
from bench.live.situation import Situation
from tests.helpers.gangproof.fragmented import Objects, work


@pytest.fixture
def cluster(tmp_path):
    def build(nodes, *works, train="-", system="kubernetes", objects=()):
        works = [work("train", train, 8, "Job"), *works]
        situation = Situation("", fragmented(Random(0), nodes).nodes, works, list(objects))
        return Objects(situation, system, tmp_path, {own.name: own.options["nodes"] for own in works})

    return build
