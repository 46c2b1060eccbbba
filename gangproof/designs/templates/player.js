"use strict";

// Steps through each run. Names only ever become textContent, never HTML.
for (const player of document.querySelectorAll(".player")) {
  const find = (selector) => player.querySelector(selector);
  const slider = find("input");
  const rows = [...player.querySelectorAll(".steps tbody tr")];
  const changes = rows.map((row) => JSON.parse(row.dataset.changes ?? "[]"));
  const cells = new Map([...player.querySelectorAll(".state tbody tr")].map((row) => [row.dataset.cell, row]));
  const last = rows.length - 1;
  let step = last;

  // Scrolls the pane, not the page: the slider has to stay under the pointer.
  const reveal = (pane, row) => {
    if (row) pane.scrollTop = row.offsetTop - pane.clientHeight / 3;
  };

  const show = (wanted) => {
    const target = Math.min(Math.max(wanted, 0), last);
    const set = (cell, value) => (cells.get(cell).cells[1].textContent = value);
    for (; step > target; step--) for (const [cell, before] of changes[step]) set(cell, before);
    while (step < target) for (const [cell, , after] of changes[++step]) set(cell, after);
    const changed = new Set(changes[step].map(([cell]) => cell));
    for (const [cell, row] of cells) row.classList.toggle("changed", changed.has(cell));
    for (const part of player.querySelectorAll("[data-step]")) {
      part.classList.toggle("now", Number(part.dataset.step) === step);
      part.classList.toggle("later", Number(part.dataset.step) > step);
    }
    slider.value = step;
    find("output").textContent = `Step ${step} of ${last}: ${rows[step].querySelector(".call").textContent}`;
    slider.setAttribute("aria-valuetext", find("output").textContent);
    find(".when").textContent = step ? `After step ${step}` : "At the start";
    reveal(find(".steps"), rows[step]);
    reveal(find(".state"), find(".state .changed"));
    const [chart, column] = [find(".gantt")?.parentElement, find(".gantt th.now")];
    if (chart) chart.scrollLeft = column.offsetLeft + 2 * column.offsetWidth - chart.clientWidth;
  };

  slider.addEventListener("input", () => show(slider.valueAsNumber));
  player.addEventListener("click", (event) => {
    const clicked = event.target.closest("[data-move], [data-step]")?.dataset;
    if (clicked) show(clicked.move ? step + Number(clicked.move) : Number(clicked.step));
  });
  player.addEventListener("keydown", (event) => {
    const wanted = { ArrowLeft: step - 1, ArrowRight: step + 1, Home: 0, End: last }[event.key];
    if (wanted === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    show(wanted);
  });
  find(".controls").hidden = last === 0;
  show(last);
}
