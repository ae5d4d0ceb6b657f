// Single questions and changes, and what went wrong with them.

/** How long an answer may take, in milliseconds. A change waits for Kafka. */
const patience = { GET: 5_000, POST: 5_000, PUT: 15_000, DELETE: 15_000 };

/** The flow may wait for the scan of another period, and then scans all rows. */
const flowPatience = 45_000;

/** A closing is answered once it is counted, for which the service waits up to 30 seconds in a backlog. */
const closingPatience = 35_000;

/** ask throws what went wrong: an error with the status and the problem of the answer, or one without if there was none.
 * signInRequired says that the sign-in is missing or has expired, and redirected that a proxy has diverted this path. */
export async function ask(path, options) {
  // The API never redirects; a proxy does. Following it to a sign-in page would look like a network error.
  const send = (url, init) => fetch(url, { cache: "no-store", redirect: "manual", ...init });
  const answer = await send(path, options);
  if (answer.ok) return answer;
  const problem = await answer.json().catch(() => ({}));
  let { status } = answer;
  // The page cannot see where a redirect leads. A sign-in diverts every path, and a proxy that rewrites paths only some.
  if (answer.type === "opaqueredirect") status = (await send("v1/statuses", { headers: options.headers, signal: options.signal })).ok ? 307 : 401;
  const signInRequired = status === 401 && problem.type !== "/problems/unauthorized";
  throw Object.assign(new Error(problem.title || "HTTP " + status), { status, problem, signInRequired, redirected: status === 307 });
}

/** read returns an answer that is no stream. */
export const read = (path, { headers }) =>
  ask(path, { headers, signal: AbortSignal.timeout(path.startsWith("v1/flow") ? flowPatience : patience.GET) });

/** change sends a change and returns the answer. An error without a status leaves open
 * whether the change was saved. */
export const change = (method, path, body, { headers }) => ask(path, {
  method, headers: { ...headers, "Content-Type": "application/json" }, body: JSON.stringify(body),
  signal: AbortSignal.timeout(path.endsWith("/closed") ? closingPatience : patience[method]),
});
