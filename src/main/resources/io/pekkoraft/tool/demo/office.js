// The page: the show, the customer, the variant, and the live state of the seats.

import { seatMap } from './seats.js';
import { watchNodes } from './nodes.js';
import { watchSales } from './sales.js';

const $ = (id) => document.getElementById(id);

const ABOUT = {
  replicated: 'Each change is on the disks of a quorum of the three peers before you see the answer.',
  plain: 'Each show is an event-sourced actor on one of the nodes. Its events are in the replicated journal.',
};

let variant = 'replicated';
let source = null;
let silentSince = null;
let hasState = false;
const map = seatMap($('seats'), sellOrCancel);

const prefix = () => (variant === 'plain' ? '/plain' : '');
const showPath = () => `${prefix()}/shows/${encodeURIComponent($('show').value)}`;
const me = () => $('customer').value;

function showMessage(text, warning = false) {
  $('says').textContent = text;
  $('says').classList.toggle('warning', warning);
}

async function sellOrCancel(seat) {
  const method = map.holder(seat) === me() ? 'DELETE' : 'POST';
  const path = `${showPath()}/seats/${seat}?customer=${encodeURIComponent(me())}`;
  const began = performance.now();
  map.busy(seat, true);
  try {
    const response = await fetch(path, { method });
    const answer = await response.json();
    const took = `${Math.round(performance.now() - began)} ms`;
    if (response.status === 409) {
      showMessage(`${seat} belongs to ${answer.customer} (${took}).`, true);
    } else if (response.ok) {
      showMessage(`${seat} is ${answer.customer ? 'yours' : 'free again'} (${took}).`);
    } else {
      showMessage(`${answer.detail} (${took})`, true);
    }
  } catch {
    showMessage('The ticket office does not answer.', true);
  }
  map.busy(seat, false);
}

function paint(taken) {
  if (taken) {
    map.paint(taken, me());
    const sold = Object.keys(taken).length;
    $('count').textContent = `${sold} of ${map.size} sold`;
  } else {
    map.repaint(me());
  }
}

function setSilent(isSilent) {
  silentSince = isSilent ? silentSince ?? performance.now() : null;
  document.body.classList.toggle('is-silent', isSilent);
  $('silent').hidden = !isSilent;
  countSilence();
}

function countSilence() {
  if (silentSince !== null) {
    const seconds = Math.round((performance.now() - silentSince) / 1000);
    const seen = hasState ? 'The displayed seats may be outdated.' : 'The state of the seats is not known.';
    $('silent').textContent = `This show has not answered for ${seconds} s. ${seen}`;
  }
}

function listen() {
  source?.close();
  setSilent(false);
  hasState = false;
  paint({});
  $('count').textContent = '\u00a0';
  source = new EventSource(`${showPath()}/events`);
  source.onmessage = (event) => {
    if (event.data) {
      hasState = true;
      setSilent(false);
      paint(JSON.parse(event.data).taken);
    }
  };
  source.addEventListener('no-reply', () => setSilent(true));
  source.onerror = () => setSilent(true);
}

function chooseVariant(chosen) {
  variant = chosen;
  document.body.dataset.variant = chosen;
  $('about').textContent = ABOUT[chosen];
  showMessage('');
  listen();
}

async function begin() {
  $('customer').value = sessionStorage.getItem('customer') ?? `guest-${Math.floor(Math.random() * 1000)}`;
  $('who').onsubmit = (event) => event.preventDefault();
  $('show').onchange = listen;
  $('customer').oninput = () => {
    sessionStorage.setItem('customer', me());
    paint();
  };
  for (const option of document.querySelectorAll('input[name=variant]')) {
    option.onchange = () => chooseVariant(option.value);
  }
  setInterval(countSilence, 500);
  chooseVariant(document.querySelector('input[name=variant]:checked').value);
  watchSales();
  const offered = await (await fetch('/office')).json();
  if (offered.nodes) {
    document.querySelectorAll('[data-node-control]').forEach((card) => { card.hidden = false; });
    watchNodes();
  }
}

begin();
