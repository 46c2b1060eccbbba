import pytest


@pytest.fixture(autouse=True)
def failures_are_not_contained(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GANGPROOF_DEBUG", "1")
