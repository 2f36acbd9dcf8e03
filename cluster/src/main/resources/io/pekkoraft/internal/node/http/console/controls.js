// The behavior of buttons and messages that the web console, the dashboard and the ticket office demo share.

import { attribute, text } from './dom.js';

// A button often offers the opposite action after a press, such as Start after Kill. The second click of a double click
// and the repetitions of a held key must not trigger that action. Quiet buttons change only the display.
document.addEventListener('click', (event) => {
  const button = event.target.closest('button:not(.quiet)');
  if (button && (event.detail > 1 || button.ariaDisabled === 'true' || button.ariaBusy === 'true')) {
    event.preventDefault();
    event.stopPropagation();
  }
}, { capture: true });

document.addEventListener('keydown', (event) => {
  if (event.repeat && event.key === 'Enter') {
    event.preventDefault();
  }
}, { capture: true });

/** Enables or disables a button. The property `disabled` would take the keyboard focus from the button. */
export const enable = (button, isEnabled) => attribute(button, 'aria-disabled', !isEnabled);

/** Ignores presses of a button until the asynchronous function `work` has completed. */
export async function whileBusy(button, work) {
  button.ariaBusy = 'true';
  try {
    await work();
  } finally {
    button.ariaBusy = null;
  }
}

/** Moves the keyboard focus to `successor` if it is inside `leaving`, which is about to be hidden or removed. */
export function passFocus(leaving, successor) {
  if (leaving.contains(document.activeElement)) {
    successor.tabIndex = -1;
    successor.focus({ preventScroll: true });
  }
}

/** Shows a button that calls `load` for more items of `list`, or hides the button if `load` is not given. */
export function offerMore(button, list, load) {
  if (load) {
    button.onclick = () => whileBusy(button, load);
  } else {
    passFocus(button, list);
  }
  button.hidden = !load;
}

/**
 * Shows messages in `element`, and withdraws a message when it has become false. `update` takes the page's latest data,
 * and `show` takes a message and a function that says whether the message holds for such data, or returns null if the
 * data does not tell. The data may lag behind the response that the message reports, so a message is withdrawn only
 * after it has held.
 */
export function messageLine(element) {
  const initial = element.textContent;
  let stillHolds;
  let hasHeld;
  let latest;
  const line = {
    show(words = initial, { holds = () => true, isWarning = false } = {}) {
      stillHolds = holds;
      hasHeld = latest !== undefined && holds(latest);
      text(element, words);
      element.classList.toggle('warning', isWarning);
    },
    update(data) {
      latest = data;
      const verdict = stillHolds(data);
      hasHeld ||= verdict;
      if (hasHeld && verdict === false) {
        line.show();
      }
    },
  };
  line.show();
  return line;
}
