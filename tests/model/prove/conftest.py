"""The certificate of `gang`, once for all tests."""

import pytest

from model.language import Machine
from specs._support.loading import load_spec
from tests.helpers.model.certificates import written


@pytest.fixture(scope="session")
def gang() -> Machine:
    """The shipped spec."""
    return load_spec("gang", [])


@pytest.fixture(scope="session")
def text(gang: Machine) -> str:
    """Its certificate."""
    return written(gang)
