// The entry point of the ticket office demo's page (office.html). The demo sells the seats of shows, with one sharded,
// persistent entity for each show. The page shows the seats of the selected show. If the server runs all nodes of the
// demo in its own process, the page also shows the nodes, and lets the user kill and restart them.

import { getJson, send } from '../console/api.js';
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

const me = sessionStorage.getItem('customer') ?? `guest-${Math.floor(Math.random() * 100_000)}`;
const map = seatMap($('seats'), buyOrCancel);
let seatEvents = null;

function say(message, warning = false) {
  text($('says'), message);
  $('says').classList.toggle('warning', warning);
}

async function buyOrCancel(seat) {
  const method = map.holder(seat) === me ? 'DELETE' : 'POST';
  const began = performance.now();
  map.busy(seat, true);
  try {
    const response = await send(`shows/${$('show').value}/seats/${seat}?customer=${me}`, { method });
    const answer = await response.json();
    if (response.ok) {
      say(`${seat} is ${answer.customer ? 'yours' : 'free again'}, confirmed in ${millis(performance.now() - began)}.`);
    } else {
      say(response.status === 409 ? `${seat} belongs to ${answer.customer}.` : answer.detail, true);
    }
  } catch {
    say('The ticket office does not answer.', true);
  }
  map.busy(seat, false);
}

/**
 * Draws the seats. `taken` maps each sold seat to its customer. If `taken` is null, because the show has not responded,
 * the seats keep their last known state and are dimmed.
 */
function drawSeats(taken) {
  $('seats').classList.toggle('silent', !taken);
  text($('count'), taken ? `${Object.keys(taken).length} of ${map.size} sold` : 'waiting for the show to respond');
  if (taken) {
    map.paint(taken, me);
  }
}

function followShow() {
  seatEvents?.abort();
  map.paint({}, me);
  drawSeats(null);
  seatEvents = new AbortController();
  listen(`shows/${$('show').value}/events`,
    (type, { taken }) => drawSeats(taken ?? null),
    (state) => state !== 'live' && drawSeats(null),
    seatEvents.signal);
}

function drawSales(sales) {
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

sessionStorage.setItem('customer', me);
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
