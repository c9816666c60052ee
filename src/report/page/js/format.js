// Numbers, times and names as the other reports print them.

import { recorded } from "./data.js";

/**
 * "1 write", "2,048 writes".
 * @param {number} number
 * @param {[string, string]} nouns singular and plural
 */
export function counted(number, [singular, plural]) {
  return `${number.toLocaleString("en")} ${number === 1 ? singular : plural}`;
}

/**
 * The singular and plural of a kind of violation.
 * @param {string} kind
 * @returns {[string, string]}
 */
export function nounsOf(kind) {
  return recorded.kinds.find(([name]) => name === kind)?.[1] ?? ["violation", "violations"];
}

/** Decimals of a second: more for a history that is shorter than a second or a millisecond. */
const DECIMALS = [3, 6].find((decimals) => recorded.end >= 10 ** (12 - decimals)) ?? 9;

/**
 * "3.102 s", or "event 17".
 * @param {number} time
 */
export function instant(time) {
  return recorded.untimed ? `event ${time}` : `${(time / 1e9).toFixed(DECIMALS)} s`;
}

/**
 * "1.24 ms", or "3 events".
 * @param {number} length
 */
export function duration(length) {
  if (recorded.untimed) return counted(length, ["event", "events"]);
  /** @type {[number, string][]} */
  const units = [[1e9, "s"], [1e6, "ms"], [1e3, "µs"]];
  const [size, unit] = units.find(([size]) => length >= size) ?? [1, "ns"];
  return `${Number((length / size).toPrecision(3))} ${unit}`;
}

/**
 * "14.990–14.996 s".
 * @param {import("./data.js").Operation} operation
 */
export function interval({ start, end, outcome }) {
  if (end === null || outcome === "info") return `from ${instant(start)}`;
  if (recorded.untimed) return `events ${start}–${end}`;
  const ends = [DECIMALS, 6, 9].map((decimals) => [start, end].map((time) => (time / 1e9).toFixed(decimals)));
  return `${(ends.find(([from, to]) => from !== to) ?? ends[0]).join("–")} s`;
}

/**
 * " at n1", or nothing if the history names no node.
 * @param {{ node: string | null }} subject
 */
export function atNode({ node }) {
  return node ? ` at ${node}` : "";
}
