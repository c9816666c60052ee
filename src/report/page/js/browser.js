// The history browser's controls. Every control changes the address, and the address decides the view.

import { recorded } from "./data.js";
import { drawDetails } from "./details.js";
import { drawBeyond, drawDiagram } from "./diagram.js";
import { element } from "./dom.js";
import { onNavigation, unfold } from "./folds.js";
import { counted, nounsOf } from "./format.js";
import { drawMinimap } from "./minimap.js";
import { addressOf, isViewAddress, relatedTo, viewAt, violationViews } from "./view.js";

/** @typedef {import("./view.js").View} View */

/** @param {string} id */
function menu(id) {
  return /** @type {HTMLSelectElement} */ (element(id));
}

/**
 * @param {string} id
 * @param {View | undefined} view
 */
function pointTo(id, view) {
  if (view) element(id).setAttribute("href", addressOf(view));
  else element(id).removeAttribute("href");
}

/**
 * Links to the violations before and after the selection. The list wraps around.
 * @param {View} view
 */
function drawPager(view) {
  const all = violationViews(view);
  const current = all.findIndex((it) => it.violation === view.violation);
  const rank = recorded.keys.indexOf(view.key);
  const later = all.findIndex((it) =>
    it.key === view.key ? it.violation.time > view.operation.start : recorded.keys.indexOf(it.key) > rank);
  const [previous, next] = current < 0 ? [Math.max(later, 0) - 1, Math.max(later, 0)] : [current - 1, current + 1];
  pointTo("history-previous", all.at(previous));
  pointTo("history-next", all.at(next % all.length));
  const total = all.length.toLocaleString("en");
  element("history-position").textContent = current < 0 ? total : `${(current + 1).toLocaleString("en")} of ${total}`;
}

/** @param {View} view */
function show(view) {
  const related = relatedTo(view);
  menu("history-key").selectedIndex = recorded.keys.indexOf(view.key);
  menu("history-kind").value = view.kind;
  menu("history-node").value = view.node;
  const lacksKind = view.kind && view.key.violations.every((it) => it.kind !== view.kind);
  element("history-unmatched").textContent = lacksKind ? `This key has no ${nounsOf(view.kind)[1]}.` : "";
  drawPager(view);
  pointTo("history-scope", { ...view, showsAll: !view.showsAll });
  element("history-scope").textContent = view.showsAll ? "Show the evidence" : "Show all operations";
  drawDetails(element("history-details"), view, related);
  drawDiagram(element("history-diagram"), view, related);
  drawBeyond(element("history-beyond"), view);
  drawMinimap(element("history-minimap"), view);
}

function fillMenus() {
  menu("history-key").append(...recorded.keys.map(({ name, totals: [operations, violations] }) => {
    const located = violations > 0 ? `${counted(violations, ["violation", "violations"])}, ` : "";
    return new Option(`${name} (${located}${counted(operations, ["operation", "operations"])})`);
  }));
  const kinds = recorded.kinds.filter(([kind]) => violationViews({ kind, showsAll: false, node: "" }).length > 0);
  menu("history-kind").append(new Option("all", ""), ...kinds.map(([kind]) => new Option(nounsOf(kind)[1], kind)));
  const nodes = new Set(recorded.keys.flatMap((key) => key.operations.map((it) => it.node)).filter(Boolean));
  const sorted = [...nodes].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  menu("history-node").append(new Option("all", ""), ...sorted.map((node) => new Option(node, node)));
}

export function startBrowser() {
  const section = element("history");
  let view = viewAt(location.hash);
  const follow = () => {
    if (!isViewAddress(location.hash)) return;
    view = viewAt(location.hash);
    const hadFocus = section.contains(document.activeElement);
    unfold(section);
    show(view);
    // A link from elsewhere has no anchor to scroll to. A link in the diagram has just been replaced.
    const { top, bottom } = section.getBoundingClientRect();
    if (top > innerHeight / 2 && !hadFocus || top > innerHeight || bottom < innerHeight / 2) section.scrollIntoView();
    if (!section.contains(document.activeElement)) element("history-diagram").focus({ preventScroll: true });
  };
  fillMenus();
  show(view);
  onNavigation(follow);
  addEventListener("resize", () => show(view));
  // A folded diagram may have no width.
  section.closest("details")?.addEventListener("toggle", () => show(view));
  menu("history-key").addEventListener("change", () => {
    const key = recorded.keys[menu("history-key").selectedIndex];
    const first = violationViews(view).find((it) => it.key === key);
    const other = viewAt(`#history?${new URLSearchParams({ key: key.name })}`);
    location.hash = addressOf(first ?? { ...other, kind: view.kind, showsAll: view.showsAll, node: view.node });
  });
  menu("history-node").addEventListener("change", () => {
    const node = menu("history-node").value;
    location.hash = addressOf({ ...view, node, showsAll: view.showsAll || node !== "" });
  });
  menu("history-kind").addEventListener("change", () => {
    const all = violationViews({ ...view, kind: menu("history-kind").value });
    const first = all.find((it) => it.violation === view.violation) ?? all.find((it) => it.key === view.key) ?? all.at(0);
    if (first) location.hash = addressOf(first);
  });
  section.addEventListener("keydown", (event) => {
    // The timeline has the same keys.
    event.stopPropagation();
    const id = { n: "history-next", p: "history-previous" }[event.key];
    const isPlain = !(event.ctrlKey || event.metaKey || event.altKey || event.target instanceof HTMLSelectElement);
    if (id && isPlain) element(id).click();
  });
}
