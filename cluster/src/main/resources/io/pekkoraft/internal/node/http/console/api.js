// Sends HTTP requests to the node that serves the page. If the node requires the admin token, a dialog asks the user
// for the token, which is then kept in the tab's session storage for later requests.

import { $, el } from './dom.js';

const TOKEN = 'pekko-raft-token';
const POLL_MILLIS = 1100;
const STATUS_TIMEOUT_MILLIS = 8000;

let tokenDialog = null;

// A link can pass the token in its fragment, which the browser sends to no server.
if (location.hash.startsWith('#token=')) {
  sessionStorage.setItem(TOKEN, location.hash.slice('#token='.length));
  history.replaceState(null, '', location.pathname + location.search);
}

/** Returns a link that passes this tab's token on to the page of another node. */
export function withToken(url) {
  const token = sessionStorage.getItem(TOKEN);
  return token ? `${url}#token=${token}` : url;
}

function headers(more = {}) {
  const token = sessionStorage.getItem(TOKEN);
  return token ? { ...more, 'X-Admin-Token': token } : more;
}

/**
 * The error for a failed request. `status` is the HTTP status, or 0 without a response. `message` is shown to the user.
 */
export class RequestFailed extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Asks the user for the admin token. Concurrent requests share one dialog. Resolves to false if the user cancels. */
function askForToken() {
  tokenDialog ??= new Promise((resolve) => {
    const dialog = $('token-dialog') ?? document.body.appendChild(createTokenDialog());
    const done = (given) => {
      tokenDialog = null;
      dialog.close();
      resolve(given);
    };
    $('token').value = '';
    $('token-form').onsubmit = (event) => {
      event.preventDefault();
      sessionStorage.setItem(TOKEN, $('token').value.trim());
      done(true);
    };
    $('token-cancel').onclick = () => done(false);
    dialog.oncancel = (event) => {
      event.preventDefault();
      done(false);
    };
    dialog.showModal();
  });
  return tokenDialog;
}

function createTokenDialog() {
  return el('dialog', { id: 'token-dialog', 'aria-labelledby': 'token-title' },
    el('form', { method: 'dialog', id: 'token-form' },
      el('h2', { id: 'token-title' }, 'Admin token'),
      el('p', { class: 'muted' }, 'This node requires the admin token for changes and for the application\'s data. Unless a token is configured, it is in ~/.pekko-raft/admin-token on the node\'s machine. It is kept until you close this tab.'),
      el('label', { for: 'token' }, 'Token'),
      el('input', { id: 'token', type: 'password', required: true, autocomplete: 'off' }),
      el('div', { class: 'buttons' },
        el('button', { type: 'button', id: 'token-cancel' }, 'Cancel'),
        el('button', { type: 'submit', class: 'primary' }, 'Use token'))));
}

/** Sends a request, and repeats it with a token if the node requires one. */
export async function send(path, options) {
  const response = await fetch(path, { ...options, headers: headers(options.headers) });
  if (response.status === 401 && await askForToken()) {
    return fetch(path, { ...options, headers: headers(options.headers) });
  }
  return response;
}

export async function request(method, path, body, type = 'application/json') {
  let response;
  try {
    response = await send(path, { method, body, headers: body === undefined ? {} : { 'Content-Type': type } });
  } catch {
    throw new RequestFailed(0, 'The node did not answer.');
  }
  if (!response.ok) {
    throw new RequestFailed(response.status, await reason(response));
  }
  return response;
}

async function reason(response) {
  if (response.status === 401) {
    return 'The node did not accept this token.';
  }
  try {
    return (await response.json()).detail ?? response.statusText;
  } catch {
    return `${response.status} ${response.statusText}`;
  }
}

export const post = (path, json) => request('POST', path, json === undefined ? undefined : JSON.stringify(json));
export const getJson = async (path) => (await request('GET', path)).json();

/**
 * A reviver for JSON.parse that keeps the original digits of numbers, if the browser supports JSON.rawJSON. Without it,
 * a 64-bit integer or a long decimal in an event or in a row of a view would be rounded to a JavaScript number.
 */
export function keepDigits(key, value, context) {
  return typeof value === 'number' && JSON.rawJSON && context.source !== String(value) ? JSON.rawJSON(context.source) : value;
}

/** Gets the status of the cluster repeatedly, while the page is visible. */
export async function pollCluster(onStatus, onFailure) {
  let status;
  if (!document.hidden) {
    try {
      const response = await fetch('raft/cluster', { headers: headers(), signal: AbortSignal.timeout(STATUS_TIMEOUT_MILLIS) });
      status = response.ok ? await response.json() : null;
    } catch {
      status = null;
    }
  }
  setTimeout(pollCluster, POLL_MILLIS, onStatus, onFailure);
  if (status) {
    onStatus(status);
  } else if (status === null) {
    onFailure();
  }
}
