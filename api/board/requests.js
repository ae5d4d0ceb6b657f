// Single questions and changes, and what went wrong with them.

/** How long an answer may take, in milliseconds. A change waits for Kafka. */
const patience = { GET: 5_000, POST: 5_000, PUT: 15_000, DELETE: 15_000 };

/** ask throws what went wrong: an error with the status and the problem of the answer,
 * or one without if there was none. signInRequired says that the sign-in is missing or has expired. */
export async function ask(path, options) {
  // The API never redirects; a proxy does, to its sign-in page. Following it would look like a network error.
  const answer = await fetch(path, { cache: "no-store", redirect: "manual", ...options });
  if (answer.ok) return answer;
  const problem = await answer.json().catch(() => ({}));
  const status = answer.type === "opaqueredirect" ? 401 : answer.status;
  const signInRequired = status === 401 && problem.type !== "/problems/unauthorized";
  throw Object.assign(new Error(problem.title || "HTTP " + status), { status, problem, signInRequired });
}

/** read returns an answer that is no stream. */
export const read = (path, { headers }) => ask(path, { headers, signal: AbortSignal.timeout(patience.GET) });

/** change sends a change and returns the answer. An error without a status leaves open
 * whether the change was saved. */
export const change = (method, path, body, { headers }) => ask(path, {
  method, headers: { ...headers, "Content-Type": "application/json" }, body: JSON.stringify(body), signal: AbortSignal.timeout(patience[method]),
});
