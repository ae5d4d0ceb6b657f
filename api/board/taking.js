// Who takes care of the open delivery: take it, with a note, leave it alone for a while,
// or give it back.

import { until } from "./desk.js";
import { at, put } from "./dom.js";

export class Taking {
  constructor(board) {
    this.board = board;
    this.of = "";  // what the fields are about
    this.filled = {}; // what they were filled with, by ID
    this.why = ""; // why the last change was refused
  }

  listen() {
    at("taking").addEventListener("submit", (e) => { e.preventDefault(); this.take(); });
    at("give-back").addEventListener("click", () => this.giveBack());
  }

  /** taken says who has the open delivery. */
  get taken() { return this.board.delivery.found?.taken; }

  get mine() { return Boolean(this.taken) && this.taken.by === this.board.desk.name; }

  /** possible says whether the reader could take the open delivery. */
  get possible() {
    const { desk, delivery } = this.board;
    return desk.may && Boolean(delivery.found) && !delivery.found.closed;
  }

  /** toggle takes the open delivery, or gives it back. What somebody else has is not taken by
   * one key: the button that takes it over is next. */
  toggle() {
    if (this.taken && !this.mine) at("take").focus();
    else return this.mine ? this.giveBack() : this.take();
  }

  take() {
    const body = { note: at("note").value.trim(), until: "", ...until(at("alone").value) };
    if (this.taken && !this.mine) body.from = this.taken.by; // whom the reader saw
    if (body.from && at("alone").value === this.filled.alone) delete body.until; // the service keeps it to the second
    return this.send("PUT", "", body);
  }

  giveBack() { return this.send("DELETE", "?" + new URLSearchParams({ from: this.taken.by }), {}); }

  async send(method, query, body) {
    const { board } = this, { id } = board.delivery;
    if (!this.possible || this.sending) return;
    this.sending = true;
    this.show();
    const why = await board.desk.change(method, "v1/deliveries/" + encodeURIComponent(id) + "/taken" + query, body);
    this.why = why && id !== board.delivery.id ? id + ": " + why : why; // the reader may have gone on
    this.sending = false;
    // What is shown is what the service says, not what was sent.
    await Promise.all([board.delivery.look(), board.list.look()]);
    this.show(); // also if the service could not be read
    if (!this.why) board.head.say(at("taken").textContent);
  }

  show() {
    const { words: w, desk, delivery: { found } } = this.board, taken = found?.taken, now = this.board.serverNow();
    at("taking").hidden = !desk.shared || !found || found.closed;
    if (at("taking").hidden) return;
    const of = found.delivery_id + (taken ? ` ${taken.at} ${taken.by}` : "");
    const present = { note: taken?.note ?? "", alone: taken?.until ? w.typed(taken.until, now) : "" };
    const other = this.id !== found.delivery_id;
    if (other) this.why = "";
    for (const [id, value] of Object.entries(present)) {
      // A note that is being written stays while others take the delivery.
      if (other || of !== this.of && (this.mine || this.had) || at(id).value === this.filled[id] && value !== this.filled[id]) at(id).value = value;
    }
    Object.assign(this, { of, id: found.delivery_id, had: this.mine, filled: present });
    const who = !taken ? w.text("takenByNobody") : w.text(this.mine ? "youHave" : "hasIt", { by: taken.by, time: w.minute(taken.at, now) });
    put(at("taken"), [who, taken?.note, taken?.until && w.text("aloneUntil", { time: w.minute(taken.until, now) })].filter(Boolean).join(" · "));
    at("taking-fields").hidden = !desk.may;
    put(at("taking-not"), desk.whyNot);
    put(at("take"), !taken ? w.text("take") : this.mine ? w.text("save") : w.text("takeOver", taken));
    at("give-back").hidden = !this.mine;
    for (const button of at("taking").querySelectorAll("button")) button.disabled = Boolean(this.sending);
    put(at("taking-why"), this.why);
  }
}
