// Who takes care of the open delivery: take it, with a note, leave it alone for a while,
// or give it back.

import { until } from "./desk.js";
import { at, make, put } from "./dom.js";
import { pastClaimText } from "./notes.js";

/** toRead is how long a refusal must have been shown, in milliseconds, to count as seen when the reader goes on. */
const toRead = 3_000;

export class Taking {
  constructor(board) {
    this.board = board;
    this.of = "";  // what the fields are about
    this.filled = {}; // what they were filled with, by ID
    this.why = ""; // why the last change was refused
    this.sending = new Set(); // the IDs whose change is under way; the reader need not wait for them
  }

  listen() {
    at("taking").addEventListener("submit", (e) => { e.preventDefault(); this.take(); });
    // Somebody may have claimed it while the note was being written. Enter does not take it from them: the button is next.
    at("taking").addEventListener("keydown", (e) => {
      if (e.key === "Enter" && e.repeat) e.preventDefault();
      if (e.key !== "Enter" || e.isComposing || e.target.tagName !== "INPUT" || !this.others) return;
      e.preventDefault();
      at("take").focus();
    });
    at("alone-spans").addEventListener("click", (e) => { if (e.target.value) this.snooze(e.target.value); });
    at("give-back").addEventListener("click", () => this.giveBack());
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

  /** toggle takes the open delivery, or gives it back. What somebody else has is not taken by
   * one key: the button that takes it over is next. */
  toggle() {
    if (this.others) at("take").focus();
    else return this.mine ? this.giveBack() : this.take();
  }

  snooze(span) { return this.others ? at("take").focus() : this.take(span); }

  take(end = at("alone").value) {
    const body = { note: at("note").value.trim(), until: "", ...until(end) };
    if (this.others) body.from = this.taken.by; // whom the reader saw
    if (body.from && end === this.filled.alone) delete body.until; // the service keeps it to the second
    return this.send("PUT", "", body);
  }

  giveBack() { return this.send("DELETE", "?" + new URLSearchParams({ from: this.board.desk.name }), {}); }

  async send(method, query, body) {
    const { board } = this, { id } = board.delivery;
    if (!this.possible || this.sending.has(id)) return;
    this.sending.add(id);
    if (at("taking").contains(document.activeElement)) board.queue.focus(); // so that the next key is no part of the note
    this.show();
    const why = await board.desk.change(method, "v1/deliveries/" + encodeURIComponent(id) + "/taken" + query, body);
    if (id === board.delivery.id) Object.assign(this, { why, refusedAt: board.now() });
    else if (why) board.batch.report(id, why); // the reader has gone on
    this.sending.delete(id);
    // What is shown is what the service says, not what was sent.
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show(); // also if the service could not be read
    if (!why && id === board.delivery.id) board.head.say(at("taken").textContent);
  }

  show() {
    const { words: w, desk, delivery: { found } } = this.board, taken = found?.taken, now = this.board.serverNow();
    at("taking").hidden = !desk.rules && !desk.shared || !found || found.closed;
    if (this.why && this.id !== this.board.delivery.id) {
      if (this.board.now() - this.refusedAt < toRead) this.board.batch.report(this.id, this.why);
      this.why = "";
    }
    if (at("taking").hidden) return;
    const of = found.delivery_id + (taken ? ` ${taken.at} ${taken.by}` : "");
    const present = { note: taken?.note ?? "", alone: taken?.until ? w.typed(taken.until, now) : "" };
    const other = this.id !== found.delivery_id;
    for (const [id, value] of Object.entries(present)) {
      // A note that is being written stays when others take the delivery, and when the reader's claim ends.
      const replaced = of !== this.of && (this.mine || this.had && id !== "note");
      const outdated = at(id).value === this.filled[id] && value !== this.filled[id];
      if (other || replaced || outdated) at(id).value = value;
    }
    Object.assign(this, { of, id: found.delivery_id, had: this.mine, filled: present });
    const who = !taken ? w.text("takenByNobody") : w.text(this.mine ? "youHave" : "hasIt", { by: taken.by, time: w.minute(taken.at, now) });
    put(at("taken"), [who, taken?.note, taken?.until && w.text("aloneUntil", { time: w.minute(taken.until, now) })].filter(Boolean).join(" · "));
    put(at("past-claims"), ...(found.past_claims ?? []).map((claim) => make("li", {}, pastClaimText(claim, w, now))));
    at("taking-fields").hidden = !desk.may;
    put(at("taking-not"), desk.whyNot);
    put(at("take"), !taken ? w.text("take") : this.mine ? w.text("save") : w.text("takeOver", taken));
    at("give-back").hidden = !this.mine && found.owner !== desk.name;
    for (const button of at("taking").querySelectorAll("button")) button.disabled = this.sending.has(found.delivery_id) || this.others && Boolean(button.value);
    put(at("taking-why"), this.why);
  }
}
