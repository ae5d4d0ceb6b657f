// How the list of deliveries looks: what is listed, the buttons above it, and its lines.

import { most } from "./deliveries.js";
import { at, make, put } from "./dom.js";

const cell = (text, name = "") => make("td", { class: name }, text);

/** side is the class of the column of a dimension. A narrow list keeps the first one longest. */
const side = (i) => i === 0 ? "side first" : "side";

export class Rows {
  constructor(board, list) {
    this.board = board;
    this.list = list;
  }

  show() {
    const { words: w } = this.board, { list } = this, total = list.listed?.total;
    const title = list.find ? w.text("foundIDs", list) : w.text(list.closed ? "closedList" : list.onlyStuck ? "stuckList" : (list.promise ?? "live") + "List");
    const whose = this.board.wall.on && list.mine ? " · " + w.text(list.mine === "mine" ? "mine" : "nobodys") : ""; // a wall hides the buttons
    put(at("list-title"), title + (list.status ? ": " + this.board.label(list.status) : "") + whose, " ",
      make("b", {}, total === undefined ? "" : w.number(total)));
    put(at("list-why"), this.order());
    at("list-card").dataset.extra = String(Number(list.hasLastEvents) + Number(this.board.promises.used)); // columns that need space
    this.buttons();
    at("list").classList.toggle("asking", list.question(0) !== list.asked);
    at("list").hidden = !total;
    this.heads();
    this.lines();
    put(at("list-end"), ...(list.find && total === 0 ? this.notListed() : [this.end()]));
    this.board.wall.fit();
  }

  /** order names the order. Where the most recent ones come first by default, it is a button for the reverse. */
  order() {
    const { words: w } = this.board, { order, orders: [usual, reverse], onlyStuck } = this.list;
    const name = { since: "longestFirst", excess: "worstFirst", closed_at: "newestFirst", promise: "earliestFirst", recent: onlyStuck ? "newlyStuckFirst" : "newlyOverdueFirst" }[order];
    if (usual !== "recent") return name ? w.text(name) : "";
    return make("button", { type: "button", value: order === usual ? reverse : usual, title: w.text("otherOrder") }, w.text(name ?? "otherOrder"));
  }

  /** end is what stands below the list, or instead of it. */
  end() {
    const { words: w } = this.board, { listed, why, mine, onlyStuck, promise, many } = this.list;
    if (why) return w.text("notAsked", { why });
    if (!listed) return "";
    if (listed.total > listed.deliveries.length && many >= most) return w.text("firstOf", { n: w.number(most), total: w.number(listed.total) });
    if (listed.total > 0) return "";
    return w.text(mine === "mine" ? "nothingMine" : onlyStuck ? "nobodyStuck" : promise ? "none_" + promise : "nobodyHere");
  }

  /** notListed says why a search lists nothing. */
  notListed() {
    const { words: w, numbers, search, filters } = this.board, { status, mine, onlyStuck, promise } = this.list;
    if (search.closed) return [w.text("foundClosed", { id: search.closed })];
    const on = [...Object.entries(filters.value).map(([dimension, value]) => value || w.text("without_" + dimension)),
      status && this.board.label(status), onlyStuck && w.text("onlyStuck"), promise && w.text(promise), mine && w.text(mine === "mine" ? "mine" : "nobodys")].filter(Boolean);
    if (on.length === 0) return [w.text("nothingFound", { window: w.span(numbers.answer?.closed_window_seconds ?? 86_400) })];
    return [w.text("notFoundHere", { filters: on.join(", ") }), " ", make("button", { type: "button", id: "everywhere" }, w.text("everywhere"))];
  }

  /** buttons choose which deliveries are listed, and whose. */
  buttons() {
    const { words: w, desk } = this.board, { onlyStuck, promise, mine, whose } = this.list;
    const button = (value, pressed, text, n) => {
      const count = n === undefined ? [] : [" ", make("b", {}, w.number(n))];
      return make("button", { type: "button", value, "aria-pressed": String(pressed) }, w.text(text), ...count);
    };
    const promised = this.board.promises.used ? ["overdue", "at_risk"].map((name) => button(name, promise === name, name)) : [];
    put(at("which"), button("stuck", onlyStuck, "onlyStuck"), ...promised, button("all", !onlyStuck && !promise && !this.list.closed, "allLive"));
    at("whose").hidden = !desk.shared;
    put(at("whose"), button("nobody", mine === "nobody", "nobodys", whose.nobody), button("mine", mine === "mine", "mine", whose.mine));
  }

  /** heads are those of the columns; some of them order the list. */
  heads() {
    const { words: w, dimensions, desk, promises } = this.board, { order: chosen, onlyStuck, promise } = this.list;
    const head = (text, name = "", order = "") => {
      const sort = order === chosen && (["id", "promise"].includes(order) ? "ascending" : "descending");
      const content = order ? make("button", { type: "button", value: order }, w.text(text)) : w.text(text);
      return make("th", { scope: "col", class: name, "aria-sort": sort }, content);
    };
    put(at("list").tHead.rows[0], head("delivery", "", "id"), head("status"), this.list.closed ? head("closedAt", "number", "closed_at") : head("inStatus", "number", "since"),
      head("limit", "number side", onlyStuck ? "excess" : ""), ...(this.list.hasLastEvents ? [head("lastEventAt", "number side")] : []),
      ...(promises.used ? [head("promised", "number promise", promise ? "promise" : "")] : []), ...dimensions.map((d, i) => head(d, side(i))), head("order", "side more"),
      ...(desk.shared ? [head("takenBy", "taken")] : []));
  }

  lines() {
    const body = at("list").tBodies[0], focused = body.contains(document.activeElement) && document.activeElement.textContent;
    put(body, ...this.list.rows.map((row) => this.line(row)));
    // A line may have become that of another delivery under who is about to open it.
    if (focused) Array.from(body.querySelectorAll("button")).find((b) => b.textContent === focused)?.focus();
  }

  line({ delivery: d, seconds, limit, over, silence, onlySilent }) {
    const { words: w, dimensions, delivery, desk, promises } = this.board, open = d.delivery_id === delivery.id, now = this.board.serverNow();
    const alarming = over && !d.taken?.until; // snoozed: still stuck, but not red
    const note = (text, name = "") => text ? [" ", make("span", { class: "note " + name }, text)] : [];
    const time = (when) => when ? w.minute(when, now) : "";
    return make("tr", { "data-id": d.delivery_id, class: open ? "chosen" : "" },
      make("td", { class: "id" }, make("button", { type: "button", "aria-pressed": String(open) }, d.delivery_id),
        make("small", {}, [d.dimensions[dimensions[0]], d.taken && this.person(d.taken)].filter(Boolean).join(" · "))),
      make("td", {}, this.board.label(d.status),
        ...note(silence !== null && w.text("silentFor", { age: w.age(silence) }), alarming ? "over" : ""),
        ...note(!d.closed && Date.parse(d.starts_at) > Date.parse(d.since) && w.text("startsAtTime", { time: time(d.starts_at) }))),
      make("td", { class: alarming && !onlySilent ? "number over" : "number" }, d.closed ? this.closing(d) : w.age(seconds),
        ...(d.promised_by ? [make("small", { class: d.promise ?? false }, w.text("dueTime", { time: time(d.promised_by) }))] : [])),
      cell(limit === null ? "–" : w.span(limit), "number side"),
      ...(this.list.hasLastEvents ? [cell(time(d.last_event_at), "number side")] : []),
      ...(promises.used ? [make("td", { class: "number promise" }, ...note(d.promise && w.text("promise_" + d.promise), d.promise), " " + time(d.promised_by))] : []),
      ...dimensions.map((name, i) => cell(d.dimensions[name] ?? "", side(i))),
      cell(d.order_id, "side more"),
      ...(desk.shared ? [this.takenBy(d.taken)] : []));
  }

  closing(d) {
    const { words: w } = this.board, time = w.minute(d.closed_at, this.board.serverNow());
    return this.list.closed ? time : w.text("closedAtTime", { time });
  }

  takenBy(taken) {
    const { words: w } = this.board;
    if (!taken) return cell("", "taken");
    const until = taken.until && w.text("untilTime", { time: w.minute(taken.until, this.board.serverNow()) });
    return make("td", { class: "taken" }, make("b", {}, this.person(taken)), " " + [taken.note, until].filter(Boolean).join(" · "));
  }

  person(taken) { return taken.by === this.board.desk.name ? this.board.words.text("you") : taken.by; }
}
