"""An incremental HiGHS linear program, re-solved from its last basis. Its results only guide the search."""

# float: linear programs; bounds and packings are derived from them on integers elsewhere
from typing import Any

import highspy
import numpy as np

from solver_placement.effort import Effort
from solver_placement.methods.arrays import Floats, Ints

Entries = tuple[Ints, Ints, Floats | Ints]
"""Rows, columns and values."""


class Program:
    """A maximisation with rows of at most ``limits``. ``work`` is a deterministic measure of effort."""

    def __init__(self, limits: Floats, **options: str | int | float | bool) -> None:
        self._highs: Any = highspy.Highs()  # type: ignore[no-untyped-call]
        self.set(**{"output_flag": False, "threads": 1, "presolve": "off", "simplex_strategy": 0, **options})
        self._highs.changeObjectiveSense(highspy.ObjSense.kMaximize)
        rows, none = len(limits), np.zeros(0, np.int32)
        self._highs.addRows(rows, np.full(rows, -np.inf), limits, 0, np.zeros(rows, np.int32), none, np.zeros(0))
        self.value = 0.0
        self.work = 0

    def set(self, **options: str | int | float | bool) -> None:
        """Set options of HiGHS."""
        for name, value in options.items():
            status = self._highs.setOptionValue(name, value)
            assert status == highspy.HighsStatus.kOk, name

    def add(self, gains: Floats, upper: Floats | Ints, *entries: Entries) -> None:
        """Append variables from 0 to ``upper``; ``entries`` number them from 0."""
        row, column, value = (np.concatenate(each) for each in zip(*entries, strict=True))
        order, n = np.argsort(column, kind="stable"), len(gains)
        starts = np.searchsorted(column[order], np.arange(n))
        status = self._highs.addCols(n, gains, np.zeros(n), upper, len(row), starts, row[order], value[order])
        assert status != highspy.HighsStatus.kError

    def remove(self, variables: Ints) -> None:
        """Delete ``variables``, given in ascending order. Later variables are renumbered."""
        self._highs.deleteCols(len(variables), variables)

    def bound(self, variables: Ints, lower: Floats | Ints, upper: Floats | Ints) -> None:
        """Change the bounds of ``variables``."""
        self._highs.changeColsBounds(len(variables), variables, lower, upper)

    def solve(self, effort: Effort) -> bool:
        """Return whether an optimum was found. ``value`` is then its objective."""
        if effort.left() <= 0:
            return False
        self.set(time_limit=self._highs.getRunTime() + effort.left())
        self._run()
        info = self._highs.getInfo()
        self.value = info.objective_function_value
        self.work += 20_000 + (max(info.simplex_iteration_count, 0) + 10) * self._highs.getNumNz() // 4
        return bool(self._highs.getModelStatus() == highspy.HighsModelStatus.kOptimal)

    def solve_whole(self, nodes: int, least: float, effort: Effort) -> bool:
        """Return whether an integer solution above ``least`` was found within ``nodes`` tree nodes."""

        def check_deadline(event: Any) -> None:
            if effort.left() <= 0:
                event.interrupt()

        variables = np.arange(self._highs.getNumCol())
        self._highs.clearSolver()
        self._highs.changeColsIntegrality(len(variables), variables, np.ones(len(variables), np.uint8))
        self.set(presolve="on", simplex_strategy=1, mip_max_nodes=nodes, mip_rel_gap=0.0, time_limit=effort.left())
        self.set(objective_bound=-least, mip_pscost_minreliable=0, mip_allow_restart=False)
        self._highs.cbMipInterrupt.subscribe(check_deadline)
        self._run()
        info = self._highs.getInfo()
        self.value = info.objective_function_value
        self.work += (max(info.simplex_iteration_count, 0) + 1000) * (self._highs.getNumNz() // 3 + 6000)
        return bool(info.primal_solution_status == highspy.kSolutionStatusFeasible and self.value >= least)

    def _run(self) -> None:
        """HiGHS keeps one pool of workers for each calling thread, and refuses a model that asks for another size.

        So the pool that the user's own model may have left is closed first, and ours afterwards.
        """
        highspy.Highs.resetGlobalScheduler(True)
        try:
            self._highs.run()
        finally:
            highspy.Highs.resetGlobalScheduler(True)

    def primal(self) -> Floats:
        """Return the value of each variable."""
        return np.array(self._highs.getSolution().col_value)

    def dual(self) -> Floats:
        """Return the nonnegative price of each row."""
        return np.array(self._highs.getSolution().row_dual).clip(0)
