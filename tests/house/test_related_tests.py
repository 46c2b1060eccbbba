"""`make test FILE=...` finds the tests of a file without any recording."""

from pathlib import Path

import pytest

from tests.helpers.related_tests import main, related_tests

FILES = {
    "engine/monitor.py": "import os\nNEVER_RETRIED = 1\ndef probe_idle_cluster(): ...",
    "tests/commands/test_simulate.py": "import os\ndef test_an_idle_cluster(): assert NEVER_RETRIED",
    "tests/commands/test_schedule.py": "import os\ndef test_a_full_cluster(): ...",
    "tests/other/test_yaml.py": "import os\ndef test_anchors(): ...",
}


@pytest.fixture
def root(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def test_rare_shared_words_rank_first_and_common_ones_count_for_nothing(root):
    names = [test.name for test in related_tests(root, Path("engine/monitor.py"))]
    assert names == ["test_simulate.py", "test_schedule.py"]


def test_a_test_file_stands_for_itself(root):
    test = Path("tests/other/test_yaml.py")
    assert related_tests(root, test) == [test]


@pytest.mark.parametrize("arguments", [["model/missing.py"], ["model"], [__file__, "--count=0"]])
def test_a_bad_argument_runs_no_test(arguments):
    with pytest.raises(SystemExit) as stopped:
        main(arguments)
    assert stopped.value.code == 2
