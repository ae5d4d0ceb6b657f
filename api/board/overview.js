// The overview: regions, services, stores or the values of a named attribute by status. The service sorts and searches, so the page
// fetches only the rows that it shows.

import { fit, hideCutNumbers, revealSorted } from "./across.js";
import { prefix } from "./attributes.js";
import { at, make, put } from "./dom.js";
import { Flow } from "./flow.js";
import { flowTolerance } from "./freshness.js";
import { isUnique } from "./unique.js";

/**
 * @typedef {Record<string, {median_seconds: number, p90_seconds: number} | undefined>} Durations
 * @typedef {{live: number, counts: Record<string, number>, stuck_total: number, stuck: Record<string, number>,
 *   promises?: {overdue: number, at_risk: number}, durations?: Durations, durations_last_week?: Durations}} Group
 * @typedef {Group & {groups?: (Group & Record<string, any>)[], total_groups?: number, warnings?: {type: string, reason?: string}[], as_of: object}} Answer
 */

const firstRows = 5, moreRows = 25, mostRows = 499; // the API returns up to 500, and one is spare
/** A group with fewer live deliveries ranks as if it had this many, so that 1 stuck of 1 is not the worst. */
const minLive = 10;

const views = ["live", "stuck", "time", "flow"];

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

export class Overview {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.every = 10_000;
    this.rows = firstRows;
    this.search = "";
    /** @type {string | undefined} The grouping that rows and search belong to. */
    this.grouping = undefined;
    this.revealed = ""; // the request and the width for which the sorted column was scrolled into sight
    this.asked = ""; // the request that answer belongs to
    this.wanted = ""; // the last request that was sent
    /** @type {Answer | null} */
    this.answer = null;
    this.why = "";
    /** @type {{at: number, asOf: object, tolerance?: number} | null} */
    this.seen = null;
    this.turn = 0;
    /** @type {Set<string | undefined>} The choices of by that have a value for each delivery. Only the reader asks for their groups. */
    this.unique = new Set();
    this.flow = new Flow(this);
  }

  listen() {
    const { address } = this.board;
    /** @type {(id: string, handle: (data: DOMStringMap) => void) => void} */
    const onButton = (id, handle) => element(id).addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (button) handle(button.dataset);
    });
    onButton("overview-title", () => address.choose({ overview: this.open ? "0" : "1" }, false));
    // A column means something else in another table, so its order ends with the table.
    onButton("overview-by", ({ by }) => {
      if (by !== this.by) address.choose({ by, sort: null });
      else if (this.board.dimensions.length === 0) address.choose({ by: null, sort: null }); // no other button leads back
    });
    onButton("overview-view", ({ view }) => view === this.view || address.choose({ view, sort: null }, false));
    onButton("overview-period", ({ period }) => address.choose({ period }, false));
    onButton("overview-table", (data) => data.sort ? address.choose({ sort: data.sort }, false) : this.list(data));
    onButton("overview-end", ({ rows }) => {
      this.grouping = this.by;
      this.rows = Number(rows);
      this.ask();
    });
    const table = /** @type {HTMLTableElement} */ (element("overview-table"));
    table.parentElement?.addEventListener("scroll", () => hideCutNumbers(table), { passive: true });
    element("overview-search").addEventListener("input", (event) => {
      this.grouping = this.by;
      clearTimeout(this.typing);
      this.typing = setTimeout(() => {
        this.search = /** @type {HTMLInputElement} */ (event.target).value.trim();
        this.ask();
      }, 250);
    });
  }

  /** The list needs the space, unless the address asks for the overview. A bookmark may name only its choices. */
  get open() {
    const { address, wall } = this.board, chosen = address.get("overview");
    return chosen ? chosen === "1" : !wall.on && ["by", "view", "sort"].some((name) => address.has(name));
  }

  /** @returns {string[]} the dimensions and the named attributes, as the API's parameter by names them */
  get groupings() { return [...this.board.dimensions, ...this.board.attributes.names.map((name) => prefix + name)]; }

  /** @returns {string | undefined} the grouping of the rows */
  get by() { return this.groupings.find((by) => by === this.board.address.get("by")) ?? this.board.dimensions[0]; }

  get byAttribute() { return this.by?.startsWith(prefix) === true; }

  /** Whether the table has the columns of promised times, which the API does not count by named attributes. */
  get promises() { return this.board.promises.used && !this.byAttribute; }

  get view() { return views.find((view) => view === this.board.address.get("view")) ?? "live"; }

  /** @returns {string[]} */
  get statuses() { return this.board.statuses.filter((/** @type {any} */ s) => !s.terminal).map((/** @type {any} */ s) => s.name); }

  /** @returns {string[]} the statuses that have a column */
  get columns() { return this.board.inOrder(this.statuses, Boolean(this.answer?.counts?.UNKNOWN) || this.sort === "UNKNOWN"); }

  /** The sorted column: a status, or an order of the API. */
  get sort() {
    const known = ["natural", "live", "stuck", "stuck_share", ...this.promises ? ["overdue"] : [], ...this.statuses];
    return known.find((sort) => sort === this.board.address.get("sort")) ?? "stuck";
  }

  /** The request. It ignores the filter on its own dimension, so that a chosen row stays among the others. */
  get path() {
    if (this.view === "flow") return this.flow.path;
    const { by, sort, view } = this, query = new URLSearchParams(this.board.filters.value);
    query.set("stuck", "true");
    if (this.promises) query.set("promises", "true");
    if (view === "time") query.set("durations", "true");
    if (by) {
      const ofStatus = this.statuses.includes(sort);
      query.delete(by);
      query.set("by", by);
      query.set("limit", String(this.rows + 1)); // a single other group takes the row of the others
      query.set("order", !ofStatus ? sort : view === "time" ? "median" : view);
      if (ofStatus) query.set("order_status", sort);
      if (this.search) query.set("search", this.search);
      if (sort === "stuck_share") query.set("min_live", String(minLive));
    }
    return "v1/counts?" + query;
  }

  /**
   * Lists the deliveries of a cell.
   * @param {DOMStringMap} cell
   */
  list({ value, status, show }) {
    const filter = this.by ? { [this.by]: value ?? null } : {};
    this.board.list.everything({ ...filter, status: status ?? null, show, delivery: null });
  }

  chosen() {
    if (this.by !== this.grouping) {
      clearTimeout(this.typing);
      Object.assign(this, { grouping: this.by, rows: firstRows, search: "" });
      /** @type {HTMLInputElement} */ (element("overview-search")).value = "";
    }
    if (!this.open) Object.assign(this, { answer: null, seen: null, asked: "", wanted: "" });
    else if (this.path !== this.wanted) this.ask();
  }

  async look() {
    if (this.view === "flow" ? this.flow.due || !this.answer : !this.unique.has(this.by)) await this.ask();
  }

  async ask() {
    const { board, path, by } = this;
    if (!this.open || board.statuses.length === 0) return;
    const turn = ++this.turn;
    const ofFlow = this.view === "flow";
    this.wanted = path;
    if (ofFlow && this.flow.usesAttribute) {
      Object.assign(this, { asked: path, answer: null, seen: null, why: "" });
      return this.show();
    }
    try {
      const answer = await (ofFlow ? this.flow.get() : board.get(path));
      const seen = { at: board.now(), asOf: answer.as_of, tolerance: ofFlow ? flowTolerance : undefined };
      if (by?.startsWith(prefix) && turn === this.turn && !this.search) await this.judgeValues(by, answer);
      if (turn !== this.turn || !this.open) return;
      Object.assign(this, { asked: path, answer, why: "", seen });
    } catch (error) {
      if (turn !== this.turn || path === this.asked && this.answer) return; // the rows stay, and are marked when they are old
      Object.assign(this, { asked: path, answer: null, seen: null, why: board.whyNot(/** @type {any} */ (error)) });
    }
    this.show();
  }

  /**
   * Notes whether a named attribute has a value for each delivery.
   * @param {string} by
   * @param {Answer} answer
   */
  async judgeValues(by, answer) {
    if (await isUnique(this.board, by, answer)) this.unique.add(by);
    else this.unique.delete(by);
  }

  /**
   * Returns the name of a grouping, or a text about it.
   * @param {string} by
   * @param {"" | "find_" | "without_"} [form]
   * @returns {string}
   */
  label(by, form = "") {
    if (!by.startsWith(prefix)) return this.text(form + by);
    const label = this.board.attributes.label(by.slice(prefix.length));
    return form ? this.text(form + "label", { label }) : label;
  }

  /**
   * @param {string} name
   * @param {object} [values]
   */
  text(name, values) { return this.board.words?.text(name, values); }

  /** @param {number | undefined} n */
  number(n) { return this.board.words?.number(n); }

  show() {
    const { open, by, view } = this, ofFlow = view === "flow";
    // Until the response arrives, the last one may be that of another route.
    const answer = ofFlow === this.asked.startsWith("v1/flow") ? this.answer : null, total = answer?.total_groups ?? 0;
    const flow = ofFlow ? /** @type {import("./flow.js").Answer | null} */ (/** @type {unknown} */ (answer)) : null;
    element("overview").classList.toggle("open", open);
    put(element("overview-title"), make("button", { type: "button", "aria-expanded": String(open) }, this.text("overview")));
    if (!open) return;
    /** @type {(name: string, value: string, chosen: string | undefined, text: string) => Element} */
    const choice = (name, value, chosen, text) => make("button", { type: "button", ["data-" + name]: value, "aria-pressed": String(value === chosen) }, text);
    element("overview-by").hidden = this.groupings.every((grouping) => grouping === this.board.dimensions[0]);
    put(element("overview-by"), ...this.groupings.map((grouping) => choice("by", grouping, by, this.label(grouping))));
    put(element("overview-view"), ...views.map((v) => choice("view", v, view, this.text("view_" + v))));
    this.flow.showPeriods();
    const notes = [
      ofFlow && this.flow.usesAttribute && "flowHasNoAttributes",
      view === "time" && (answer?.durations_last_week ? "timeWithLastWeek" : "timeLegend"),
      answer?.warnings?.some(({ type, reason }) => type === "too_many_values" && reason === by) && "tooManyValues",
      !ofFlow && this.unique.has(by) && "uniqueValues",
    ];
    put(element("overview-why"), [this.flow.legend(flow), ...notes.map((note) => note && this.text(note))].filter(Boolean).join(" "));
    const search = /** @type {HTMLInputElement} */ (element("overview-search"));
    search.hidden = total <= 2 * firstRows && !search.value && document.activeElement !== search;
    search.placeholder = search.ariaLabel = by ? this.label(by, "find_") : "";
    // Until the response arrives, the rows may be those of another dimension.
    const received = by ? answer?.groups?.filter((group) => by in group) ?? [] : [];
    const groups = received.length < total ? received.slice(0, -1) : received;
    const table = /** @type {HTMLTableElement} */ (element("overview-table"));
    table.hidden = !answer;
    table.dataset.view = view;
    table.classList.toggle("asking", this.asked !== this.path);
    put(table.rows[0], ...flow ? this.flow.heads(flow) : this.heads());
    put(table.tBodies[0], ...flow ? this.flow.rows(flow, /** @type {any[]} */ (groups)) : answer ? this.rowsOf(answer, groups) : []);
    put(element("overview-end"), ...this.end(groups.length, total, flow ? this.flow.hiddenMarks(flow, /** @type {any[]} */ (groups)) : 0));
    put(element("overview-filters"), ...this.board.filters.buttons(by));
    fit(table, this.board.wall.on);
    if (this.revealed !== this.asked + innerWidth) revealSorted(table);
    this.revealed = this.asked + innerWidth;
    hideCutNumbers(table);
  }

  /**
   * Returns the rows of the groups, of the other groups and of the total.
   * @param {Answer} answer
   * @param {(Group & Record<string, any>)[]} groups
   */
  rowsOf(answer, groups) {
    const { by } = this, others = (answer.total_groups ?? 0) - groups.length;
    return [
      ...groups.map((group) => this.row(group, by && group[by])),
      ...groups.length > 0 && others > 0 && !this.search ? [this.others(answer, groups, others)] : [],
      this.row(answer),
    ];
  }

  /**
   * Returns the class of a status column. A phone hides those without live deliveries.
   * @param {string} status
   */
  column(status) { return this.answer?.counts?.[status] ? "number" : "number empty"; }

  heads() {
    const { by } = this, summary = "number summary", columns = [
      ["natural", this.label(by ?? "limitOf"), ""], ["live", this.text("live"), summary],
      ...this.promises ? [["overdue", this.text("overdue"), summary], ["", this.text("at_risk"), summary]] : [],
      ["stuck", this.text("stuck"), summary], ["stuck_share", this.text("stuckShare"), summary + " last"],
      ...this.columns.map((status) => [status, this.board.label(status), this.column(status)]),
    ];
    return columns.map(([sort, text, name], i) => make("th",
      { scope: "col", class: name, "aria-sort": Boolean(by) && sort === this.sort && (i > 0 ? "descending" : "ascending") },
      by && sort ? make("button", { type: "button", "data-sort": sort }, text ?? "") : text ?? ""));
  }

  /**
   * @param {Group} group
   * @param {string} [value] undefined for the total
   */
  row(group, value) {
    const { view } = this, share = group.live > 0 ? group.stuck_total / group.live : 0;
    /** @type {(show: string, status: string | undefined, ...content: (string | Element)[]) => Element} */
    const link = (show, status, ...content) => make("button", { type: "button", "data-value": value, "data-status": status, "data-show": show }, ...content);
    /** @type {(n: number | undefined, show: string, status?: string) => Element} */
    const count = (n, show, status) => make("td", { class: (status ? this.column(status) : "number summary") + (n ? "" : " none") },
      n ? link(show, status, this.number(n) ?? "") : this.number(n));
    const cells = this.columns.map((status) => {
      if (view !== "time") return view === "stuck" ? count(group.stuck?.[status], "stuck", status) : count(group.counts?.[status], "all", status);
      const now = group.durations?.[status], then = group.durations_last_week;
      return make("td", { class: this.column(status) }, now ? link("all", status, ...this.times(now)) : "–", make("small", {}, ...then ? this.times(then[status]) : []));
    });
    const few = value !== undefined && group.live < minLive;
    return this.named(value, "stuck", [count(group.live, "all"),
      ...this.promises ? [count(group.promises?.overdue, "overdue"), count(group.promises?.at_risk, "at_risk")] : [], count(group.stuck_total, "stuck"),
      make("td", { class: "number summary last" + (few ? " none" : ""), title: few && this.text("fewLive", { n: minLive }) }, make("meter", { value: share.toFixed(3), "aria-hidden": "true" }), make("span", { class: "share" }, percent(share))), ...cells]);
  }

  /**
   * Returns a row that begins with the name of its group.
   * @param {string | undefined} value undefined for the total
   * @param {string} show the deliveries that a click on the name lists
   * @param {Element[]} cells
   */
  named(value, show, cells) {
    const { by } = this, name = value === undefined ? this.text("total") : value || this.label(by ?? "", "without_");
    const chosen = by !== undefined && value !== undefined && this.board.address.get(by) === value;
    const link = make("button", { type: "button", "data-value": value, "data-show": show }, name);
    return make("tr", { class: value === undefined ? "total" : chosen && "chosen" },
      make("th", { scope: "row" }, link, ...value === undefined ? this.asOf() : []), ...cells);
  }

  /** The overview is older than the figures above it, so its total says of when it is. */
  asOf() {
    const { board, seen } = this;
    return seen ? [" ", make("span", { class: "note" }, this.text("asOfTime", { time: board.words?.time(seen.at + board.ahead, board.serverNow()) }))] : [];
  }

  /**
   * Returns the row of the groups that are not shown, with which the rows add up to the total.
   * @param {Group} all
   * @param {Group[]} shown
   * @param {number} n how many others there are
   */
  others(all, shown, n) {
    /** @type {(of: (group: Group) => number | undefined) => number} */
    const rest = (of) => shown.reduce((left, group) => left - (of(group) ?? 0), of(all) ?? 0);
    const live = rest((g) => g.live), stuck = rest((g) => g.stuck_total), { view } = this;
    const summary = [live, ...this.promises ? [rest((g) => g.promises?.overdue), rest((g) => g.promises?.at_risk)] : [], stuck];
    return make("tr", { class: "others" }, make("th", { scope: "row" }, this.board.words?.count("others", n)),
      ...summary.map((count) => make("td", { class: "number summary" }, this.number(count))),
      make("td", { class: "number summary last" }, percent(live > 0 ? stuck / live : 0)),
      ...this.columns.map((status) => make("td", { class: this.column(status) },
        view === "time" ? "" : this.number(rest((g) => (view === "stuck" ? g.stuck : g.counts)?.[status])))));
  }

  /**
   * Returns the median and the 90th percentile. A narrow column breaks the line only between them.
   * @param {Durations[string]} of
   */
  times(of) {
    const { words: w } = this.board, whole = (/** @type {string | undefined} */ text) => make("span", { class: "value" }, text);
    return of ? [whole(w?.age(of.median_seconds) + " /"), " ", whole(w?.age(of.p90_seconds))] : ["–"];
  }

  /**
   * @param {number} shown
   * @param {number} total
   * @param {number} marked how many of the groups that are not shown have a mark
   */
  end(shown, total, marked) {
    /** @type {(rows: number, text: string) => (string | Element)[]} */
    const button = (rows, text) => [" ", make("button", { type: "button", "data-rows": rows }, this.text(text))];
    const refresh = this.view !== "flow" && this.unique.has(this.by) ? button(this.rows, "refreshOverview") : [];
    if (this.why) return [this.text("notAsked", { why: this.why }), ...refresh];
    if (this.search && total === 0) return [this.text("noSuchValue", { search: this.search }), ...refresh];
    return [
      shown < total ? this.text("someOf", { n: this.number(shown), total: this.number(total) }) : "",
      ...(marked > 0 ? [" · ", make("b", {}, this.board.words?.count("moreMarked", marked))] : []),
      ...(shown < Math.min(total, mostRows) ? button(Math.min(this.rows + moreRows, mostRows), "showMore") : []),
      ...(shown > firstRows + 1 ? button(firstRows, "showFewer") : []),
      ...refresh,
    ];
  }
}

/**
 * Writes a share with one decimal. One that is not 0 or 1 never reads so.
 * @param {number} share
 */
export const percent = (share) => share > 0 && share < 0.0005 ? "<0.1%" : share < 1 && share >= 0.9995 ? ">99.9%" : (100 * share).toFixed(1) + "%";
