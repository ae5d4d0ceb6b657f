// The batches of this tab that can still be undone. They outlast a reload. Their notes are not stored, because
// a note can be personal data.

import { at, make, put } from "./dom.js";

/**
 * @typedef {object} Entry
 * @property {string} id
 * @property {string} by
 * @property {number} at by the clock of the server
 * @property {string} name of the result's text
 * @property {number | null} changed how many deliveries; null without a response
 * @property {number} total
 * @property {string[]} first the IDs of the first deliveries, by which the reader recognizes the batch
 */

/** How long the service keeps a batch, in milliseconds. */
const lifetime = 86_400_000;

const storageKey = "batches";

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

const dialog = () => /** @type {HTMLDialogElement} */ (at("recent"));

export class Recent {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    /** @type {Entry[]} The latest comes first. */
    this.stored = JSON.parse(sessionStorage.getItem(storageKey) ?? "[]");
  }

  listen() {
    for (const id of ["recent-button", "batch-recent"]) element(id).addEventListener("click", () => this.open());
    element("recent-list").addEventListener("click", (event) => {
      const id = /** @type {Element} */ (event.target).closest("button")?.value, entry = this.entries.find((e) => e.id === id);
      if (!entry) return;
      dialog().close();
      this.board.batch.undoEarlier(entry);
    });
  }

  /** The reader's batches that have not expired. */
  get entries() {
    const { desk } = this.board, now = this.board.serverNow();
    return this.stored.filter((entry) => entry.by === desk.name && now - entry.at < lifetime);
  }

  set entries(entries) {
    this.stored = entries;
    sessionStorage.setItem(storageKey, JSON.stringify(entries));
  }

  /**
   * Adds a batch, or replaces its entry.
   * @param {Entry} entry
   */
  keep(entry) { this.entries = [entry, ...this.entries.filter(({ id }) => id !== entry.id)].sort((a, b) => b.at - a.at); }

  /** @param {string} id */
  remove(id) { this.entries = this.entries.filter((entry) => entry.id !== id); }

  dropWork() {
    this.entries = [];
    this.close();
  }

  close() { dialog().close(); }

  /** The lines are drawn only now, so that none moves under the pointer. */
  open() {
    const { words: w } = this.board, now = this.board.serverNow();
    if (!w) return;
    put(element("recent-list"), ...this.entries.map(({ id, at: time, name, changed, total, first }) => {
      const result = changed === null ? w.count("unconfirmedSome", total) : w.text(name, { n: w.number(changed), total: w.number(total) });
      return make("li", {},
        make("time", {}, w.minute(time, now)),
        make("span", {}, result, make("small", {}, first.join(", ") + ((changed ?? total) > first.length ? ", …" : ""))),
        make("button", { type: "button", value: id }, w.text("undo")));
    }));
    dialog().showModal();
  }

  show() {
    const { batch, desk } = this.board, entries = desk.may ? this.entries : [];
    element("recent-button").hidden = entries.length === 0;
    element("recent-button").toggleAttribute("disabled", batch.sending);
    element("batch-recent").hidden = batch.sending || entries.every(({ id }) => id === batch.last?.id);
  }
}
