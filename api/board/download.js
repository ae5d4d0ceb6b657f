// All deliveries that a list has, also those that the page does not show, as a CSV file.

import { csv, stamp } from "./csv.js";
import { row, separateArrival } from "./deliveries.js";
import { at, make, put } from "./dom.js";
import { datedNoteText } from "./notes.js";
import { pages } from "./pages.js";
import { reasons } from "./reasons.js";

const minutes = (seconds) => Math.round(seconds / 6) / 10;

const date = (when) => when ? new Date(when) : "";

/** endedClaim writes the owner's claim if it has ended. The other entries of past_claims are notes, whose authors may never have claimed. */
const endedClaim = (d, w) => d.owner && !d.taken ? datedNoteText(d.past_claims[0], w) : "";

export class Download {
  constructor(board) {
    this.board = board;
    this.read = null; // how many deliveries were read; null: none is asked for
  }

  listen() { at("csv").addEventListener("click", ({ detail: clicks }) => { if (clicks <= 1) this.start(); }); } // a double click would stop it

  /** start saves the file; once more ends that. */
  async start() {
    const { board } = this;
    if (this.read !== null) {
      this.read = null;
      return this.show();
    }
    const found = this.found = new Map(); // a delivery that moves on may be on two pages
    try {
      this.read = 0;
      for await (const deliveries of pages(board)) {
        if (this.read === null || this.found !== found) return undefined;
        for (const d of deliveries) found.set(d.delivery_id, d);
        this.read = found.size;
        this.show();
      }
      this.save(csv(this.lines([...found.values()])));
    } catch (error) {
      if (this.read === null || this.found !== found) return undefined;
      put(at("csv-why"), board.words.text("noFile", { why: board.whyNot(error) }));
      at("csv-why").showPopover();
    }
    this.read = null;
    return this.show();
  }

  lines(deliveries) {
    const { words: w, dimensions, desk } = this.board, now = this.board.serverNow();
    const heads = ["delivery", "order", "status", "since", "minutesInStatus", "limitInMinutes", ...dimensions];
    if (desk.shared) heads.push("takenByColumn", "note");
    const stores = dimensions.includes("store_id") ? [] : ["store_id"], zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
    heads.push(...stores, "snoozedUntil", "timeZone"); // last, because spreadsheets refer to the other columns by position
    const more = [...this.moreColumns(deliveries, now).map(([name, value]) => [w.text(name), value]), ...this.board.attributes.exported(deliveries)];
    return [[...heads.map((name) => w.text(name)), ...more.map(([heading]) => heading)], ...deliveries.map((d) => {
      const { seconds, limit } = row(d, now);
      const status = this.board.givenLabel(d.status) ?? d.status; // no derived label, because spreadsheets filter by this value
      return [d.delivery_id, d.order_id, status, new Date(d.since), d.closed ? "" : minutes(seconds), limit === null ? "" : minutes(limit),
        ...dimensions.map((name) => d.dimensions[name]), ...(desk.shared ? [d.taken?.by, (d.taken ?? d.note_log?.[0])?.note] : []),
        ...stores.map((name) => d.dimensions[name]), date(d.taken?.until), zone, ...more.map(([, value]) => value(d))];
    })];
  }

  /** moreColumns are those after the time zone, each with its heading and its value for a delivery. */
  moreColumns(deliveries, now) {
    const { words: w, promises } = this.board, yes = (is) => is ? w.text("yes") : "";
    const opened = (d) => Math.min(...d.timeline.map((t) => Date.parse(t.first)));
    const closed = [
      ["openedAt", (d) => date(opened(d))], ["closedAt", (d) => date(d.closed_at)],
      ["minutesOpen", (d) => d.closed ? minutes((Date.parse(d.closed_at) - opened(d)) / 1000) : ""], ["byHand", (d) => yes(d.closed && d.correction?.kind === "close")],
    ];
    const promised = [
      ["promised", (d) => date(d.promised_by)], ["firstPromised", (d) => date(d.first_promised_by)], ["promiseState", (d) => d.promise && w.text("promise_" + d.promise)],
    ];
    return [
      ["lastEventAt", (d) => date(d.last_event_at)],
      ...(deliveries.some((d) => d.closed) ? closed : []),
      ...(promises.used || deliveries.some((d) => d.promised_by) ? promised : []),
      ...(deliveries.some(separateArrival) ? [["arrivedAt", (d) => date(d.arrived_at)]] : []),
      ...(deliveries.some((d) => d.starts_at) ? [["startsAt", (d) => date(d.starts_at)]] : []),
      ...(deliveries.some((d) => d.silent_after_seconds) ? [["silent", (d) => yes(row(d, now).silence !== null)]] : []),
      ...(this.board.list.attention ? [["reason", (d) => reasons(d, w, now).join(", ")]] : []),
      ...(deliveries.some((d) => d.past_claims) ? [["pastClaims", (d) => endedClaim(d, w)]] : []),
      ...(deliveries.some((d) => d.note_log) ? [["notes", (d) => d.note_log?.map((note) => datedNoteText(note, w)).join("; ")]] : []),
    ];
  }

  save(text) {
    const url = URL.createObjectURL(new Blob([text], { type: "text/csv;charset=utf-8" }));
    make("a", { href: url, download: "deliveries " + stamp(new Date()).replaceAll(":", "-") + ".csv" }).click();
    setTimeout(() => URL.revokeObjectURL(url), 60_000);
  }

  show() {
    const { words: w } = this.board;
    put(at("csv"), this.read === null ? w.text("csv") : w.text("csvRead", { n: w.number(this.read) }));
  }
}
