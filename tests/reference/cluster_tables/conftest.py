"""Reads tables of jobs and nodes from text."""

import pytest

import gangproof


@pytest.fixture
def scheduled(tmp_path):
    def schedule(jobs, nodes, policy="first-fit", **options):
        (tmp_path / "jobs.txt").write_text(jobs)
        (tmp_path / "nodes.txt").write_text(nodes)
        return gangproof.schedule(tmp_path / "jobs.txt", policy, nodes=tmp_path / "nodes.txt", **options)

    return schedule
