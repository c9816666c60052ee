// Draws the operations of a key: one track per node, with the faults and the leader behind them.

import { recorded } from "./data.js";
import { html, svg } from "./dom.js";
import { atNode, counted, instant, interval } from "./format.js";
import { CHARACTER, layOut } from "./layout.js";
import { tracksOf } from "./tracks.js";
import { addressOf, selecting } from "./view.js";

/** @typedef {import("./data.js").Operation} Operation */
/** @typedef {import("./layout.js").Bar} Bar */
/** @typedef {import("./layout.js").Layout} Layout */
/** @typedef {import("./view.js").Related} Related */
/** @typedef {import("./view.js").View} View */

// In pixels.
const LANE_NAMES = 110;
const BAND_ROW = 20;
const LANE = 25;
const ROLE_TAG = 14;
const TRACK_PADDING = 6;
const BAR_HEIGHT = 21;
/** The operations before and after the selected one when all are shown. */
const REACH = 300;

/** @type {Record<string, string>} */
const ROLE_NAMES = {
  "stale-read": "stale",
  "lost-write": "lost",
  "broken-invariant": "violated",
  final: "final state",
};

/** @param {string} role */
export function roleName(role) {
  return ROLE_NAMES[role] ?? role;
}

/**
 * The class that gives a role its colour. Transactions have numbers for roles.
 * @param {string} role
 */
export function roleClass(role) {
  return role === "evidence" || /^T\d/.test(role) ? "cited" : role;
}

/**
 * The operations of the selected node, as those before, within and after the reach of the selected operation.
 * @param {View} view
 */
function byReach({ key, operation, node }) {
  const own = key.operations.filter((it) => !node || it.node === node);
  const selected = own.filter((it) => it.position < operation.position).length;
  const [from, to] = [Math.max(0, selected - REACH), selected + REACH + 1];
  return { own, earlier: own.slice(0, from), within: own.slice(from, to), later: own.slice(to) };
}

/**
 * The related operations, with as many neighbours as the view and the screen allow.
 * @param {View} view
 * @param {Related[]} related
 * @param {number} width
 */
function visibleItems(view, related, width) {
  const texts = new Map(related.map((it) => [it.operation, it.text]));
  const room = width - related.reduce((sum, it) => sum + 7 * it.text.length + 50, 150);
  const neighbours = Math.max(0, Math.min(3, Math.floor(room / (related.length * 190))));
  const { own, within } = byReach(view);
  /** @param {Operation} it */
  const isNeighbour = (it) => related.some((other) => Math.abs(other.operation.position - it.position) <= neighbours);
  const visible = new Set([...texts.keys(), ...own.filter(isNeighbour), ...(view.showsAll ? within : [])]);
  const operations = view.key.operations.filter((it) => visible.has(it));
  return operations.map((it) => ({ operation: it, text: texts.get(it) ?? it.text }));
}

/**
 * Links to the operations beyond the reach of the diagram.
 * @param {HTMLElement} container
 * @param {View} view
 */
export function drawBeyond(container, view) {
  const { earlier, later } = byReach(view);
  /** @type {(operations: Operation[], nearest: Operation | undefined, word: string) => HTMLElement[]} */
  const link = (operations, nearest, word) => {
    if (!nearest || !view.showsAll) return [];
    const text = counted(operations.length, [`${word} operation`, `${word} operations`]);
    return [html("a", { class: "button", href: addressOf(selecting(view, nearest)) }, text)];
  };
  container.replaceChildren(...link(earlier, earlier.at(-1), "earlier"), " ", ...link(later, later.at(0), "later"));
}

/**
 * Stacks the tracks from `top` down.
 * @param {import("./tracks.js").Track[]} tracks
 * @param {number} top
 * @param {(bar: Bar) => boolean} hasTag
 */
function stack(tracks, top, hasTag) {
  /** @type {Map<Operation, number>} */
  const tops = new Map();
  let bottom = top;
  const placed = tracks.map((track) => {
    const from = bottom;
    bottom += TRACK_PADDING;
    for (const lane of track.lanes) {
      if (lane.some(hasTag)) bottom += ROLE_TAG;
      lane.forEach((bar) => tops.set(bar.operation, bottom));
      bottom += LANE;
    }
    if (track.values.length > 0) bottom += BAND_ROW;
    return { ...track, from, to: bottom };
  });
  return { placed, bottom, topOf: (/** @type {Operation} */ operation) => tops.get(operation) ?? top };
}

/**
 * A box for each span that overlaps the operations.
 * @param {import("./data.js").Span[]} spans
 * @param {Layout} layout
 * @param {(name: string, place: string, width: number) => HTMLElement[]} draw
 */
function bands(spans, layout, draw) {
  return spans.flatMap(({ name, from, to }) => {
    const [left, right] = [layout.xAt(from), layout.xAt(to)];
    return right > left ? draw(name, `left:${left}px;width:${right - left}px`, right - left) : [];
  });
}

/**
 * The start times of the operations that have room for one, and the gaps.
 * @param {Layout} layout
 * @param {View} view
 */
function axis({ bars, gaps }, view) {
  let free = 0;
  const times = bars.flatMap(({ left, operation }) => {
    if (left < free) return [];
    const text = instant(operation.start, view);
    free = left + (text.length + 4) * CHARACTER;
    return [html("span", { class: "time", style: `left:${left}px` }, text)];
  });
  const breaks = gaps.map(({ x, count }) => {
    const title = `${counted(count, ["operation", "operations"])} not shown`;
    return html("span", { class: "gap", style: `left:${x}px`, title }, html("i", {}, `+${count.toLocaleString("en")}`));
  });
  return [...breaks, ...times];
}

/**
 * A curve from the end of one bar to the start of another.
 * @param {{ x: number, y: number }} from
 * @param {{ x: number, y: number }} to
 * @param {string} role
 */
function arrow(from, to, role) {
  const bend = Math.max(16, (to.x - from.x) / 2);
  const curve = `M${from.x} ${from.y}C${from.x + bend} ${from.y} ${to.x - bend} ${to.y} ${to.x - 6} ${to.y}`;
  const head = svg("path", { class: "tip", d: `M${to.x - 1} ${to.y}l-7 -4v8z` });
  return svg("g", { class: role }, svg("path", { d: curve }), head);
}

/**
 * @param {HTMLElement} container
 * @param {View} view
 * @param {Related[]} related
 */
export function drawDiagram(container, view, related) {
  const edges = recorded.faults.flatMap(({ from, to }) => [from, to]);
  const layout = layOut(visibleItems(view, related, container.clientWidth), edges, container.clientWidth - LANE_NAMES);
  const hasFaults = recorded.faults.length > 0;
  const leaderRows = bands(recorded.leaders, layout, (name) => [html("i", {}, name)]);
  const leaders = [...new Set(leaderRows.map((row) => row.textContent))].sort();
  const top = (Number(hasFaults) + leaders.length) * BAND_ROW;
  const roles = new Map(related.map((it) => [it.operation, it.role]));
  const { placed, bottom, topOf } = stack(tracksOf(view.key, layout.bars), top, (bar) => roles.has(bar.operation));
  const height = bottom + 2 * BAND_ROW;

  const faults = bands(recorded.faults, layout, (name, style) =>
    [html("div", { class: "band", style, title: `fault ${name}` }, html("span", {}, `fault ${name}`))]);
  const terms = bands(recorded.leaders, layout, (name, place) => {
    const style = `${place};top:${(Number(hasFaults) + leaders.indexOf(name)) * BAND_ROW + 2}px`;
    return [html("div", { class: "term", style, title: `${name} is the leader` }, html("span", {}, name))];
  });

  const values = placed.flatMap((track) => bands(track.values, layout, (name, place, width) => {
    const style = `${place};top:${track.to - BAND_ROW}px`;
    // A clipped number would read as another.
    const label = width > (name.length + 1) * CHARACTER ? name : "";
    return [html("div", { class: "seen", style, title: name, "data-node": track.node }, html("span", {}, label))];
  }));

  const kinds = new Map(view.key.violations.map((it) => [it.operation, it.kind]));
  const bars = layout.bars.map(({ operation, text, left, right }) => {
    const [role, kind] = [roles.get(operation), kinds.get(operation.index)];
    const classes = ["op", operation.outcome, operation.writes ? "writes" : "reads"];
    if (kind && kind !== "counterexample") classes.push("culprit", kind);
    if (role) classes.push("related", roleClass(role));
    if (operation === view.operation) classes.push("current");
    const attributes = {
      class: classes.join(" "),
      style: `left:${left}px;width:${right - left}px;top:${topOf(operation)}px`,
      href: addressOf(selecting(view, operation)),
      title: `${text}${atNode(operation)}, process ${operation.process}, ${interval(operation, view)}`,
    };
    const tag = role && role !== "evidence" ? [html("b", {}, roleName(role))] : [];
    return html("a", attributes, ...tag, html("span", {}, text));
  });

  const arrows = svg("svg", { width: layout.width, height, "aria-hidden": "true" });
  /** @type {(bar: Bar, side: "left" | "right") => { x: number, y: number }} */
  const point = (bar, side) => ({ x: bar[side], y: topOf(bar.operation) + BAR_HEIGHT / 2 });
  const current = layout.bars.find((bar) => bar.operation === view.operation) ?? layout.bars[0];
  for (const bar of layout.bars) {
    const role = roles.get(bar.operation);
    if (role === "saw" || role === "missed") arrows.append(arrow(point(bar, "right"), point(current, "left"), role));
  }

  const labels = html("div", { class: "lane-names", style: `height:${height}px` },
    ...(hasFaults ? [html("div", { class: "row" }, "faults")] : []),
    ...leaders.map((_, row) => html("div", { class: "row" }, row === 0 ? "leader" : "")),
    ...placed.map((track) => html("div", { class: "track", style: `height:${track.to - track.from}px` },
      html("b", {}, track.node), html("span", {}, track.values.length > 0 ? "value" : ""))));
  const rules = placed.map((track) => html("hr", { style: `top:${track.from}px` }));
  const canvas = html("div", { class: "canvas", style: `width:${layout.width}px;height:${height}px` },
    ...faults, ...terms, ...rules, ...values, ...axis(layout, view), arrows, ...bars);
  container.replaceChildren(labels, canvas);
  reveal(container, labels.offsetWidth, current, topOf(view.operation));
}

/**
 * Scrolls the diagram, but not the page, until the bar is visible.
 * @param {HTMLElement} container
 * @param {number} labels the width of the names of the lanes
 * @param {Bar} bar
 * @param {number} top of its lane
 */
function reveal(container, labels, { left, right }, top) {
  const width = container.clientWidth - labels;
  if (left < container.scrollLeft || right > container.scrollLeft + width) {
    container.scrollLeft = Math.min(left - 8, (left + right - width) / 2);
  }
  if (top < container.scrollTop || top + LANE > container.scrollTop + container.clientHeight) {
    container.scrollTop = top - container.clientHeight / 2;
  }
}
