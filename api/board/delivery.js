// The delivery that is open beside the list, or on a narrow screen over it, followed while it is shown.

import { isSettled, link, row, separateArrival } from "./deliveries.js";
import { at, make, put } from "./dom.js";
import { onlyAtRisk, reasons } from "./reasons.js";
import { legs } from "./timeline.js";

export class Delivery {
  constructor(board) {
    this.board = board;
    this.every = 3_000;
    this.shown = null; // its ID
    this.found = null; // the answer
    this.why = "";     // what went wrong with the question
    this.seen = null;  // how current that was: {at, asOf}
    this.turn = 0;
  }

  listen() {
    for (const id of ["close", "backdrop"]) at(id).addEventListener("click", () => this.close());
    at("facts").addEventListener("click", (e) => {
      if (e.target.closest("button")) this.board.search.choose(e.target.textContent, true);
    });
    // On a narrow screen, the panel covers the header, which names the author of claims and notes.
    new MutationObserver(() => put(at("delivery-as"), at("signed-in").textContent)).observe(at("signed-in"), { childList: true, characterData: true, subtree: true });
    put(at("delivery-as"), at("signed-in").textContent);
  }

  get id() { return this.board.address.get("delivery"); }

  /** covers says whether the panel is open as a sheet over the list. */
  get covers() { return Boolean(this.id) && matchMedia("(max-width: 58rem)").matches; }

  /** open shows a delivery. */
  open(id, step = true) {
    if (this.board.queue.lineup.find(id)) this.board.queue.goTo(id, true);
    this.board.address.choose({ delivery: id }, step);
    at("delivery").scrollTop = 0;
    if (this.covers && !at("delivery").contains(document.activeElement)) at("delivery-title").focus({ preventScroll: true });
    const { found } = this;
    if (found) this.board.head.say([id, ...reasons(found, this.board.words, this.board.serverNow()), this.board.label(found.status), at("taken").textContent].join(", "));
  }

  close() {
    this.board.address.choose({ delivery: null });
    this.board.queue.focus();
  }

  chosen() {
    if (this.id === this.shown) return;
    this.shown = this.id;
    const entry = this.board.queue.lineup.find(this.id);
    if (entry) this.board.queue.goTo(this.id, true); // also by the buttons of the browser
    this.found = entry && !entry.gone && (!entry.absent || entry.checked) ? entry.delivery : null;
    this.seen = this.found && this.board.list.seen;
    this.why = "";
    this.look();
  }

  async look() {
    const { id, board } = this, turn = ++this.turn;
    if (!id || !board.statuses.length) return;
    try {
      const found = await board.get("v1/deliveries/" + encodeURIComponent(id));
      if (turn !== this.turn || id !== this.id) return; // another question by now
      Object.assign(this, { found, why: "", seen: { at: board.now(), asOf: found.as_of } });
    } catch (error) {
      if (turn !== this.turn || id !== this.id || this.found && error.status !== 404 && !error.redirected) return; // it stays, and grows old
      Object.assign(this, { found: null, seen: null, why: error.status === 404 ? board.search.withReach("notFound", error.problem?.kept_since) :
        board.words.text("notAsked", { why: board.whyNot(error) }) });
    }
    this.show();
  }

  show() {
    const { id, found, why } = this, now = this.board.serverNow();
    at("delivery").hidden = at("backdrop").hidden = !id;
    document.body.classList.toggle("with-panel", Boolean(id));
    for (const e of document.querySelectorAll("#summary, #list-card, footer")) e.inert = this.covers;
    if (!id) return;
    put(at("delivery-title"), id);
    put(at("standing"), ...(found ? this.standing(found, now) : [make("p", {}, why)]));
    put(at("attributes"), ...(found ? this.board.attributes.facts(found) : []));
    put(at("facts"), ...(found ? this.facts(found, now) : []));
    put(at("timeline"), ...(found ? this.timeline(found, now) : []));
    at("timeline-partial").hidden = !found?.stays_partial;
    this.board.taking.show();
    this.board.closing.show();
  }

  /** standing is why the delivery needs attention, and for how long it has been in its status. */
  standing(found, now) {
    const { words: w } = this.board, { seconds, limit, silence } = row(found, now), age = w.age(seconds), why = reasons(found, w, now);
    const status = this.board.label(found.status) + (found.raw_status ? " (" + found.raw_status + ")" : "");
    const standing = limit === null ? w.text("isFor", { status, age }) : w.text("isForOf", { status, age, limit: w.span(limit) });
    const classes = ["why", !found.taken && "unclaimed", onlyAtRisk(found, now) && "only-at-risk"].filter(Boolean).join(" ");
    return [...(why.length > 0 ? [make("p", { class: classes }, why.join(" · "))] : []), make("p", {}, found.closed ? status : standing),
      ...(silence === null ? [] : [make("p", {}, w.text("silentOver", { age: w.age(silence), limit: w.span(found.silent_after_seconds) }))])];
  }

  /** facts are the times of the delivery, and where it belongs. */
  facts(found, now) {
    const { words: w } = this.board, { stuckAt } = row(found, now);
    const isDeadline = found.arrived_at && !found.in_return && found.stuck_at !== found.silent_at; // of a parcel in a locker
    const time = (when) => when && w.minute(when, now), url = link(this.board.deliveryURL, found);
    const promise = (when, judged) => when && time(when) + (judged && found.promise ? ", " + w.text("promise_" + found.promise) : "");
    const revised = found.first_promised_by && found.first_promised_by !== found.promised_by;
    const rows = [
      ["promised", promise(found.promised_by, !revised || !isSettled(found))], ["firstPromised", revised && promise(found.first_promised_by, isSettled(found))],
      ["arrivedAt", time(separateArrival(found))],
      ["startsAt", time(found.starts_at)], [isDeadline ? "collectBy" : "stuckFrom", !found.closed && time(stuckAt)], ["lastEventAt", time(found.last_event_at)],
      ["order", found.order_id && make("button", { type: "button" }, found.order_id)], ...Object.entries(found.dimensions),
    ].filter(([, value]) => value);
    return [make("dl", {}, ...rows.flatMap(([name, value]) => [make("dt", {}, w.text(name)), make("dd", {}, value)])),
      ...(url ? [make("a", { href: url.href, target: "_blank", rel: "noopener noreferrer" }, w.text("ownPage", { host: url.host }))] : [])];
  }

  timeline(found, now) {
    const { words: w } = this.board;
    return legs(found, now).map(({ status, seconds, at, current, correction, superseded }) => {
      const age = seconds === null ? "" : w.age(seconds);
      return make("li", { class: superseded ? "superseded" : current && "current" }, make("span", {}, this.board.label(status)), " ",
        make("span", {}, age && current ? w.text("soFar", { age }) : age), " ", make("time", {}, w.time(at, now)),
        ...(correction ? [this.correctionLine(correction, now)] : []));
    });
  }

  /** correctionLine says who has made a correction, and when. The time of its entry is an event time, which can be much earlier. */
  correctionLine({ kind, by, reason, as_of: made }, now) {
    const { words: w } = this.board;
    return make("span", { class: "correction" }, w.text(kind === "close" ? "closedByHand" : "corrected", { by, reason, time: w.minute(made, now) }));
  }
}
