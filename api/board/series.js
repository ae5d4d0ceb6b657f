// What the page remembers of a number: a bounded history, and its line. Pure.

/** gap is the usual longest time between two values that a line joins, in milliseconds. The
 * history has one a minute. */
const gap = 90_000;

/** Series holds the last value of each step, for at most the span, both in milliseconds. */
export class Series {
  constructor(step = 20_000, span = 3600_000, drawn = true) {
    this.drawn = drawn;
    this.step = step;
    this.span = span;
    this.samples = [];
    this.lines = []; // as they were when the last step began
  }

  /** add takes in a value at a time, whose line goes on if the next one is within its reach.
   * A clock that goes back begins anew. */
  add(at, value, reach = gap) {
    const slot = Math.floor(at / this.step);
    const last = this.samples.at(-1);
    if (last && slot < last.slot) this.samples = [];
    if (last && slot === last.slot) {
      Object.assign(last, { at, value });
      return;
    }
    this.samples.push({ slot, at, value, reach });
    while (this.samples[0].slot <= slot - this.span / this.step) this.samples.shift();
    this.lines = this.draw();
  }

  /** precede puts older values, {at, value, reach} in the order of time, before its own. */
  precede(values) {
    const own = this.samples;
    this.samples = [];
    for (const { at, value, reach } of values) if (own.length === 0 || Math.floor(at / this.step) < own[0].slot) this.add(at, value, reach);
    for (const { at, value, reach } of own) this.add(at, value, reach);
    this.lines = this.draw();
  }

  /** last is the newest value; undefined without any. */
  get last() { return this.samples.at(-1)?.value; }

  /** change returns by how much the value moved, and in how many seconds; null while
   * they are fewer than least, which say nothing. With most, it looks back so many
   * seconds at most. */
  change(most = Infinity, least = 10) {
    const last = this.samples.at(-1), first = this.samples.find((s) => last.at - s.at <= most * 1000);
    if (!first || last.at - first.at < least * 1000) return null;
    return { by: last.value - first.value, seconds: (last.at - first.at) / 1000 };
  }

  /** pieces are the samples, cut where there were none for a while. */
  get pieces() {
    const out = [];
    for (const [i, sample] of this.samples.entries()) {
      if (i === 0 || sample.at - this.samples[i - 1].at > this.samples[i - 1].reach) out.push([]);
      out.at(-1).push(sample);
    }
    return out;
  }

  /** draw makes the lines: the points of each piece and of the area below it, in a box of 100 by 24
   * from the first sample to the last, which begins at 0: a change looks as large as it is. */
  draw() {
    if (!this.drawn || this.samples.length < 2) return [];
    const most = Math.max(1, ...this.samples.map((s) => s.value));
    const from = this.samples[0].slot, width = this.samples.at(-1).slot - from;
    const x = ({ slot }) => (100 * (slot - from) / width).toFixed(1), y = ({ value }) => (23 - 22 * value / most).toFixed(1);
    return this.pieces.map((piece) => {
      const points = piece.map((s) => x(s) + "," + y(s)).join(" ");
      return { points, area: `${x(piece[0])},24 ${points} ${x(piece.at(-1))},24` };
    });
  }
}
