// The limits beyond which a delivery is stuck: what holds, who changed it, and a form.

import { until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { limits, place, together } from "./rules.js";

export class Limits {
  constructor(board) {
    this.board = board;
    this.sending = false;
  }

  listen() {
    at("limits-button").addEventListener("click", () => this.open());
    at("limit-form").addEventListener("submit", (e) => { e.preventDefault(); this.set(); });
    at("limits-table").addEventListener("click", ({ target, detail: clicks }) => {
      if (clicks > 1) return; // the line under the pointer may be another one by now
      const line = target.closest("button") && this.lines[target.closest("tr").dataset.line];
      if (line && target.value === "unset") this.send("DELETE", line, {});
      else if (line) this.fill(line);
    });
    at("limits-together").addEventListener("click", ({ target, detail: clicks }) => {
      if (clicks <= 1 && target.value) this.send("DELETE", { status: "all", where: JSON.parse(target.value), until: true }, {});
    });
  }

  /** status is that which a change is most likely about: the chosen one, that of the open
   * delivery, or the one with the most stuck deliveries. */
  get status() {
    const { list, delivery } = this.board;
    const [most] = Object.entries(list.stuck?.stuck ?? {}).sort(([, a], [, b]) => b - a);
    return list.status ?? (delivery.found?.closed ? null : delivery.found?.status) ?? most?.[0] ?? this.lines[0].status;
  }

  /** open shows the limits, ready for one of the deliveries that the page is about. */
  open() {
    const { board, status } = this, [where] = Object.entries(board.filters.value);
    if (!board.desk.rules) return;
    at("limits").showModal();
    put(at("limits-error"), "");
    const of = where ? Object.fromEntries([where]) : {};
    const line = (about) => this.lines.find((l) => l.status === status && place(l.where) === place(about)); // the one that holds
    this.fill(line(of) ?? { ...line({}), where: of, until: null });
    board.desk.look().then(() => this.show());
  }

  get lines() {
    const { desk, statuses } = this.board;
    return desk.rules ? limits(desk.rules, statuses) : [];
  }

  /** fill puts a limit into the form. */
  fill(line) {
    this.filled = line.where;
    this.show();
    at("limit-status").value = line.status;
    at("limit-where").value = JSON.stringify(line.where);
    at("limit-after").value = this.after(line.after_seconds);
    at("limit-until").value = line.until ? this.board.words.typed(line.until, this.board.serverNow()) : "";
    at("limit-after").select();
  }

  set() {
    const after = at("limit-after").value.trim(), minutes = /^\d+$/.test(after) ? "m" : "";
    const line = { status: at("limit-status").value, where: JSON.parse(at("limit-where").value) };
    return this.send("PUT", line, { after: after + minutes, ...until(at("limit-until").value) });
  }

  async send(method, { status, where, until: ends }, body) {
    this.sending = true;
    this.show();
    // If somebody else has ended it meanwhile, the limit below it stays.
    const query = new URLSearchParams(ends ? { ...where, only: "temporary" } : where).toString();
    const why = await this.board.desk.change(method, "v1/rules/stuck-after/" + encodeURIComponent(status) + (query && "?" + query), body);
    put(at("limits-error"), why);
    // What is shown is what the service says, not what was sent.
    await this.board.learn().catch(() => {});
    this.sending = false;
    this.board.list.look();
    this.show();
    if (!why) this.board.head.say(this.board.words.text(method === "PUT" ? "limitSet" : "limitRemoved"));
  }

  // ---- the drawing

  of(where) {
    const [[dimension, value] = []] = Object.entries(where), { words: w } = this.board;
    return dimension === undefined ? w.text("all") : w.text(dimension) + ": " + (value || w.text("none"));
  }

  after(seconds) { return seconds ? this.board.words.span(seconds) : this.board.words.text("never"); }

  show() {
    const { words: w, desk } = this.board, now = this.board.serverNow();
    if (!at("limits").open || !desk.rules) return;
    const head = (name) => make("th", { scope: "col", class: name === "limit" ? "number" : "" }, w.text(name));
    put(at("limits-table").tHead.rows[0], ...["status", "limitOf", "limit", "until", "changedBy"].map(head), make("td", {}));
    put(at("limits-table").tBodies[0], ...this.lines.map((line, i) => this.line(line, i, now)));
    const groups = desk.may ? together(this.lines) : [];
    at("limits-together").hidden = groups.length === 0;
    put(at("limits-together"), ...groups.map((group) => make("button", { type: "button", value: JSON.stringify(group[0].where), disabled: this.sending },
      w.text("endTogether", { n: w.number(group.length), of: this.of(group[0].where) }))));
    put(at("changes"), ...desk.rules.changes.map((change) => this.change(change, now)));
    at("limit-form").hidden = !desk.may;
    put(at("limits-not"), desk.whyNot);
    this.options();
  }

  line(l, i, now) {
    const { words: w, desk } = this.board, cell = (text, name = "") => make("td", { class: name }, text);
    const button = (value, text) => make("button", { type: "button", value, disabled: value === "unset" && this.sending }, w.text(text));
    const until = l.until ? w.minute(l.until, now) : w.text(l.set ? "forEver" : "usual");
    const removal = l.until ? "endNow" : same(l.where, {}) ? "unset" : "remove";
    const removable = l.set && !l.from; // the service removes the one that holds
    return make("tr", { "data-line": String(i), class: l.from ? "covered" : l.set ? "set" : "" },
      cell(this.board.label(l.status)), cell(this.of(l.where)), cell(this.after(l.after_seconds), "number"),
      cell(l.from ? w.text("againFrom", { until, time: w.minute(l.from, now) }) : until),
      cell(l.set ? l.changed_by + ", " + w.minute(l.changed_at, now) : ""),
      make("td", { class: "row" }, ...(desk.may ? [button("fill", "change")] : []), ...(desk.may && removable ? [button("unset", removal)] : [])));
  }

  /** change is one of those that were made. */
  change(c, now) {
    const { words: w } = this.board, until = c.until && !c.removed && w.text("untilTime", { time: w.minute(c.until, now) });
    const said = [c.changed_by, this.board.label(c.status), this.of(c.where), c.removed ? w.text("removed") : this.after(c.after_seconds), until];
    return make("li", {}, make("time", {}, w.time(c.changed_at, now)), " ", said.filter(Boolean).join(" · "));
  }

  /** options fills the pickers of the form, and leaves what is chosen. */
  options() {
    const { statuses, dimensions, filters } = this.board;
    const places = [{}, ...dimensions.flatMap((d) => filters.offered(d).map((value) => ({ [d]: value })))];
    if (this.filled && !places.some((p) => same(p, this.filled))) places.push(this.filled);
    const fill = (select, options) => {
      const { value } = select;
      put(select, ...options.map(([value, text]) => make("option", { value }, text)));
      if (value) select.value = value;
    };
    fill(at("limit-status"), [...statuses.filter((s) => !s.terminal).map((s) => [s.name, this.board.label(s.name)]), ["all", this.board.words.text("allStatuses")]]);
    fill(at("limit-where"), places.map((where) => [JSON.stringify(where), this.of(where)]));
  }
}

const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);
