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

/** @typedef {import("./view.js").View} View */

/**
 * @param {number} time
 * @param {View} view
 */
function inSeconds(time, { violation }) {
  return (time / 1e9).toFixed((violation ?? recorded).decimals);
}

/**
 * "3.102 s", or "event 17".
 * @param {number} time
 * @param {View} view
 */
export function instant(time, view) {
  return recorded.untimed ? `event ${time}` : `${inSeconds(time, view)} s`;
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
 * @param {View} view
 */
export function interval({ start, end, outcome }, view) {
  if (end === null || outcome === "info") return `from ${instant(start, view)}`;
  if (recorded.untimed) return `events ${start}–${end}`;
  return `${inSeconds(start, view)}–${inSeconds(end, view)} s`;
}

/**
 * " at n1", or nothing if the history names no node.
 * @param {{ node: string | null }} subject
 */
export function atNode({ node }) {
  return node ? ` at ${node}` : "";
}
