// How the page writes texts, numbers and times in each language. Pure.

import { english } from "./english.js";
import { causes, korean, refusals, remedies } from "./korean.js";

const units = { en: { s: " s", min: " min", h: " h", d: " d" }, ko: { s: "초", min: "분", h: "시간", d: "일" } };

/** languages are those that the page speaks. */
export const languages = ["en", "ko"];

/** Words writes texts, numbers, ages and times in one language. labels are a profile's names of
 * the dimensions, by dimension and language. Times are in timeZone, or else in the zone of the browser. */
export class Words {
  constructor(language, labels = {}, timeZone = undefined) {
    this.language = languages.includes(language) ? language : "en";
    this.labels = labels;
    this.texts = { ...this.language === "ko" ? korean : english };
    for (const [dimension, names] of Object.entries(labels)) {
      const label = names[this.language] ?? names.en;
      if (!label) continue;
      this.texts[dimension] = label;
      for (const form of ["any_", "without_", "find_"]) this.texts[form + dimension] = this.text(form + "label", { label });
    }
    this.locale = this.language === "ko" ? "ko-KR" : "en-GB";
    this.numbers = new Intl.NumberFormat(this.locale);
    this.changes = new Intl.NumberFormat(this.locale, { signDisplay: "exceptZero" });
    this.plurals = new Intl.PluralRules(this.locale);
    const time = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" }, day = { month: "short", day: "numeric" };
    const format = (options) => new Intl.DateTimeFormat(this.locale, { ...options, timeZone });
    this.dates = format({});
    this.weekdays = format({ weekday: "long" });
    const both = (options) => [format(options), format({ ...day, ...options })]; // of today, and of another day
    this.formats = { minute: both(time), second: both({ ...time, second: "2-digit" }) };
  }

  /** has reports whether there is a text of this name. */
  has(name) { return name in this.texts; }

  /** text fills the places of a text. */
  text(name, values = {}) { return fill(this.texts[name], values); }

  /** count writes a text that depends on how many there are. */
  count(name, n) {
    const forms = this.texts[name];
    return fill(forms[this.plurals.select(n)] ?? forms.other, { n: this.number(n) });
  }

  /** repair writes the cause and the fix of a warning, for the platform team. */
  repair({ type, source = "", reason = "", count = 0, detail }) {
    const cause = causes[`${type}_${reason}`] ?? causes[type];
    if (this.language === "ko" && cause) return `${cause} ${detail}`;
    if (this.language !== "ko" || type !== "events_refused" || !(reason in remedies)) return detail;
    return (source ? `소스 ${source}` : "입력") + `의 이벤트 ${this.number(count)}건이 거부되었습니다(${reason}). ${remedies[reason]} ${detail}`;
  }

  /** refusal writes what is wrong with a field that was sent. */
  refusal({ parameter, detail }) { return this.language === "ko" && refusals[parameter] || detail; }

  /** number writes a number; one that is not known yet as a dash. */
  number(n) { return n == null ? "–" : this.numbers.format(n); }

  /** change writes a number with its sign. */
  change(n) { return this.changes.format(n).replace("-", "−"); }

  /** age writes seconds in at most two units, rounded down: "3 s", "41 min", "1 h 5 min". */
  age(seconds) {
    const unit = units[this.language];
    const s = Math.max(0, seconds);
    if (s < 120) return Math.floor(s) + unit.s;
    if (s < 3600) return Math.floor(s / 60) + unit.min;
    if (s < 172800) return this.two(Math.floor(s / 3600) + unit.h, Math.floor(s % 3600 / 60), unit.min);
    return this.two(Math.floor(s / 86400) + unit.d, Math.floor(s % 86400 / 3600), unit.h);
  }

  /** minutes is age without seconds, for what is redrawn too seldom to show them. The least is "1 min". */
  minutes(seconds) { return seconds < 120 ? "1" + units[this.language].min : this.age(seconds); }

  two(first, rest, unit) { return rest === 0 ? first : first + " " + rest + unit; }

  /** span writes a configured duration exactly: "90 min", "36 h", "1 d", "2 d 12 h". */
  span(seconds) {
    const unit = units[this.language];
    if (seconds === 86400 || seconds >= 172800 && seconds % 3600 === 0) return this.two(Math.floor(seconds / 86400) + unit.d, seconds % 86400 / 3600, unit.h);
    if (seconds >= 3600 && seconds % 3600 === 0) return seconds / 3600 + unit.h;
    if (seconds >= 60 && seconds % 60 === 0) return seconds / 60 + unit.min;
    return seconds + unit.s; // ungrouped: the service reads it again
  }

  /** time writes a time of the day, with the date unless it is the day of now. */
  time(when, now) { return this.at(this.formats.second, when, now); }

  /** weekday writes the day of a time. */
  weekday(when) { return this.weekdays.format(new Date(when)); }

  /** minute is time without seconds. */
  minute(when, now = when) { return this.at(this.formats.minute, when, now); }

  /** typed writes the minute as people type it and the service reads it. */
  typed(when, now) {
    const d = new Date(when), two = (n) => String(n).padStart(2, "0"), time = two(d.getHours()) + ":" + two(d.getMinutes());
    return d - now < 86_400_000 ? time : [d.getFullYear(), two(d.getMonth() + 1), two(d.getDate())].join("-") + " " + time;
  }

  at([time, dated], when, now) {
    const [at, today] = [new Date(when), new Date(now)];
    return (this.dates.format(at) === this.dates.format(today) ? time : dated).format(at);
  }
}

/** readable turns the name of a status into a label: COURIER_FOUND into "Courier found". */
export function readable(name) {
  const words = (name === name.toUpperCase() ? name.toLowerCase() : name).replaceAll("_", " ").trim();
  return words ? words[0].toUpperCase() + words.slice(1) : name;
}

const fill = (text, values) => text.replace(/\{(\w+)\}/g, (place, key) => key in values ? values[key] : place);
