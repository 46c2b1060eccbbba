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
    const [run, column] = [".run", ".gantt th.now"].map(find);
    const timeline = find(".gantt")?.parentElement;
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
  go(last);

  // A folded section has no layout, so the charts can scroll to the current step only when it opens.
  for (let fold = player.closest("details"); fold; fold = fold.parentElement.closest("details")) {
    fold.addEventListener("toggle", () => go(slider.valueAsNumber));
  }
}

// The browser would copy a file without its last newline, which breaks a patch.
addEventListener("copy", (event) => {
  const selection = getSelection();
  const file = [...document.querySelectorAll("pre.file")].find((each) => selection.containsNode(each, true));
  const letters = (text) => text.replace(/\s/g, "");
  if (!file || letters(String(selection)) !== letters(file.textContent)) return;
  event.clipboardData.setData("text/plain", file.textContent);
  event.preventDefault();
});

// A link opens the section that it leads to.
const reveal = (hash) => document.getElementById(hash.slice(1))?.querySelector(":scope > .fold")?.setAttribute("open", "");
addEventListener("click", (event) => reveal(event.target.closest("a")?.hash ?? ""));
reveal(location.hash);

// Paper cannot be unfolded.
addEventListener("beforeprint", () => {
  const folded = document.querySelectorAll("details:not([open])");
  folded.forEach((each) => (each.open = true));
  addEventListener("afterprint", () => folded.forEach((each) => (each.open = false)), { once: true });
});

// Filters, sorts and pages the long tables. Without scripts they show every row.
const PAGE = 25;
const collator = new Intl.Collator("en", { numeric: true });
for (const listing of document.querySelectorAll(".listing")) {
  const [body, filter, count, more] = ["tbody", "input", "output", ".more"].map((each) => listing.querySelector(each));
  const rows = [...body.rows].map((row) => ({
    row,
    text: [...row.cells].map((cell) => cell.textContent).join(" ").toLowerCase(),
  }));
  let limit = PAGE;
  const draw = () => {
    const words = filter.value.toLowerCase().split(/\s+/);
    const found = rows.filter(({ text }) => words.every((word) => text.includes(word)));
    body.replaceChildren(...found.slice(0, limit).map(({ row }) => row));
    count.textContent = `${Math.min(limit, found.length)} of ${found.length} rows`;
    more.hidden = found.length <= limit;
  };
  const headers = listing.querySelectorAll("th");
  headers.forEach((header, column) => header.addEventListener("click", () => {
    const sign = header.ariaSort === "ascending" ? -1 : 1;
    headers.forEach((each) => (each.ariaSort = null));
    header.ariaSort = sign > 0 ? "ascending" : "descending";
    rows.sort((...pair) => {
      const [a, b] = pair.map(({ row }) => row.cells[column]);
      return sign * (a.dataset.key ? a.dataset.key - b.dataset.key : collator.compare(a.textContent, b.textContent));
    });
    draw();
  }));
  filter.addEventListener("input", () => { limit = PAGE; draw(); });
  more.addEventListener("click", () => { limit *= 4; draw(); });
  listing.querySelector(".tools").hidden = rows.length < 2;
  draw();
}
