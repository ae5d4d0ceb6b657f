// The bar below the list: it claims, snoozes, takes over or releases the selected deliveries, and reports what has happened to each.
// The service remembers what a batch has done, and undoes it.

import { newID, until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { pages } from "./pages.js";
import { shortfall } from "./results.js";

/** @typedef {import("./results.js").Result} Result */
/**
 * A batch that was sent, or its Undo.
 * @typedef {object} Sent
 * @property {string} id
 * @property {string} by
 * @property {number} at by the clock of the server
 * @property {string} name of the result's text
 * @property {Terms | null} terms null after Undo, when no further part may follow
 * @property {Map<string, Result | null>} results by delivery ID; null without a response
 * @property {string} why the last request has failed
 * @property {boolean} undoable
 * @property {string} list the question whose rows were selected
 * @property {number} goal for a selection of all rows, how many deliveries the batch is meant for, also without a row; otherwise 0
 * @property {Set<string>} earlier the deliveries of that list in the preceding batches, which were full
 */
/** @typedef {{action: string, note: string, until?: string, zone?: string}} Terms What all parts of a batch have in common. */
/** @typedef {Map<string, string | undefined>} Owners Deliveries by ID, and from whom each may be taken. */

/** How many deliveries the service takes in one request, and in all parts of a batch. */
const partSize = 500, batchSize = 2_000;

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (at(id));

/** @param {string} id */
const field = (id) => /** @type {HTMLInputElement} */ (at(id));

/**
 * Returns the IDs of the deliveries that a batch or its Undo has changed.
 * @param {Sent} batch
 */
const changedBy = ({ results }) => [...results].filter(([, result]) => ["changed", "undone"].includes(result?.outcome ?? "")).map(([id]) => id);

/**
 * Returns whether a batch has saved anything for a delivery.
 * @param {Result | null | undefined} result
 */
const isSaved = (result) => result?.outcome === "changed" || Boolean(result?.note_id);

/** @param {Result} result */
const isUndone = ({ outcome }) => outcome === "undone";

/** Returns the texts of the bar's fields. */
const typed = () => field("batch-note").value + "\n" + field("batch-until").value;

export class Batch {
  /** @param {import("./board.js").Board} board */
  constructor(board) {
    this.board = board;
    this.sending = false;
    /** @type {Sent | null} */
    this.last = null;
    /** @type {Map<string, string>} Why a change in the panel was not saved, by delivery ID. */
    this.failures = new Map();
    this.submitted = ""; // the texts of the fields when they were last sent
    this.used = ""; // those texts, once the service has answered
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
    element("batch-rest").addEventListener("click", ({ detail: clicks }) => {
      if (clicks <= 1) this.applyToRest();
    });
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

  /** How many deliveries of the list the last batch of all rows has not reached. */
  get left() {
    const { last, board: { list, selection } } = this;
    if (!last?.terms || last.list !== list.unordered) return 0;
    return Math.max(0, last.goal - [...last.results].filter(([id, result]) => result || selection.ids.has(id)).length);
  }

  clearFields() { field("batch-note").value = field("batch-until").value = ""; }

  dropWork() {
    this.last = null;
    this.sending = false;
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

  /** @param {Owners} owners */
  takeOver(owners) { return this.send("tookOverSome", { action: "take_over", ...until(field("batch-until").value) }, owners); }

  release() { return this.send("releasedSome", { action: "release" }); }

  /**
   * Applies an action to the selection.
   * @param {string} name of the result's text
   * @param {Omit<Terms, "note">} action
   * @param {Owners} [owners]
   */
  async send(name, action, owners = new Map(this.selected.map((id) => [id, undefined]))) {
    const { desk, queue, list, selection } = this.board, ids = [...owners.keys()], terms = { ...action, note: field("batch-note").value.trim() };
    if (this.sending || ids.length === 0 || !list.answered || !desk.may || !await desk.me()) return;
    const batch = this.continued(name, terms, ids) ?? this.begin(name, terms);
    if (selection.meansAll) batch.goal = new Set([...batch.results.keys(), ...ids]).size + selection.left;
    this.submitted = typed();
    if (!ids.includes(queue.place ?? "") && queue.lineup.find(ids[0])) queue.goTo(ids[0], true); // or else the page would jump to an earlier place
    queue.focus();
    await this.save(batch, owners);
  }

  /**
   * @param {string} name
   * @param {Terms | null} terms
   * @returns {Sent}
   */
  begin(name, terms) {
    const { board } = this;
    return {
      id: newID(), by: board.desk.name, at: board.serverNow(), name, terms, results: new Map(), why: "", undoable: false,
      list: board.list.unordered, goal: 0, earlier: new Set(),
    };
  }

  /**
   * Returns the last batch if an action repeats it after a failure, or for the rest of its list. Then nothing is saved
   * twice, and one Undo covers all.
   * @param {string} name
   * @param {Terms} terms
   * @param {string[]} ids
   */
  continued(name, terms, ids) {
    const { last } = this;
    if (last?.name !== name || JSON.stringify(last.terms) !== JSON.stringify(terms)) return null;
    // A row that is chosen again by hand is meant to change again.
    const isRest = this.left > 0 && (this.board.selection.meansAll || !ids.some((id) => isSaved(last.results.get(id))));
    return (last.why || isRest) && new Set([...last.results.keys(), ...ids]).size <= batchSize ? last : null;
  }

  /** Applies the last batch to the deliveries of its list that it has not reached. A full batch is followed by a new one. */
  async applyToRest() {
    const { board, last } = this;
    if (!last || this.sending || !board.list.answered) return;
    const rest = await this.readRest(last);
    if (!rest) return;
    const answered = [...last.results].filter(([, result]) => result), isFull = answered.length >= batchSize && rest.size > 0;
    const owners = new Map([...rest].slice(0, isFull ? batchSize : batchSize - answered.length));
    const apply = () => {
      const batch = isFull ? { ...this.begin(last.name, last.terms), earlier: new Set([...last.earlier, ...last.results.keys()]) } : last;
      batch.results = new Map(isFull ? [] : answered);
      batch.goal = batch.results.size + rest.size;
      board.queue.focus();
      return this.save(batch, owners);
    };
    if (last.terms?.action === "take_over" && owners.size > 0) await board.handover.ask([...owners.values()], apply);
    else await apply();
  }

  /**
   * Reads the live deliveries of the list for which a batch has no result. It returns null if it cannot, or if the person has changed.
   * @param {Sent} batch
   * @returns {Promise<Owners | null>}
   */
  async readRest(batch) {
    const { board } = this;
    /** @type {Owners} */
    const rest = new Map();
    let why = "";
    this.sending = true;
    this.show();
    try {
      for await (const deliveries of pages(board)) {
        for (const { delivery_id: id, closed, owner } of deliveries) {
          if (!closed && !batch.results.get(id) && !batch.earlier.has(id)) rest.set(id, batch.terms?.action === "take_over" ? owner : undefined);
        }
      }
    } catch (error) {
      why = board.words?.text("notSaved", { why: board.whyNot(error) });
    }
    if (this.last !== batch) return null;
    this.sending = false;
    batch.why = why || batch.why;
    this.show();
    return why ? null : rest;
  }

  /**
   * Sends the deliveries for which a batch has saved nothing yet, in parts.
   * @param {Sent} batch
   * @param {Owners} owners
   */
  async save(batch, owners) {
    const { desk, selection } = this.board, ids = [...owners.keys()].filter((id) => !isSaved(batch.results.get(id)));
    this.last = batch;
    for (const id of ids) batch.results.set(id, null);
    for (const id of owners.keys()) if (batch.results.get(id)) selection.ids.delete(id);
    if (ids.length === 0) this.used = this.submitted;
    this.remember(batch, true); // the page may be reloaded before the response arrives
    await this.run(batch, async () => {
      for (let i = 0; i < ids.length && !batch.why; i += partSize) {
        const part = ids.slice(i, i + partSize), deliveries = part.map((id) => ({ delivery_id: id, from: owners.get(id) }));
        const { why, open, answer } = await desk.save("PUT", "v1/batches/" + batch.id, { ...batch.terms, deliveries });
        if (this.last !== batch) { // the refusal has revealed another person, who may have clicked
          for (const id of part) this.failures.set(id, why);
          return;
        }
        Object.assign(batch, { why, undoable: batch.undoable || open });
        if (answer) this.take(batch, answer.results);
        if (open) this.findOut(batch, part);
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
    if (this.last?.id !== id) this.last = { ...this.begin(name, null), id, by, at: time, undoable: true };
    await this.undo();
  }

  async undo() {
    const batch = this.last, { desk } = this.board;
    if (!batch || this.sending) return;
    await this.run(batch, async () => {
      const { why, open, answer, type } = await desk.takeBack("v1/batches/" + batch.id);
      Object.assign(batch, { why, terms: null });
      if (open) this.findOutUndo(batch);
      // A delivery that has changed since can be restored once that change is undone.
      if (answer?.results.every(isUndone) || type === "/problems/batch-not-found") {
        batch.undoable = false;
        this.board.recent.remove(batch.id);
      }
      if (!answer) return;
      const results = new Map(answer.results.map((/** @type {Result} */ result) => [result.delivery_id, result]));
      this.last = { ...batch, name: "undoneSome", results };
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
      batch.undoable ||= isSaved(result);
      const lacksNote = result.note_refused || result.taken && batch.terms?.note;
      if (isShown && !lacksNote) ids.delete(result.delivery_id);
    }
    if (!isShown || results.length === 0) return;
    this.board.selection.meansAll = false;
    this.used = this.submitted;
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
    batch.why = results.every(Boolean) ? "" : board.words?.text(saved && board.selection.ids.size > 0 ? "restNotSaved" : "tryLater");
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
    const undone = await board.desk.findOut("v1/batches/" + batch.id, (/** @type {{results: Result[]}} */ { results }) => results.some(isUndone) && results);
    if (undone && undone.every(isUndone)) board.recent.remove(batch.id);
    if (this.last !== batch || batch.why !== why || this.sending) return;
    if (undone) await this.undo();
    else batch.why = board.words?.text("tryLater");
    this.show();
  }

  /** The deliveries that the result names, each with the reason. */
  get named() {
    const { words: w } = this.board, named = new Map(this.failures);
    if (!w) return named;
    const asBefore = (/** @type {Result} */ { note_id: note }) => w.text(this.last?.name !== "releasedSome" ? "alreadyYours" : note ? "onlyNoteSaved" : "nothingToRelease");
    for (const [id, result] of this.last?.results ?? []) {
      const why = result && (shortfall(result, w, this.board.serverNow()) || result.outcome === "unchanged" && asBefore(result));
      if (why) named.set(id, why);
    }
    return named;
  }

  show() {
    const { words: w, selection, queue, desk } = this.board, { last, sending } = this;
    // Texts that were sent stay only for the deliveries that still lack them, and never pass to other rows.
    if (selection.ids.size === 0) {
      if (this.used === typed()) this.clearFields();
      this.used = "";
    }
    element("batch").hidden = !this.open || this.board.wall.on;
    element("batch-form").hidden = selection.ids.size === 0 || !desk.may;
    if (!w) return;
    const { left, ids: { size } } = selection;
    put(element("batch-count"), w.text(left > 0 ? "selectedOf" : "selected", { n: w.number(size), total: w.number(size + left) }));
    const done = last ? changedBy(last) : [];
    const end = last?.name === "snoozedSome" && queue.lineup.find(done[0])?.delivery.taken?.until;
    put(element("batch-end"), end ? w.text("snoozeEnds", { time: w.minute(end, this.board.serverNow()) }) : "");
    const rest = sending ? 0 : this.left;
    put(element("batch-left-count"), rest > 0 ? w.count("leftOut", rest) : "");
    element("batch-left").hidden = rest === 0;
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
