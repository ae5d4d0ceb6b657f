// node render.mjs PROMETHEUS TIME VIEW... prints what each panel would display. A view is a file of
// deploy/grafana with its variables, such as deliverystat.json?namespace=shop.
//
// Transformations, field configuration, reduction, units and colors are Grafana's own code, from
// @grafana/data. This file stands in for what only the Grafana server has: variable interpolation
// and the Prometheus data source.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(new URL("../../../.ci/node/", import.meta.url));
const { window } = new (require("jsdom").JSDOM)("", { url: "http://localhost/" });
for (const name of ["window", "document", "navigator", "localStorage"]) globalThis[name] ??= window[name];
const grafana = require("@grafana/data"), { lastValueFrom } = require("rxjs");

const [prometheus, time, ...views] = process.argv.slice(2), theme = grafana.createTheme();

const transformers = new Map(Object.values(grafana.standardTransformers).map((t) => [t.id, t]));
grafana.standardTransformersRegistry.setInit(() => [...transformers.values()].map((t) => ({ id: t.id, name: t.id, transformation: async () => t })));
// As in Grafana's getAllStandardFieldConfigs, which the library lacks: most defaults of a panel apply to text too.
const option = (shouldApply) => (id) => ({ id, path: id, name: id, process: (value) => value, shouldApply });
grafana.standardFieldConfigEditorRegistry.setInit(() => [
  ...["min", "max", "decimals"].map(option((field) => field.type === "number")),
  ...["mappings"].map(option((field) => field.type !== "time")),
  ...["unit", "noValue", "color", "thresholds", "links"].map(option(() => true)),
]);

async function request(path, parameters) {
  const answer = await (await fetch(`${prometheus}/api/v1/${path}`, { method: "POST", body: new URLSearchParams(parameters) })).json();
  if (answer.status !== "success") throw new Error(`${parameters.query}: ${answer.error}`);
  return answer.data.result;
}

/** Returns the frames of a query over the last five minutes, from a data source with the default scrape interval. */
async function frames(target, variables) {
  const step = target.interval ? grafana.rangeUtil.intervalToSeconds(target.interval) : 15;
  const query = target.expr.replace(/\$([a-z_]\w*)/g, (_, name) => name === "__rate_interval" ? 4 * step + "s" : variables[name]);
  const result = await (target.instant ? request("query", { query, time }) : request("query_range", { query, start: time - 300, end: time, step }));
  const value = (text) => Number(text.replace("Inf", "Infinity"));
  if (target.format === "table") {
    const labels = [...new Set(result.flatMap((s) => Object.keys(s.metric)))].sort();
    return result.length === 0 ? [] : [grafana.toDataFrame({ refId: target.refId, fields: [
      { name: "Time", type: "time", values: result.map((s) => 1000 * s.value[0]) },
      ...labels.map((name) => ({ name, type: "string", values: result.map((s) => s.metric[name] ?? "") })),
      { name: "Value", type: "number", values: result.map((s) => value(s.value[1])) },
    ] })];
  }
  return result.map(({ metric, value: one, values = [one] }) => grafana.toDataFrame({ refId: target.refId, fields: [
    { name: "Time", type: "time", values: values.map(([at]) => 1000 * at) },
    { name: "Value", type: "number", labels: metric, values: values.map(([, v]) => value(v)), config: { displayNameFromDS: grafana.renderLegendFormat(target.legendFormat, metric) } },
  ] }));
}

const hex = (color) => grafana.colorManipulator.asHexString(color);
const colors = new Map(["green", "orange", "red", "blue", "purple", "text"].map((name) => [hex(theme.visualization.getColorByName(name)), name]));

/** Expands the variables of a link, and the fields of the row that it belongs to. */
const expand = (url, variables, row) => url.replace(/\$\{([\w.]+)(?::(\w+))?\}/g, (_, name, format) => {
  const value = name.startsWith("__data.fields.") ? row(name.split(".")[2]) : variables[name];
  return format === "percentencode" ? encodeURIComponent(value) : value;
});

/** Returns a field of a row as a link gets it: formatted for display. */
function cell(frame, rowIndex, name) {
  const shown = grafana.getFieldDisplayValuesProxy({ frame, rowIndex })[name];
  return shown ? grafana.formattedValueToString(shown) : "";
}

/** Adds the variables whose values are extracted from the result of a query. */
async function derive(dashboard, variables) {
  for (const { name, query, regex } of dashboard.templating.list.filter((v) => v.query?.startsWith?.("query_result("))) {
    const [{ metric }] = await request("query", { query: query.slice("query_result".length).replace(/\$(\w+)/g, (_, other) => variables[other]), time });
    variables[name] = grafana.stringToJsRegex(regex).exec(Object.entries(metric).map(([label, value]) => `${label}="${value}"`).join())[1];
  }
}

async function display(panel, variables) {
  const { transformations = [], fieldConfig } = panel, common = { fieldConfig, theme, replaceVariables: (text) => text };
  for (const { id } of transformations) grafana.standardTransformersRegistry.get(id); // an unknown one would be skipped silently
  const queried = (await Promise.all(panel.targets.map((target) => frames(target, variables)))).flat();
  const data = grafana.applyFieldOverrides({ ...common, data: await lastValueFrom(grafana.transformDataFrame(transformations, queried)) });
  if (data.length === 0 && panel.type === "timeseries") return [{ text: "No data", value: null }]; // it draws no line
  const reduceOptions = panel.options.reduceOptions ?? { calcs: ["last"] }; // of a graph, its right end
  return grafana.getFieldDisplayValues({ ...common, data, reduceOptions }).map(({ display: shown, field, view, rowIndex }) => ({
    link: field.links?.map(({ url }) => expand(url, variables, (name) => cell(view.dataFrame, rowIndex, name)))[0],
    name: shown.title?.trim() ?? "", text: grafana.formattedValueToString(shown), color: colors.get(hex(shown.color)) ?? shown.color,
    value: data.length > 0 ? shown.numeric : null,
  }));
}

const rendered = {};
for (const view of views) {
  const url = new URL("../../../deploy/grafana/" + view, import.meta.url), dashboard = JSON.parse(readFileSync(url, "utf8"));
  const variables = { ...Object.fromEntries(dashboard.templating.list.map((v) => [v.name, v.allValue ?? v.current?.value])), job: "deliverystat", cluster: "", ...Object.fromEntries(url.searchParams) };
  await derive(dashboard, variables);
  rendered[view] = {};
  for (const { title, url: link } of dashboard.links) rendered[view]["link: " + title] = [{ link: expand(link, variables) }];
  for (const panel of dashboard.panels.filter((p) => p.type !== "row")) rendered[view][panel.title] = await display(panel, variables);
}
console.log(JSON.stringify(rendered));
