// Questions about single deliveries, and what the page makes of the answers. Pure.

/** page is how many deliveries a list begins with, most how many the page shows. */
export const page = 50;
export const most = 500;

/** question asks for live deliveries: those of a filter by dimension, with a status, a part
 * of an ID (find) and an owner (whose, "" for the unclaimed ones) unless they are null. attention asks for
 * those that need it, and promise is "overdue" or "at_risk" for only those. With closed, it asks for closed ones
 * instead, and with late for those that have arrived late, each since a time if there is one. attributes are further parameters. */
export function question({ filter, attributes, status, find, whose, attention, stuck, promise, order, closed, late, since }, limit) {
  const query = new URLSearchParams({ ...filter, ...attributes });
  if (status !== null) query.set("status", status);
  if (find !== null) query.set("search", find);
  if (whose !== null) query.set(whose ? "owner" : "taken_by", whose);
  if (attention) query.set("attention", "true");
  if (stuck) query.set("stuck", "true");
  if (promise) query.set(promise, "true");
  if (closed) query.set("closed", "true");
  if (late) query.set("late", "true");
  if (since) query.set("closed_since", since);
  query.set("order", order);
  query.set("limit", String(limit));
  return "v1/deliveries?" + query;
}

/** row is a delivery as a list shows it: for how many seconds it is in its status, when it is stuck
 * (null: never), whether it is stuck by now, and for how many seconds it has had no event, if that
 * exceeds its silence threshold. */
export function row(delivery, now) {
  const since = Date.parse(delivery.since), limit = delivery.stuck_after_seconds ?? null;
  const stuckAt = delivery.stuck_at ? Date.parse(delivery.stuck_at) : null;
  const silence = !delivery.closed && Date.parse(delivery.silent_at) < now ? (now - Date.parse(delivery.last_event_at)) / 1000 : null;
  return {
    delivery, seconds: (now - since) / 1000, limit, stuckAt, over: stuckAt !== null && stuckAt < now,
    silence,
  };
}

/** isSettled says whether a delivery has arrived or closed. Its first promise then counts, and until then its latest. */
export const isSettled = (delivery) => Boolean(delivery.closed || delivery.arrived_at);

/** separateArrival is when a delivery has arrived, unless that has also closed it; otherwise undefined. */
export const separateArrival = ({ arrived_at: arrived, closed_at: closed }) => arrived === closed ? undefined : arrived;

/** link fills a profile's delivery_url for a delivery; null if it lacks a value, or the result is no web address. */
export function link(template, delivery) {
  const place = /\{(delivery_id|order_id)\}/g;
  if (!/^https?:\/\//i.test(template) || [...template.matchAll(place)].some(([, name]) => !delivery[name])) return null;
  try {
    return new URL(template.replace(place, (_, name) => encodeURIComponent(delivery[name])));
  } catch { return null; }
}
