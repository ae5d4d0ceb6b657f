// Holidays in words. Pure.

const day = 86_400_000;

/**
 * Writes ascending dates as the form takes them, with consecutive ones as a range.
 * @param {string[]} dates
 */
export function ranges(dates) {
  /** @type {string[][]} */
  const runs = [];
  for (const [i, date] of dates.entries()) {
    if (i > 0 && Date.parse(date) - Date.parse(dates[i - 1]) === day) runs[runs.length - 1].push(date);
    else runs.push([date]);
  }
  return runs.map((run) => run.length > 1 ? `${run[0]}..${run.at(-1)}` : run[0]).join(", ");
}

/**
 * Says which holidays a change has added, and which it has removed.
 * @param {string[]} before
 * @param {string[]} after
 * @param {import("./words.js").Words} w
 * @returns {string[]}
 */
export function differences(before, after, w) {
  const changes = { holidaysAdded: after.filter((date) => !before.includes(date)), holidaysRemoved: before.filter((date) => !after.includes(date)) };
  return Object.entries(changes).filter(([, dates]) => dates.length > 0).map(([name, dates]) => w.text(name, { dates: ranges(dates) }));
}
