// The entry point of the ticket office demo's page (office.html). The demo sells the seats of shows, with one sharded,
// persistent entity for each show. The page shows the seats of the selected show. If the server runs all nodes of the
// demo in its own process, the page also shows the nodes, and lets the user kill and restart them.

import { getJson, send } from '../console/api.js';
import { messageLine } from '../console/controls.js';
import { $, el, number, text } from '../console/dom.js';
import { initTheme } from '../console/theme.js';
import { millis } from '../console/units.js';
import { listen } from '../dashboard/stream.js';
import { drawFailover } from './failover.js';
import { drawHistory } from './history.js';
import { drawNodes } from './nodes.js';
import { seatMap } from './seats.js';

const CLUSTER_POLL_MILLIS = 200;
const SALES_POLL_MILLIS = 1000;
const CUSTOMER = 'pekko-raft-customer';

// All tabs share the local storage, and so act for the same customer.
const me = localStorage.getItem(CUSTOMER) ?? `guest-${Math.floor(Math.random() * 100_000)}`;
const map = seatMap($('seats'), buyOrCancel);
const says = messageLine($('says'));
let seatEvents = null;
let latestSales;

async function buyOrCancel(seat) {
  const show = $('show').value;
  const [words, options] = await outcomeOf(show, seat).catch(() => failure('The ticket office did not answer.'));
  if (show === $('show').value) {
    says.show(words, options);
  }
}

/** Sends the request for a seat, and returns the arguments for `says.show`. */
async function outcomeOf(show, seat) {
  const method = map.holder(seat) === me ? 'DELETE' : 'POST';
  const began = performance.now();
  const response = await send(`shows/${show}/seats/${seat}?customer=${me}`, { method });
  const { customer, detail } = await response.json();
  const holds = (taken) => taken && taken[seat] === customer;
  if (response.ok) {
    return [`${seat} is ${customer ? 'yours' : 'free again'}, confirmed in ${millis(performance.now() - began)}.`, { holds }];
  }
  return response.status === 409 ? [`${seat} belongs to ${customer}.`, { holds, isWarning: true }] : failure(detail);
}

/** Returns a message that is withdrawn when the show responds again. */
const failure = (words) => [words, { holds: (taken) => !taken, isWarning: true }];

/**
 * Draws the seats. `taken` maps each sold seat to its customer. If `taken` is null, because the show has not responded,
 * the seats keep their last known state and are dimmed.
 */
function drawSeats(taken) {
  $('seats').classList.toggle('silent', !taken);
  text($('count'), taken ? `${Object.keys(taken).length} of ${map.size} sold` : 'waiting for the show to respond');
  says.update(taken);
  if (taken) {
    map.paint(taken, me);
  }
}

function followShow() {
  seatEvents?.abort();
  map.paint({}, me);
  says.show();
  drawSeats(null);
  if (latestSales) {
    drawSales(latestSales);
  }
  seatEvents = new AbortController();
  listen(`shows/${$('show').value}/events`,
    (type, { taken }) => drawSeats(taken ?? null),
    (state) => state !== 'live' && drawSeats(null),
    seatEvents.signal);
}

function drawSales(sales) {
  latestSales = sales;
  const { sold, cancelled } = sales?.shows.find((row) => row.show === $('show').value) ?? { sold: 0, cancelled: 0 };
  text($('sales'), sales ? `Projection: ${number(sold)} sold, ${number(cancelled)} cancelled.` : 'The projection does not answer.');
}

function drawCluster(state) {
  document.body.dataset.connection = state ? 'live' : 'lost';
  $('banner').hidden = Boolean(state);
  if (state) {
    const [leader] = state.nodes.filter((node) => node.role === 'LEADER').sort((a, b) => b.term - a.term);
    drawNodes(state, leader);
    drawFailover(state.failover);
    drawHistory(state, leader);
  }
}

/**
 * Polls `path` while the page is visible, and passes each JSON response to `draw`, or null if the request failed.
 * `pause` is the delay between requests, in milliseconds.
 */
async function poll(path, pause, draw) {
  if (!document.hidden) {
    draw(await getJson(path).catch(() => null));
  }
  setTimeout(poll, pause, path, pause, draw);
}

localStorage.setItem(CUSTOMER, me);
initTheme();
const features = await getJson('office');
$('show').append(...features.shows.map((show) => el('option', {}, show)));
$('show').onchange = followShow;
followShow();
poll('sales', SALES_POLL_MILLIS, drawSales);
if (features.nodes) {
  document.querySelectorAll('[data-cluster]').forEach((part) => part.removeAttribute('hidden'));
  poll('demo/nodes', CLUSTER_POLL_MILLIS, drawCluster);
}
