// Tables that spreadsheets open as they are meant. Pure.

// What a spreadsheet would take for a number, a date, a formula, an error or a truth value.
const changed = /^\s*[=+\-@]|^#[a-z][\w/]*[!?]?$|^\s*[(.$€£¥₩]*\s*\p{Nd}|^(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[\s./-]*\d|^(true|false)$|^\s|\s$/iu;

/** longest is how much text a formula may hold. */
const longest = 255;

/** stamp writes a local time so that a spreadsheet takes it for one. */
export const stamp = (d) => new Date(d.getTime() - d.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", " ");

/** cell writes numbers and times as they are, and text so that it stays text: as a formula
 * that has this text as its result, where the plain text would become something else.
 * Excel would show a leading apostrophe, so that serves only for text too long for a formula. */
export function cell(value) {
  if (typeof value === "number") return String(value);
  if (value instanceof Date) return stamp(value);
  let text = String(value ?? "").replace(/[\r\n]+/g, " ");
  // Spreadsheets read full-width digits and signs like the usual ones.
  if (changed.test(text.normalize("NFKC"))) text = text.length <= longest ? '="' + text.replaceAll('"', '""') + '"' : "'" + text;
  return /[",;\t]/.test(text) ? '"' + text.replaceAll('"', '""') + '"' : text;
}

/** csv writes lines of cells. It begins with the mark by which Excel knows UTF-8. */
export const csv = (lines) => "\ufeff" + lines.map((cells) => cells.map(cell).join(",") + "\r\n").join("");
