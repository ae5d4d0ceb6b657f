// Questions about single deliveries, and what the page makes of the answers. Pure.

/** page is how many deliveries a list begins with, most how many the page shows. */
export const page = 50;
export const most = 500;

/** question asks for live deliveries: those of a filter by dimension, with a status, a part
 * of an ID (find) and a person (whose, "" for nobody) unless they are null. With closed, it asks
 * for closed ones instead, since a time if there is one. */
export function question({ filter, status, find, whose, stuck, order, closed, since }, limit) {
  const query = new URLSearchParams(filter);
  if (status !== null) query.set("status", status);
  if (find !== null) query.set("search", find);
  if (whose !== null) query.set("taken_by", whose);
  if (stuck) query.set("stuck", "true");
  if (closed) query.set("closed", "true");
  if (since) query.set("closed_since", since);
  query.set("order", order);
  query.set("limit", String(limit));
  return "v1/deliveries?" + query;
}

/** row is a delivery as a list shows it: for how many seconds it is in its status, and
 * whether that is beyond its limit. */
export function row(delivery, now) {
  const seconds = (now - Date.parse(delivery.since)) / 1000, limit = delivery.stuck_after_seconds ?? null;
  return { delivery, seconds, limit, over: limit !== null && seconds > limit && !delivery.closed };
}

/** legs are the statuses of a timeline in the order in which they began, with how
 * long each took in seconds; that of the last is until now, or null if it is closed. */
export function legs(delivery, now) {
  const times = delivery.timeline.map((t) => ({ ...t, at: Date.parse(t.first) })).sort((a, b) => a.at - b.at);
  return times.map((t, i) => {
    const end = i + 1 < times.length ? times[i + 1].at : delivery.closed ? null : now;
    return { ...t, seconds: end === null ? null : (end - t.at) / 1000 };
  });
}
