// The working days in the dialog of thresholds: the calendars, their changes, and a form.

import { at, make, put } from "./dom.js";
import { differences, ranges } from "./holidays.js";
import { place } from "./rules.js";

/**
 * @typedef {Record<string, string>} Where
 * @typedef {{where: Where, days: string[], zone: string, holidays: string[], changed_by: string, changed_at: string, removed?: boolean}} Calendar
 * @typedef {{days: string[], zone: string, holidays: string[]}} Values
 */

/** The days as the API names them. */
const week = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (at(id));

/**
 * Returns a list with the additions and removals that lead from one other list to a second.
 * @param {string[]} typed
 * @param {string[]} from
 * @param {string[]} to
 */
function merged(typed, from, to) {
  if (typed.join() === from.join()) return to;
  return [...new Set([...typed.filter((item) => to.includes(item) || !from.includes(item)), ...to.filter((item) => !from.includes(item))])];
}

export class Calendars {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    /** @type {Values & {version: number} | null} What the form was filled with, and the version of the calendars by then. */
    this.base = null;
  }

  /** @returns {{version: number, calendars: Calendar[], changes: Calendar[]}} */
  get rule() { return this.board.desk.rules?.working_days ?? { version: 0, calendars: [], changes: [] }; }

  get boxes() { return Array.from(field("calendar-days").querySelectorAll("input")); }

  listen() {
    put(at("zones"), ...Intl.supportedValuesOf("timeZone").map((value) => make("option", { value })));
    field("calendar-where").addEventListener("change", () => this.fill(JSON.parse(field("calendar-where").value)));
    field("calendar-form").addEventListener("submit", (event) => {
      event.preventDefault();
      this.save();
    });
    field("calendars-table").addEventListener("click", ({ target, detail: clicks }) => {
      const button = /** @type {Element} */ (target).closest("button");
      if (!button || clicks > 1) return; // the line under the pointer may be another one by now
      const where = JSON.parse(button.dataset.where ?? "");
      if (button.value === "unset") this.remove(where);
      else this.fill(where);
    });
  }

  /** @returns {Values} */
  get typed() {
    const holidays = field("calendar-holidays").value.split("\n").map((line) => line.trim()).filter(Boolean);
    return { days: this.boxes.filter((box) => box.checked).map((box) => box.value), zone: field("calendar-zone").value, holidays };
  }

  set typed({ days, zone, holidays }) {
    for (const box of this.boxes) box.checked = days.includes(box.value);
    field("calendar-zone").value = zone;
    field("calendar-holidays").value = holidays.join("\n");
  }

  /** @param {Where} where */
  find(where) { return this.rule.calendars.find((c) => place(c.where) === place(where)); }

  /**
   * Returns the saved calendar of some deliveries. A new one begins as the general calendar, which it will replace.
   * @param {Where} where
   */
  saved(where) {
    const set = this.find(where) ?? this.find({});
    const zone = set?.zone || this.board.zone.name || Intl.DateTimeFormat().resolvedOptions().timeZone;
    return { days: set?.days ?? week.slice(0, 5), zone, holidays: set?.holidays ?? [], version: this.rule.version };
  }

  /** @returns {Where} the deliveries that the form is about */
  get where() { return JSON.parse(field("calendar-where").value); }

  /**
   * Puts the calendar of some deliveries into the form, because saving replaces it whole. The reader's unsaved changes stay.
   * @param {Where} where
   */
  fill(where) {
    const { typed } = this, from = this.base ?? typed;
    this.board.limits.filled = where;
    this.board.limits.show();
    field("calendar-where").value = JSON.stringify(where);
    const to = this.base = this.saved(where);
    this.typed = {
      days: merged(typed.days, from.days, to.days),
      zone: typed.zone === from.zone ? to.zone : typed.zone,
      holidays: merged(typed.holidays, from.holidays, to.holidays),
    };
  }

  /**
   * Fills the form, unless it has unsaved changes.
   * @param {Where} where
   */
  resume(where) {
    const { base, typed } = this;
    if (base && JSON.stringify({ ...base, ...typed }) !== JSON.stringify(base)) this.board.limits.show();
    else this.fill(where);
  }

  /** Saves the form. If a colleague was faster, the form gets their changes beside the typed ones, for another look. */
  async save() {
    const { where, base, typed } = this;
    if (typed.days.length === 0) {
      put(at("limits-error"), this.board.words?.text("noWorkingDay"));
      at("limits-error")?.scrollIntoView({ block: "nearest" });
      return;
    }
    const result = await this.board.limits.send("PUT", { where }, { ...typed, version: base?.version });
    if (!base || base !== this.base) return;
    const isRefused = result?.type === "/problems/changed-since";
    if (result?.answer) this.base = { ...typed, version: base.version };
    if (result?.answer || isRefused && this.find(where)) this.fill(where);
    else if (isRefused) base.version = this.rule.version; // the colleague has removed the calendar, so there is nothing to merge
  }

  /**
   * Removes a calendar. If the form shows it, the form stays as it is, and Set brings the calendar back.
   * @param {Where} where
   */
  async remove(where) {
    const result = await this.board.limits.send("DELETE", { where }, {});
    if (result?.answer && this.base && place(where) === place(this.where)) this.base.version = result.answer.working_days.version;
  }

  /** @param {string} day */
  dayName(day) { return new Date(2024, 0, 1 + week.indexOf(day)).toLocaleDateString(this.board.words?.locale, { weekday: "short" }); } // 2024 began on a Monday

  /** @param {Calendar} calendar */
  days({ days }) {
    const names = days.map((day) => this.dayName(day)), isRange = days.length > 2 && days.at(-1) === week[week.indexOf(days[0]) + days.length - 1];
    return isRange ? `${names[0]}–${names.at(-1)}` : names.join(", ");
  }

  /** Returns the changes in the form of those of thresholds. */
  get changes() {
    const { words: w } = this.board, { changes } = this.rule;
    return !w ? [] : changes.map((c, i) => {
      const previous = changes.slice(i + 1).find((other) => place(other.where) === place(c.where));
      const dates = previous && !previous.removed ? differences(previous.holidays, c.holidays, w) : [ranges(c.holidays)];
      return { ...c, text: [this.days(c), c.zone, w.count("holidayCount", c.holidays.length), ...dates].filter(Boolean).join(" · ") };
    });
  }

  draw() {
    const { words: w, desk, limits } = this.board, now = this.board.serverNow();
    const table = /** @type {HTMLTableElement} */ (at("calendars-table"));
    if (!w) return;
    table.hidden = this.rule.calendars.length === 0;
    put(at("calendars-none"), table.hidden ? w.text("noCalendars") : "");
    put(table.rows[0], ...["limitOf", "workingDays", "timeZone", "holidays", "changedBy"].map((name) => make("th", { scope: "col" }, w.text(name))), make("td", {}));
    put(table.tBodies[0], ...this.rule.calendars.flatMap((c) => {
      /** @type {(value: string, text: string) => Element} */
      const button = (value, text) => make("button", { type: "button", value, "data-where": JSON.stringify(c.where), disabled: value === "unset" && limits.sending }, w.text(text));
      const cells = [limits.of(c.where), this.days(c), c.zone, w.number(c.holidays.length), c.changed_by + ", " + w.minute(c.changed_at, now)];
      const buttons = make("td", { class: "row" }, ...desk.may ? [button("fill", "change"), button("unset", "remove")] : []);
      const dates = make("tr", { class: "dates" }, make("td", { colspan: cells.length + 1 }, `${w.text("holidays")}: ${ranges(c.holidays)}`));
      return [make("tr", {}, ...cells.map((text) => make("td", {}, text)), buttons), ...c.holidays.length > 0 ? [dates] : []];
    }));
    put(at("calendar-days"), make("legend", {}, w.text("workingDays")),
      ...week.map((value) => make("label", {}, make("input", { type: "checkbox", value }), " ", this.dayName(value))));
    field("calendar-form").hidden = !desk.may;
  }
}
