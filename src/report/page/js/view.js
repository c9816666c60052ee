// What the history browser shows, and its address:
// #history?key=NAME&operation=INDEX&kind=KIND&violation=NUMBER&show=all&node=NAME. Every part is optional.

import { recorded } from "./data.js";

/** @typedef {import("./data.js").Key} Key */
/** @typedef {import("./data.js").Operation} Operation */
/** @typedef {import("./data.js").Violation} Violation */

/**
 * @typedef {object} View
 * @property {Key} key
 * @property {Operation} operation the selected one
 * @property {Violation | undefined} violation one that the selected operation stands for
 * @property {string} kind "Next" and "Previous" visit only this kind, unless it is empty
 * @property {boolean} showsAll whether the diagram has all operations, or only the evidence
 * @property {string} node the diagram has only the evidence and the operations of this node, unless it is empty
 */

/** @typedef {{ operation: Operation, role: string, text: string }} Related */

const PREFIX = "#history?";

/** @param {string} hash */
export function isViewAddress(hash) {
  return hash.startsWith(PREFIX);
}

/** @param {View} view */
export function addressOf({ key, operation, violation, kind, showsAll, node }) {
  const query = new URLSearchParams({ key: key.name, operation: String(operation.index) });
  const alike = key.violations.filter((other) => other.operation === operation.index);
  if (violation && alike.length > 1) query.set("violation", String(alike.indexOf(violation) + 1));
  if (kind) query.set("kind", kind);
  if (showsAll) query.set("show", "all");
  if (node) query.set("node", node);
  return PREFIX + query;
}

/**
 * The view of an address. What it lacks, or what the page does not have, gets a default.
 * @param {string} hash
 * @returns {View}
 */
export function viewAt(hash) {
  const query = new URLSearchParams(isViewAddress(hash) ? hash.slice(PREFIX.length) : "");
  const kind = recorded.kinds.find(([name]) => name === query.get("kind"))?.[0] ?? "";
  const named = recorded.keys.find((key) => key.name === query.get("key"));
  const [mainKind, main] = recorded.main ?? ["", NaN];
  const isMain = !named && (!kind || kind === mainKind);
  const index = Number(query.get("operation") ?? (isMain ? main : NaN));
  const wanted = kind || (index === main ? mainKind : "");
  /** @param {Violation} violation */
  const isWanted = (violation) => !wanted || violation.kind === wanted;
  const key = named ??
    recorded.keys.find((key) => key.violations.some((it) => it.operation === index && isWanted(it))) ??
    recorded.keys.find((key) => key.violations.some(isWanted)) ??
    recorded.keys[0];
  const first = key.violations.find(isWanted) ?? key.violations.at(0);
  const operation = key.byIndex.get(index) ?? key.byIndex.get(first?.operation ?? NaN) ??
    key.operations[key.operations.length - 1];
  const alike = key.violations.filter((violation) => violation.operation === operation.index);
  const violation = alike[Number(query.get("violation")) - 1] ?? alike.find(isWanted) ?? alike.at(0);
  return { key, operation, violation, kind, showsAll: query.get("show") === "all", node: query.get("node") ?? "" };
}

/**
 * @param {View} view
 * @param {Operation} operation
 * @returns {View}
 */
export function selecting(view, operation) {
  return { ...view, operation, violation: undefined };
}

/**
 * A view of each violation of a kind, or of all kinds: key by key, and in time order within a key.
 * @param {Pick<View, "kind" | "showsAll" | "node">} options
 * @returns {(View & { violation: Violation })[]}
 */
export function violationViews({ kind, showsAll, node }) {
  return recorded.keys.flatMap((key) => key.violations.flatMap((violation) => {
    const operation = key.byIndex.get(violation.operation);
    const isListed = operation && (!kind || violation.kind === kind);
    return isListed ? [{ key, operation, violation, kind, showsAll, node }] : [];
  }));
}

/**
 * The selected operation and those that explain it, in the order of their invocations.
 * @param {View} view
 * @returns {Related[]}
 */
export function relatedTo({ key, operation, violation }) {
  /** @type {Map<number, Related>} */
  const related = new Map();
  /** @type {(index: number, role: string, text?: string | null) => void} */
  const add = (index, role, text) => {
    const found = key.byIndex.get(index);
    if (found) related.set(index, { operation: found, role, text: text ?? found.text });
  };
  // The reads of a counterexample or of a lost cas are beside its point.
  if (!violation || violation.kind === "stale-read") operation.saw.forEach((index) => add(index, "saw"));
  add(operation.index, violation?.kind ?? "selected");
  for (const [index, role, text] of violation?.evidence ?? []) {
    const isCulprit = index === operation.index && violation?.kind !== "counterexample";
    if (!isCulprit) add(index, role, text);
  }
  const missed = [...related.values()].find((it) => it.role === "missed")?.operation;
  if (missed?.outcome === "info") {
    // Only an earlier read proves that an indeterminate write took effect.
    const proof = key.operations.find((it) => it.saw.includes(missed.index) && (it.end ?? Infinity) < operation.start);
    if (proof) add(proof.index, "evidence");
  }
  if (violation?.kind === "lost-write") {
    const reads = violation.evidence.flatMap(([index]) => key.byIndex.get(index)?.saw ?? []);
    reads.filter((index) => !related.has(index)).forEach((index) => add(index, "survived"));
  }
  return [...related.values()].sort((a, b) => a.operation.position - b.operation.position);
}
