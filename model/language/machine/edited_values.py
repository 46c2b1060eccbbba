"""Finds a plain value that a machine has read from a notebook, and that the cells no longer give.

    In[1]  LIMIT = 3
    In[2]  room = LIMIT - 1
    In[3]  m = ...           # a guard reads room

If In[1] is edited and runs again, ``m`` keeps the old limit, even if In[3] runs again too. A cell that gives the name
another value further down changes nothing: a new kernel would build the same machine.
"""

from collections.abc import Iterable

from gangproof.runtime.assignments import Assignment
from gangproof.runtime.cells import CellRun, Notebook
from model.language.terms.environments import Directory


def first_outdated(used: Iterable[Assignment], notebook: Notebook) -> Assignment | None:
    """Return one of ``used``, or of their inputs, whose cell has been deleted or now gives another value."""
    pending = list(used)
    seen: set[Assignment] = set()
    while pending:
        assignment = pending.pop()
        name = assignment.statement.name
        is_machine = issubclass(type(notebook.namespace.get(name)), Directory)  # which has its own provenance
        if assignment in seen or is_machine:
            continue
        seen.add(assignment)
        then, now = assignment.run, notebook.now(assignment.run)
        is_removed = notebook.is_deleted(then) or not _texts(name, now)
        if is_removed and assignment.repeats is not None:
            pending.append(assignment.repeats)  # a new kernel takes the same value from there
        elif notebook.is_deleted(then):
            return assignment
        elif now is then:
            pending += assignment.inputs
        elif name in then.simple_values:
            if (name, then.simple_values[name]) not in notebook.simple_values_of(now).items():
                return assignment
            # The value is the same, however it is computed now.
            pending += [now.assignments[name]] if name in now.assignments else []
        elif _texts(name, now) != _texts(name, then):
            return assignment
        else:
            pending += assignment.inputs
    return None


def _texts(name: str, run: CellRun) -> list[str]:
    return [statement.text for statement in run.statements if statement.name == name]
