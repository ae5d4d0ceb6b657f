// The card with overdue and at-risk deliveries and today's on-time rate. It appears only if the
// deployment has promised times.

import { at, put } from "./dom.js";
import { percent } from "./overview.js";

/**
 * @typedef {{with_promise: number, overdue: number, at_risk: number, on_time: number, late: number, arrived: number}} Counts
 * @typedef {{promises?: Counts, closed_since?: string, as_of: object}} Answer
 */

/** The pause, in milliseconds, between two checks whether the deployment has promises by now. */
const pause = 300_000;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/**
 * Returns the share of the arrivals that were on time, among those with a promise, and the share
 * that had one; null if none had one.
 * @param {Counts} counts
 */
function onTime({ on_time: punctual, late, arrived }) {
  const judged = punctual + late;
  return judged > 0 && arrived > 0 ? { rate: punctual / judged, coverage: judged / arrived } : null;
}

export class Promises {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 10_000;
    this.used = false; // the deployment has promises; a filter without any does not hide the card
    this.probeAt = 0;
    this.asked = ""; // the request that answer belongs to
    /** @type {Answer | null} */
    this.answer = null;
    /** @type {{at: number, asOf: object} | null} */
    this.seen = null;
    this.turn = 0;
  }

  listen() {
    for (const show of ["overdue", "at_risk", "late"]) element("show-" + show).addEventListener("click", () => this.board.list.everything({ show }));
  }

  get path() {
    const { filters, today } = this.board;
    return "v1/counts?" + new URLSearchParams({ ...filters.value, promises: "true", ...today.wanted && { closed_since: today.wanted } });
  }

  chosen() { if (this.used && this.path !== this.asked) this.look(); }

  /** Ends the pause, because a delivery with a promise was listed. */
  noticed() {
    if (this.used) return;
    this.probeAt = 0;
    this.look();
  }

  async look() {
    const { board } = this;
    if (board.statuses.length === 0 || !this.used && !await this.probe()) return;
    const { path } = this, turn = ++this.turn;
    if (path !== this.asked) Object.assign(this, { asked: path, answer: null, seen: null });
    const answer = await board.get(path).catch(() => null);
    if (turn !== this.turn) return;
    if (answer) Object.assign(this, { answer, seen: { at: board.now(), asOf: answer.as_of } }); // otherwise the last one grows old
    if (answer?.promises) board.numbers.takeProblems("overdue", answer.promises.overdue);
    this.show();
  }

  /** Reports whether any delivery has a promise. Asking for the counts would make the service count its closed deliveries. */
  async probe() {
    const { board } = this;
    if (board.now() < this.probeAt) return false;
    this.probeAt = board.now() + this.every;
    const answer = await board.get("v1/statuses").catch(() => null);
    if (answer) this.probeAt = board.now() + pause;
    if (!answer?.has_promises || this.used) return this.used;
    this.used = true;
    board.chosen();
    return true;
  }

  show() {
    const { dayWords: w, today } = this.board, counts = this.answer?.promises;
    element("promises").hidden = !this.used;
    if (!this.used || !w) return;
    for (const name of /** @type {const} */ (["overdue", "at_risk"])) {
      put(element(name + "-total"), w.number(counts?.[name]));
      element(name).classList.toggle("any", Boolean(counts?.[name]));
    }
    const shares = counts && onTime(counts), since = this.answer?.closed_since;
    element("show-late").hidden = !shares;
    element("show-late").title = w.text("showLate");
    put(element("show-late"), !shares ? "" : w.text(today.wanted ? "onTimeToday" : "onTimeSince", {
      rate: percent(shares.rate), coverage: percent(shares.coverage), time: since && w.minute(since, this.board.serverNow()),
      zone: today.zoneNote,
    }));
  }
}
