// Places operations on an axis that keeps the order of all events but is not to scale, as Porcupine
// does. A history has gaps of microseconds and of seconds, and every bar needs room for its text.

/** @typedef {{ operation: import("./data.js").Operation, text: string }} Item */
/** @typedef {Item & { left: number, right: number }} Bar */

/**
 * @typedef {object} Layout
 * @property {Bar[]} bars in the order of their invocations
 * @property {{ x: number, count: number }[]} gaps where operations are not shown
 * @property {number} width
 * @property {(time: number) => number} xAt monotonic; 0 or `width` outside the operations
 */

// In pixels.
export const CHARACTER = 7.25;
const BAR_PADDING = 12;
const MARGIN = 10;
/** Room for the last value. */
const END_MARGIN = 44;
const GAP = 26;
const BAND_EDGE = 22;
const MOST_STRETCH = 3;
/** Characters of a bar. */
const LONGEST_TEXT = 46;

/** Events at the same time are concurrent, so starts come first. */
const [START, EDGE, END] = [0, 1, 2];

/** @param {number} nanoseconds */
function distance(nanoseconds) {
  return Math.min(3 + 4 * Math.log10(1 + nanoseconds / 1e5), 18);
}

/**
 * @param {Item[]} items in the order of their invocations
 * @param {number[]} edges times at which a fault starts or ends
 * @param {number} room the width to which a narrow diagram is stretched
 * @returns {Layout}
 */
export function layOut(items, edges, room) {
  const bars = items.map((item) => ({ ...item, left: 0, right: 0 }));
  /** @type {{ time: number, order: number, bar?: Bar }[]} */
  const events = bars.flatMap((bar) => [
    { time: bar.operation.start, order: START, bar },
    // Timeouts would each occupy a lane for seconds, and their ends order nothing.
    { time: bar.operation.outcome === "info" ? bar.operation.start : bar.operation.end ?? bar.operation.start, order: END, bar },
  ]);
  events.sort((a, b) => a.time - b.time);
  const [first, last] = [events[0].time, events[events.length - 1].time];
  events.push(...edges.filter((time) => first < time && time < last).map((time) => ({ time, order: EDGE })));
  events.sort((a, b) => a.time - b.time || a.order - b.order);

  const gaps = [];
  /** @type {{ time: number, x: number }[]} */
  const anchors = [];
  let [x, now, position] = [MARGIN, first, bars[0].operation.position];
  for (const { time, order, bar } of events) {
    x += bar ? distance(time - now) : BAND_EDGE;
    if (bar && order === START) {
      const count = bar.operation.position - position - 1;
      if (count > 0) {
        gaps.push({ x: x + GAP / 2 - 4, count });
        x += GAP;
      }
      [bar.left, position] = [x, bar.operation.position];
    } else if (bar) {
      x = Math.max(x, bar.left + Math.min(bar.text.length, LONGEST_TEXT) * CHARACTER + BAR_PADDING);
      bar.right = x;
    }
    anchors.push({ time, x });
    now = time;
  }
  const stretch = Math.max(1, Math.min(room / (x + END_MARGIN), MOST_STRETCH));
  for (const bar of bars) [bar.left, bar.right] = [bar.left * stretch, bar.right * stretch];
  for (const point of [...gaps, ...anchors]) point.x *= stretch;
  const width = (x + END_MARGIN) * stretch;
  return { bars, gaps, width, xAt: (time) => interpolate(anchors, time, width) };
}

/**
 * @param {{ time: number, x: number }[]} anchors ascending
 * @param {number} time
 * @param {number} width
 */
function interpolate(anchors, time, width) {
  const next = anchors.findIndex((anchor) => anchor.time >= time);
  if (next < 0) return width;
  if (next === 0) return 0;
  const [before, after] = [anchors[next - 1], anchors[next]];
  return before.x + ((after.x - before.x) * (time - before.time)) / (after.time - before.time);
}
