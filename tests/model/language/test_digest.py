"""A digest notices a changed spec, but not a reworded one."""

import hashlib

import gangproof
from model.language.printing.describe import describe
from model.language.storage.digest import accepted_digests, digest

RELEASED_GANG = "a79f62882038f436befc37315b275cdf4faccc6398b60b8869d1446c30b56d55"


def test_the_digest_of_the_first_release_is_accepted_only_for_the_same_machine():
    assert RELEASED_GANG in accepted_digests(gangproof.machine("gang"))
    assert RELEASED_GANG not in accepted_digests(gangproof.machine("gang", quota=5))


def test_docstrings_do_not_count():
    machine = gangproof.machine("gang")
    assert digest(machine) == hashlib.sha256(describe(machine, {}).encode()).hexdigest()
    assert not any(each.doc in describe(machine, {}) for each in (*machine.actions, *machine.properties))
