// The dialog of thresholds, one rule at a time: what is effective, who changed it, and a form.

import { until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { most } from "./filters.js";
import { limits, place, thresholdsOf, together } from "./rules.js";

export class Limits {
  constructor(board) {
    this.board = board;
    this.sending = false;
    this.rule = "stuck-after";
    this.drawn = []; // the lines of the table, which a click is about even if the rules have changed since
    this.offered = {}; // by ID, the values of the form that belong to the chosen status and deliveries
  }

  listen() {
    at("limits-button").addEventListener("click", () => this.open());
    at("limits-rule").addEventListener("click", ({ target }) => {
      if (!target.value) return;
      this.rule = target.value;
      this.begin();
    });
    at("limit-form").addEventListener("submit", (e) => { e.preventDefault(); this.set(); });
    for (const id of ["limit-status", "limit-where"]) at(id).addEventListener("change", () => this.follow());
    at("limits-table").addEventListener("click", ({ target, detail: clicks }) => {
      if (clicks > 1) return; // the line under the pointer may be another one by now
      const line = target.closest("button") && this.drawn[target.closest("tr").dataset.line];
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
    const [worst] = Object.entries(list.stuck?.stuck ?? {}).sort(([, a], [, b]) => b - a);
    const live = this.lines.map((line) => line.status);
    return [list.status, delivery.found?.status, worst?.[0]].find((status) => live.includes(status)) ?? live[0];
  }

  /** open shows the limits, ready for one of the deliveries that the page is about. */
  open() {
    const { desk } = this.board;
    if (!desk.rules) return;
    if (!this.rules.includes(this.rule)) this.rule = "stuck-after";
    at("limits").showModal();
    this.begin();
    desk.look().then(() => this.show());
  }

  /** begin fills the form of the chosen rule. */
  begin() {
    const [where] = Object.entries(this.board.filters.value), of = where ? Object.fromEntries([where]) : {};
    put(at("limits-error"), "");
    if (this.ofCalendars) return this.board.calendars.resume(of);
    return this.fill(this.holding(this.status, of));
  }

  /** holding returns the threshold that applies to some deliveries in a status. For all statuses, it is empty. */
  holding(status, where) {
    const line = (about) => this.lines.find((l) => l.status === status && place(l.where) === place(about));
    return line(where) ?? { ...line({}), where, until: null };
  }

  dropWork() {
    this.board.calendars.base = null;
    if (at("limits").open) this.begin();
  }

  /** rules are those that the deployment has a use for. */
  get rules() {
    const { desk, promises } = this.board;
    return ["stuck-after", "silent-after", ...promises.used || desk.rules.at_risk_within.changes.length > 0 ? ["at-risk-within"] : [], "working-days"];
  }

  get ofCalendars() { return this.rule === "working-days"; }

  get lines() {
    const { desk, statuses } = this.board;
    return desk.rules && !this.ofCalendars ? limits(thresholdsOf(desk.rules, this.rule), statuses) : [];
  }

  /** fill puts a limit into the form. */
  fill(line) {
    this.filled = line.where;
    this.show();
    at("limit-status").value = line.status;
    at("limit-where").value = JSON.stringify(line.where);
    this.offer(line, () => true);
    at("limit-after").select();
  }

  /** follow shows the threshold of another status or of other deliveries. What the reader has typed and not yet set stays. */
  follow() {
    const line = this.holding(at("limit-status").value, JSON.parse(at("limit-where").value));
    this.offer(line, (id) => at(id).value === this.offered[id]);
  }

  /** offer puts the values of a line into the fields that may be replaced. */
  offer(line, mayReplace) {
    const values = {
      "limit-after": line.status ? this.after(line.after_seconds) : "",
      "limit-until": line.until ? this.board.words.typed(line.until, this.board.serverNow()) : "",
    };
    for (const id of Object.keys(values).filter(mayReplace)) at(id).value = values[id];
    this.offered = values;
  }

  async set() {
    const typed = { "limit-after": at("limit-after").value, "limit-until": at("limit-until").value };
    const after = typed["limit-after"].trim(), minutes = /^\d+$/.test(after) ? "m" : "";
    const line = { status: at("limit-status").value, where: JSON.parse(at("limit-where").value) };
    const before = this.offered;
    this.offered = typed; // the table may show them before the request ends
    const result = await this.send("PUT", line, { after: after + minutes, ...until(typed["limit-until"]) });
    if (!result?.answer && this.offered === typed) this.offered = before;
  }

  /** send makes a change, and returns the result of its request. */
  async send(method, { status = "", where, until: ends = null }, body) {
    if (this.sending) return null;
    this.sending = true;
    this.show();
    // If somebody else has ended it meanwhile, the limit below it stays.
    const query = new URLSearchParams(ends ? { ...where, only: "temporary" } : where).toString();
    const [path, subject] = this.ofCalendars ? [this.rule, "calendar"] : [this.rule + "/" + encodeURIComponent(status), "limit"];
    const { desk } = this.board, before = desk.rules.version;
    const result = await desk.attempt(method, "v1/rules/" + path + (query && "?" + query), body);
    if (result.dropped) { // the next person must not get this one's result
      this.sending = false;
      this.show();
      return null;
    }
    const { why } = result;
    put(at("limits-error"), why);
    if (result.open) desk.findOut("v1/rules", (rules) => rules.version > before).then((changed) => {
      if (at("limits-error").textContent === why) put(at("limits-error"), this.board.words.text(changed ? "seeTable" : "tryLater"));
    });
    // What is shown is what the service says, not what was sent.
    await this.board.learn().catch(() => {});
    this.sending = false;
    this.board.list.look();
    this.show();
    if (!why) this.board.head.say(this.board.words.text(subject + (method === "PUT" ? "Set" : "Removed")));
    if (why || this.unreachable()) at(why ? "limits-error" : "limits-unreachable").scrollIntoView({ block: "nearest" });
    return result;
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
    const { ofCalendars, rules } = this, { calendars } = this.board;
    put(at("limits-rule"), ...rules.map((value) => make("button", { type: "button", value, "aria-pressed": String(value === this.rule) }, w.text(value))));
    put(at("limits-why"), w.text("why-" + this.rule) + " " + w.text("limitsWhy"));
    at("limits-table").hidden = ofCalendars;
    at("calendars").hidden = at("calendar-form").hidden = !ofCalendars;
    for (const save of at("limits").querySelectorAll("button.main")) save.disabled = this.sending; // or a click would be ignored
    if (ofCalendars) calendars.draw();
    const head = (name) => make("th", { scope: "col", class: name === "limit" ? "number" : "" }, w.text(name));
    put(at("limits-table").tHead.rows[0], ...["status", "limitOf", "limit", "until", "changedBy"].map(head), make("td", {}));
    this.drawn = this.lines;
    put(at("limits-table").tBodies[0], ...this.drawn.map((line, i) => this.line(line, i, now)));
    const groups = desk.may ? together(this.lines) : [];
    at("limits-together").hidden = groups.length === 0;
    put(at("limits-together"), ...groups.map((group) => make("button", { type: "button", value: JSON.stringify(group[0].where), disabled: this.sending },
      w.text("endTogether", { n: w.number(group.length), of: this.of(group[0].where) }))));
    put(at("changes-title"), w.text("changesOf", { rule: w.text(this.rule) }));
    put(at("changes"), ...(ofCalendars ? calendars : thresholdsOf(desk.rules, this.rule)).changes.map((change) => this.change(change, now)));
    at("limit-form").hidden = !desk.may || ofCalendars;
    put(at("limits-not"), desk.whyNot);
    put(at("limits-unreachable"), this.unreachable());
    const many = desk.may ? this.board.dimensions.filter((d) => this.board.filters.many[d]) : [];
    put(at("limits-values"), many.map((d) => w.text("onlyLargest", { dimension: w.text(d), n: w.number(most) })).join(" "));
    this.options();
  }

  /** unreachable warns of the thresholds of the rule that an abandonment overtakes. Working days lengthen those of both rules. */
  unreachable() {
    const { words: w, desk } = this.board, { abandon_after_seconds: seconds, stuck_after: stuck = [], silent_after: silent = [] } = desk.rules.unreachable ?? {};
    const statuses = { "stuck-after": stuck, "silent-after": silent, "working-days": [...new Set([...stuck, ...silent])] }[this.rule] ?? [];
    if (statuses.length === 0) return "";
    return w.text("unreachable", { statuses: statuses.map((status) => this.board.label(status)).join(", "), after: w.span(seconds) });
  }

  line(l, i, now) {
    const { words: w, desk } = this.board, cell = (text, name = "") => make("td", { class: name }, text);
    const button = (value, text) => make("button", { type: "button", value, disabled: value === "unset" && this.sending }, w.text(text));
    const until = l.until ? w.minute(l.until, now) : l.set ? w.text("forEver") : "";
    const removal = l.until ? "endNow" : same(l.where, {}) ? "unset" : "remove";
    const removable = l.set && !l.from; // the service removes the one that holds
    return make("tr", { "data-line": String(i), class: l.from ? "covered" : l.set ? "set" : "" },
      cell(this.board.label(l.status)), cell(this.of(l.where)),
      make("td", { class: "number" }, this.after(l.after_seconds), ...(l.set ? [] : [" ", make("span", { class: "note" }, w.text("usual"))])),
      cell([until, l.from && w.text("againFrom", { time: w.minute(l.from, now) })].filter(Boolean).join(", ")),
      cell(l.set ? l.changed_by + ", " + w.minute(l.changed_at, now) : ""),
      make("td", { class: "row" }, ...(desk.may ? [button("fill", "change")] : []), ...(desk.may && removable ? [button("unset", removal)] : [])));
  }

  /** change is one of those that were made. */
  change(c, now) {
    const { words: w } = this.board, until = c.until && !c.removed && w.text("untilTime", { time: w.minute(c.until, now) });
    const said = [c.changed_by, c.status && this.board.label(c.status), this.of(c.where), c.removed ? w.text("removed") : c.text ?? this.after(c.after_seconds), until];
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
    for (const id of ["limit-where", "calendar-where"]) fill(at(id), places.map((where) => [JSON.stringify(where), this.of(where)]));
  }
}

const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);
