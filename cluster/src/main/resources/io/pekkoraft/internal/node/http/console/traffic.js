// Draws the web console's table of the write rate, failure rate and latency of each entity type, with a small chart
// of the recent write rates.

import { $, el, svg } from './dom.js';
import { millis, rounded } from './units.js';

const MAX_POINTS = 180;
const MIN_POINTS = 10;

const trends = new Map(); // entity type -> its most recent writes per second, oldest first

export function drawTraffic({ eventStore, traffic }) {
  $('traffic-card').hidden = !eventStore;
  $('traffic').hidden = !traffic.length;
  $('no-traffic').hidden = traffic.length > 0;
  $('traffic').tBodies[0].replaceChildren(...traffic.map(row));
}

function row({ type, perSecond, failuresPerSecond, medianMillis, p99Millis }) {
  trends.set(type, [...trends.get(type) ?? [], perSecond].slice(-MAX_POINTS));
  return el('tr', { 'data-type': type },
    el('th', { scope: 'row' }, type),
    el('td', { class: 'trend' }, sparkline(trends.get(type))),
    el('td', { class: 'n' }, rounded(perSecond)),
    el('td', { class: failuresPerSecond > 0 ? 'n unavailable' : 'n' }, rounded(failuresPerSecond)),
    el('td', { class: 'n' }, millis(medianMillis)),
    el('td', { class: 'n' }, millis(p99Millis)));
}

function sparkline(rates) {
  const top = Math.max(1, ...rates);
  const points = rates.map((rate, x) => `${x},${1 - rate / top}`).join(' ');
  return svg('svg', { viewBox: `0 0 ${Math.max(MIN_POINTS, rates.length - 1)} 1`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    svg('polygon', { points: `0,1 ${points} ${rates.length - 1},1` }),
    svg('polyline', { points }));
}
