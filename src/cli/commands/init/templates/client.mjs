// The client under test. To test your library, call it here as your application does, with its pool and retries.
//
// Returning means success, and returning false a refusal. After an exception or a timeout the outcome is unknown.

/** Stands in for your client library. */
class Store {
  constructor(url) {
    this.url = url;
  }

  /** Returns null if the key is missing or a precondition fails. */
  async send(method, path, body) {
    const response = await fetch(`${this.url}/kv/${path}`, { method, body, signal: AbortSignal.timeout(2000) });
    const text = await response.text();
    if (response.ok) return text;
    if ([404, 412].includes(response.status)) return null;
    throw new Error(`${response.status} ${text}`);
  }
}

/** Runs once per process. Its argument also has `host`, `port`, `hosts`, `user` and `password`. */
export const connect = ({ url }) => new Store(url);

export const read = (store, key) => store.send('GET', key);

export const write = (store, key, value) => store.send('PUT', key, String(value));

export async function cas(store, key, expected, value) {
  return (await store.send('PUT', `${key}?expected=${expected}`, String(value))) !== null;
}
