// Days beside each other: the lines of a chart that begins at 0. Pure.

/** pieces cuts points, {at, live}, where no answer was given: a gap is no 0. Each piece
 * has the minute of the day and the value of its points. */
export function pieces(points, begin, step) {
  const out = [];
  let last = -Infinity;
  for (const { at, live } of points) {
    const t = Date.parse(at);
    if (t - last > 1.5 * step) out.push([]);
    out.at(-1).push([(t - begin) / 60_000, live]);
    last = t;
  }
  return out;
}

/** valueAt returns what pieces have at a minute; null in a gap. */
export function valueAt(pieces, minute) {
  for (const piece of pieces) {
    if (minute < piece[0][0] - 5 || minute > piece.at(-1)[0] + 5) continue;
    return piece.reduce((best, point) => Math.abs(point[0] - minute) < Math.abs(best[0] - minute) ? point : best)[1];
  }
  return null;
}

/** top is the round number that a scale ends at, for values up to most. */
export function top(most) {
  if (most <= 4) return 4;
  const unit = 10 ** Math.floor(Math.log10(most));
  return [1, 1.5, 2, 3, 4, 5, 6, 8, 10].map((n) => n * unit).find((n) => n >= most);
}

/** polyline writes a piece as points in a box of 1440 by 100, 0 at its bottom. */
export const polyline = (piece, top) => piece.map(([minute, value]) => minute.toFixed(0) + "," + (100 - 100 * value / top).toFixed(1)).join(" ");
