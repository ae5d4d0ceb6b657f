// The working days in the dialog of thresholds: the calendars, their changes, and a form.

import { at, make, put } from "./dom.js";
import { place } from "./rules.js";

/**
 * @typedef {Record<string, string>} Where
 * @typedef {{where: Where, days: string[], zone: string, holidays: string[], changed_by: string, changed_at: string, removed?: boolean}} Calendar
 */

/** The days as the API names them. */
const week = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (at(id));

export class Calendars {
  /** @param {import("./board.js").Board} board */
  constructor(board) { this.board = board; }

  /** @returns {{calendars: Calendar[], changes: Calendar[]}} */
  get rule() { return this.board.desk.rules?.working_days ?? { calendars: [], changes: [] }; }

  get boxes() { return Array.from(field("calendar-days").querySelectorAll("input")); }

  listen() {
    const { limits } = this.board;
    put(at("zones"), ...Intl.supportedValuesOf("timeZone").map((value) => make("option", { value })));
    field("calendar-where").addEventListener("change", () => this.fill(JSON.parse(field("calendar-where").value)));
    field("calendar-form").addEventListener("submit", (event) => {
      event.preventDefault();
      const days = this.boxes.filter((box) => box.checked).map((box) => box.value), holidays = field("calendar-holidays").value.split("\n");
      limits.send("PUT", { where: JSON.parse(field("calendar-where").value) }, { days, zone: field("calendar-zone").value, holidays });
    });
    field("calendars-table").addEventListener("click", ({ target, detail: clicks }) => {
      const button = /** @type {Element} */ (target).closest("button");
      if (!button || clicks > 1) return; // the line under the pointer may be another one by now
      const where = JSON.parse(button.dataset.where ?? "");
      if (button.value === "unset") limits.send("DELETE", { where }, {});
      else this.fill(where);
    });
  }

  /**
   * Puts the calendar of some deliveries into the form, because saving replaces it whole.
   * @param {Where} where
   */
  fill(where) {
    const set = this.rule.calendars.find((c) => place(c.where) === place(where));
    this.board.limits.filled = where;
    this.board.limits.show();
    field("calendar-where").value = JSON.stringify(where);
    for (const box of this.boxes) box.checked = (set?.days ?? week.slice(0, 5)).includes(box.value);
    field("calendar-zone").value = set?.zone || Intl.DateTimeFormat().resolvedOptions().timeZone;
    field("calendar-holidays").value = set?.holidays.join("\n") ?? "";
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
