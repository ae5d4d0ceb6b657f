// Who takes care of the open delivery: take it, leave it alone for a while, or give it back. A typed note is saved with each of these.

import { newID, until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { noteText } from "./notes.js";
import { shortfall } from "./results.js";

/** toRead is how long a refusal must have been shown, in milliseconds, to count as seen when the reader goes on. */
const toRead = 3_000;

const pathOf = (id) => "v1/deliveries/" + encodeURIComponent(id);

export class Taking {
  constructor(board) {
    this.board = board;
    this.id = null; // of the delivery that the fields are about
    this.drafts = new Map(); // the typed notes of the other deliveries, by ID
    this.end = ""; // what the field of the snooze was filled with
    this.why = ""; // why the last change was refused
    this.sending = new Set(); // the IDs whose change is under way; the reader need not wait for them
    this.unconfirmed = new Map(); // by ID, a request that may have been saved: {terms, key}
  }

  listen() {
    at("taking").addEventListener("submit", (e) => {
      e.preventDefault();
      if (this.possible) this.take();
      else this.addNote();
    });
    // Somebody may have claimed it while the note was being written. Enter does not take it from them: the button is next.
    at("taking").addEventListener("keydown", (e) => {
      if (e.key === "Enter" && e.repeat) e.preventDefault();
      if (e.key !== "Enter" || e.isComposing || e.target.tagName !== "INPUT" || !this.others) return;
      e.preventDefault();
      at("take").focus();
    });
    at("alone-spans").addEventListener("click", (e) => { if (e.target.value) this.snooze(e.target.value); });
    at("give-back").addEventListener("click", () => this.giveBack());
    at("add-note").addEventListener("click", () => this.typed ? this.addNote() : at("note").focus());
    at("notes").addEventListener("click", ({ target, detail: clicks }) => {
      if (target.tagName === "BUTTON" && clicks <= 1) this.withdraw(target.value); // the next note moves under the pointer
    });
  }

  /** taken says who has the open delivery. */
  get taken() { return this.board.delivery.found?.taken; }

  get mine() { return Boolean(this.taken) && this.taken.by === this.board.desk.name; }

  /** others says whether somebody else has it. */
  get others() { return Boolean(this.taken) && !this.mine; }

  /** possible says whether the reader could take the open delivery. */
  get possible() {
    const { desk, delivery } = this.board;
    return desk.may && Boolean(delivery.found) && !delivery.found.closed;
  }

  get typed() { return at("note").value.trim(); }

  /** draft is the note that was typed for a delivery, and left unsaved. */
  draft(id) {
    if (id === this.board.delivery.id || this.sending.has(id)) return "";
    return id === this.id ? this.typed : this.drafts.get(id) ?? "";
  }

  /** toggle takes the open delivery, or gives it back. What somebody else has is not taken by
   * one key: the button that takes it over is next. */
  toggle() {
    if (this.others) at("take").focus();
    else return this.mine ? this.giveBack() : this.take();
  }

  snooze(span) { return this.others ? at("take").focus() : this.take(span); }

  /** take sends no end unless the reader has changed it, because the field lacks the seconds and the day. */
  take(end = at("alone").value) { return this.act({ action: "claim", ...end !== this.end && { until: "", ...until(end) } }, this.taken?.by); }

  giveBack() { return this.act({ action: "release" }); }

  /** act sends a batch of one, which saves the claim and the note together. from is whom the reader saw. */
  act(action, from) {
    const { board } = this, { id, typed: note } = this, body = { ...action, note, deliveries: [{ delivery_id: id, from }] };
    if (!this.possible) return undefined;
    return this.send(note, JSON.stringify(action), async (key) => {
      const path = "v1/batches/" + key, result = await board.desk.attempt("PUT", path, body);
      const verdict = ({ results }) => ({ why: shortfall(results[0], board.words, board.serverNow()) });
      return { why: result.why || verdict(result.answer).why, saved: result.open && board.desk.findOut(path, verdict) };
    });
  }

  /** addNote saves the typed note without a claim, and returns why that failed. */
  addNote() {
    const { desk } = this.board, { id, typed: note } = this;
    return note && this.send(note, "", async (key) => {
      const { why, open } = await desk.attempt("PUT", pathOf(id) + "/notes/" + key, { note });
      return { why, saved: open && desk.findOut(pathOf(id), (found) => found.note_log?.some((n) => n.note_id === key)) };
    });
  }

  withdraw(noteID) {
    const { desk } = this.board, { id } = this;
    return this.send("", noteID, async () => {
      const { why, open } = await desk.takeBack(pathOf(id) + "/notes/" + noteID);
      return { why, saved: open && desk.findOut(pathOf(id), (found) => !found.note_log?.some((n) => n.note_id === noteID)) };
    });
  }

  /** send makes a request about the open delivery, and returns why it failed. If its response is lost, the request
   * resolves saved later, with the reason if only a part was saved. A repeated request gets the same key, so that its note is saved once. */
  async send(note, terms, request) {
    const { board, id } = this, earlier = this.unconfirmed.get(id);
    if (this.sending.has(id)) return board.words.text("saving");
    const attempt = { terms: terms + note, key: earlier?.terms === terms + note ? earlier.key : newID() };
    this.sending.add(id);
    if (at("taking").contains(document.activeElement)) board.queue.focus(); // so that the next key is no part of the note
    this.show();
    const { why, saved } = await request(attempt.key);
    this.sending.delete(id);
    if (saved) {
      this.unconfirmed.set(id, attempt);
      saved.then((is) => this.unconfirmed.get(id) === attempt && this.ended(id, note, is ? is.why ?? "" : board.words.text("tryLater")));
    }
    await this.ended(id, note, why);
    return why;
  }

  /** ended shows the result of a request. What is shown is what the service says, not what was sent. */
  async ended(id, note, why) {
    const { board } = this;
    if (id === this.id) Object.assign(this, { why, refusedAt: board.now() });
    board.batch.report(id, id === this.id ? "" : why); // the reader may have gone on
    if (!why) {
      this.unconfirmed.delete(id);
      if (this.drafts.get(id) === note) this.drafts.delete(id);
      if (id === this.id && this.typed === note) at("note").value = "";
      if (id === this.id) at("alone").value = this.end;
    }
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show(); // also if the service could not be read
    if (why && id === this.id) at("taking-why").scrollIntoView({ block: "nearest" });
    else if (id === this.id) board.head.say(at("taken").textContent);
  }

  /** turn gives the fields to the delivery that is open now. */
  turn() {
    const { board } = this, { id } = board.delivery;
    if (this.why && board.now() - this.refusedAt < toRead) board.batch.report(this.id, this.why);
    if (this.typed) this.drafts.set(this.id, this.typed);
    at("note").value = this.drafts.get(id) ?? "";
    this.drafts.delete(id);
    Object.assign(this, { id, why: "" });
    at("alone").value = this.end = "";
  }

  show() {
    const { words: w, desk, delivery: { id, found } } = this.board, { taken, possible } = this, now = this.board.serverNow();
    if (id !== this.id) this.turn();
    at("taking").hidden = !found || !desk.rules || found.closed && !desk.may && !found.note_log;
    if (at("taking").hidden) return;
    const end = taken?.until ? w.typed(taken.until, now) : "";
    if (at("alone").value === this.end) at("alone").value = end;
    this.end = end;
    const who = !taken ? w.text("takenByNobody") : w.text(this.mine ? "youHave" : "hasIt", { by: taken.by, time: w.minute(taken.at, now) });
    const owner = !taken && found.owner && noteText({ ...found.past_claims[0], note: "" }, w, now);
    put(at("taken"), found.closed ? "" : [who, owner, taken?.until && w.text("aloneUntil", { time: w.minute(taken.until, now) })].filter(Boolean).join(" · "));
    put(at("notes"), ...(found.note_log ?? []).map((note) => make("li", {}, make("span", {}, noteText(note, w, now)),
      ...desk.may && note.by === desk.name ? [make("button", { type: "button", value: note.note_id }, w.text("withdraw"))] : [])));
    at("taking-fields").hidden = !desk.may;
    put(at("taking-not"), found.closed ? "" : desk.whyNot);
    put(at("take"), !taken ? w.text("take") : this.mine ? w.text("save") : w.text("takeOver", taken));
    at("take").hidden = at("snooze").hidden = !possible;
    at("add-note").hidden = this.mine;
    at("give-back").hidden = !found.owner || found.owner !== desk.name;
    for (const button of at("taking").querySelectorAll("button")) button.disabled = this.sending.has(id) || this.others && Boolean(button.dataset.span);
    put(at("taking-why"), this.why);
  }
}
