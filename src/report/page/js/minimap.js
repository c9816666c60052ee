// The whole history of a key to scale: faults, operations, violations and the selection.

import { recorded } from "./data.js";
import { html, svg } from "./dom.js";
import { instant } from "./format.js";
import { addressOf, selecting } from "./view.js";

/** The width of the drawing in its own units. */
const STRIP = 1000;

/** @param {number} time */
function stripX(time) {
  return (time / Math.max(recorded.end, 1)) * STRIP;
}

/**
 * @param {number[]} times
 * @param {number} top
 * @param {number} height
 * @param {string} name the class
 */
function ticks(times, top, height, name) {
  const places = new Set(times.map((time) => stripX(time).toFixed(1)));
  return svg("path", { class: name, d: [...places].map((x) => `M${x} ${top}v${height}`).join("") });
}

/**
 * A click selects the nearest operation.
 * @param {HTMLElement} container
 * @param {import("./view.js").View} view
 */
export function drawMinimap(container, view) {
  const { operations, violations } = view.key;
  const faults = recorded.faults.map(({ from, to }) =>
    svg("rect", { x: stripX(from), width: stripX(to - from), height: 30 }));
  const marks = recorded.kinds.map(([kind]) =>
    ticks(violations.filter((it) => it.kind === kind).map((it) => it.time), 4, 12, `marks ${kind}`));
  const strip = svg("svg", { viewBox: `0 0 ${STRIP} 30`, preserveAspectRatio: "none", "aria-hidden": "true" },
    ...faults,
    ticks(operations.map((it) => it.start), 18, 8, "operations"),
    ...marks,
    ticks([view.operation.start], 0, 30, "cursor"));
  strip.addEventListener("click", (event) => {
    const { left, width } = strip.getBoundingClientRect();
    const time = ((event.clientX - left) / width) * recorded.end;
    const nearest = operations.reduce((a, b) => (Math.abs(b.start - time) < Math.abs(a.start - time) ? b : a));
    location.hash = addressOf(selecting(view, nearest));
  });
  container.replaceChildren(html("span", {}, instant(0, view)), strip, html("span", {}, instant(recorded.end, view)));
}
