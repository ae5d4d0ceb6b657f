// The bar below the list: it claims, snoozes, takes over or releases the selected deliveries, and reports what has happened to each.
// The service remembers what a batch has done, and undoes it.

import { newID, until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { shortfall } from "./results.js";

/** @typedef {import("./results.js").Result} Result */
/**
 * A batch that was sent, or its Undo.
 * @typedef {object} Sent
 * @property {string} id
 * @property {string} by
 * @property {number} at by the clock of the server
 * @property {string} name of the result's text
 * @property {string} terms the rest of the request, as JSON
 * @property {Map<string, Result | null>} results by delivery ID; null without a response
 * @property {string} why the last request has failed
 * @property {boolean} undoable
 * @property {number} left how many deliveries of the list a selection of all rows has lacked
 */

/** How many deliveries the service takes in one request. */
const partSize = 500;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (at(id));

/**
 * Returns the IDs of the deliveries that a batch or its Undo has changed.
 * @param {Sent} batch
 */
const changedBy = ({ results }) => [...results].filter(([, result]) => ["changed", "undone"].includes(result?.outcome ?? "")).map(([id]) => id);

export class Batch {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.sending = false;
    /** @type {Sent | null} */
    this.last = null;
    /** @type {Map<string, string>} Why a change in the panel was not saved, by delivery ID. */
    this.failures = new Map();
  }

  listen() {
    const { board } = this;
    element("batch-form").addEventListener("submit", (event) => {
      event.preventDefault();
      this.claim();
    });
    element("batch-spans").addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (button) this.claim(button.value);
    });
    element("batch-release").addEventListener("click", () => this.release());
    element("batch-undo").addEventListener("click", ({ detail: clicks }) => {
      if (clicks <= 1) this.undo(); // it can appear under the second click on another button
    });
    element("batch-close").addEventListener("click", () => this.dismiss());
    element("batch-failures").addEventListener("click", (event) => {
      const button = /** @type {Element} */ (event.target).closest("button");
      if (button) board.delivery.open(button.value);
    });
    // The row with the focus must not be scrolled behind the bar.
    new ResizeObserver(() => document.documentElement.style.setProperty("--batch-height", element("batch").offsetHeight + "px")).observe(element("batch"));
  }

  get open() { return this.board.selection.ids.size > 0 || this.last !== null || this.failures.size > 0; }

  /** The IDs of the selected deliveries, in their order. */
  get selected() { return this.board.selection.all.filter((id) => this.board.selection.ids.has(id)); }

  /** Whether the reader has claimed every selected delivery. */
  get mine() {
    const { selection, queue, desk } = this.board;
    return [...selection.ids].every((id) => queue.lineup.find(id)?.delivery.taken?.by === desk.name);
  }

  clearFields() { field("batch-note").value = field("batch-until").value = ""; }

  dropWork() {
    this.last = null;
    this.failures.clear();
    this.clearFields();
  }

  /** Clears the selection, the fields and the result. */
  dismiss() {
    if (this.sending) return;
    this.dropWork();
    this.board.selection.set([...this.board.selection.ids], false);
    this.board.queue.focus();
  }

  /**
   * Reports a single change that failed after the reader had gone on to another delivery. An empty reason ends the report.
   * @param {string} id
   * @param {string} why
   */
  report(id, why) {
    if (why) this.failures.set(id, why);
    else this.failures.delete(id);
    this.show();
    if (why) this.board.head.say(`${id}: ${why}`);
  }

  toggle() { return this.mine ? this.release() : this.claim(); }

  /** @param {string} [end] of the snooze */
  claim(end = field("batch-until").value) { return this.send(end.trim() ? "snoozedSome" : "claimedSome", { action: "claim", ...until(end) }); }

  /** @param {Map<string, string | undefined>} owners by delivery ID */
  takeOver(owners) { return this.send("tookOverSome", { action: "claim", ...until(field("batch-until").value) }, owners); }

  release() { return this.send("releasedSome", { action: "release" }); }

  /**
   * @param {string} name of the result's text
   * @param {object} action
   * @param {Map<string, string | undefined>} [owners] the deliveries, and from whom each may be taken
   */
  async send(name, action, owners = new Map(this.selected.map((id) => [id, undefined]))) {
    const { desk, queue, list } = this.board, ids = [...owners.keys()], body = { ...action, note: field("batch-note").value.trim() };
    if (this.sending || ids.length === 0 || !list.answered || !await desk.me()) return;
    // An attempt after a failure goes on with that batch, so that nothing is saved twice and Undo covers both.
    const terms = JSON.stringify(body), resumed = this.last?.why && this.last.name === name && this.last.terms === terms && this.last;
    const batch = this.last = resumed || {
      id: newID(), by: desk.name, at: this.board.serverNow(), name, terms, results: new Map(), why: "", undoable: false, left: this.board.selection.left,
    };
    for (const id of ids) batch.results.set(id, null);
    this.remember(batch, true); // the page may be reloaded before the response arrives
    if (!ids.includes(queue.place ?? "") && queue.lineup.find(ids[0])) queue.goTo(ids[0], true); // or else the page would jump to an earlier place
    queue.focus();
    await this.run(batch, async () => {
      for (let i = 0; i < ids.length && !batch.why; i += partSize) {
        const deliveries = ids.slice(i, i + partSize).map((id) => ({ delivery_id: id, from: owners.get(id) }));
        const { why, open, answer } = await desk.attempt("PUT", "v1/batches/" + batch.id, { ...body, deliveries });
        Object.assign(batch, { why, undoable: batch.undoable || open });
        if (answer) this.take(batch, answer.results);
        if (open) this.findOut(batch, ids.slice(i, i + partSize));
      }
      this.remember(batch);
    });
  }

  /**
   * Keeps a batch among the recent ones while it has something to undo.
   * @param {Sent} batch
   * @param {boolean} [undoable]
   */
  remember(batch, undoable = batch.undoable) {
    const { recent } = this.board, { id, by, at: time, name, results } = batch, changed = changedBy(batch);
    const answered = [...results.values()].some(Boolean), first = (changed.length > 0 ? changed : [...results.keys()]).slice(0, 3);
    if (undoable) recent.keep({ id, by, at: time, name, changed: answered ? changed.length : null, total: results.size, first });
    else recent.remove(id);
  }

  /** @param {import("./recent.js").Entry} entry */
  async undoEarlier({ id, by, at: time, name }) {
    if (this.sending) return;
    if (this.last?.id !== id) this.last = { id, by, at: time, name, terms: "", results: new Map(), why: "", undoable: true, left: 0 };
    await this.undo();
  }

  async undo() {
    const batch = this.last, { desk } = this.board;
    if (!batch || this.sending) return;
    await this.run(batch, async () => {
      const { why, open, answer, type } = await desk.takeBack("v1/batches/" + batch.id);
      Object.assign(batch, { why, terms: "" }); // no further part may follow
      if (open) this.findOutUndo(batch);
      if (answer || type === "/problems/batch-not-found") {
        batch.undoable = false;
        this.board.recent.remove(batch.id);
      }
      if (!answer) return;
      const results = new Map(answer.results.map((/** @type {Result} */ result) => [result.delivery_id, result]));
      this.last = { ...batch, name: "undoneSome", results, left: 0 };
    });
  }

  /**
   * Keeps the bar busy during requests, and then shows their result.
   * @param {Sent} batch
   * @param {() => Promise<void>} requests
   */
  async run(batch, requests) {
    const { board } = this;
    this.sending = true;
    this.failures.clear();
    batch.why = "";
    this.show();
    await requests();
    this.sending = false;
    board.show();
    board.head.say(element("batch-result").textContent);
    await Promise.all([board.list.look(), board.delivery.look()]);
  }

  /**
   * Takes in results. A delivery whose note was not saved stays selected, which keeps the note in its field.
   * @param {Sent} batch
   * @param {Result[]} results
   */
  take(batch, results) {
    const { ids } = this.board.selection, isShown = batch === this.last;
    for (const result of results) {
      batch.results.set(result.delivery_id, result);
      batch.undoable ||= result.outcome === "changed" || Boolean(result.note_id);
      const lacksNote = result.note_refused || result.taken && field("batch-note").value.trim();
      if (isShown && !lacksNote) ids.delete(result.delivery_id);
    }
    if (isShown && results.length > 0) this.board.selection.meansAll = false;
    if (isShown && results.length > 0 && ids.size === 0) this.clearFields();
  }

  /**
   * Learns what has become of a part whose response was lost.
   * @param {Sent} batch
   * @param {string[]} ids
   */
  async findOut(batch, ids) {
    const { board } = this, { why } = batch;
    const saved = await board.desk.findOut("v1/batches/" + batch.id, (/** @type {{results: Result[]}} */ answer) => {
      const ofPart = answer.results.filter((result) => ids.includes(result.delivery_id));
      return ofPart.length > 0 && ofPart;
    });
    // A later attempt has its own result. If that was refused, this one may still have been saved.
    if (this.last === batch && this.sending || !batch.why || !batch.terms || !saved && batch.why !== why) return;
    this.take(batch, saved || []);
    const results = [...batch.results.values()];
    batch.undoable &&= results.some(Boolean);
    batch.why = results.every(Boolean) ? "" : board.words?.text(saved ? "restNotSaved" : "tryLater");
    this.remember(batch);
    if (this.last !== batch) this.reportUnsaved(batch);
    board.show();
  }

  /**
   * Names the deliveries that a batch has not changed, after the reader has gone on.
   * @param {Sent} batch
   */
  reportUnsaved({ by, results }) {
    const { desk, words: w } = this.board;
    for (const [id, result] of by === desk.name ? results : []) {
      if (!result && !this.last?.results.has(id)) this.failures.set(id, w?.text("earlierNotSaved"));
    }
  }

  /**
   * Learns what has become of an Undo whose response was lost. Repeating it changes nothing, and returns its results.
   * @param {Sent} batch
   */
  async findOutUndo(batch) {
    const { board } = this, { why } = batch;
    const undone = await board.desk.findOut("v1/batches/" + batch.id, (/** @type {{results: Result[]}} */ { results }) => results.some(({ outcome }) => outcome === "undone"));
    if (undone) board.recent.remove(batch.id);
    if (this.last !== batch || batch.why !== why || this.sending) return;
    if (undone) await this.undo();
    else batch.why = board.words?.text("tryLater");
    this.show();
  }

  /** The deliveries that the result names, each with the reason. */
  get named() {
    const { words: w } = this.board, named = new Map(this.failures);
    if (!w) return named;
    const asBefore = w.text(this.last?.name === "releasedSome" ? "nothingToRelease" : "alreadyYours");
    for (const [id, result] of this.last?.results ?? []) {
      const why = result && (shortfall(result, w, this.board.serverNow()) || result.outcome === "unchanged" && asBefore);
      if (why) named.set(id, why);
    }
    return named;
  }

  show() {
    const { words: w, selection, queue } = this.board, { last, sending } = this;
    element("batch").hidden = !this.open || this.board.wall.on;
    element("batch-form").hidden = selection.ids.size === 0;
    if (!w) return;
    const { left, ids: { size } } = selection;
    put(element("batch-count"), w.text(left > 0 ? "selectedOf" : "selected", { n: w.number(size), total: w.number(size + left) }));
    const done = last ? changedBy(last) : [];
    const end = last?.name === "snoozedSome" && queue.lineup.find(done[0])?.delivery.taken?.until;
    put(element("batch-end"), end ? w.text("snoozeEnds", { time: w.minute(end, this.board.serverNow()) }) : "");
    put(element("batch-left"), last?.left && !sending ? w.count("leftOut", last.left) : "");
    element("batch-undo").hidden = sending || !last?.undoable;
    for (const button of element("batch").querySelectorAll("button")) button.disabled = sending;
    // It keeps its place, so that a colleague's claim moves no button.
    element("batch-take-over").toggleAttribute("disabled", sending || this.board.handover.others.length === 0);
    this.board.recent.show();
    const counted = last && (!last.why || done.length > 0); // without a response, 0 may be false
    put(element("batch-done"), sending ? w.text("saving") : counted ? w.text(last.name, { n: w.number(done.length), total: w.number(last.results.size) }) : "");
    const named = [...this.named];
    put(element("batch-failures"), ...last?.why ? [make("li", {}, last.why)] : [], ...[...new Set(named.map(([, why]) => why))].map((why) => make("li", {}, why,
      ...named.filter(([, reason]) => reason === why).flatMap(([id]) => [" ", make("button", { type: "button", value: id }, id)]))));
  }
}
