// Yesterday's closed deliveries. While the window of closed deliveries reaches back that far, the total is
// exact. Otherwise it comes from the history, and the text names the time that it covers.

import { at, put } from "./dom.js";

/**
 * @typedef {Record<string, number>} Closed
 * @typedef {{at: string, closed?: Closed, closed_since?: string | null, warnings?: object[]}} Point
 * @typedef {{closed: Closed, from?: number, to?: number, doubtful?: boolean}} Total Without from and to, it covers exactly the day.
 */

const hour = 3_600_000, refreshAfter = 300_000, retryAfter = 30_000;

/** @param {number} time */
const iso = (time) => new Date(time).toISOString();

/**
 * Chooses among the last points of a day the latest that counts from the day's start. There is none after
 * a gap, a quiet evening or a day of 23 hours; then it is the last point, if that covers roughly the day.
 * On a day of 25 hours, the last 24-hour window that starts at midnight ends an hour before the day does.
 * @param {Point[]} points in the order of time
 * @param {number} start
 * @returns {Total | null}
 */
export function recorded(points, start) {
  /** @param {Point} point */
  const since = (point) => Date.parse(point.closed_since ?? "");
  const point = points.findLast((p) => since(p) === start) ?? points.findLast((p) => Math.abs(since(p) - start) < 12 * hour);
  if (!point?.closed) return null;
  return { closed: point.closed, to: Date.parse(point.at), doubtful: Boolean(point.warnings), ...since(point) !== start && { from: since(point) } };
}

export class Yesterday {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 1_000;
    this.subject = ""; // the day and the filter of total
    this.refreshAt = 0;
    /** @type {Total | null} */
    this.total = null;
  }

  get wanted() { return this.board.zone.midnight(this.board.serverNow()) + this.board.connection.wanted; }

  async look() {
    const { board, wanted } = this, { answer } = board.numbers;
    if (!answer || board.connection.combined || wanted === this.subject && board.now() < this.refreshAt) return;
    const start = board.zone.midnight(board.serverNow(), 1), end = board.zone.midnight(board.serverNow());
    const inWindow = Date.parse(answer.as_of.event_time) - 1000 * answer.closed_window_seconds <= start;
    if (wanted !== this.subject) Object.assign(this, { subject: wanted, total: null });
    this.refreshAt = board.now() + retryAfter;
    try {
      const total = inWindow && await this.counted(start, end).catch(() => null) || await this.fromHistory(start, end);
      if (wanted !== this.wanted) return;
      this.total = total;
      this.refreshAt = board.now() + refreshAfter;
    } catch { /* the last total stays until the retry */ }
    this.show();
  }

  /**
   * Subtracts today's closings from those since yesterday. That is exact only if none was added between
   * the two requests, so today's are read before and after, at ascending positions.
   * @param {number} start
   * @param {number} end
   * @returns {Promise<Total | null>}
   */
  async counted(start, end) {
    let position = "";
    /** @type {(since: number) => Promise<Closed>} */
    const closedSince = async (since) => {
      const query = new URLSearchParams({ ...this.board.filters.value, closed_since: iso(since), ...position && { min_position: position, wait: "2s" } });
      const answer = await this.board.get("v1/counts?" + query);
      ({ position } = answer.as_of);
      return answer.closed;
    };
    let before = await closedSince(end);
    for (let tries = 0; tries < 5; tries++) {
      const both = await closedSince(start), after = await closedSince(end);
      if (JSON.stringify(after) === JSON.stringify(before)) return { closed: Object.fromEntries(Object.entries(both).map(([name, n]) => [name, n - after[name]])) };
      before = after;
    }
    return null;
  }

  /**
   * @param {number} start
   * @param {number} end
   */
  async fromHistory(start, end) {
    const query = new URLSearchParams({ ...this.board.filters.value, from: iso(end - 2 * hour), to: iso(end), step: "1m" });
    return recorded((await this.board.get("v1/counts/history?" + query)).points, start);
  }

  show() {
    const { dayWords: w } = this.board, line = /** @type {HTMLElement} */ (at("yesterday"));
    const total = this.subject === this.wanted ? this.total : null, outcomes = Object.entries(total?.closed ?? {}).filter(([, n]) => n > 0);
    line.hidden = outcomes.length === 0;
    if (!total || !w) return;
    const { from, to } = total, now = this.board.serverNow(), n = w.number(outcomes.reduce((sum, [, count]) => sum + count, 0));
    const text = from ? w.text("closedBetween", { n, from: w.minute(from, now), to: w.minute(to, now) }) :
      to ? w.text("yesterdayUntil", { n, time: w.minute(to) }) : w.text("yesterday", { n });
    put(line, total.doubtful ? w.text("recordedWithWarning", { text }) : text);
    line.title = outcomes.map(([name, count]) => this.board.label(name) + " " + w.number(count)).join("\n");
  }
}
