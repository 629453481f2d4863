// Plots the differences between successive readings of the node's counters.

import { byId, colored, element, svgElement } from "./dom.js";
import { duration, rounded } from "./format.js";

const WINDOWS_S = [60, 120, 300, 900, 1800, 3600];
// A background tab may poll only once a minute.
const GAP_NS = 90e9;
const AREA = { left: 52, top: 14, bottom: 118, height: 138 };

let samples = [];
let previous = null;

const difference = (after, before) => Number(BigInt(after) - BigInt(before));

/** Interpolates within a bucket. The last bucket has no upper bound. Returns undefined without observations. */
export function quantile(fraction, counts, bounds) {
  let rank = fraction * counts.reduce((sum, each) => sum + each, 0);
  for (const [bucket, observed] of counts.entries()) {
    const lower = bounds[bucket - 1] ?? 0;
    if (observed > 0 && rank <= observed) return lower + ((bounds[bucket] ?? lower) - lower) * (rank / observed);
    rank -= observed;
  }
  return undefined;
}

function trafficBetween(before, after) {
  const elapsed = difference(after.time_ns, before.time_ns);
  if (elapsed <= 0 || elapsed > GAP_NS) return {};
  const rate = (counter) => (difference(after[counter], before[counter]) * 1e9) / elapsed;
  const counts = after.latency_counts.map((total, bucket) => difference(total, before.latency_counts[bucket]));
  const latency = (fraction) => quantile(fraction, counts, after.latency_bounds_ns.map(Number));
  return { all: rate("requests"), errors: rate("errors"), median: latency(0.5), p99: latency(0.99) };
}

/** A failed poll (null) or a restart leaves a gap. */
export function recordTraffic(status) {
  const time = performance.now() / 1000;
  const continues = status && previous?.boot_id === status.boot_id;
  samples = samples.filter((sample) => time - sample.time < WINDOWS_S.at(-1));
  samples.push({ time, ...(continues ? trafficBetween(previous.traffic, status.traffic) : {}) });
  previous = status;
}

function axisMaximum(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 10].find((factor) => factor * power >= value);
}

function linePath(series, x, y) {
  const segments = samples.map((sample, index) => {
    if (sample[series] === undefined) return "";
    const point = `${x(samples.at(-1).time - sample.time)} ${y(sample[series])}`;
    return samples[index - 1]?.[series] === undefined ? `M${point}h.1` : `L${point}`;
  });
  return segments.join("");
}

function renderPlot(id, series, format, smallestMaximum) {
  const latest = samples.at(-1);
  const right = byId(id).clientWidth - 2;
  const span = WINDOWS_S.find((seconds) => seconds >= latest.time - samples[0].time);
  const values = samples.flatMap((sample) => series.map((name) => sample[name] ?? 0));
  const maximum = axisMaximum(Math.max(smallestMaximum, ...values));
  const x = (age) => right - (age / span) * (right - AREA.left);
  const y = (value) => AREA.bottom - (value / maximum) * (AREA.bottom - AREA.top);
  const label = (text, left, top, anchor) => svgElement("text", { x: left, y: top, "text-anchor": anchor }, text);

  const summary = `The peak in the last ${span} seconds is ${format(Math.max(...values))}`;
  const plot = svgElement("svg", { height: AREA.height, role: "img", "aria-label": summary });
  for (const value of [0, maximum / 2, maximum]) {
    plot.append(svgElement("line", { x1: AREA.left, x2: right, y1: y(value), y2: y(value) }));
    plot.append(label(value ? format(value) : "0", AREA.left - 8, y(value) + 4, "end"));
  }
  plot.append(label(`${span / 60} min ago`, AREA.left, AREA.height - 3, "start"));
  plot.append(label("now", right, AREA.height - 3, "end"));
  const legend = element("div", { class: "legend" });
  for (const [index, name] of series.entries()) {
    const tone = index === 0 ? "accent" : "warn";
    plot.append(svgElement("path", { class: tone, d: linePath(name, x, y) }));
    legend.append(colored(tone, `${name} ${latest[name] === undefined ? "–" : format(latest[name])}`));
  }
  byId(id).replaceChildren(legend, plot);
}

export function renderPlots() {
  renderPlot("rate", ["all", "errors"], rounded, 10);
  renderPlot("latency", ["median", "p99"], duration, 1e5);
}
