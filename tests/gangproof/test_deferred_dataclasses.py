"""The command line compiles the methods of dataclasses late, and they behave as usual."""

import subprocess
import sys

PROGRAM = """
import dataclasses, inspect, pickle
from gangproof import _deferred_dataclasses

_deferred_dataclasses.install()
from reference.cluster.gang import User


class Admin(User):
    pass


assert Admin("a").groups == () and "__init__" not in vars(Admin)
user = User("a", ("b",))
assert repr(user) == "User(name='a', groups=('b',))"
assert {user: 1}[pickle.loads(pickle.dumps(user))] and user != dataclasses.replace(user, name="c")
assert list(inspect.signature(User).parameters) == ["name", "groups"]
assert User.__init__.__qualname__ == "User.__init__"
try:
    user.name = "c"
except dataclasses.FrozenInstanceError:
    pass
assert user.name == "a"
assert inspect.isfunction(vars(dataclasses.make_dataclass("Theirs", ["x"]))["__init__"])
"""


def test_methods_work_on_their_first_use():
    subprocess.run([sys.executable, "-c", PROGRAM], check=True)
