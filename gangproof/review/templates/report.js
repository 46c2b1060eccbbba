"use strict";

// Moves a cursor through each counterexample. It only copies nodes of the page and never parses text as HTML.
for (const player of document.querySelectorAll(".player")) {
  const find = (selector) => player.querySelector(selector);
  const slider = find("input");
  const last = Number(slider.max);

  const show = (wanted) => {
    const step = Math.min(Math.max(wanted, 0), last);
    const row = find(`.steps tr[data-step="${step}"]`);
    slider.value = step;
    slider.setAttribute("aria-valuetext", `${step}: ${row.querySelector(".call").textContent}`);
    find("output").textContent = `Step ${step} of ${last}`;
    find(".difference").replaceChildren(...row.querySelector(".what").cloneNode(true).childNodes);
    for (const part of player.querySelectorAll("[data-step]")) {
      part.classList.toggle("now", Number(part.dataset.step) === step);
      part.classList.toggle("later", Number(part.dataset.step) > step);
    }
    return row;
  };

  // Scrolls the charts, not the page: the slider has to stay under the pointer.
  const go = (wanted) => {
    const row = show(wanted);
    const [run, timeline, column] = [".run", ".scroll", ".gantt th.now"].map(find);
    run.scrollTop = row.offsetTop - run.clientHeight / 3;
    if (timeline) timeline.scrollLeft = column.offsetLeft + 2 * column.offsetWidth - timeline.clientWidth;
  };

  slider.addEventListener("input", () => go(slider.valueAsNumber));
  player.addEventListener("click", (event) => {
    const { move, step } = event.target.closest("[data-move], [data-step]")?.dataset ?? {};
    if (move) go(slider.valueAsNumber + Number(move));
    else if (step) show(Number(step));
  });
  player.addEventListener("keydown", (event) => {
    const step = slider.valueAsNumber;
    const wanted = { ArrowLeft: step - 1, ArrowRight: step + 1, Home: 0, End: last }[event.key];
    if (wanted === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    go(wanted);
  });
  find(".controls").hidden = last === 0;
  show(last);
}

// Paper cannot be unfolded.
addEventListener("beforeprint", () => {
  const folded = document.querySelectorAll("details:not([open])");
  folded.forEach((each) => (each.open = true));
  addEventListener("afterprint", () => folded.forEach((each) => (each.open = false)), { once: true });
});
