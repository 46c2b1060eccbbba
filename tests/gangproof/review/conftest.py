import pytest

from gangproof.analysis.verification import verify


@pytest.fixture(autouse=True)
def failures_are_not_contained(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GANGPROOF_DEBUG", "1")


@pytest.fixture(scope="session")
def verified_futures():
    return []


@pytest.fixture(autouse=True)
def equal_futures_are_verified_once(monkeypatch, verified_futures):
    """Many tests review the same example, and most of that time goes into the clusters of its future gangs."""

    def once(cluster, **options):
        for question, answer in verified_futures:
            if question == (cluster, options):
                return answer
        verified_futures.append(((cluster, options), answer := verify(cluster, **options)))
        return answer

    monkeypatch.setattr("gangproof.analysis.lasting.verify", once)
