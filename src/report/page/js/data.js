// Reads the data of the history browser, which page/browser.rs writes. Times are in nanoseconds.

import { element } from "./dom.js";

/**
 * @typedef {object} Operation
 * @property {number} index its invocation in the history file
 * @property {number} position among all operations of its key, including those that the page omits
 * @property {number} process
 * @property {string} node the server if it is known, and else the client's node; empty if the history names none
 * @property {string | null} client the client's node, if another one served it
 * @property {number} start
 * @property {number | null} end null if it never completed
 * @property {"ok" | "fail" | "info"} outcome
 * @property {boolean} writes
 * @property {string} text
 * @property {number[]} saw the indices of the writes whose values it returned
 * @property {string | null} value that of its key afterwards, if it shows one
 */

/**
 * @typedef {object} Violation
 * @property {string} kind
 * @property {number} operation the index of the operation that stands for it
 * @property {number} time
 * @property {string | null} node null unless the evidence points at one node
 * @property {string} timing "during fault 1: kill n1"
 * @property {[number, string, string | null][]} evidence index, role, and a text to show instead
 * @property {number} decimals of its times in seconds
 * @property {number} [age] of a stale read
 * @property {number} [behind] versions that a stale read missed
 * @property {string} [check] of a counterexample
 * @property {string} [sentence] of a counterexample
 */

/**
 * @typedef {object} Key
 * @property {string} name
 * @property {string[]} checks those that list it as violated
 * @property {[number, number]} totals its operations and violations, including omitted ones
 * @property {Operation[]} operations in the order of their invocations
 * @property {Map<number, Operation>} byIndex
 * @property {Record<number, { place: string, statements: string[] } | undefined>} routed the transactions and
 *   queries among the evidence, by index
 * @property {Violation[]} violations in time order
 */

/** @typedef {{ name: string, from: number, to: number }} Span */

/**
 * @typedef {object} History
 * @property {boolean} untimed whether times are only the positions of events
 * @property {number} end
 * @property {number} decimals of times in seconds
 * @property {Span[]} faults
 * @property {Span[]} leaders
 * @property {[string, [string, string]][]} kinds of violations, with their singular and plural
 * @property {Key[]} keys the worst first
 * @property {[string, number] | null} main the kind and the operation of the first view
 */

/**
 * @typedef {[number, number, number, string, number, number | null, Operation["outcome"], number,
 *   string, number[], string | null, string | null]} Row
 */

/**
 * @param {Row} row
 * @returns {Operation}
 */
function toOperation([index, position, process, node, start, duration, outcome, writes, text, saw, value, client]) {
  const end = duration === null ? null : start + duration;
  return { index, position, process, node, start, end, outcome, writes: writes === 1, text, saw, value, client };
}

/** @returns {History} */
function readHistory() {
  const data = JSON.parse(element("history-data").textContent ?? "");
  for (const key of data.keys) {
    /** @type {Operation[]} */
    const operations = key.operations.map(toOperation);
    key.operations = operations;
    key.byIndex = new Map(operations.map((operation) => [operation.index, operation]));
  }
  return data;
}

export const recorded = readHistory();
