// A Redis client without dependencies, which pipelines all calls on one connection.

import { createConnection } from 'node:net';
import { createInterface } from 'node:readline';

/** Supports only commands whose response is an integer. */
export function connect({ host, port }) {
  const [socket, pending] = [createConnection({ host, port, noDelay: true }), []];
  createInterface({ input: socket }).on('line', line => pending.shift()(Number(line.slice(1))));
  return command =>
    new Promise(resolve => {
      pending.push(resolve);
      socket.write(`${command}\r\n`);
    });
}

export const add = (send, key, amount) => send(`INCRBY ${key} ${amount}`);

export const read = (send, key) => add(send, key, 0);
