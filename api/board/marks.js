// The line of the collapsed overview that names a slow or stalled step. All boards get it from one scan of the service.

import { at, make, put } from "./dom.js";

/**
 * @typedef {import("./flow.js").Group} Group
 * @typedef {{by: string, value: string, status: string, mark: string, others: number}} Finding The worst step, and how many other groups have a mark.
 */

/** The dimensions whose groups the service compares. The more specific one comes first. */
const compared = ["store_id", "region"];

/** The most groups that the API returns at once. */
const mostGroups = 500;

/**
 * Returns the first of the items with the worst mark, or undefined if none has one.
 * @template {{mark?: string}} T
 * @param {T[]} items
 */
const worst = (items) => items.find(({ mark }) => mark === "stalled") ?? items.find(({ mark }) => mark);

/** @param {Group} group */
export const isMarked = (group) => worst(group.statuses) !== undefined;

export class Marks {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 60_000;
    /** @type {Finding | undefined} */
    this.finding = undefined;
    /** @type {string | null} The filters of the last request, or null while the overview is open. */
    this.asked = null;
    this.turn = 0;
  }

  listen() {
    at("overview-marks")?.addEventListener("click", () => {
      const { finding } = this;
      if (!finding) return;
      this.board.address.choose({ overview: "1", view: "flow", period: "shift", by: finding.by, sort: null });
      at("overview-title")?.querySelector("button")?.focus(); // the line disappears
    });
  }

  get wanted() { return this.board.overview.open ? null : this.board.connection.wanted; }

  chosen() {
    if (this.wanted === this.asked) return;
    this.finding = undefined;
    this.look();
  }

  async look() {
    const { board } = this, turn = ++this.turn;
    this.asked = this.wanted;
    if (this.asked === null || !board.served(this)) return;
    // After a failure, an old finding would pass for a current one.
    const findings = await Promise.all(compared.filter((by) => board.dimensions.includes(by)).map((by) => this.find(by).catch(() => [])));
    if (turn !== this.turn) return;
    this.finding = worst(findings.flat());
    this.show();
  }

  /**
   * Returns the finding of a dimension, if there is one. A chosen value is compared with all others, but only its own mark counts.
   * @param {string} by
   * @returns {Promise<Finding[]>}
   */
  async find(by) {
    const { [by]: chosen, ...filters } = /** @type {Record<string, string>} */ (this.board.filters.value), isChosen = chosen !== undefined;
    const query = new URLSearchParams({ ...filters, recent: "true", by, order: "mark", limit: String(isChosen ? mostGroups : 1) });
    if (chosen) query.set("search", chosen);
    /** @type {import("./flow.js").Answer} */
    const { groups = [], marked_groups: marked = 0 } = await this.board.get("v1/flow?" + query);
    const group = groups.find((found) => !isChosen || found[by] === chosen), step = group && worst(group.statuses);
    return step?.mark ? [{ by, value: group?.[by], status: step.status, mark: step.mark, others: isChosen ? 0 : marked - 1 }] : [];
  }

  show() {
    const { board, finding } = this, { words: w } = board;
    at("overview")?.classList.toggle("with-marks", Boolean(finding));
    if (!finding || !w) return put(at("overview-marks"));
    const { by, value, status, mark, others } = finding;
    const place = value ? w.text(by) + " " + value : w.text("without_" + by);
    const text = w.text("markAt", { mark: w.text("mark_" + mark), status: board.label(status), place });
    return put(at("overview-marks"), make("button", { type: "button" }, text, others > 0 ? " · " + w.text("andMore", { n: w.number(others) }) : ""));
  }
}
