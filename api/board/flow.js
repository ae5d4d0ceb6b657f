// The view "Flow" of the overview: for each step, how long it took, how many deliveries finished it, and how many wait in it.
// A stalled warehouse finishes nothing, so only the waiting deliveries reveal it.

import { prefix } from "./attributes.js";
import { at, make, put } from "./dom.js";

/**
 * @typedef {{status: string, at_end?: number, left?: number, measured_stays?: number, median_seconds?: number, p90_seconds?: number}} Step
 * @typedef {{statuses: Step[]} & Record<string, any>} Group
 * @typedef {Group & {from: string | null, groups?: Group[], partial_deliveries: number}} Answer
 */

const minute = 60_000, hour = 60 * minute;
const periods = ["today", "hour"];

/** A step is slow if it has this many measured stays, and its median exceeds the usual one by this factor and by this many seconds. */
const leastStays = 10, slowFactor = 1.5, leastExcess = 60;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

export class Flow {
  /** @param {import("./overview.js").Overview} overview */
  constructor(overview) {
    this.overview = overview;
    this.board = overview.board;
    this.answeredIn = 0; // the minute in which the last successful request was sent
  }

  get period() { return periods.find((period) => period === this.board.address.get("period")) ?? periods[0]; }

  /** The start of the current minute. Boards that ask for the same period share one scan. */
  get minute() { return Math.floor(this.board.serverNow() / minute) * minute; }

  get due() { return this.minute !== this.answeredIn; }

  /** The sorted column: a status, or an order of the API. */
  get sort() { return ["natural", ...this.overview.statuses].find((sort) => sort === this.board.address.get("sort")) ?? "live"; }

  /** Whether the choices include a named attribute, by which the service has no flow. */
  get usesAttribute() {
    return this.overview.byAttribute || [...new URLSearchParams(this.board.filters.value).keys()].some((name) => name.startsWith(prefix));
  }

  /** The request, with the name of the period in place of its start. It ignores the filter on its own dimension, as the other views do. */
  get path() {
    const { by, rows, search, statuses } = this.overview, { sort } = this, query = new URLSearchParams(this.board.filters.value);
    if (by) {
      query.delete(by);
      query.set("by", by);
      query.set("limit", String(rows + 1));
      query.set("order", statuses.includes(sort) ? "median" : sort);
      if (statuses.includes(sort)) query.set("order_status", sort);
      if (search) query.set("search", search);
    }
    query.set("from", this.period);
    return "v1/flow?" + query;
  }

  /**
   * Requests the flow. If the window of closed deliveries is shorter than the period, it requests the whole window.
   * @returns {Promise<Answer>}
   */
  async get() {
    const { board, path, minute: now } = this;
    /** @param {number | string} start */
    const since = (start) => board.get(path.replace(/from=\w+$/, "from=" + new Date(start).toISOString()));
    const answer = await since(this.period === "hour" ? now - hour : board.today.midnight).catch(async (/** @type {any} */ error) => {
      if (!error.problem?.errors?.some((/** @type {any} */ e) => e.parameter === "from")) throw error;
      return since((await board.get("v1/counts")).closed_since);
    });
    this.answeredIn = now;
    return answer;
  }

  /**
   * Returns the text that explains the table.
   * @param {Answer | null} answer
   */
  legend(answer) {
    const { overview, board } = this;
    if (!answer?.from) return "";
    return [
      overview.text("flowLegend", { time: board.words?.minute(answer.from, board.serverNow()) + board.today.zoneNote }),
      answer.partial_deliveries > 0 ? overview.text("flowPartial", { n: overview.number(answer.partial_deliveries) }) : "",
    ].join(" ").trim();
  }

  showPeriods() {
    const { overview } = this;
    element("overview-period").hidden = overview.view !== "flow";
    put(element("overview-period"), ...periods.map((period) =>
      make("button", { type: "button", "data-period": period, "aria-pressed": String(period === this.period) }, overview.text("period_" + period))));
  }

  /**
   * Returns the statuses that have a column: those through which a delivery has passed, or in which one waits.
   * @param {Answer} answer
   * @returns {string[]}
   */
  columns(answer) {
    const used = answer.statuses.filter((step) => step.left || step.at_end || step.status === this.sort).map((step) => step.status);
    return this.board.inOrder(used, true);
  }

  /** @param {Answer} answer */
  heads(answer) {
    const { by } = this.overview;
    const columns = [["natural", this.overview.label(by ?? "limitOf")], ...this.columns(answer).map((status) => [status, this.board.label(status)])];
    return columns.map(([sort, text], i) => make("th",
      { scope: "col", class: i > 0 && "number", "aria-sort": Boolean(by) && sort === this.sort && (i > 0 ? "descending" : "ascending") },
      by ? make("button", { type: "button", "data-sort": sort }, text ?? "") : text ?? ""));
  }

  /**
   * Returns the rows of the groups, and that of the total.
   * @param {Answer} answer
   * @param {Group[]} groups
   */
  rows(answer, groups) {
    const { overview } = this, { by } = overview, columns = this.columns(answer);
    return [...groups, answer].map((group) => {
      /** @type {string | undefined} */
      const value = group === answer || !by ? undefined : group[by];
      // Express and standard always differ, so no service is slow.
      const compared = value !== undefined && by !== "service";
      const cells = columns.map((status) => this.cell(stepOf(group, status), value,
        compared && isSlow(stepOf(group, status), stepOf(answer, status), groups.filter((other) => other !== group).map((other) => stepOf(other, status)))));
      return overview.named(value, "all", cells);
    });
  }

  /**
   * @param {Step} step
   * @param {string | undefined} value
   * @param {boolean} slow
   */
  cell(step, value, slow) {
    const { overview } = this, time = overview.times(step.measured_stays ? /** @type {any} */ (step) : undefined);
    const waiting = overview.text("flowWaiting", { n: overview.number(step.at_end) }) ?? "";
    return make("td", { class: "number step" + (slow ? " slow" : ""), title: slow && overview.text("flowSlowWhy") },
      make("span", {}, slow ? make("b", {}, overview.text("flowSlow") + " ") : "", time || "–"),
      make("small", {}, overview.text("flowLeft", { n: overview.number(step.left) }), " · ",
        step.at_end ? make("button", { type: "button", "data-value": value, "data-status": step.status, "data-show": "all" }, waiting) : waiting));
  }
}

/**
 * @param {Group} group
 * @param {string} status
 * @returns {Step}
 */
const stepOf = (group, status) => group.statuses.find((step) => step.status === status) ?? { status };

/**
 * Reports whether a step of one group is much slower than usual. The total alone would hide a slow group that has most of the
 * deliveries. The other groups alone would hide one if the table shows only the slowest.
 * @param {Step} step
 * @param {Step} total
 * @param {Step[]} others the same step of the other groups in the table
 */
function isSlow(step, total, others) {
  /** @param {Step} of */
  const isMeasured = (of) => (of.measured_stays ?? 0) >= leastStays;
  const medians = others.filter(isMeasured).map((other) => other.median_seconds ?? 0).sort((a, b) => a - b);
  const usual = Math.min(total.median_seconds ?? Infinity, medians[Math.floor(medians.length / 2)] ?? Infinity), median = step.median_seconds ?? 0;
  return isMeasured(step) && median >= slowFactor * usual && median >= usual + leastExcess;
}
