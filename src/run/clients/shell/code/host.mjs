// Serves the external driver protocol from the functions in a user's file.
//
// Requests arrive on descriptor 3 and responses leave on 4, so nothing that is printed can disturb them.
// A call gets its response when it ends, however late: splitbrain has its own timeout. An uncaught exception
// ends the process, as it would end the application. The `session` of a response describes the result of an
// operation that can be refused. See `refusals.rs`.

import { Buffer } from 'node:buffer';
import console from 'node:console';
import { readFileSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';

const [REQUESTS, RESPONSES] = [3, 4];
// The milliseconds for which the start waits for `connect`, so that the first calls do not time out.
const CONNECT_WAIT = 10_000;
// Processes that start together may collide in `connect`, for example over a table.
const [CONNECT_ATTEMPTS, CONNECT_PAUSE] = [5, 300];
const LOADER_ADVICE = 'To load TypeScript with tsx, install it and add `env: { NODE_OPTIONS: --import tsx }` to the workload';
const PATH_ADVICE = 'Node requires the whole name of a file, with its extension';
const PACKAGE_ADVICE = 'Install that package, or replace an alias with a relative path';
const NO_CONNECT = '. The file exports no `connect`, so the first argument is the server';

const config = JSON.parse(process.env.SPLITBRAIN_CODE);
delete process.env.SPLITBRAIN_CODE;

async function load(file) {
  try {
    const module = await import(pathToFileURL(file).href);
    // The exports of CommonJS are the default export.
    return { ...module.default, ...module };
  } catch (error) {
    // Node itself loads only a part of TypeScript, and has another error for each part that it lacks.
    const hasLoader = /\btsx\b/.test(process.env.NODE_OPTIONS ?? '');
    if (/\.[cm]?tsx?$/.test(file) && !hasLoader) process.on('exit', () => console.error(LOADER_ADVICE));
    // Node names no line for a missing import.
    const [, missing, importer] = /^Cannot find \w+ '(.*)' imported from (.*)/.exec(error?.message) ?? [];
    if (missing) {
      const lines = readFileSync(importer, 'utf8').split(/\r?\n/);
      const name = missing.startsWith('/') ? missing.slice(missing.lastIndexOf('/')) : missing;
      const index = lines.findIndex(line => /\b(import|from)\b/.test(line) && line.includes(name));
      console.error(`${importer}:${index + 1}\n${lines[index] ?? ''}\n${error.message}`);
      if (!/\.[cm]?tsx?$/.test(file)) console.error(missing.startsWith('/') ? PATH_ADVICE : PACKAGE_ADVICE);
      process.exit(1);
    }
    // Only an uncaught syntax error is printed with its line, which Node's own frames would push out of sight.
    if (error?.stack) error.stack = error.stack.replaceAll(/\n +at .*(node:|host\.mjs).*/g, '');
    throw error;
  }
}

/** Converts what libraries return to JSON. A row becomes the list of its columns. */
function plain(value) {
  if (value === undefined || value === null) return null;
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (typeof value === 'boolean' || Number.isSafeInteger(value)) return value;
  if (typeof value !== 'object') return String(value);
  if (!(Symbol.iterator in value)) return plain(Object.entries(value));
  const isRow = item => typeof item === 'object' && item !== null && !(Symbol.iterator in item);
  return Array.from(value, item => plain(isRow(item) ? Object.values(item) : item));
}

const code = await load(config.file);
const missing = config.functions.filter(name => typeof code[name] !== 'function');
if (missing.length > 0) {
  const own = Object.keys(code).filter(name => typeof code[name] === 'function');
  const others = own.length > 0 ? `, only \`${own.join('`, `')}\`` : '';
  console.error(`the file exports no function \`${missing.join('`, `')}\`${others}. ${config.advice}`);
  process.exit(1);
}
if (!config.must_connect) {
  writeFileSync(config.report, JSON.stringify(config.optional.filter(name => typeof code[name] === 'function')));
}

// The log also has the exceptions that were handled, so the one that ends the process gets a file of its own.
process.on('uncaughtExceptionMonitor', error => {
  const file = process.env.SPLITBRAIN_STACK_FILE;
  if (file && process.listenerCount('uncaughtException') === 0) writeFileSync(file, String(error?.stack ?? inspect(error)));
});

let connection;

/** The attempt that has succeeded or is in progress, or else a new one. */
function connect() {
  const attempt = async () => (code.connect ? code.connect(config.server) : config.server);
  connection ??= attempt().catch(error => {
    connection = undefined;
    throw error;
  });
  return connection;
}

/** A further process must not connect later, when its `connect` could reset the data of the others. */
async function connectAtStart() {
  // The first call reports a failure.
  if (!config.must_connect) return Promise.race([connect().catch(() => {}), sleep(CONNECT_WAIT)]);
  for (let attempt = 1; attempt < CONNECT_ATTEMPTS; attempt++) {
    await connect().then(() => {}, () => sleep(CONNECT_PAUSE));
  }
  return connect().catch(error => {
    console.error(`connect ${describe('connect', error)}`);
    process.exit(1);
  });
}

const logged = new Set();

function describe(name, error) {
  const kind = `${name} ${error?.name}`;
  if (!logged.has(kind)) console.error(error);
  logged.add(kind);
  // An AggregateError has only a code.
  const show = it => (it instanceof Error ? `${it.name}: ${it.message || it.code}` : inspect(it));
  // The cause comes first, because a wrapper's message may be a whole query.
  const text = `raised ${error?.cause instanceof Error ? `${show(error.cause)}, in ` : ''}${show(error)}`;
  return !code.connect && text.endsWith('is not a function') ? text + NO_CONNECT : text;
}

/** The function's name, and its arguments after the client. */
function call({ f, key, value }) {
  if (f === 'transaction') return [key, Object.fromEntries(value)];
  if (f === 'invariant') return [key];
  if (f === 'transfer') return [f, key, ...value.map(([, number]) => number)];
  if (f === 'cas' || f === 'insert') return [f, key, ...value];
  return [f === 'replica-read' ? 'replicaRead' : f, ...[key, value].filter(it => it !== null)];
}

/** Classifies a result of an operation that can be refused. */
function shape(f, result) {
  if (result === true || (f === 'acquire' && ['number', 'bigint'].includes(typeof result))) return 'true';
  if (result === undefined || result === null || result.length === 0) return 'empty';
  return result ? 'other' : 'zero';
}

function response(f, result) {
  if (f === 'invariant') {
    const show = row => (typeof row === 'string' ? row : inspect(row, { breakLength: Infinity }));
    const isList = typeof result === 'object' && result !== null && Symbol.iterator in result;
    return { type: 'ok', value: isList ? Array.from(result, show) : show(result) };
  }
  if (result === false) return { type: 'mismatch' };
  const hasValue = config.results.includes(f) && !(result === true && ['acquire', 'send'].includes(f));
  const session = config.refusable.includes(f) ? { shape: shape(f, result), text: inspect(result, { depth: -1 }) } : undefined;
  return { type: 'ok', value: hasValue ? plain(result) : null, session };
}

async function execute(request) {
  if (request.f === 'sleep') return sleep(request.value * 1000, { type: 'ok' });
  let client;
  try {
    client = await connect();
  } catch (error) {
    return { type: 'fail', error: `connect ${describe('connect', error)}` };
  }
  const [name, ...rest] = call(request);
  const ids = { clientId: request['client-id'], requestId: request['request-id'] };
  try {
    return response(request.f, await code[name](client, ...rest, ids));
  } catch (error) {
    return { type: 'info', error: describe(name, error) };
  }
}

await connectAtStart();
// Without a listener of the application, the signal would skip those for `exit`.
process.on('SIGTERM', () => process.listenerCount('SIGTERM') === 1 && process.exit());
const responses = new Socket({ fd: RESPONSES, readable: false });
const requests = createInterface({ input: new Socket({ fd: REQUESTS, writable: false }) });
requests.on('close', () => process.exit());

/** The responses of one turn of the event loop share a system call. */
function respond(response) {
  if (!responses.writableCorked) {
    responses.cork();
    process.nextTick(() => responses.uncork());
  }
  responses.write(`${JSON.stringify(response)}\n`);
}

requests.on('line', async line => {
  const request = JSON.parse(line);
  // `config` has more than the protocol's first line.
  if (!('id' in request)) return;
  respond({ id: request.id, ...(await execute(request)) });
});
