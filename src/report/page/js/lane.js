// The timeline's lane of violations: one row per node that has any. It builds on report.js and lanes.js,
// which timeline.d.ts declares. Times are in seconds.

import { counted, nounsOf } from "./format.js";
import { addressOf, violationViews } from "./view.js";

/** The row of violations that involve several nodes, or none. */
const NO_SINGLE_NODE = "cluster";
/** In pixels. */
const ROW_HEIGHT = 24;
const COLUMN = 3;
const SYMBOL = 6;

/** Frequent kinds are bars, whose height is their number. The others are symbols in front of them. */
const BARS = ["stale-read", "broken-invariant"];

function laneRows() {
  const affected = new Set(run.marks.map(({ node }) => node ?? NO_SINGLE_NODE));
  const nodes = run.nodes.filter((node) => affected.has(node));
  return [...new Set([...nodes, ...affected])];
}

/**
 * The number of violations in each column of pixels.
 * @param {Plot} plot
 * @param {Marks} marks
 */
function perColumn(plot, { counts }) {
  /** @type {Map<number, number>} */
  const totals = new Map();
  for (const [milliseconds, count] of counts) {
    const x = Math.floor(xOf(plot, milliseconds / 1000) / px(COLUMN)) * px(COLUMN);
    totals.set(x, (totals.get(x) ?? 0) + count);
  }
  return totals;
}

/**
 * A diamond for a lost write, a cross for a crash, a triangle otherwise.
 * @param {CanvasRenderingContext2D} context
 * @param {string} kind
 * @param {number} x
 * @param {number} y
 */
function drawSymbol(context, kind, x, y) {
  if (kind === "crash") return drawCrash(context, x, y);
  const corners = kind === "lost-write" ? [[0, -1.2], [1, 0], [0, 1.2], [-1, 0]] : [[-1, -1], [1, -1], [0, 1]];
  context.beginPath();
  corners.forEach(([dx, dy]) => context.lineTo(x + dx * px(SYMBOL), y + dy * px(SYMBOL)));
  context.closePath();
  context.strokeStyle = colours.page;
  context.lineWidth = px(2);
  context.stroke();
  context.fill();
}

/**
 * @param {Plot} plot
 * @param {string[]} rows
 */
function drawLane(plot, rows) {
  const all = run.marks.map((marks) => ({ ...marks, totals: perColumn(plot, marks) }));
  const highest = all.reduce((most, { totals }) => [...totals.values()].reduce((a, b) => Math.max(a, b), most), 1);
  clip(plot, (context, box) => {
    context.fillStyle = colours.rule;
    rows.forEach((_, row) => context.fillRect(box.left, yOf(plot, row + 0.9), box.width, px(1)));
    for (const { kind, node, totals } of all.sort((a, b) => BARS.indexOf(b.kind) - BARS.indexOf(a.kind))) {
      const row = rows.indexOf(node ?? NO_SINGLE_NODE);
      context.fillStyle = kind === "lost-write" ? colours.lost : colours.stale;
      for (const [x, count] of totals) {
        const [top, bottom] = [yOf(plot, row + 0.6 - (0.5 * count) / highest), yOf(plot, row + 0.9)];
        if (BARS.includes(kind)) context.fillRect(x, top, px(COLUMN), bottom - top);
        else drawSymbol(context, kind, x + px(COLUMN) / 2, yOf(plot, row + 0.5));
      }
    }
  });
}

/**
 * Opens the nearest violation of the row in the history browser, or the counterexamples if it has none.
 * @param {string} row
 * @param {number} time
 */
function openNearest(row, time) {
  const views = violationViews({ kind: "", showsAll: false, node: "" })
    .filter(({ violation }) => (violation.node ?? NO_SINGLE_NODE) === row)
    .sort((a, b) => Math.abs(a.violation.time / 1e9 - time) - Math.abs(b.violation.time / 1e9 - time));
  if (views.length > 0) location.hash = addressOf(views[0]);
  else location.hash = "#why";
}

/** @param {string} row */
function rowTotals(row) {
  const own = run.marks.filter(({ node }) => (node ?? NO_SINGLE_NODE) === row);
  const totals = own.map(({ kind, counts }) => counted(counts.reduce((sum, [, n]) => sum + n, 0), nounsOf(kind)));
  return `${row}: ${totals.join(", ")}`;
}

/** @param {HTMLElement} container */
export function startLane(container) {
  const rows = laneRows();
  chart(container.id, rows.length * ROW_HEIGHT, false, lanes(rows.length), nodesAxis(rows), (it) => drawLane(it, rows));
  const plot = charts[charts.length - 1];
  plot.over.setAttribute("role", "img");
  plot.over.setAttribute("aria-label", rows.map(rowTotals).join("; "));
  plot.over.addEventListener("click", ({ clientX, clientY }) => {
    const { left, top } = plot.over.getBoundingClientRect();
    openNearest(rows[Math.floor(plot.posToVal(clientY - top, "y"))], plot.posToVal(clientX - left, "x"));
  });
}
