// The numbers of the last answer, and how they moved.

import { at, make, put } from "./dom.js";
import { Rate, rateBetween } from "./rate.js";
import { Series } from "./series.js";

export class Numbers {
  constructor(board) {
    this.board = board;
    this.rate = new Rate(); // does not depend on the filters
    this.flow = new Series();
    this.forget();
  }

  listen() {
    at("all-figures").addEventListener("click", () => this.board.address.choose({ figures: this.unfolded ? null : "1" }, false));
    at("live").addEventListener("click", (e) => {
      const tile = e.target.closest("li");
      if (tile) this.board.list.inStatus(tile.dataset.status, e.target.closest(".late") ? "stuck" : null);
    });
  }

  /** unfolded says whether a narrow screen shows all figures, and not only the counts of problems and statuses. */
  get unfolded() { return this.board.address.has("figures") || this.board.countsOnly || this.board.wall.on; }

  /** forget begins anew, as with other deliveries. */
  forget() {
    this.answer = null;
    this.series = new Map(); // by status, and "" for all
    this.problems = { stuck: new Series(20_000, 3600_000, false), overdue: new Series(20_000, 3600_000, false) };
  }

  /** of returns the series of a status. */
  of(name) {
    if (!this.series.has(name)) this.series.set(name, new Series());
    return this.series.get(name);
  }

  /** take takes in an answer, which a later as_of may have confirmed. */
  take(answer, asOf = answer.as_of) {
    this.answer = answer;
    const now = this.board.now();
    this.rate.take(now, asOf);
    if (this.rate.perMinute !== null) this.flow.add(now, this.rate.perMinute);
    for (const [name, n] of [["", answer.live], ...Object.entries(answer.counts)]) this.of(name).add(now, n);
  }

  /** takeProblems takes in how many deliveries are "stuck" or "overdue", which the stream does not bring. */
  takeProblems(kind, n) {
    this.problems[kind].add(this.board.now(), n);
    this.showProblems();
  }

  /** precede takes in what was answered before the page was opened. */
  precede(points) {
    const times = points.map((p) => Date.parse(p.at) - this.board.ahead);
    // The made-up past of the demo has only the offset 0, and a point in 5 minutes.
    const reach = (i) => /:[1-9]/.test(points[i].position) ? undefined : 450_000;
    const before = (series, value) =>
      series.precede(times.map((at, i) => ({ at, value: value(points[i], i), reach: reach(i) })).filter((v) => v.value !== undefined));
    for (const name of Object.keys(points.at(-1).counts)) before(this.of(name), (p) => p.counts[name]);
    before(this.of(""), (p) => p.live);
    before(this.problems.stuck, (p) => p.stuck_total);
    before(this.problems.overdue, (p) => p.promises?.overdue);
    before(this.flow, (p, i) => rateBetween(points[i - 1], p));
    const isRecent = this.board.now() - times.at(-1) < 120_000;
    if (isRecent) this.rate.perMinute ??= rateBetween(points.at(-2), points.at(-1)) ?? null;
    this.show();
  }

  /** moved says how the total has changed. */
  get moved() {
    const { words: w } = this.board, moved = this.series.get("")?.change();
    return moved ? w.text("moved", { change: w.change(moved.by), age: w.age(roughly(moved.seconds)) }) : "";
  }

  /** change says how a series has moved; nothing if it has not. */
  change(series) {
    const { words: w } = this.board, moved = series?.change();
    return moved?.by ? w.text("moved", { change: w.change(moved.by), age: w.age(roughly(moved.seconds)) }) : "";
  }

  showProblems() { for (const [kind, series] of Object.entries(this.problems)) put(at(kind + "-change"), this.change(series)); }

  /** show draws them; dashes before there are any. */
  show() {
    const { words: w, statuses, filters } = this.board, { answer } = this;
    at("summary").classList.toggle("folded", !this.unfolded);
    at("all-figures").setAttribute("aria-expanded", String(this.unfolded));
    put(at("total"), w.number(answer?.live));
    put(at("flow-title"), w.text(Object.keys(filters.value).length ? "flowOfAll" : "flow"));
    put(at("flow"), w.number(this.rate.perMinute));
    put(at("flow-line"), line(this.flow));
    this.showProblems();
    // In the order of the answer, which is that of the lifecycle.
    const names = statuses.filter((s) => !s.terminal).map((s) => s.name);
    const shown = this.board.inOrder(answer ? Object.keys(answer.counts) : names, answer?.counts.UNKNOWN > 0 || this.board.list.status === "UNKNOWN");
    put(at("live"), ...shown.map((name) => this.tile(name, answer?.counts[name])));
  }

  /** tile is one live status; it lists the deliveries in it. */
  tile(name, n) {
    const { words: w, list } = this.board;
    const series = this.series.get(name), stuck = list.stuck?.stuck[name];
    return make("li", { "data-status": name, class: n ? "" : "zero" },
      make("button", { type: "button", "aria-pressed": String(list.status === name) },
        make("span", { class: "name" }, this.board.label(name)), " ",
        make("span", { class: "late" }, stuck ? w.text("stuckHere", { n: w.number(stuck) }) : ""), " ",
        make("b", {}, w.number(n)), " ",
        make("span", { class: "moved" }, this.change(series)), " ",
        make("span", { class: "line" }, line(series))));
  }
}

/** roughly rounds the span of a full series, which is up to one point of the history short of an hour. */
const roughly = (seconds) => seconds >= 3300 ? 3600 : seconds;

/** line draws a series, which begins at 0. */
function line(series) {
  const shapes = (series?.lines ?? []).flatMap(({ points, area }) => [make("polygon", { points: area }), make("polyline", { points })]);
  return make("svg", { viewBox: "0 0 100 24", preserveAspectRatio: "none", "aria-hidden": "true" }, ...shapes);
}
