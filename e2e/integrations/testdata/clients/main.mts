// Prints what TestGeneratedClients compares with curl.
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

declare const process: { argv: string[] };
const client = createClient<paths>({ baseUrl: process.argv[2], headers: { Authorization: "Bearer " + process.argv[3] } });
const counts = async (query: paths["/v1/counts"]["get"]["parameters"]["query"]) => (await client.GET("/v1/counts", { params: { query } })).data!;
const delivery = (id: string) => client.GET("/v1/deliveries/{id}", { params: { path: { id } } });

const page = { by: "region", stuck: true, order: "stuck", limit: 2 } as const;
const first = await counts(page), second = await counts({ ...page, cursor: first.next_cursor! });
const store = await counts({ store_id: "S-1", stuck: false });
const failed = (await client.GET("/v1/deliveries", { params: { query: { status: "FAILED", limit: 3 } } })).data!;
const overdue = (await client.GET("/v1/deliveries", { params: { query: { overdue: true, order: "recent" } } })).data!;
await client.PUT("/v1/deliveries/{id}/taken", { params: { path: { id: "D/1" } }, body: { note: "배달" } });

console.log(JSON.stringify([
  [...first.groups!, ...second.groups!].map((g) => [g.region, g.counts, g.stuck, g.stuck_total]),
  [store.counts, store.closed],
  (await counts({ closed_since: "2100-01-01T00:00:00+09:00" })).closed,
  Math.floor((await counts({ durations: true })).durations!.CREATED.p90_seconds / 3600),
  [failed.total, failed.deliveries.map((d) => [d.delivery_id, d.dimensions])],
  (await counts({ promises: true })).promises,
  overdue.deliveries.map((d) => [d.promise, Date.parse(d.promised_by!) / 1000, d.stays![0].seconds]),
  (await client.GET("/v1/statuses")).data!.statuses.map((s) => s.labels),
  (await delivery("D/1")).data!.taken!.note,
  (await delivery("none")).error!.type,
]));
