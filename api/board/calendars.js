// The working days in the dialog of thresholds: the calendars, their changes, and a form.

import { at, make, put } from "./dom.js";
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
const merged = (typed, from, to) => [...new Set([...typed.filter((item) => to.includes(item) || !from.includes(item)), ...to.filter((item) => !from.includes(item))])];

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
    const { limits } = this.board;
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
      if (button.value === "unset") limits.send("DELETE", { where }, {});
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

  /**
   * Returns the saved calendar of some deliveries, or what a new one begins with.
   * @param {Where} where
   */
  saved(where) {
    const set = this.rule.calendars.find((c) => place(c.where) === place(where));
    const zone = set?.zone || this.board.zone.name || Intl.DateTimeFormat().resolvedOptions().timeZone;
    return { days: set?.days ?? week.slice(0, 5), zone, holidays: set?.holidays ?? [], version: this.rule.version };
  }

  /**
   * Puts the calendar of some deliveries into the form, because saving replaces it whole.
   * @param {Where} where
   */
  fill(where) {
    this.board.limits.filled = where;
    this.board.limits.show();
    field("calendar-where").value = JSON.stringify(where);
    this.typed = this.base = this.saved(where);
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
    const where = JSON.parse(field("calendar-where").value), { base } = this;
    const result = await this.board.limits.send("PUT", { where }, { ...this.typed, version: base?.version });
    if (!base || base !== this.base) return;
    if (result?.answer) this.fill(where);
    if (result?.type !== "/problems/changed-since") return;
    const { typed } = this, now = this.base = this.saved(where);
    this.typed = {
      days: merged(typed.days, base.days, now.days), zone: typed.zone === base.zone ? now.zone : typed.zone, holidays: merged(typed.holidays, base.holidays, now.holidays),
    };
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
    return this.rule.changes.map((c) => ({ ...c, text: [this.days(c), c.zone, this.board.words?.count("holidayCount", c.holidays.length)].filter(Boolean).join(" · ") }));
  }

  draw() {
    const { words: w, desk, limits } = this.board, now = this.board.serverNow();
    const table = /** @type {HTMLTableElement} */ (at("calendars-table"));
    if (!w) return;
    table.hidden = this.rule.calendars.length === 0;
    put(at("calendars-none"), table.hidden ? w.text("noCalendars") : "");
    put(table.rows[0], ...["limitOf", "workingDays", "timeZone", "holidays", "changedBy"].map((name) => make("th", { scope: "col" }, w.text(name))), make("td", {}));
    put(table.tBodies[0], ...this.rule.calendars.map((c) => {
      /** @type {(value: string, text: string) => Element} */
      const button = (value, text) => make("button", { type: "button", value, "data-where": JSON.stringify(c.where), disabled: value === "unset" && limits.sending }, w.text(text));
      const cells = [limits.of(c.where), this.days(c), c.zone, w.number(c.holidays.length), c.changed_by + ", " + w.minute(c.changed_at, now)];
      return make("tr", {}, ...cells.map((text) => make("td", {}, text)), make("td", { class: "row" }, ...desk.may ? [button("fill", "change"), button("unset", "remove")] : []));
    }));
    put(at("calendar-days"), make("legend", {}, w.text("workingDays")),
      ...week.map((value) => make("label", {}, make("input", { type: "checkbox", value }), " ", this.dayName(value))));
    field("calendar-form").hidden = !desk.may;
  }
}
