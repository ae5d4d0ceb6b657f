// When the page may call its numbers current. Pure.

/** tolerance is the age in seconds up to which numbers are current. The stream
 * reports their age every 2.5 seconds, and a healthy replica can be over two seconds behind. */
export const tolerance = 7;

/** listTolerance is the same of lists, which are asked for every ten seconds. */
export const listTolerance = 20;

/** flowTolerance is the same of the flow, which is asked for once a minute, and may come from an earlier scan. */
export const flowTolerance = 120;

/** judge says how current the last answer is at a time, and why not. seen is {at, asOf},
 * null or without asOf before the first answer; trouble is what is wrong with the
 * connection, "" if nothing is. */
export function judge(seen, now, trouble, most = tolerance) {
  const asOf = seen?.asOf;
  if (!asOf) return { state: trouble ? "notCurrent" : "waiting", age: null, why: trouble };
  const proved = asOf.staleness_seconds !== null;
  const age = proved ? asOf.staleness_seconds + Math.max(0, now - seen.at) / 1000 : null;
  if (trouble) return { state: "notCurrent", age, why: trouble };
  if (!proved) return { state: "notCurrent", age, why: "unproved" };
  if (asOf.stale || age > most) return { state: "notCurrent", age, why: "old" };
  return { state: "current", age, why: "" };
}

/** whyOld names the text that says why numbers have grown old although the connection stands. */
export function whyOld({ at, asOf }, now) {
  if (now - at > 1000 * tolerance) return "noAnswer";
  if (asOf.lag_records > 0) return "lagging";
  return asOf.sources?.some((s) => ["stalled", "unassigned", "not_found"].includes(s.state)) ? "sourceTrouble" : "noKafka";
}

/** whyUnavailable names the text that says why the service has sent a problem in place of numbers. */
export function whyUnavailable({ type, as_of: asOf } = {}) {
  if (type === "/problems/too-stale" && asOf?.staleness_seconds > 0) return whyOld({ at: 0, asOf }, 0);
  return { "/problems/position-not-reached": "lagging", "/problems/overloaded": "serviceError" }[type] ?? "recovering";
}
