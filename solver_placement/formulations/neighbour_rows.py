"""Affinity, anti-affinity and topology spread as CP-SAT constraints on pod counts."""

from collections.abc import Iterable, Mapping, Sequence

from ortools.sat.python import cp_model

from solver_placement.classes.neighbours import Apart, Even, Level, Rule, Together

type Expr = cp_model.LinearExpr | int
Cells = Mapping[int, Sequence[tuple[int, Expr]]]
"""Pairs of place and count, by pod class. A place may repeat, and a fixed count is an int."""

MAX_PODS = 2**28
"""More pods than the emptiest domain of any cluster has."""


def add_rules(model: cp_model.CpModel, rules: Iterable[Rule], cells: Cells) -> None:
    """Constrain ``cells`` to satisfy ``rules``."""
    for rule in rules:
        match rule:
            case Apart():
                _apart(model, rule, cells)
            case Together():
                _together(model, rule, cells)
            case Even():
                _even(model, rule, cells)


def total(terms: Iterable[Expr]) -> Expr:
    """Return the sum, as an int if all terms are ints."""
    listed = list(terms)
    numbers = [term for term in listed if isinstance(term, int)]
    return sum(numbers) if len(numbers) == len(listed) else cp_model.LinearExpr.sum(listed)


def _by_domain(cells: Cells, classes: Iterable[int], level: Level) -> dict[int, Expr]:
    terms: dict[int, list[Expr]] = {}
    for t in sorted(classes):
        for place, count in cells.get(t, ()):
            terms.setdefault(int(level.domain[place]), []).append(count)
    return {d: total(each) for d, each in terms.items()}


def _any(model: cp_model.CpModel, count: Expr) -> cp_model.IntVar:
    flag = model.new_bool_var("")
    model.add(count >= flag)
    model.add(count <= 0).only_enforce_if(~flag)
    return flag


def _apart(model: cp_model.CpModel, rule: Apart, cells: Cells) -> None:
    """A domain has one pod that both carries the term and is selected, or only carriers, or only selected pods."""
    kinds = (rule.carriers & rule.selected, rule.carriers - rule.selected, rule.selected - rule.carriers)
    tables = [_by_domain(cells, classes, rule.level) for classes in kinds]
    for d in sorted({d for table in tables for d, count in table.items() if d >= 0 and not isinstance(count, int)}):
        both, carriers, selected = (table.get(d, 0) for table in tables)
        if rule.level.running[d]:
            model.add(both + carriers <= 0)
        if rule.guards[d]:
            model.add(both + selected <= 0)
        model.add(both + total(_any(model, table[d]) for table in tables[1:] if d in table) <= 1)


def _together(model: cp_model.CpModel, rule: Together, cells: Cells) -> None:
    """A domain with carriers needs a selected pod that is not a carrier, or the first carrier placed."""
    first: dict[int, list[tuple[int, Expr]]] = {}
    if not any(level.running.any() for level in rule.levels):
        for t in sorted(rule.carriers & rule.selected):
            for place, count in cells.get(t, ()):
                flag = model.new_bool_var("")
                model.add(flag <= count)
                first.setdefault(t, []).append((place, flag))
        model.add(total(flag for each in first.values() for _, flag in each) <= 1)
    for level in rule.levels:
        others, begun = _by_domain(cells, rule.selected - rule.carriers, level), _by_domain(first, first, level)
        for d, count in _by_domain(cells, rule.carriers, level).items():
            if d < 0:
                model.add(count <= 0)
            elif not level.running[d]:
                model.add(_any(model, count) <= others.get(d, 0) + begun.get(d, 0))


def _even(model: cp_model.CpModel, rule: Even, cells: Cells) -> None:
    level = rule.level
    carriers = _by_domain(cells, rule.carriers, level)
    if not carriers:
        return
    running = level.running[:-1].tolist()
    selected, alike = (_by_domain(cells, each, level) for each in (rule.selected, rule.selected & rule.carriers))
    everyone = _by_domain(cells, cells, level) if len(rule.certain) < len(running) else {}
    fewest = model.new_int_var(0, MAX_PODS, "")
    launched = {d: _any(model, count) for d, count in everyone.items() if d >= 0 and d not in rule.certain}
    for d in sorted(rule.certain):
        model.add(fewest <= selected.get(d, 0) + running[d])
    for d, flag in launched.items():
        model.add(fewest <= selected.get(d, 0)).only_enforce_if(flag)
    model.add(total(launched.values()) + len(rule.certain) >= rule.min_domains * _any(model, fewest))
    for d, count in carriers.items():
        if d < 0:
            model.add(count <= 0)
            continue
        row = model.add(alike.get(d, 0) + running[d] - fewest <= rule.max_skew)
        if running[d] > rule.max_skew:
            row.only_enforce_if(_any(model, count))
