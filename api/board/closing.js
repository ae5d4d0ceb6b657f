// Closes the open delivery by hand, for one whose final event will never arrive.

import { at, make, put } from "./dom.js";

/**
 * @typedef {{name: string, terminal: boolean}} Status
 * @typedef {{delivery_id: string, status: string, closed: boolean}} Found
 * @typedef {{status: string, reason: string, open: boolean}} Form
 * @typedef {{text(key: string, values?: object): string}} Words
 * @typedef {object} Page The parts of the board that this module uses.
 * @property {Words} words
 * @property {Status[]} statuses
 * @property {(status: string) => string} label
 * @property {import("./desk.js").Desk} desk
 * @property {{addNote(): "" | Promise<string>}} taking
 * @property {{id: string | null, found: Found | null, look(): Promise<void>}} delivery
 * @property {{look(): Promise<void>}} list
 * @property {{report(id: string, why: string): void}} batch
 * @property {{say(text: string): void}} head
 */

/** @type {Form} */
const blank = { status: "", reason: "", open: false };

export class Closing {
  /** @param {Page} board */
  constructor(board) {
    this.board = board;
    this.id = ""; // of the delivery that the form is about
    this.error = "";
    this.sending = false;
    /** @type {Map<string, Form>} What was typed for the other deliveries, by ID. */
    this.drafts = new Map();
    /** @type {Map<string, object>} The latest request about each delivery whose response was lost, by ID. */
    this.unconfirmed = new Map();
    this.panel = /** @type {HTMLDetailsElement} */ (at("closing"));
    this.status = /** @type {HTMLSelectElement} */ (at("closing-status"));
    this.reason = /** @type {HTMLInputElement} */ (at("closing-reason"));
    this.button = /** @type {HTMLButtonElement} */ (at("closing-send"));
  }

  listen() {
    this.panel.addEventListener("submit", (event) => {
      event.preventDefault();
      this.send();
    });
  }

  /** @returns {Form} */
  get form() { return { status: this.status.value, reason: this.reason.value, open: this.panel.open }; }

  set form({ status, reason, open }) {
    this.status.value = status;
    this.reason.value = reason;
    this.panel.open = open;
  }

  dropWork() {
    this.drafts.clear();
    this.unconfirmed.clear();
    this.sending = false;
    this.form = blank;
    this.error = "";
  }

  async send() {
    const { board, id, form: { status, reason } } = this;
    if (this.sending) return;
    this.sending = true;
    this.show();
    // The note has its own message. The closing cannot be undone, so it is not sent later without the reader.
    // Without the permission to write, a note is hidden and cannot be saved.
    const error = board.desk.may && await board.taking.addNote() ? board.words.text("noteBeforeClosing") : await this.request(id, { status, reason });
    this.sending = false;
    await this.ended(id, error);
    if (error || id !== this.id) return;
    board.head.say(`${id}, ${board.label(status)}`);
    at("delivery-title")?.focus(); // the form is gone
  }

  /**
   * Sends a closing, and returns why it is not confirmed. If the response is lost, the result is shown later.
   * @param {string} id
   * @param {{status: string, reason: string}} body
   * @returns {Promise<string>}
   */
  async request(id, body) {
    const { desk } = this.board, path = "v1/deliveries/" + encodeURIComponent(id);
    const { why, open } = await desk.save("PUT", path + "/closed", body);
    if (!open) return why;
    this.unconfirmed.set(id, body);
    desk.findOut(path, (/** @type {Found} */ found) => found.status === body.status).then((saved) => {
      if (this.unconfirmed.get(id) === body) this.ended(id, saved ? "" : this.board.words.text("tryLater"));
    });
    return why;
  }

  /**
   * Shows the result of a closing.
   * @param {string} id
   * @param {string} error
   */
  async ended(id, error) {
    const { board } = this, isOpen = id === this.id;
    if (isOpen) this.error = error;
    board.batch.report(id, isOpen ? "" : error); // the reader may have gone on
    if (!error) {
      this.unconfirmed.delete(id);
      this.drafts.delete(id);
      if (isOpen) this.form = blank;
    }
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show();
  }

  /**
   * Gives the form to another delivery, so that what was typed never closes the wrong one.
   * @param {string} id
   */
  turn(id) {
    if (this.status.value || this.reason.value) this.drafts.set(this.id, this.form);
    this.form = this.drafts.get(id) ?? blank;
    this.drafts.delete(id);
    Object.assign(this, { id, error: "" });
  }

  show() {
    const { words, desk, delivery: { id, found }, statuses } = this.board;
    const outcomes = statuses.filter((s) => s.terminal && s.name !== "ABANDONED");
    put(this.status, make("option", { value: "" }, words.text("chooseOutcome")),
      ...outcomes.map((s) => make("option", { value: s.name }, this.board.label(s.name))));
    if ((id ?? "") !== this.id) this.turn(id ?? "");
    const hasEnded = Boolean(found?.closed) && found?.status !== "ABANDONED";
    if (hasEnded) this.form = blank; // an event may reopen the delivery
    this.panel.hidden = !desk.rules?.you.may_close || !found || hasEnded;
    put(at("closing-why"), this.error);
    this.button.disabled = this.sending;
  }
}
