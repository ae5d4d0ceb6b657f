// A table that is wider than the screen, and scrolls sideways behind its first column.

/** How many pixels of a cell can be out of sight before a digit is. */
const padding = 6;

/** @param {HTMLTableElement} table */
const frameOf = (table) => /** @type {HTMLElement} */ (table.parentElement);

/**
 * Tells the style sheet where a column comes to rest. On a wall, where nobody scrolls, it shrinks the table to its frame.
 * @param {HTMLTableElement} table
 * @param {boolean} isOnWall
 */
export function fit(table, isOnWall) {
  const frame = frameOf(table);
  table.style.removeProperty("zoom");
  if (isOnWall && table.offsetWidth > frame.clientWidth) table.style.setProperty("zoom", String(frame.clientWidth / (table.offsetWidth + padding)));
  frame.style.scrollPaddingLeft = (table.rows[0].cells[0]?.offsetWidth ?? 0) + "px";
}

/**
 * Scrolls by whole columns until the sorted column is in sight, or else the first marked cell.
 * @param {HTMLTableElement} table
 */
export function revealSorted(table) {
  const frame = frameOf(table), [names, ...heads] = Array.from(table.rows[0].cells).filter((head) => head.offsetWidth > 0);
  const wanted = heads.find((head) => head.ariaSort) ?? /** @type {HTMLElement | null} */ (table.querySelector(".marked"));
  if (!wanted || !names) return;
  const stopOf = (/** @type {HTMLElement} */ cell) => cell.offsetLeft - names.offsetWidth;
  const least = wanted.offsetLeft + wanted.offsetWidth - frame.clientWidth, most = stopOf(wanted);
  if (frame.scrollLeft < least || frame.scrollLeft > most) frame.scrollLeft = Math.min(heads.map(stopOf).find((stop) => stop >= least) ?? most, most);
}

/**
 * Hides the numbers of the columns that an edge cuts, because a part of 152 reads as 1 or 52. In the middle of a swipe, no
 * column may be whole. All numbers then stay.
 * @param {HTMLTableElement} table
 */
export function hideCutNumbers(table) {
  const [names, ...columns] = Array.from(table.rows[0].cells, (head) => head.getBoundingClientRect());
  const { right } = frameOf(table).getBoundingClientRect();
  const whole = columns.map((column) => column.width > 0 && column.right <= right + padding && column.left >= names.right - padding);
  for (const [i, isWhole] of whole.entries()) {
    for (const row of table.tBodies[0].rows) row.cells[i + 1]?.classList.toggle("cut", !isWhole && whole.includes(true));
  }
}
