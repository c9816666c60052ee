// Polls the state and updates the page in place, so that focus, open proofs and clicks survive.
// Everything from the server is inserted as text, never as markup.

import { drawCluster, setText } from "../../../report/page/js/cluster.js";
import { filled, html, svg } from "../../../report/page/js/dom.js";

const POLL_MS = 300;
const HISTORY_SECONDS = 60;
/** Percentages cover this many whole seconds and the current one. */
const RECENT_SECONDS = 2;
/** A node counts as available from this success rate on. */
const AVAILABLE = 0.9;
const VIEW = { width: 640, height: 350 };
const UNDO = { partition: "Heal", kill: "Restart", pause: "Resume" };

let state = null;
/** The functions that update the elements built for the cluster's nodes. */
const updates = [];

const byId = (id) => document.getElementById(id);

/** Makes `list` show `items`, keeping the elements of those that it has already. */
function reconcile(list, items, idOf, build) {
  const ids = items.map((item) => String(idOf(item)));
  for (const child of [...list.children]) if (!ids.includes(child.dataset.id)) child.remove();
  items.forEach((item, position) => {
    if (list.children[position]?.dataset.id === ids[position]) return;
    const element = filled(build(item), { "data-id": ids[position] }, []);
    list.insertBefore(element, list.children[position] ?? null);
  });
}

// Requests

let errorTimer;
function showError(message) {
  setText(byId("error"), message);
  byId("error").hidden = false;
  clearTimeout(errorTimer);
  errorTimer = setTimeout(() => (byId("error").hidden = true), 8000);
}

/** Posts an action. `source` is dimmed and ignores clicks until the action is done. Returns whether it succeeded. */
async function act(source, action) {
  if (source.classList.contains("busy")) return false;
  let hasSucceeded = false;
  source.classList.add("busy");
  byId("error").hidden = true;
  try {
    const response = await fetch("action", { method: "POST", body: JSON.stringify(action) });
    hasSucceeded = response.ok;
    if (!response.ok) showError((await response.json()).error);
    await refresh();
  } catch {
    showError("No response from splitbrain up.");
  }
  source.classList.remove("busy");
  return hasSucceeded;
}

const revert = (faults) => ({ action: "revert", ids: faults.map((fault) => fault.id) });
const isRevertible = (fault) => state.revertible.includes(fault.fault);

async function refresh() {
  const response = await fetch("state", { signal: AbortSignal.timeout(5000) }).catch(() => null);
  const next = response?.ok ? await response.json().catch(() => null) : null;
  byId("offline").hidden = next !== null;
  document.body.classList.toggle("offline", next === null);
  if (next === null || next.now < state?.now) return;
  const isFirst = state === null;
  state = next;
  if (isFirst) build();
  render();
}

async function poll() {
  try {
    await refresh();
  } finally {
    setTimeout(poll, POLL_MS);
  }
}

// Queries

const names = () => state.status.nodes.map((node) => node.name);
/** @type {(name: string) => { state: string, service?: string, title?: string, supporting?: boolean }} */
const nodeOf = (name) => state.status.nodes.find((node) => node.name === name);
const stateOf = (name) => nodeOf(name).state;
/** @type {(name: string) => string} */
const titleOf = (name) => nodeOf(name).title ?? name;
/** @type {(list: string[]) => string} */
const listed = (list) => list.map(titleOf).join(", ");
/** @type {() => string[]} The nodes that have clients. */
const served = () => names().filter((name) => state.has_clients && !nodeOf(name).supporting);
const hasLink = (links, from, to) => links.some((link) => link[0] === from && link[1] === to);
const isBlocked = (from, to) => hasLink(state.status.blocked, from, to);
const blocks = (fault, one, other) => hasLink(fault.links, one, other) || hasLink(fault.links, other, one);
const countsAt = (name, age) => state.activity.seconds[Math.floor(state.now) - age]?.[name];
const range = (length) => Array.from({ length }, (_, index) => index);
const recent = (name) => range(RECENT_SECONDS + 1).map((age) => countsAt(name, age)).filter(Boolean);
const isStale = (name) => recent(name).some((counts) => counts.reads.violations + counts.writes.violations > 0);
const plural = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/** The share of recent `reads` or `writes` that succeeded, or null if none has completed. */
function successRate(name, kind) {
  const sum = (field) => recent(name).reduce((sum, counts) => sum + counts[kind][field], 0);
  return sum("total") === 0 ? null : sum("succeeded") / sum("total");
}

/** The groups of nodes between which no packet passes. */
function sides() {
  let groups = [];
  for (const name of names()) {
    const reaches = (group) => group.some((other) => !isBlocked(name, other) || !isBlocked(other, name));
    groups = [...groups.filter((group) => !reaches(group)), [...groups.filter(reaches).flat(), name]];
  }
  return groups.map((group) => names().filter((name) => group.includes(name))).sort((a, b) => b.length - a.length);
}

// The cluster

function onActivate(element, handler) {
  filled(element, { role: "button", tabindex: 0 }, []);
  element.addEventListener("click", handler);
  element.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    handler(event);
  });
}

function activateLink({ one, other, group }) {
  const title = svg("title");
  group.prepend(title);
  const causes = () => state.status.faults.filter((fault) => blocks(fault, one, other));
  onActivate(group, () =>
    act(group, causes().length > 0 ? revert(causes()) : { action: "partition", between: [one, other] }));
  updates.push(() => {
    const labels = causes().map((fault) => fault.title ?? fault.label).join(", ");
    setText(title, labels ? `Heal: ${labels}` : `Partition the link between ${titleOf(one)} and ${titleOf(other)}`);
  });
}

function buildCluster() {
  const members = state.status.nodes.map(({ name, title, service, address }) =>
    ({ name, service: title ? service : null, tooltip: address ? `${titleOf(name)} at ${address}` : titleOf(name) }));
  const { links, nodes, size, update } = drawCluster(byId("graph"), members, VIEW);
  links.forEach(activateLink);
  for (const { name, x, y, group } of nodes) {
    onActivate(group, (event) => {
      event.stopPropagation();
      openMenu(group, name, x / size.width, y / size.height);
    });
  }
  updates.push(() => update({
    node: (name) => ({
      state: stateOf(name),
      isLeader: state.leaders.includes(name),
      flag: isStale(name) ? "stale reads" : "",
      isViolated: isStale(name),
    }),
    isBlocked: (from, to) => state.status.faults.some((fault) => hasLink(fault.links, from, to)),
  }));
}

/** `x` and `y` are shares of the picture's size. */
function openMenu(node, name, x, y) {
  const menu = byId("menu");
  const faults = state.status.faults;
  const others = names().filter((other) => other !== name);
  const on = (kind) => faults.filter((fault) => fault.fault === kind && fault.nodes.includes(name));
  // The isolation of another node also blocks a link of this one, but must stay.
  const partitions = faults.filter(({ links }) => links.length > 0 && links.every((link) => link.includes(name)));
  const isIsolated = others.every((other) => isBlocked(name, other) && isBlocked(other, name));
  const inject = (action) => ({ action, node: name });
  const choices = [
    on("kill").length > 0 && ["Restart", revert(on("kill"))],
    on("pause").length > 0 && ["Resume", revert(on("pause"))],
    partitions.length > 0 && ["Reconnect", revert(partitions)],
    !isIsolated && ["Isolate", inject("isolate")],
    stateOf(name) === "up" && ["Pause", inject("pause")],
    ["up", "paused"].includes(stateOf(name)) && ["Kill", inject("kill")],
  ];
  menu.replaceChildren(...choices.filter(Boolean).map(([label, action]) => {
    const button = html("button", {}, label);
    button.addEventListener("click", () => {
      node.focus();
      act(node, action);
    });
    return button;
  }));
  // Shifting by the same share of its own width keeps the menu inside the panel.
  menu.style.left = `${100 * x}%`;
  menu.style.transform = `translate(-${menu.style.left}, 44px)`;
  menu.style.top = `${100 * y}%`;
  menu.hidden = menu.children.length === 0;
  menu.onkeydown = (event) => event.key === "Escape" && node.focus();
  // With the focus on an item, a second Enter would inject a fault.
  menu.focus();
}

function buildFault(fault) {
  if (!isRevertible(fault)) {
    return html("li", {}, fault.title ?? fault.label, html("code", {}, `(splitbrain revert ${fault.id})`));
  }
  const button = html("button", {}, UNDO[fault.fault]);
  button.addEventListener("click", () => act(button, revert([fault])));
  return html("li", {}, fault.title ?? fault.label, button);
}

// Success rates

function buildRate(name, kind) {
  const bars = range(HISTORY_SECONDS).map((age) => {
    const bar = (kind) => svg("rect", { class: kind, x: HISTORY_SECONDS - 1 - age, width: 0.85, height: 1 });
    return { back: bar("track"), front: bar("succeeded"), stale: bar("violated") };
  });
  const chart = svg("svg", { class: kind, viewBox: `0 0 ${HISTORY_SECONDS} 1`, preserveAspectRatio: "none" },
    ...bars.flatMap(Object.values));
  const percent = html("output", { "data-rate": `${name} ${kind}`, "aria-live": "off" });
  updates.push(() => {
    bars.forEach(({ back, front, stale }, age) => {
      const { succeeded = 0, violations = 0, total = 1 } = countsAt(name, age)?.[kind] ?? {};
      const setHeight = (bar, share) => filled(bar, { y: 1 - share, height: share }, []);
      back.setAttribute("class", countsAt(name, age) && succeeded < total ? "failed" : "track");
      setHeight(front, succeeded / (total || 1));
      // A single violation has to stay visible.
      setHeight(stale, violations > 0 ? Math.max(violations / total, 0.2) : 0);
    });
    const rate = successRate(name, kind);
    setText(percent, rate === null ? "–" : `${Math.floor(100 * rate)}%`);
    percent.className = `${kind} ${rate === null ? "" : rate >= AVAILABLE ? "good" : "open"}`;
  });
  return [html("span", { class: `kind ${kind}` }, kind), chart, percent];
}

// Operations

const seconds = (time, digits) => (time / 1e9).toFixed(digits);
const show = (value) => (value === null || value === undefined ? "nil" : JSON.stringify(value));
const violationName = ({ explanation }) => (explanation.startsWith("Stale read") ? "stale read" : "not linearizable");

function keyOf({ key }) {
  const prefix = state.activity.manual_prefix;
  // On an existing cluster every key starts with the run's name.
  return key.startsWith(prefix) ? key.slice(prefix.length) : key.slice(prefix.length - "k-".length);
}

function describe(operation) {
  const { f, input, output, outcome } = operation;
  const key = keyOf(operation);
  if (f === "write") return `write ${key} = ${show(input)}`;
  if (f === "delete") return `delete ${key}`;
  if (f === "cas") return `cas ${key} ${show(input[0])} → ${show(input[1])}`;
  return outcome === "ok" ? `read ${key} → ${show(output)}` : `read ${key}`;
}

/** The word for an operation's result, and its colour. */
function result({ operation, violation }) {
  if (violation) return [violationName(violation), "bad"];
  return { ok: ["ok", "good"], fail: ["failed", "open"], info: ["indeterminate", "open"] }[operation.outcome];
}

/** The operations of a counterexample as bars. The axis shows their order, not their durations. */
function buildProof({ operation: culprit, violation }) {
  const endOf = (it) => (it.outcome === "info" ? Infinity : it.complete);
  const times = [...new Set(violation.operations.flatMap((it) => [it.invoke, endOf(it)]))].sort((a, b) => a - b);
  const row = (it) => {
    const [start, end] = [times.indexOf(it.invoke), times.indexOf(endOf(it))];
    const tone = it.index === culprit.index ? "violated" : it.outcome === "ok" ? "succeeded" : "failed";
    const until = it.outcome === "info" ? "s, indeterminate" : `– ${seconds(it.complete, 3)} s`;
    return [
      html("b", {}, it.node),
      html("span", { class: "operation" }, describe(it)),
      svg("svg", { viewBox: `0 0 ${Math.max(times.length - 1, 1)} 1`, preserveAspectRatio: "none" },
        svg("rect", { class: tone, x: start, width: end - start, height: 1 })),
      html("time", {}, `${seconds(it.invoke, 3)} ${until}`),
    ];
  };
  return html("div", { class: "proof" },
    html("div", { class: "steps" }, ...violation.operations.flatMap(row)),
    html("p", {}, violation.explanation));
}

/** A line of a log. A violation opens its proof and closes the others of that log. */
function buildEntry(log, checked) {
  const { operation, violation } = checked;
  const [word, tone] = result(checked);
  const head = [
    html("time", {}, `${seconds(operation.complete, 1)} s`),
    html("b", {}, operation.node),
    html("span", { class: "operation" }, describe(operation)),
  ];
  if (!violation) {
    const text = operation.error ? `${word}: ${operation.error}` : word;
    return html("li", {}, html("div", { class: "entry" }, ...head, html("span", { class: `result ${tone}` }, text)));
  }
  const summary = html("summary", { class: "entry" }, ...head, html("span", { class: "badge" }, word), html("span", { class: "result" }));
  const details = html("details", {}, summary, buildProof(checked));
  const isNewest = [...log.children].every((other) => Number(other.dataset.time) < operation.complete || !other.querySelector("details"));
  if (isNewest) log.querySelectorAll("details").forEach((other) => (other.open = false));
  details.open = isNewest;
  return html("li", { "data-time": operation.complete }, details);
}

function buildClient(name) {
  const latest = html("output", {});
  const button = (label, action) => {
    const element = html("button", { [`data-${action}`]: name, "aria-label": `${label} at ${name}` }, label);
    element.addEventListener("click", async () => {
      const request = { action, node: name, key: byId("key").value.trim() };
      const value = byId("value").value.trim();
      if (action === "write" && value !== "") {
        if (!/^\d{1,9}$/.test(value)) return showError(`invalid value \`${value}\`. Use a positive integer`);
        request.value = Number(value);
      }
      if (await act(element, request) && "value" in request) byId("value").value = "";
    });
    return element;
  };
  updates.push(() => {
    const key = byId("key").value.trim();
    const checked = state.activity.manual.find(({ operation }) => operation.node === name && keyOf(operation) === key);
    const [word, tone] = checked ? result(checked) : ["", ""];
    const { f, input, output, outcome } = checked?.operation ?? {};
    setText(latest, outcome !== "ok" ? word : f === "read" ? `read ${show(output)}` : `wrote ${show(input)}`);
    latest.className = tone;
  });
  return html("div", { class: "client" }, html("b", {}, titleOf(name)), latest, button("Read", "read"), button("Write", "write"));
}

// The summary

function setTile(id, tone, headline, detail) {
  const tile = byId(id);
  tile.className = `tile ${tone}`;
  setText(tile.querySelector("strong"), headline);
  setText(tile.querySelector("p"), detail);
}

function renderClientTiles() {
  const stale = names().filter(isStale);
  const total = state.activity.violations;
  const sofar = `${plural(total, "violation")} of linearizability so far`;
  if (stale.length > 0) setTile("consistency", "bad", `Violated at ${listed(stale)}`, sofar);
  else if (total > 0) setTile("consistency", "open", "Violated earlier", sofar);
  else setTile("consistency", "good", "No violation so far", "Every read has returned the latest write");

  const failing = (kind) => names().filter((name) => (successRate(name, kind) ?? 1) < AVAILABLE);
  const outages = ["reads", "writes"].filter((kind) => failing(kind).length > 0);
  const unavailable = names().filter((name) => outages.some((kind) => failing(kind).includes(name)));
  const silent = served().filter((name) => recent(name).length === 0);
  if (unavailable.length > 0) {
    const [reads, writes] = ["reads", "writes"].map((kind) => listed(failing(kind)));
    const details = reads === writes
      ? `reads and writes fail at ${reads}`
      : outages.map((kind) => `${kind} fail at ${listed(failing(kind))}`).join(" and ");
    setTile("availability", "open", `Unavailable at ${listed(unavailable)}`, details[0].toUpperCase() + details.slice(1));
  } else if (silent.length > 0) setTile("availability", "", "Unknown", `No recent operation at ${listed(silent)}`);
  else setTile("availability", "good", "Every node responds", `At least ${100 * AVAILABLE}% of reads and writes succeed`);
}

function renderTiles() {
  if (state.has_clients) renderClientTiles();
  if (sides().length > 1) {
    setTile("partition", "fault", sides().map(listed).join("  |  "), "No packet passes between the sides");
  } else if (state.status.faults.some((fault) => fault.links.length > 0)) {
    setTile("partition", "fault", "Partial", "Some traffic is blocked, but there are no separate sides");
  } else setTile("partition", "", "None", "No link is blocked");
}

function build() {
  const { status, settings } = state;
  document.title = `${status.target} – splitbrain`;
  setText(byId("target"), status.target);
  setText(byId("settings"), Object.entries(settings).map(([name, value]) => `${name}=${value}`).join("  "));
  buildCluster();
  byId("clients").append(...served().map(buildClient));
  document.body.classList.toggle("no-clients", !state.has_clients);
  for (const name of served()) {
    byId("rates").append(html("span", { class: "name" }, titleOf(name)), ...buildRate(name, "reads"), ...buildRate(name, "writes"));
  }
  const healAll = byId("heal-all");
  healAll.addEventListener("click", () => {
    const faults = state.status.faults.filter(isRevertible);
    if (faults.length > 0) act(healAll, revert(faults));
  });
  document.addEventListener("click", () => (byId("menu").hidden = true));
  document.addEventListener("keydown", (event) => {
    if (event.key === "Escape") byId("menu").hidden = true;
  });
}

function render() {
  const { status, activity } = state;
  setText(byId("clock"), `${Math.floor(state.now)} s`);
  renderTiles();
  updates.forEach((update) => update());
  // A disabled button would lose the focus.
  byId("heal-all").ariaDisabled = String(!status.faults.some(isRevertible));
  reconcile(byId("faults"), status.faults, (fault) => fault.id, buildFault);
  const [manual, series] = [byId("manual"), byId("series")];
  reconcile(manual, activity.manual, (it) => it.operation.index, (it) => buildEntry(manual, it));
  reconcile(series, activity.series, (it) => it.first.operation.index, (it) => buildEntry(series, it.first));
  activity.series.forEach(({ count }, index) =>
    setText(series.children[index].querySelector(".result"), count > 1 ? `and ${(count - 1).toLocaleString("en")} more` : ""));
}

poll();
