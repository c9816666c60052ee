// Gives each node a track in the history diagram: its operations packed into lanes, above its values.

/** @typedef {import("./layout.js").Bar} Bar */

/**
 * @typedef {object} Track
 * @property {string} node
 * @property {Bar[][]} lanes
 * @property {import("./data.js").Span[]} values
 */

/**
 * First fit, which needs only as many lanes as bars overlap.
 * @param {Bar[]} bars from left to right
 */
function pack(bars) {
  /** @type {Bar[][]} */
  const packed = [];
  for (const bar of bars) {
    const free = packed.find((lane) => lane[lane.length - 1].right < bar.left);
    if (free) free.push(bar);
    else packed.push([bar]);
  }
  return packed;
}

/**
 * The values that the node's clients read or wrote, each from its response to the next one that differs.
 * @param {import("./data.js").Key} key
 * @param {string} node
 */
function valuesAt({ operations, totals }, node) {
  const responses = operations.filter((it) => it.node === node && it.value !== null)
    .map((source) => ({ source, name: source.value }));
  // The value is unknown where the page omits operations.
  const omissions = operations.filter((it, at) => (operations[at + 1]?.position ?? totals[0]) > it.position + 1)
    .map((source) => ({ source, name: null }));
  const changes = [...responses, ...omissions].map((it) => ({ ...it, from: it.source.end ?? it.source.start }))
    .sort((a, b) => a.from - b.from)
    .filter((it, at, all) => it.name !== all[at - 1]?.name);
  return changes.flatMap(({ name, from }, at) =>
    name === null ? [] : [{ name, from, to: changes[at + 1]?.from ?? Infinity }]);
}

/**
 * @param {import("./data.js").Key} key
 * @param {Bar[]} bars
 * @returns {Track[]} by node
 */
export function tracksOf(key, bars) {
  const nodes = [...new Set(key.operations.map((it) => it.node))];
  return nodes.sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
    .map((node) => ({ node, lanes: pack(bars.filter((bar) => bar.operation.node === node)), values: valuesAt(key, node) }))
    .filter((track) => track.lanes.length + track.values.length > 0);
}
