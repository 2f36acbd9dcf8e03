// Sends the actions of the dashboard's user to the node as HTTP requests, and shows each result in a pop-up message.

import { $, el } from '../console/dom.js';
import { post, request } from '../console/api.js';
import { whileBusy } from '../console/controls.js';
import { state } from './state.js';

const CONFIRM_MILLIS = 4000;

/**
 * Posts `json` to `path`, and disables the button until the request has completed. `done` is the message to show on
 * success, or a function that computes that message from the JSON response.
 */
export async function act(button, path, json, done) {
  await busy(button, async () => {
    const response = await post(path, json);
    toast(typeof done === 'function' ? done(await response.json()) : done);
  });
}

/**
 * Shows a pop-up message for a few seconds, instead of the previous message, which the action may have made false. If
 * `bad` is true, the message is styled as an error and stays longer.
 */
function toast(message, bad = false) {
  const note = el('div', { class: bad ? 'toast bad' : 'toast' }, message);
  $('toasts').replaceChildren(note);
  setTimeout(() => note.remove(), bad ? 9000 : 4000);
}

const busy = (button, work) => whileBusy(button, work).catch((failure) => toast(failure.message, true));

/** Runs an action that is hard to undo, after a second press of the button within four seconds. */
export function confirmed(button, question, action) {
  if (button.classList.contains('sure')) {
    button.classList.remove('sure');
    button.textContent = button.dataset.label;
    action(button);
    return;
  }
  button.dataset.label = button.textContent;
  button.textContent = question;
  button.classList.add('sure');
  setTimeout(() => {
    if (button.classList.contains('sure')) {
      button.classList.remove('sure');
      button.textContent = button.dataset.label;
    }
  }, CONFIRM_MILLIS);
}

export function initForms() {
  $('put-form').addEventListener('submit', (event) => {
    event.preventDefault();
    const key = $('put-key').value;
    busy(event.target.querySelector('button'), async () => {
      const response = await request('PUT', 'kv/' + encodeURIComponent(key), $('put-value').value, 'text/plain');
      toast(`The value of ${key} is ${response.status === 201 ? 'new' : 'replaced'}.`);
    });
  });
  $('add-form').addEventListener('submit', (event) => {
    event.preventDefault();
    const id = $('add-id').value.trim();
    const version = state.frame?.members?.version;
    busy(event.target.querySelector('button'), async () => {
      await post('raft/members', { [$('add-as').value]: [id], from: version });
      toast(`${id} is now a member of the group.`);
      event.target.reset();
    });
  });
}
