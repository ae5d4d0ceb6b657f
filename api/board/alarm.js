// The alarm: a sound and a notification when more deliveries are stuck than the desk wants, or when the board cannot tell.

import { row } from "./deliveries.js";
import { at, make, put, unbroken } from "./dom.js";
import { judge as judgeAge, listTolerance, whyOld } from "./freshness.js";
import { aboutCounts, meaning, summed } from "./warnings.js";

/** calm is how long the number has to be back before it may ring again, in milliseconds:
 * one that goes to and fro rings once. */
const calm = 60_000;

/** next decides by the state before, {ringing, since}, whether it rings now. Pure. */
export function next(before, stuck, above, now) {
  if (stuck > above) return { ringing: true, since: now, rings: !before.ringing };
  return { ringing: before.ringing && now - before.since < calm, since: before.since, rings: false };
}

export class Alarm {
  constructor(board) {
    this.board = board;
    this.state = { ringing: false, since: 0 };
    this.blind = false; // the number of stuck deliveries is not current
    this.blindState = { ringing: false, since: 0 };
    this.blindNotification = null;
    this.sound = null;
  }

  /** above is the number; null without an alarm. */
  get above() {
    const above = this.board.address.get("alarm");
    return /^\d+$/.test(above ?? "") ? Number(above) : null;
  }

  listen() {
    at("alarm-form").addEventListener("submit", (e) => e.preventDefault());
    at("alarm-above").addEventListener("change", ({ target }) => {
      this.state = this.blindState = { ringing: false, since: 0 };
      this.board.address.choose({ alarm: /^\d+$/.test(target.value) ? target.value : null }, false);
      if (this.above === null) return;
      if (globalThis.Notification?.permission === "default") Notification.requestPermission().then(() => this.show());
      this.ring();
      this.judge(this.board.list.stuck?.total);
    });
    // Browsers keep pages silent until somebody has touched them.
    for (const name of ["pointerdown", "keydown"]) document.addEventListener(name, () => { if (this.above !== null) this.wake(); });
  }

  /** judge takes in how many are stuck. */
  judge(stuck) {
    if (this.above === null || stuck === undefined) return;
    this.state = next(this.state, stuck, this.above, this.board.now());
    if (!this.state.rings) return;
    const { words: w } = this.board, text = w.text("alarmText", { n: w.number(stuck), above: w.number(this.above) });
    // A tab in the background has no stream, so only the list knows the present warnings.
    const body = summed(aboutCounts(this.board.list.stuck?.warnings)).map((warning) => meaning(warning, w, this.board.serverNow())).join("\n");
    this.raise(text, body, "deliverystat-stuck");
  }

  /** watch rings if the list has grown old, because a silent alarm would mean that all is well. It runs after each
   * request for the list. failure says why that has failed, if it has. */
  watch(failure = "") {
    const { words: w, list: { seen } } = this.board, now = this.board.now();
    this.blind = this.above !== null && judgeAge(seen, now, "", listTolerance).state === "notCurrent";
    this.blindState = next(this.blindState, Number(this.blind), 0, now);
    if (this.blindState.rings) this.blindNotification = this.raise(w.text("alarmBlind"), failure || w.text(whyOld(seen, now)), "deliverystat-blind");
    else if (!this.blind) this.blindNotification?.close();
  }

  /** raise rings, and returns the notification if the browser shows one. */
  raise(text, body, tag) {
    this.ring();
    this.board.head.say(text);
    if (globalThis.Notification?.permission !== "granted") return null;
    try {
      return Object.assign(new Notification(text, { body, tag, renotify: true }), { onclick: () => window.focus() });
    } catch { // phones want a service worker for it
      return null;
    }
  }

  /** wake returns what makes the sound. */
  wake() {
    this.sound ??= new AudioContext();
    if (this.sound.state === "suspended") this.sound.resume().then(() => this.show(), () => {});
    return this.sound;
  }

  /** ring plays two soft tones. */
  ring() {
    const sound = this.wake();
    for (const [i, frequency] of [660, 880].entries()) {
      const tone = new OscillatorNode(sound, { frequency }), volume = new GainNode(sound, { gain: 0 }), at = sound.currentTime + i * 0.22;
      volume.gain.setValueAtTime(0, at);
      volume.gain.linearRampToValueAtTime(0.25, at + 0.02);
      volume.gain.exponentialRampToValueAtTime(0.001, at + 0.6);
      tone.connect(volume).connect(sound.destination);
      tone.start(at);
      tone.stop(at + 0.6);
    }
  }

  show() {
    const { words: w, list } = this.board, { above } = this;
    const { stuck } = list, { statuses, desk: { rules } } = this.board, now = this.board.serverNow();
    const set = [...rules?.stuck_after ?? [], ...rules?.silent_after?.thresholds ?? []];
    const judged = statuses.length === 0 || statuses.some((s) => s.stuck_after_seconds) || set.some((l) => l.after_seconds) || stuck?.total > 0;
    put(at("stuck-total"), w.number(judged ? stuck?.total : undefined));
    const worst = stuck?.deliveries[0];
    if (worst) {
      const text = w.text("worst", { age: w.age((now - (row(worst, now).stuckAt ?? now)) / 1000) });
      put(at("longest"), make("button", { type: "button", value: worst.delivery_id, title: worst.delivery_id }, ...unbroken(text)));
    } else {
      put(at("longest"), !judged ? w.text("noLimits") : stuck ? w.text("noneStuck") : "");
    }
    at("alarm").classList.toggle("any", stuck?.total > 0);
    at("alarm").classList.toggle("rings", above !== null && stuck?.total > above);
    at("show-stuck").setAttribute("aria-pressed", String(list.question(0, { order: "excess" }) === list.plain(0)));
    if (document.activeElement !== at("alarm-above")) at("alarm-above").value = above ?? "";
    const silent = above !== null && (!this.sound || this.sound.state === "suspended");
    const how = globalThis.Notification?.permission === "granted" ? "alarmBoth" : "alarmSound";
    put(at("alarm-why"), w.text(above === null ? "alarmOff" : silent ? "alarmSilent" : how));
  }
}
