// The past, if the service keeps one: the day until now, with the same weekday of last
// week behind it.

import { pieces, polyline, top, valueAt } from "./days.js";
import { at, make, put } from "./dom.js";

const step = 300_000, hour = 3_600_000;

export class Past {
  constructor(board) {
    this.board = board;
    this.every = 60_000;
    this.forget();
  }

  forget() {
    this.of = "";       // whose it is
    this.today = [];    // pieces
    this.apart = step;  // the distance of today's points
    this.lastWeek = [];
    this.day = null;    // when the last one began whose past is known
    this.looked = null; // a minute of the day, under the pointer
  }

  listen() {
    const chart = at("chart");
    chart.addEventListener("pointermove", (e) => {
      const box = chart.getBoundingClientRect();
      this.looked = Math.max(0, Math.min(1440, 1440 * (e.clientX - box.left) / box.width));
      this.show();
    });
    chart.addEventListener("pointerleave", () => { this.looked = null; this.show(); });
  }

  chosen() {
    if (JSON.stringify(this.board.filters.value) !== this.of) this.look();
  }

  /** ask returns the points between two times, and how far apart they are without a gap: no
   * points where there is no such past, null without an answer. */
  async ask(from, to, seconds) {
    if (this.board.connection.combined) return { points: [], apart: step }; // it is kept by single dimensions only
    const time = (t) => new Date(t).toISOString();
    const query = new URLSearchParams({ ...this.board.filters.value, from: time(from), to: time(to), step: seconds + "s" });
    const isHourly = (a) => a.warnings?.some(({ type }) => type === "values_left_out"); // as the smaller values are
    return this.board.get("v1/counts/history?" + query).then((a) => ({ points: a.points, apart: isHourly(a) ? hour : step }), () => null);
  }

  async look() {
    const { board } = this, of = JSON.stringify(board.filters.value), now = board.serverNow();
    const today = board.zone.midnight(now), before = board.zone.midnight(now, 7);
    if (!board.statuses.length) return;
    if (of !== this.of) this.forget();
    this.of = of;
    const known = this.day === today;
    const [day, lastWeek, lastHour] = await Promise.all([this.ask(today, now, step / 1000),
      known ? null : this.ask(before, board.zone.midnight(now, 6), step / 1000),
      known ? null : this.ask(now - hour, now, 60)]);
    if (of !== this.of) return; // another question by now
    if (day) Object.assign(this, { today: pieces(day.points, today, day.apart), apart: day.apart });
    else if (!known) this.today = []; // it may be yesterday's
    if (!known) {
      this.lastWeek = lastWeek ? pieces(lastWeek.points, before, lastWeek.apart) : [];
      if (lastHour?.points.length >= 10) board.numbers.precede(lastHour.points); // a service that has just begun was catching up
      if (lastWeek && lastHour && (lastWeek.points.length > 0 || day?.points.length > 0)) this.day = today;
    }
    this.show();
  }

  /** worth says whether there is a day to be seen: last week, or an hour of this one. */
  get worth() {
    return this.lastWeek.length > 0 || this.today.length > 0 && this.today.at(-1).at(-1)[0] - this.today[0][0][0] >= 60;
  }

  show() {
    const { dayWords: w, numbers } = this.board, now = this.board.serverNow(), live = numbers.answer?.live;
    if (!this.worth || live === undefined) return this.recent();
    const midnight = this.board.zone.midnight(now);
    const minute = (now - midnight) / 60_000, looked = this.looked, last = this.today.at(-1);
    // The line ends with what the page shows as of now.
    const goesOn = last && minute - last.at(-1)[0] < 1.5 * this.apart / 60_000;
    const today = goesOn ? [...this.today.slice(0, -1), [...last, [minute, live]]] : [...this.today, [[minute, live]]];
    const day = w.weekday(now);
    const then = valueAt(this.lastWeek, looked ?? minute), time = w.minute(midnight + (looked ?? minute) * 60_000);
    if (looked === null) put(at("change"), then === null ? numbers.moved : w.text("lastWeek", { day, n: w.number(then) }));
    else put(at("change"), w.text("atTime", { time, day, n: w.number(valueAt(today, looked)), then: w.number(then) }));
    return this.draw(this.lastWeek, today, ["00:00", "12:00" + this.board.today.zoneNote, "24:00"]);
  }

  /** recent draws what the page has seen itself. */
  recent() {
    const { words: w, numbers } = this.board, series = numbers.series.get("");
    const samples = series?.samples ?? [], [first] = samples, last = samples.at(-1);
    put(at("change"), numbers.moved);
    if (samples.length < 2) return put(at("chart"));
    const time = (s) => w.minute(s.at + this.board.ahead);
    const point = (s) => [1440 * (s.at - first.at) / (last.at - first.at), s.value];
    return this.draw([], series.pieces.map((piece) => piece.map(point)), [time(first), time(last)]);
  }

  /** draw draws lines from left to right, above 0. */
  draw(then, today, hours) {
    const most = top(Math.max(...[...then, ...today].flat().map((p) => p[1])));
    const lines = (pieces, name) => pieces.flatMap((piece) => {
      const points = polyline(piece, most);
      const area = `${piece[0][0].toFixed(0)},100 ${points} ${piece.at(-1)[0].toFixed(0)},100`;
      return [make("polygon", { class: name, points: area }), make("polyline", { class: name, points })];
    });
    const { words: w } = this.board, legend = (name) => make("span", { class: "legend " + name }, w.text("legend_" + name));
    const end = polyline([today.at(-1).at(-1)], most), x = this.looked?.toFixed(0);
    put(at("chart"), make("span", { class: "top" }, make("span", {}, w.number(most)), ...then.length ? [legend("today"), legend("then")] : []),
      make("svg", { viewBox: "0 0 1440 100", preserveAspectRatio: "none" }, ...lines(then, "then"), ...lines(today, "today"),
        make("polyline", { class: "end", points: end + " " + end }),
        make("polyline", { class: "looked", points: x && then.length ? `${x},0 ${x},100` : "" })),
      make("span", { class: "hours" }, ...hours.map((hour) => make("span", {}, hour))));
  }
}
