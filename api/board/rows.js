// How the list of deliveries looks: what is listed, the buttons above it, and its lines.

import { isSettled, most } from "./deliveries.js";
import { at, make, put } from "./dom.js";
import { noteOfRow, noteText } from "./notes.js";
import { onlyAtRisk, reasons } from "./reasons.js";

const cell = (text, name = "") => make("td", { class: name }, text);

/** side is the class of the column of a dimension. A narrow list keeps the first ones longest. */
const side = (i) => ["side first", "side second"][i] ?? "side";

export class Rows {
  constructor(board, list) {
    this.board = board;
    this.list = list;
  }

  show() {
    const { words: w } = this.board, { list } = this, total = list.answered ? list.listed?.total : undefined;
    const title = list.find ? w.text("foundIDs", list) : w.text((list.late ? "late" : list.closed ? "closed" : list.kind === "all" ? "live" : list.kind) + "List");
    const whose = list.colleague || this.board.wall.on && list.mine ? " · " + this.whose() : ""; // a wall hides the buttons
    put(at("list-title"), title + (list.status ? ": " + this.board.label(list.status) : "") + whose, " ",
      make("b", {}, total === undefined ? "" : w.number(total)));
    put(at("list-why"), this.order());
    at("list-card").dataset.extra = String(Number(list.hasLastEvents) + Number(this.board.promises.used)); // columns that need space
    this.buttons();
    at("list").classList.toggle("long-ids", list.hasLongIDs);
    at("list").classList.toggle("asking", !list.answered);
    at("list").hidden = this.board.queue.lineup.entries.length === 0;
    this.heads();
    this.lines();
    put(at("list-end"), ...(list.find && total === 0 ? this.notListed() : [this.end()]));
    this.board.wall.fit();
  }

  /** whose names the person whose deliveries are listed. */
  whose() { return this.list.colleague ?? this.board.words.text(this.list.mine === "mine" ? "mine" : "nobodys"); }

  /** order names the order. Where the most recent ones come first by default, it is a button for the reverse. */
  order() {
    const { words: w } = this.board, { order, orders: [usual, reverse], onlyStuck } = this.list;
    const name = {
      priority: this.board.promises.used ? "byPriority" : "newlyStuckFirst", recent: onlyStuck ? "newlyStuckFirst" : "newlyOverdueFirst",
      since: "longestFirst", excess: "worstFirst", promise: "earliestFirst", id: "byID",
      closed_at: this.list.late ? "newlyArrivedFirst" : "newestFirst",
    }[order];
    if (usual === "priority" && order !== usual) return make("button", { type: "button", value: usual, title: w.text("otherOrder") }, w.text(name));
    if (usual !== "recent") return make("span", { title: name === "byPriority" && w.text("byPriorityWhy") }, w.text(name));
    return make("button", { type: "button", value: order === usual ? reverse : usual, title: w.text("otherOrder") }, w.text(name));
  }

  /** end is what stands below the list, or instead of it. */
  end() {
    const { words: w } = this.board, { listed, why, mine, kind, many } = this.list;
    if (why) return w.text("notAsked", { why });
    if (!listed) return "";
    if (listed.total > listed.deliveries.length && many >= most) return w.text("firstOf", { n: w.number(most), total: w.number(listed.total) });
    if (listed.total > 0 || !at("list").hidden) return "";
    if (this.board.attributes.filtering) return w.text("nobodyHere");
    return w.text(mine === "mine" ? "nothingMine" : kind === "all" || mine ? "nobodyHere" : "none_" + kind);
  }

  /** notListed says why a search lists nothing. */
  notListed() {
    const { words: w, search, filters, attributes } = this.board, { status, mine, kind } = this.list;
    if (search.closed) return [w.text("foundClosed", { id: search.closed })];
    const on = [...filters.labels, status && this.board.label(status), kind !== "all" && w.text(kind), mine && this.whose(), ...Object.values(attributes.filter)].filter(Boolean);
    if (on.length === 0) return [search.withReach("nothingFound")];
    return [w.text("notFoundHere", { filters: on.join(", ") }), " ", make("button", { type: "button", id: "everywhere" }, w.text("everywhere"))];
  }

  /** buttons choose which deliveries are listed, and whose. */
  buttons() {
    const { words: w, desk } = this.board, { kind, closed, mine } = this.list, whose = this.list.answered ? this.list.whose : {};
    const button = (value, pressed, text, n) => {
      const count = n === undefined ? [] : [" ", make("b", {}, w.number(n))];
      return make("button", { type: "button", value, "aria-pressed": String(pressed) }, w.text(text), ...count);
    };
    const kinds = ["attention", "stuck", ...this.board.promises.used ? ["overdue", "at_risk"] : []];
    put(at("which"), ...kinds.map((name) => button(name, kind === name, name)), button("all", kind === "all" && !closed, "allLive"));
    at("whose").hidden = !desk.shared;
    put(at("whose"), button("nobody", mine === "nobody", "nobodys", whose.nobody), button("mine", mine === "mine", "mine", whose.mine));
  }

  /** promiseColumn is the class of the promised times. They explain a late arrival, so that list keeps them on a narrow screen. */
  get promiseColumn() { return this.list.late ? "number promise" : "number side promise"; }

  /** heads are those of the columns; some of them order the list. */
  heads() {
    const { words: w, dimensions, desk, promises, selection } = this.board, { order: chosen, attention, onlyStuck, promise, closed, late } = this.list;
    const head = (text, name = "", order = "") => {
      const sort = order === chosen && (["id", "promise"].includes(order) ? "ascending" : "descending");
      const content = order ? make("button", { type: "button", value: order }, w.text(text)) : w.text(text);
      return make("th", { scope: "col", class: name, "aria-sort": sort }, content);
    };
    put(at("list").tHead.rows[0], ...(selection.possible ? [make("td", { class: "pick" }, selection.checkbox())] : []),
      head("delivery", "id", "id"), ...(closed ? [] : [head("reason", "why", attention ? "priority" : "")]), head("status", "status"),
      closed ? head(late ? "arrivedAt" : "closedAt", "number age", "closed_at") : head("inStatus", "number age", "since"),
      head("limit", "number side limit", onlyStuck ? "excess" : ""), ...(this.list.hasLastEvents ? [head("lastEventAt", "number side")] : []),
      ...(promises.used ? [head("promised", this.promiseColumn, promise ? "promise" : "")] : []), ...dimensions.map((d, i) => head(d, side(i))), head("order", "side more"),
      ...this.board.attributes.heads(), ...(desk.shared ? [head(closed ? "note" : "takenBy", "taken")] : []));
  }

  lines() {
    const body = at("list").tBodies[0], { activeElement: focused } = document, id = body.contains(focused) && focused.closest("tr").dataset.id;
    put(body, ...this.list.rows.map((row) => this.line(row)));
    // In another list, the line with the focus is that of another delivery.
    const kept = id && Array.from(body.rows).find((line) => line.dataset.id === id)?.querySelector(focused.tagName);
    if (kept) kept.focus({ preventScroll: true });
    else if (id) focused.blur();
  }

  /** line is red or amber only if the delivery needs attention and is known to be unclaimed. */
  line({ delivery: d, absent, checked, gone, seconds, limit }) {
    const { words: w, dimensions, delivery, desk, promises, queue, selection } = this.board, id = d.delivery_id, now = this.board.serverNow();
    const why = gone ? [] : reasons(d, w, now), resolved = why.length === 0 && absent && !this.list.closed && (gone || d.closed || this.list.kind !== "all");
    const classes = {
      chosen: id === delivery.id, selected: selection.ids.has(id), fresh: queue.fresh.has(id), resolved,
      unclaimed: why.length > 0 && !d.taken && (!absent || checked), "only-at-risk": onlyAtRisk(d, now),
    };
    const time = (when) => when ? w.minute(when, now) : "";
    const promised = isSettled(d) && d.first_promised_by || d.promised_by;
    const start = !d.closed && Date.parse(d.starts_at) > Date.parse(d.since) ? [" ", make("span", { class: "note" }, w.text("startsAtTime", { time: time(d.starts_at) }))] : [];
    return make("tr", { "data-id": id, class: Object.keys(classes).filter((name) => classes[name]).join(" ") },
      ...(selection.possible ? [make("td", { class: "pick" }, ...(gone || d.closed ? [] : [selection.checkbox(id)]))] : []),
      make("td", { class: "id" }, make("button", { type: "button", "aria-pressed": String(id === delivery.id) }, id),
        make("small", {}, ...(d.taken ? [make("b", {}, this.person(d.taken)), " · "] : []), [this.snooze(d), this.board.label(d.status), d.dimensions[dimensions[0]]].filter(Boolean).join(" · ")),
        ...this.board.attributes.line(d), make("small", {}, ...this.draft(d), this.note(d))),
      ...(this.list.closed ? [] : [make("td", { class: "why" }, ...(resolved ? [this.outcome(d, gone)] : why.flatMap((text, i) => [i ? " " : "", make("span", {}, text)])))]),
      make("td", { class: "status" }, this.board.label(d.status), ...start),
      make("td", { class: "number age" }, this.list.late && time(d.arrived_at) || (d.closed ? this.closing(d) : w.age(seconds)),
        ...this.list.late && promised ? [make("small", {}, w.text("promisedAt", { time: time(promised) }))] : []),
      cell(limit === null ? "–" : w.span(limit), "number side limit"),
      ...(this.list.hasLastEvents ? [cell(time(d.last_event_at), "number side")] : []),
      ...(promises.used ? [cell([isSettled(d) && d.promise && w.text("promise_" + d.promise), time(promised)].filter(Boolean).join(" "), this.promiseColumn)] : []),
      ...dimensions.map((name, i) => cell(d.dimensions[name] ?? "", side(i))),
      cell(d.order_id, "side more"), ...this.board.attributes.cells(d),
      ...(desk.shared ? [this.takenBy(d)] : []));
  }

  /** outcome says why a delivery has left the list. */
  outcome(d, gone) {
    const { words: w } = this.board;
    if (gone) return w.text("noLongerKnown");
    return d.closed ? this.board.label(d.status) : w.text("resolved");
  }

  closing(d) {
    const { words: w } = this.board, time = w.minute(d.closed_at, this.board.serverNow());
    return this.list.closed ? time : w.text("closedAtTime", { time });
  }

  takenBy(d) {
    const note = this.note(d), namesAuthor = note !== "" && note !== d.taken?.note;
    const claim = d.taken ? [make("b", {}, this.person(d.taken)), namesAuthor ? " · " : " "] : [];
    return make("td", { class: "taken", title: note }, ...claim, ...this.draft(d), [this.snooze(d), note].filter(Boolean).join(" · "));
  }

  snooze({ taken }) {
    const { words: w } = this.board;
    return taken?.until && w.text("aloneUntil", { time: w.minute(taken.until, this.board.serverNow()) });
  }

  /** draft shows a note that the reader has typed, and left unsaved. */
  draft(d) {
    const note = this.board.taking.draft(d.delivery_id);
    return note ? [make("span", { class: "draft" }, this.board.words.text("draft", { note })), " "] : [];
  }

  /** note is the latest note. It has its author and time, unless the holder has written it in this claim. */
  note(d) {
    const { taken } = d, latest = noteOfRow(d);
    if (!latest) return taken?.note ?? "";
    if (latest.by === taken?.by && latest.note === taken.note && latest.at >= taken.at) return latest.note;
    return noteText({ ...latest, by: this.person(latest) }, this.board.words, this.board.serverNow());
  }

  /** person is the author of a claim. Everybody reads a wall, so nobody is "you" there. */
  person({ by }) {
    const { desk, wall, words: w } = this.board;
    return by === desk.name && !wall.on ? w.text("you") : by;
  }
}
