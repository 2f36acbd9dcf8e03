// Receives server-sent events with fetch, because an EventSource does not notice that a connection
// has become silent, and cannot send the admin token.

import { send } from '../console/api.js';

const SILENCE_MILLIS = 25_000; // The node sends a heartbeat every 10 s.
const RETRY_MILLIS = [500, 1000, 2000, 4000];

/**
 * Receives the server-sent events of `path` until the page is closed, and reconnects whenever the connection is lost.
 *
 * @param onEvent called with the type and the data of each event
 * @param onState called with the state of the connection, and the milliseconds until the next attempt to connect. The
 *     state is 'live', 'lost', or 'full' if the node has rejected this page because too many dashboards are open
 * @param stop an optional AbortSignal that ends the listening
 */
export async function listen(path, onEvent, onState, stop = new AbortController().signal) {
  let last = null;
  let failures = 0;
  while (!stop.aborted) {
    let full = false;
    try {
      await follow(path, last, stop, (event) => {
        failures = 0;
        last = event.id ?? last;
        full ||= event.type === 'full';
        onEvent(event.type, JSON.parse(event.data));
      }, () => onState('live', 0));
    } catch {
      // A failed connection is handled like a stream that the node has closed: the code below reconnects.
    }
    if (stop.aborted) {
      return;
    }
    const wait = full ? 10_000 : RETRY_MILLIS[Math.min(failures++, RETRY_MILLIS.length - 1)];
    onState(full ? 'full' : 'lost', wait);
    await new Promise((resolve) => setTimeout(resolve, wait));
  }
}

async function follow(path, last, stop, onEvent, onOpen) {
  const abort = new AbortController();
  let watchdog = setTimeout(() => abort.abort(), SILENCE_MILLIS);
  try {
    const response = await send(path, {
      headers: last ? { Accept: 'text/event-stream', 'Last-Event-ID': last } : { Accept: 'text/event-stream' },
      signal: AbortSignal.any([abort.signal, stop]),
      cache: 'no-store',
    });
    if (!response.ok) {
      throw new Error(response.statusText);
    }
    onOpen();
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    const parse = parser(onEvent);
    for (;;) {
      const { done, value } = await reader.read();
      if (done) {
        return;
      }
      clearTimeout(watchdog);
      watchdog = setTimeout(() => abort.abort(), SILENCE_MILLIS);
      parse(value);
    }
  } finally {
    clearTimeout(watchdog);
    abort.abort();
  }
}

/** Parses the part of the HTML standard's event stream format that the node uses. */
export function parser(onEvent) {
  let rest = '';
  let event = { data: [] };
  return (chunk) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop();
    for (const raw of lines) {
      const line = raw.endsWith('\r') ? raw.slice(0, -1) : raw;
      if (line === '') {
        const data = event.data.join('\n');
        if (data !== '') {
          onEvent({ type: event.type ?? 'message', id: event.id, data });
        }
        event = { data: [] };
        continue;
      }
      const colon = line.indexOf(':');
      const field = colon < 0 ? line : line.slice(0, colon);
      const value = colon < 0 ? '' : line.slice(colon + 1).replace(/^ /, '');
      if (field === 'data') {
        event.data.push(value);
      } else if (field === 'event') {
        event.type = value;
      } else if (field === 'id') {
        event.id = value;
      }
    }
  };
}
