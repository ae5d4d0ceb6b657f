// The deliveries that closed since midnight, by outcome. If the service cannot count from
// midnight, the card shows its whole window and says since when.

import { at, make, put } from "./dom.js";
import { percent } from "./overview.js";

/** How long to wait, in milliseconds, before asking for midnight again after it was rejected. */
const retryAfter = 600_000;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

export class Today {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 1_000;
    this.rejectedAt = -Infinity;
    this.streamed = ""; // the closed_since of the open stream
    this.windowStart = ""; // the closed_since of the last counts of the stream
  }

  listen() {
    element("closed").addEventListener("click", (event) => {
      const outcome = /** @type {Element} */ (event.target).closest("li");
      if (outcome) this.board.list.inStatus(outcome.dataset.status);
    });
  }

  get midnight() { return new Date(this.board.zone.midnight(this.board.serverNow())).toISOString(); }

  /** What follows a text about today: the time zone in parentheses, unless the browser has the same time. */
  get zoneNote() {
    const label = this.board.zone.label(this.board.serverNow());
    return label && ` (${label})`;
  }

  /** The closed_since for the stream; "" for the whole window. */
  get wanted() { return this.board.now() - this.rejectedAt > retryAfter ? this.midnight : ""; }

  /** The start of what the card counts, which is also that of the lists of closed deliveries. */
  get since() { return this.wanted || this.windowStart; }

  /**
   * Takes in counts of the stream. The counts of several filters at once do not say where the window starts.
   * @param {{closed_since: string | null}} counts
   */
  take({ closed_since: start }) {
    const before = this.since;
    this.windowStart = start ?? "";
    if (this.since !== before) this.board.chosen();
  }

  /** Returns the parameters for a stream that is being opened. */
  parameters() {
    this.streamed = this.wanted;
    return this.streamed ? { closed_since: this.streamed } : {};
  }

  /**
   * Reconnects without closed_since if a problem is about it, and reports whether it was.
   * @param {{type?: string, errors?: {parameter: string}[]} | undefined} problem
   */
  handles(problem) {
    if (!this.streamed || problem?.type !== "/problems/window-unavailable" && !problem?.errors?.some((e) => e.parameter === "closed_since")) return false;
    this.rejectedAt = this.board.now();
    this.board.connection.reconnect();
    return true;
  }

  /** Starts the next day. */
  look() {
    const { connection } = this.board;
    if (connection.query === undefined || this.streamed === this.wanted) return;
    this.streamed = this.wanted;
    connection.reconnect();
  }

  show() {
    const { dayWords: w, numbers: { answer }, list, statuses } = this.board;
    if (!w) return;
    /** @type {Record<string, number>} */
    const closed = answer?.closed ?? {};
    const counted = Object.keys(closed), total = counted.reduce((sum, name) => sum + closed[name], 0);
    const names = counted.length > 0 ? counted : statuses.filter((/** @type {any} */ s) => s.terminal).map((/** @type {any} */ s) => s.name);
    const good = statuses.filter((/** @type {any} */ s) => s.terminal && s.successful).map((/** @type {any} */ s) => s.name);
    const bad = good.length > 0 ? counted.filter((name) => !good.includes(name)) : [], since = answer?.closed_since;
    const title = Date.parse(since) === Date.parse(this.midnight) ? "closedToday" : "closedSince";
    const time = since && w.minute(since, this.board.serverNow());
    put(element("closed-title"), since ? w.text(title, { time }) + this.zoneNote : w.text("closed"));
    put(element("closed-total"), w.number(counted.length > 0 ? total : undefined));
    put(element("closed-share"), answer && counted.length === 0 ? w.text("closedNotCombined") :
      total > 0 && bad.length > 0 ? w.text("unsuccessful", { share: percent(bad.reduce((sum, name) => sum + closed[name], 0) / total) }) : "");
    element("closed-share").title = bad.map((name) => this.board.label(name)).join(", ");
    put(element("closed"), ...names.map((/** @type {string} */ name) => make("li", { "data-status": name, class: closed[name] ? "" : "zero" },
      make("button", { type: "button", "aria-pressed": String(list.status === name) },
        make("span", {}, this.board.label(name)), " ", make("b", {}, w.number(closed[name]))))));
  }
}
