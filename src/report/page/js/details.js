// Explains the selection of the history browser, and lists the operations that belong to it.

import { roleClass, roleName } from "./diagram.js";
import { html } from "./dom.js";
import { atNode, counted, duration, instant, interval, nounsOf } from "./format.js";
import { addressOf, selecting } from "./view.js";

/** @typedef {import("./view.js").Related} Related */
/** @typedef {import("./view.js").View} View */

/** @param {{ text: string }} operation */
function quoted({ text }) {
  return html("code", {}, html("bdi", {}, text));
}

/**
 * ` at n2`, or ` at a client of n2` if the server is unknown.
 * @param {View} view
 * @param {View["operation"]} operation
 */
function placeOf({ key }, operation) {
  const client = operation.node ? key.routed[operation.index] : undefined;
  return client ? ` at a ${client.place}` : atNode(operation);
}

/**
 * @param {View} view
 * @param {Related[]} related
 * @returns {(Node | string)[]}
 */
function explanation(view, related) {
  const { key, operation, violation } = view;
  const subject = [quoted(operation), placeOf(view, operation)];
  const missed = related.find((it) => it.role === "missed");
  if (violation?.sentence) return [html("bdi", {}, violation.sentence)];
  if (violation && missed) {
    const behind = counted(violation.behind ?? 1, ["version", "versions"]);
    return [...subject, ` began ${duration(violation.age ?? 0)} after `, quoted(missed), placeOf(view, missed.operation),
      ` had overwritten that value. It was at least ${behind} behind.`];
  }
  if (violation) {
    return [...subject, ` was acknowledged at ${instant(violation.time, view)}, but the final reads do not reflect it.`];
  }
  const sources = related.filter((it) => it.role === "saw");
  const saw = sources.flatMap((it, at) => [at === 0 ? " saw " : " and ", quoted(it), placeOf(view, it.operation)]);
  const omitted = sources.length < operation.saw.length ? " A write that it saw is not shown here." : "";
  const unlocated = key.totals[1] > 0 ? "" :
    ` This key violates ${key.checks.join(" and ")}, but the violation was not traced to single operations.`;
  return [...subject, ...saw, `.${omitted}${unlocated}`];
}

/**
 * @param {HTMLElement} container
 * @param {View} view
 * @param {Related[]} related
 */
export function drawDetails(container, view, related) {
  const { operation, violation } = view;
  const noun = violation ? nounsOf(violation.kind)[0] : "operation";
  const where = violation && !violation.node ? "" : placeOf(view, operation);
  const title = noun[0].toUpperCase() + noun.slice(1) + where;
  const violated = violation?.check ? `violates ${violation.check}` : "";
  const context = violation ? [violated, violation.timing] : [`event ${operation.index} of the history`];
  const rows = related.map((it) => {
    const { node, process, client } = it.operation;
    const { place, statements } = view.key.routed[it.operation.index] ??
      { place: client ? `${node}, for p${process} of ${client}` : `${node} p${process}`, statements: [] };
    return html("tr", { class: roleClass(it.role) },
      html("td", { class: "role" }, it.role === "evidence" ? "" : roleName(it.role)),
      html("td", { class: "nowrap" }, interval(it.operation, view)),
      html("td", { class: "nowrap" }, place),
      html("td", {}, html("a", { href: addressOf(selecting(view, it.operation)) }, it.text),
        ...statements.map((statement) => html("code", { class: "statement" }, statement))));
  });
  container.className = violation?.kind ?? "selected";
  container.replaceChildren(
    html("div", {},
      html("h3", {}, title, " ", html("small", {}, context.filter(Boolean).join(", "))),
      html("p", {}, ...explanation(view, related))),
    html("table", { class: "steps" }, html("tbody", {}, ...rows)));
}
