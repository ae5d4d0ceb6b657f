// The selected rows, which batch.js claims, snoozes or releases together.

import { at, make } from "./dom.js";

const table = () => /** @type {HTMLTableElement} */ (at("list"));

export class Selection {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    /** @type {Set<string>} */
    this.ids = new Set();
    /** @type {string | null} The row that was toggled last, where a range starts. */
    this.last = null;
    this.meansAll = false; // the reader has selected all rows, which are only those that are loaded
  }

  listen() {
    table().addEventListener("click", (event) => {
      const cell = /** @type {Element} */ (event.target).closest(".pick"), id = cell?.closest("tr")?.dataset.id;
      if (!cell) return;
      if (id === undefined) this.toggleAll();
      else this.toggle(id, event.shiftKey);
    });
    table().addEventListener("mousedown", (event) => { if (event.shiftKey && this.possible) event.preventDefault(); }); // it would select text
  }

  /** Whether the list has checkboxes. */
  get possible() { return this.board.desk.may && !this.board.list.closed && !this.board.wall.on; }

  /** The IDs of the rows that can be selected, in their order. */
  get all() { return this.board.queue.lineup.entries.filter(({ gone, delivery }) => !gone && !delivery.closed).map(({ delivery }) => delivery.delivery_id); }

  /** Those that the last response has. Other rows only keep their place, and may no longer match the list's filters. */
  get listed() {
    const ids = new Set(this.board.queue.lineup.latest.map((d) => d.delivery_id));
    return this.all.filter((id) => ids.has(id));
  }

  /** Whether all of those are selected. */
  get isFull() { return this.ids.size > 0 && this.listed.every((id) => this.ids.has(id)); }

  /**
   * @param {string} id
   * @param {boolean} [range] also toggle the rows from the last one to this
   */
  toggle(id, range) {
    const { all } = this, to = all.indexOf(id), from = range && all.includes(this.last ?? "") ? all.indexOf(this.last ?? "") : to;
    if (to < 0) return;
    this.last = id;
    this.set(all.slice(Math.min(from, to), Math.max(from, to) + 1), !this.ids.has(id));
  }

  toggleAll() { this.set(this.isFull ? this.all : this.listed, !this.isFull); }

  /** How many deliveries of the list a selection of all rows lacks; 0 for a selection of some rows. */
  get left() {
    const { latest, total } = this.board.queue.lineup;
    return this.meansAll ? total - latest.filter((d) => d.closed || this.ids.has(d.delivery_id)).length : 0;
  }

  /** Toggles the reader's row. */
  toggleHere() {
    const { queue } = this.board;
    if (!queue.lineup.find(queue.place)) queue.goTo(this.all[0] ?? null, false);
    queue.goTo(queue.place, true);
    this.toggle(queue.place ?? "");
    queue.focus();
  }

  /**
   * Moves to the next row or the previous one, and selects both.
   * @param {1 | -1} by
   */
  extend(by) {
    const { queue } = this.board, from = queue.place;
    queue.goTo(from, true);
    queue.move(by);
    this.last = queue.place;
    this.set(this.all.filter((id) => id === from || id === queue.place), true);
  }

  /**
   * @param {string[]} ids
   * @param {boolean} selected
   */
  set(ids, selected) {
    const { board } = this;
    for (const id of selected && !board.list.answered ? [] : ids) this.ids[selected ? "add" : "delete"](id);
    this.meansAll = this.isFull;
    board.show();
    board.head.say(board.words?.text("selected", { n: board.words.number(this.ids.size) }));
  }

  clear() {
    this.ids.clear();
    this.meansAll = false;
  }

  dropWork() { this.clear(); }

  /** Deselects the deliveries that have closed or have no row any more: nobody should change what they cannot see. */
  prune() { this.ids = new Set(this.all.filter((id) => this.ids.has(id))); }

  /**
   * Takes the deliveries that have just left the list out of a selection of all rows.
   * @param {string[]} before those that were listed
   */
  follow(before) {
    const listed = new Set(this.listed);
    for (const id of this.meansAll ? before : []) if (!listed.has(id)) this.ids.delete(id);
  }

  /**
   * Returns the checkbox of a row, or without an ID that of all rows.
   * @param {string} [id]
   */
  checkbox(id) {
    return make("input", { type: "checkbox", "aria-label": this.board.words?.text(id === undefined ? "selectAll" : "selectRow", { id }) });
  }

  /** The state of a checkbox is no attribute, so drawing the rows does not set it. */
  show() {
    for (const box of table().querySelectorAll("input")) {
      const id = box.closest("tr")?.dataset.id;
      box.checked = id === undefined ? this.isFull : this.ids.has(id);
      box.indeterminate = id === undefined && this.ids.size > 0 && !box.checked;
    }
    this.board.batch.show();
  }
}
