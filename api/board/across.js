// A table that is wider than the screen, and scrolls sideways behind its first column.

/** How many pixels of a cell can be out of sight before a digit is. */
const padding = 6;

/**
 * Scrolls by whole columns until the sorted column is in sight.
 * @param {HTMLTableElement} table
 */
export function revealSorted(table) {
  const frame = /** @type {HTMLElement} */ (table.parentElement), heads = Array.from(table.rows[0].cells);
  const sorted = heads.find((head) => head.ariaSort);
  if (!sorted) return;
  const hidden = sorted.offsetLeft + sorted.offsetWidth - frame.clientWidth;
  const stops = heads.slice(1).map((head) => head.offsetLeft - heads[0].offsetWidth);
  if (hidden > frame.scrollLeft) frame.scrollLeft = stops.find((stop) => stop >= hidden) ?? hidden;
}

/**
 * Hides the numbers of the columns that an edge cuts, because a part of 152 reads as 1 or 52.
 * @param {HTMLTableElement} table
 */
export function hideCutNumbers(table) {
  const [names, ...columns] = Array.from(table.rows[0].cells, (head) => head.getBoundingClientRect());
  const { right } = /** @type {HTMLElement} */ (table.parentElement).getBoundingClientRect();
  for (const [i, column] of columns.entries()) {
    const isCut = column.right > right + padding || column.left < names.right - padding;
    for (const row of table.tBodies[0].rows) row.cells[i + 1]?.classList.toggle("cut", isCut);
  }
}
