// The view "Flow" of the overview: for each step, how long it took, how many deliveries finished it, and how many wait in it.
// The service marks the slow and the stalled steps, because a mark depends on the groups that the table does not show.

import { prefix } from "./attributes.js";
import { at, make, put } from "./dom.js";
import { isMarked } from "./marks.js";

/**
 * @typedef {{status: string, at_end?: number, left?: number, measured_stays?: number, median_seconds?: number, p90_seconds?: number,
 *   mark?: string, usual_seconds?: number}} Step
 * @typedef {{statuses: Step[]} & Record<string, any>} Group
 * @typedef {Group & {from: string | null, to: string | null, closed_since: string | null, groups?: Group[], partial_deliveries: number,
 *   marked_groups?: number, warnings?: {type: string, event_time?: string}[]}} Answer
 */

const minute = 60_000, hour = 60 * minute;

/** @type {Record<string, number>} The periods that are a whole day, and how many days ago that was. */
const pastDays = { yesterday: 1, lastWeek: 7 };
/** @type {Record<string, number>} The periods that end now, and their lengths. The line of the collapsed overview is about a shift. */
const lastHours = { hour, shift: 8 * hour };
const periods = ["today", ...Object.keys(lastHours), ...Object.keys(pastDays)];

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

export class Flow {
  /** @param {import("./overview.js").Overview} overview */
  constructor(overview) {
    this.overview = overview;
    this.board = overview.board;
    this.answeredIn = 0; // the minute in which the last successful request was sent
    this.keptSince = Infinity; // the earliest start of a period, by the last answer
  }

  get period() { return periods.find((period) => period === this.board.address.get("period")) ?? periods[0]; }

  /** The periods that the service has kept, and the chosen one. */
  get offered() { return periods.filter((period) => !(period in pastDays) || period === this.period || this.midnight(pastDays[period]) >= this.keptSince); }

  /** @param {number} daysAgo */
  midnight(daysAgo) { return this.board.zone.midnight(this.board.serverNow(), daysAgo); }

  /** The start of the current minute. Boards that ask for the same period share one scan. */
  get minute() { return Math.floor(this.board.serverNow() / minute) * minute; }

  get due() { return this.minute !== this.answeredIn; }

  /** The sorted column: a status, or "natural" for the names. Without one, the marked groups come first, and then those with the longest queues. */
  get sort() { return ["natural", ...this.overview.statuses].find((sort) => sort === this.board.address.get("sort")) ?? ""; }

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
      query.set("order", sort === "natural" ? sort : "mark");
      if (statuses.includes(sort)) query.set("order_status", sort);
      if (search) query.set("search", search);
    }
    query.set("from", this.period);
    return "v1/flow?" + query;
  }

  /**
   * Requests the flow.
   * @returns {Promise<Answer>}
   */
  async get() {
    const { period, path, minute: now } = this;
    const answer = await (period in pastDays ? this.getDay(path, period) : this.getSince(path, period in lastHours ? now - lastHours[period] : this.midnight(0)));
    this.answeredIn = now;
    this.keptSince = answer.closed_since ? Date.parse(answer.closed_since) : Infinity;
    return answer;
  }

  /**
   * Requests a period without an end. If its start is not kept, it requests the window of closed deliveries.
   * @param {string} path
   * @param {number} start
   */
  async getSince(path, start) {
    const { board } = this;
    try {
      return await board.get(withPeriod(path, start));
    } catch (error) {
      if (!isNotKept(error)) throw error;
      return board.get(withPeriod(path, (await board.get("v1/counts")).closed_since));
    }
  }

  /**
   * Requests a past day. If that is not kept, as with an old link, the board returns to today.
   * @param {string} path
   * @param {string} period
   */
  async getDay(path, period) {
    try {
      return await this.board.get(withPeriod(path, this.midnight(pastDays[period]), this.midnight(pastDays[period] - 1)));
    } catch (error) {
      if (isNotKept(error) && period === this.period) this.board.address.choose({ period: null }, false);
      throw error;
    }
  }

  /**
   * Returns the text that explains the table.
   * @param {Answer | null} answer
   */
  legend(answer) {
    const { overview, board } = this;
    if (!answer?.from) return "";
    /** @param {string} time */
    const minuteOf = (time) => board.dayWords?.minute(time, board.serverNow());
    const { zoneNote } = board.today, dataFrom = answer.warnings?.find(({ type }) => type === "before_data")?.event_time;
    return [
      answer.to ? overview.text("flowLegendOfDay", { time: minuteOf(answer.from), end: minuteOf(answer.to) + zoneNote }) :
        overview.text("flowLegend", { time: minuteOf(answer.from) + zoneNote }),
      dataFrom ? overview.text("flowBeforeData", { time: minuteOf(dataFrom) }) : "",
      answer.partial_deliveries > 0 ? overview.text("flowPartial", { n: overview.number(answer.partial_deliveries) }) : "",
    ].filter(Boolean).join(" ");
  }

  showPeriods() {
    const { overview } = this;
    element("overview-period").hidden = overview.view !== "flow";
    put(element("overview-period"), ...this.offered.map((period) =>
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
      return overview.named(value, "all", columns.map((status) => this.cell(stepOf(group, status), value)));
    });
  }

  /**
   * Returns how many marked groups the table lacks.
   * @param {Answer} answer
   * @param {Group[]} groups those of the table
   */
  hiddenMarks(answer, groups) { return groups.length > 0 ? (answer.marked_groups ?? 0) - groups.filter(isMarked).length : 0; }

  /**
   * @param {Step} step
   * @param {string | undefined} value
   */
  cell(step, value) {
    const { overview } = this, time = overview.times(step.measured_stays ? /** @type {any} */ (step) : undefined);
    const waiting = overview.text("flowWaiting", { n: overview.number(step.at_end) }) ?? "";
    const listable = step.at_end && !(this.period in pastDays); // the list has those that wait now
    const { mark } = step, why = mark && overview.text("markWhy_" + mark, { usual: this.board.words?.age(step.usual_seconds) });
    return make("td", { class: "number step" + (mark ? " marked" : ""), title: why },
      make("span", {}, mark ? make("b", {}, overview.text("mark_" + mark) + " ") : "", ...time),
      make("small", {}, make("span", { class: "value" }, overview.text("flowLeft", { n: overview.number(step.left) })), " · ",
        listable ? make("button", { type: "button", "data-value": value, "data-status": step.status, "data-show": "all" }, waiting) :
          make("span", { class: "value" }, waiting)));
  }
}

/**
 * Returns a result of Flow.path with the times of its period.
 * @param {string} path
 * @param {number | string} from
 * @param {number} [to]
 */
function withPeriod(path, from, to) {
  const end = to === undefined ? "" : "&to=" + new Date(to).toISOString();
  return path.replace(/from=\w+$/, "from=" + new Date(from).toISOString() + end);
}

/** @param {any} error */
const isNotKept = (error) => Boolean(error.problem?.errors?.some((/** @type {any} */ e) => e.parameter === "from"));

/**
 * @param {Group} group
 * @param {string} status
 * @returns {Step}
 */
const stepOf = (group, status) => group.statuses.find((step) => step.status === status) ?? { status };
