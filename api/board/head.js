// The first line, which says whether the numbers are current, and why not.

import { drawComparison } from "./comparison.js";
import { at, put, unbroken } from "./dom.js";
import { judge, listTolerance, whyOld } from "./freshness.js";
import { lastEvent } from "./warnings.js";

export class Head {
  constructor(board) {
    this.board = board;
    this.seen = null;  // how current the last answer was: {at, asOf}
    this.trouble = ""; // what is wrong with the connection
    this.said = "";
    this.countsState = "waiting";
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

  /** refusal says why requests are not admitted. The stream of the counts can outlast a sign-in. */
  get refusal() {
    const { failure } = this.board.signIn;
    return !failure ? "" : failure.signInRequired ? "notSignedIn" : "noPermission";
  }

  /** rejected counts the rejected events. A warning leaves out those that are acknowledged, or too few of their kind. */
  rejected(total) {
    const { words: w, warnings } = this.board, all = w.count("rejected", total);
    const warned = warnings.active.filter(({ type }) => type === "events_refused").reduce((sum, { count = 0 }) => sum + count, 0);
    return warned > 0 && warned < total ? w.text("rejectedWithWarning", { all, n: w.number(warned) }) : all;
  }

  /** show draws the line, and returns whether the counts are fresh. With a warning, it never calls them current. */
  show() {
    const { words: w, warnings } = this.board, now = this.board.serverNow();
    const ofCounts = judge(this.seen, this.board.now(), this.trouble || this.refusal), ofList = judge(this.board.list.seen, this.board.now(), "", listTolerance);
    const listIsOld = ofCounts.state === "current" && ofList.state === "notCurrent" && !this.board.countsOnly;
    const { state, age, why } = listIsOld ? { ...ofList, why: "listOld" } : ofCounts;
    const meanings = warnings.draw(), doubtful = state === "current" && meanings.length > 0, verdict = w.text(doubtful ? "mayBeWrong" : state);
    document.body.classList.toggle("doubtful", doubtful);
    document.body.classList.toggle("not-current", state === "notCurrent");
    document.body.classList.toggle("waiting", state === "waiting");
    const asOf = this.seen?.asOf, reason = why === "old" ? w.text(whyOld(this.seen, this.board.now())) : why && w.text(why);
    const parts = [reason];
    // Beside a warning, "at most 1 s old" would read as an all-clear.
    if (state === "current" && !doubtful) parts.push(w.text("atMost", { age: w.age(Math.ceil(age)) }));
    if (state !== "current" && age !== null) parts.push(w.text("old", { age: w.age(age), time: w.time(now - age * 1000, now) }));
    if (state === "notCurrent" && asOf?.lag_records > 0) parts.push(w.count("behind", asOf.lag_records));
    put(at("state"), verdict);
    put(at("age"), ...unbroken(parts.filter(Boolean).join(" · ")));
    const last = asOf ? lastEvent(asOf, warnings.active) : null;
    put(at("last-event"), !asOf ? "" : "· " + (last === null ? w.text("noEvents") : w.text("lastEvent", { age: w.age((now - last) / 1000) })));
    at("last-event").title = last === null ? "" : w.time(last, now);
    put(at("rejected"), asOf?.rejected_events ? "· " + this.rejected(asOf.rejected_events) : "");
    at("rejected").title = (asOf?.rejected ?? []).map(({ source, reason, count }) => [source, reason, w.number(count)].filter(Boolean).join(" · ")).join("\n");
    drawComparison(asOf ?? {}, w, now, this.board.attributes);
    put(at("clock"), w.minute(now));
    // Only the cards about a day are in the zone of the service.
    const zone = this.board.zone.label(now) && w.text("timesIn", { zone: Intl.DateTimeFormat().resolvedOptions().timeZone });
    for (const e of document.querySelectorAll("[data-zone]")) put(e, zone);
    this.showTitle(state);
    const news = [w.language, state, ...warnings.active.map(({ type, source, field }) => [type, source, field])].join();
    if (this.said !== news) { // each change of an age or a count would be too much to listen to
      this.said = news;
      this.say([verdict + (reason && ": " + reason), ...meanings].join(". "));
    }
    put(at("position"), asOf ? asOf.position || "0" : "–");
    put(at("replica"), asOf?.replica ? " · " + w.text("answeredBy", { replica: asOf.replica }) : "");
    for (const e of document.querySelectorAll("[data-outdated]")) put(e, this.outdated(this.board[e.dataset.outdated].seen));
    return (this.countsState = ofCounts.state);
  }

  /** showTitle names the tab. In the background, the board has no stream, and only an alarm asks for the list. */
  showTitle(state) {
    const { words: w, alarm, list, connection } = this.board;
    const isBlind = connection.left ? alarm.blind : state === "notCurrent", stuck = alarm.above !== null && list.stuck?.total;
    const news = isBlind ? w.text("notCurrent") : stuck && w.text("stuckHere", { n: w.number(stuck) });
    const title = [news, w.text("title")].filter(Boolean).join(" · ");
    if (document.title !== title) document.title = title;
  }

  /** outdated says that an answer beside the stream is not current; nothing if it is. */
  outdated(seen) {
    const w = this.board.words, now = this.board.serverNow(), { state, age } = judge(seen, this.board.now(), "", seen?.tolerance ?? listTolerance);
    if (state !== "notCurrent") return "";
    return w.text(state) + " · " + (age === null ? w.text("unproved") : w.text("old", { age: w.age(age), time: w.time(now - age * 1000, now) }));
  }

  /** say tells those who listen to the page. */
  say(text) { put(at("announcement"), text); }
}
