// The first line, which says whether the numbers are current, and why not.

import { at, put } from "./dom.js";
import { judge, listTolerance } from "./freshness.js";

export class Head {
  constructor(board) {
    this.board = board;
    this.seen = null;  // how current the last answer was: {at, asOf}
    this.trouble = ""; // what is wrong with the connection
    this.said = "";
  }

  /** asOf takes in how old the numbers are, and returns what that makes them. */
  asOf(asOf) {
    this.seen = { at: this.board.now(), asOf };
    this.trouble = "";
    return this.show();
  }

  fails(trouble) {
    this.trouble = trouble;
    this.show();
  }

  /** show draws the line, and returns whether the numbers are current. */
  show() {
    const { words: w } = this.board, now = this.board.serverNow();
    const { state, age, why } = judge(this.seen, this.board.now(), this.trouble);
    document.body.classList.toggle("not-current", state === "notCurrent");
    document.body.classList.toggle("waiting", state === "waiting");
    const asOf = this.seen?.asOf, reason = why === "old" ? "" : w.has(why) ? w.text(why) : why;
    const parts = [reason];
    if (state === "current") parts.push(w.text("atMost", { age: w.age(Math.ceil(age)) }));
    else if (age !== null) parts.push(w.text("old", { age: w.age(age), time: w.time(now - age * 1000, now) }));
    if (state === "notCurrent" && asOf?.lag_records > 0) parts.push(w.count("behind", asOf.lag_records));
    put(at("state"), w.text(state));
    put(at("age"), parts.filter(Boolean).join(" · "));
    put(at("last-event"), !asOf ? "" : "· " + (asOf.event_time ? w.text("lastEvent", { time: w.time(asOf.event_time, now) }) : w.text("noEvents")));
    put(at("rejected"), asOf?.rejected_events ? "· " + w.count("rejected", asOf.rejected_events) : "");
    at("rejected").title = (asOf?.rejected ?? []).map(({ source, reason, count }) => [source, reason, w.number(count)].filter(Boolean).join(" · ")).join("\n");
    put(at("clock"), w.minute(now));
    if (this.said !== w.language + state) { // each second would be too much to listen to
      this.said = w.language + state;
      this.say(w.text(state) + (reason && ": " + reason));
    }
    put(at("position"), asOf ? asOf.position || "0" : "–");
    put(at("replica"), asOf?.replica ? " · " + w.text("answeredBy", { replica: asOf.replica }) : "");
    for (const e of document.querySelectorAll("[data-outdated]")) put(e, this.outdated(this.board[e.dataset.outdated].seen));
    return state;
  }

  /** outdated says that an answer beside the stream is not current; nothing if it is. */
  outdated(seen) {
    const w = this.board.words, now = this.board.serverNow(), { state, age } = judge(seen, this.board.now(), "", listTolerance);
    if (state !== "notCurrent") return "";
    return w.text(state) + " · " + (age === null ? w.text("unproved") : w.text("old", { age: w.age(age), time: w.time(now - age * 1000, now) }));
  }

  /** say tells those who listen to the page. */
  say(text) { put(at("announcement"), text); }
}
