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
    this.drafts = new Map(); // what was typed for the other deliveries, by ID: {note, end}
    this.end = ""; // what the field of the snooze was filled with
    this.listedNotes = null; // the IDs of the notes in the panel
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
      at("take-over").focus();
    });
    at("take-over").addEventListener("click", () => this.takeOver());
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
    return id === this.id ? this.typed : this.drafts.get(id)?.note ?? "";
  }

  dropWork() {
    this.drafts.clear();
    this.unconfirmed.clear();
    this.sending.clear();
    at("note").value = this.why = "";
    at("alone").value = this.end;
  }

  /** toggle takes the open delivery, or gives it back. What somebody else has is not taken by
   * one key: the button that takes it over is next. */
  toggle() {
    if (this.others) at("take-over").focus();
    else return this.mine ? this.giveBack() : this.take();
  }

  snooze(span) { return this.others ? at("take-over").focus() : this.take(span); }

  /** take sends no end unless the reader has changed it, because the field lacks the seconds and the day. */
  take(end = at("alone").value, from = undefined) { return this.act({ action: "claim", ...end !== this.end && { until: "", ...until(end) } }, from); }

  /** takeOver is the only way to change a colleague's claim, and asks first. */
  takeOver() {
    const { id } = this, from = this.taken?.by;
    this.board.handover.ask([from], () => id === this.id && this.take(undefined, from));
  }

  giveBack() { return this.act({ action: "release" }); }

  /** act sends a batch of one, which saves the claim and the note together. from is whom the reader takes over from. */
  act(action, from) {
    const { board } = this, { id, typed: note } = this, body = { ...action, note, deliveries: [{ delivery_id: id, from }] };
    if (!this.possible) return undefined;
    return this.send({ note, end: at("alone").value }, JSON.stringify(action), async (key) => {
      const path = "v1/batches/" + key, result = await board.desk.save("PUT", path, body);
      const verdict = ({ results }) => ({ why: shortfall(results[0], board.words, board.serverNow()) });
      return { why: result.why || verdict(result.answer).why, saved: result.open && board.desk.findOut(path, verdict) };
    });
  }

  /** addNote saves the typed note without a claim, and returns why that failed. */
  addNote() {
    const { desk } = this.board, { id, typed: note } = this;
    return note && this.send({ note }, "", async (key) => {
      const { why, open } = await desk.save("PUT", pathOf(id) + "/notes/" + key, { note });
      return { why, saved: open && desk.findOut(pathOf(id), (found) => found.note_log?.some((n) => n.note_id === key)) };
    });
  }

  withdraw(noteID) {
    const { desk } = this.board, { id } = this;
    return this.send({ note: "" }, noteID, async () => {
      const { why, open } = await desk.takeBack(pathOf(id) + "/notes/" + noteID);
      return { why, saved: open && desk.findOut(pathOf(id), (found) => !found.note_log?.some((n) => n.note_id === noteID)) };
    });
  }

  /** send makes a request about the open delivery, and returns why it failed. If its response is lost, the request
   * resolves saved later, with the reason if only a part was saved. A repeated request gets the same key, so that its note is saved once.
   * sent has the texts of the fields that the request uses up. */
  async send(sent, terms, request) {
    const { board, id } = this, { note } = sent, earlier = this.unconfirmed.get(id);
    if (this.sending.has(id)) return board.words.text("saving");
    const attempt = { terms: terms + note, key: earlier?.terms === terms + note ? earlier.key : newID() };
    this.sending.add(id);
    if (at("taking").contains(document.activeElement)) board.queue.focus(); // so that the next key is no part of the note
    this.show();
    const { why, saved } = await request(attempt.key);
    this.sending.delete(id);
    if (saved) {
      this.unconfirmed.set(id, attempt);
      saved.then((is) => this.unconfirmed.get(id) === attempt && this.ended(id, sent, is ? is.why ?? "" : board.words.text("tryLater")));
    }
    await this.ended(id, sent, why);
    return why;
  }

  /** ended shows the result of a request. What is shown is what the service says, not what was sent. */
  async ended(id, sent, why) {
    const { board } = this;
    if (id === this.id) Object.assign(this, { why, refusedAt: board.now() });
    board.batch.report(id, id === this.id ? "" : why); // the reader may have gone on
    if (!why) {
      this.unconfirmed.delete(id);
      this.useUp(id, sent);
    }
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show(); // also if the service could not be read
    if (why && id === this.id) at("taking-why").scrollIntoView({ block: "nearest" });
    else if (id === this.id) board.head.say(at("taken").textContent);
  }

  /** useUp empties the fields whose texts were saved, unless the reader has changed them since. */
  useUp(id, { note, end }) {
    const draft = this.drafts.get(id);
    if (draft?.note === note) draft.note = "";
    if (draft && draft.end === end) draft.end = "";
    if (id === this.id && this.typed === note) at("note").value = "";
    if (id === this.id && at("alone").value === end) at("alone").value = this.end;
  }

  /** turn gives the fields to the delivery that is open now. */
  turn() {
    const { board } = this, { id } = board.delivery;
    if (this.why && board.now() - this.refusedAt < toRead) board.batch.report(this.id, this.why);
    const end = at("alone").value === this.end ? "" : at("alone").value;
    if (this.typed || end) this.drafts.set(this.id, { note: this.typed, end });
    at("note").value = this.drafts.get(id)?.note ?? "";
    at("alone").value = this.drafts.get(id)?.end ?? "";
    this.drafts.delete(id);
    Object.assign(this, { id, why: "", end: "", listedNotes: null });
  }

  /** showNotes lists the notes. While the mouse is on Withdraw, a new note waits, because it would move another note's button there. */
  showNotes(notes) {
    const { words: w, desk } = this.board, now = this.board.serverNow();
    const isAiming = this.listedNotes && matchMedia("(hover: hover)").matches && at("notes").querySelector("button:hover");
    const listed = isAiming ? notes.filter((note) => this.listedNotes.has(note.note_id)) : notes;
    this.listedNotes = new Set(listed.map((note) => note.note_id));
    put(at("notes"), ...listed.map((note) => make("li", {}, make("span", {}, noteText(note, w, now)),
      ...desk.may && note.by === desk.name ? [make("button", { type: "button", value: note.note_id }, w.text("withdraw"))] : [])));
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
    this.showNotes(found.note_log ?? []);
    at("taking-fields").hidden = !desk.may;
    put(at("taking-not"), found.closed ? "" : desk.whyNot);
    // Each button keeps its place and its meaning when a colleague claims the delivery.
    put(at("take"), w.text(this.mine ? "save" : "take"));
    put(at("take-over"), this.others ? w.text("takeOver", taken) : "");
    at("take").hidden = at("snooze").hidden = !possible;
    at("take-over").hidden = !possible || !this.others;
    at("give-back").hidden = !found.owner || found.owner !== desk.name;
    for (const button of at("taking").querySelectorAll("button")) button.disabled = this.sending.has(id) || this.others && button.matches("#take, [data-span]");
    put(at("taking-why"), this.why);
  }
}
