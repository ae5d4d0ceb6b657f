// The card with overdue and at-risk deliveries and today's on-time rate. It appears only if the
// deployment has promised times.

import { at, put } from "./dom.js";
import { percent } from "./overview.js";

/**
 * @typedef {{with_promise: number, overdue: number, at_risk: number, on_time: number, late: number}} Counts
 * @typedef {{promises?: Counts, closed?: Record<string, number>, as_of: object}} Answer
 */

/** The longest pause, in milliseconds, between two requests to a deployment without promises. */
const longestPause = 600_000;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/**
 * Returns the share of successful deliveries that were on time, among those with a promise, and the share
 * that had one; null if none had one.
 * @param {Answer} answer
 * @param {{name: string, successful?: boolean}[]} statuses
 */
export function onTime({ promises, closed }, statuses) {
  const judged = promises ? promises.on_time + promises.late : 0;
  const successful = statuses.reduce((sum, s) => sum + (s.successful && closed?.[s.name] || 0), 0);
  return promises && judged > 0 && successful > 0 ? { rate: promises.on_time / judged, coverage: judged / successful } : null;
}

export class Promises {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 10_000;
    this.used = false; // the deployment has promises; a filter without any does not hide the card
    this.unsupported = false; // the service has rejected the last request
    this.pause = this.every;
    this.probeAt = 0;
    this.asked = ""; // the request that answer belongs to
    /** @type {Answer | null} */
    this.answer = null;
    /** @type {{at: number, asOf: object} | null} */
    this.seen = null;
    this.turn = 0;
  }

  listen() {
    for (const show of ["overdue", "at_risk"]) element("show-" + show).addEventListener("click", () => this.board.list.everything({ show }));
  }

  get path() {
    const { filters, today } = this.board;
    return "v1/counts?" + new URLSearchParams({ ...filters.value, promises: "true", ...today.wanted && { closed_since: today.wanted } });
  }

  chosen() { if (this.used && this.path !== this.asked) this.look(); }

  /** Ends the pause, because a delivery with a promise was listed. */
  noticed() {
    if (this.used || this.unsupported) return;
    this.probeAt = 0;
    this.look();
  }

  async look() {
    const { board } = this;
    if (board.statuses.length === 0 || !this.used && !await this.probe()) return;
    const { path } = this, turn = ++this.turn;
    if (path !== this.asked) Object.assign(this, { asked: path, answer: null, seen: null });
    const answer = await this.get(path);
    if (turn !== this.turn) return;
    if (answer) Object.assign(this, { answer, seen: { at: board.now(), asOf: answer.as_of } }); // otherwise the last one grows old
    this.show();
  }

  /** Reports whether any delivery has a promise. While none has, it asks less and less often. */
  async probe() {
    if (this.board.now() < this.probeAt) return false;
    this.probeAt = this.board.now() + this.pause;
    const counts = (await this.get("v1/counts?promises=true"))?.promises;
    if (counts || this.unsupported) this.pause = Math.min(2 * this.pause, longestPause);
    this.use(counts !== undefined && counts.with_promise + counts.on_time + counts.late > 0);
    return this.used;
  }

  /**
   * Returns null for any failure. A table of an older semantics version responds with 409, and a replica
   * of an older release rejects the parameter: both have no promises to show.
   * @param {string} path
   * @returns {Promise<Answer | null>}
   */
  async get(path) {
    try {
      const answer = await this.board.get(path);
      this.unsupported = false;
      return answer;
    } catch (error) {
      const { status, problem } = /** @type {{status?: number, problem?: {errors?: {parameter: string}[]}}} */ (error);
      this.unsupported = status === 409 || Boolean(problem?.errors?.some((e) => e.parameter === "promises"));
      if (status === 409) this.use(false);
      return null;
    }
  }

  /** @param {boolean} used */
  use(used) {
    if (used === this.used) return;
    Object.assign(this, { used, answer: null, seen: null });
    this.board.chosen();
  }

  show() {
    const { words: w, statuses, today } = this.board, counts = this.answer?.promises;
    element("promises").hidden = !this.used;
    if (!this.used || !w) return;
    for (const name of /** @type {const} */ (["overdue", "at_risk"])) {
      put(element(name + "-total"), w.number(counts?.[name]));
      element(name).classList.toggle("any", Boolean(counts?.[name]));
    }
    const shares = this.answer && onTime(this.answer, statuses);
    put(element("on-time"), !shares ? "" : w.text(today.wanted ? "onTimeToday" : "onTimeSince", {
      rate: percent(shares.rate), coverage: percent(shares.coverage), time: today.since && w.minute(today.since, this.board.serverNow()),
    }));
  }
}
