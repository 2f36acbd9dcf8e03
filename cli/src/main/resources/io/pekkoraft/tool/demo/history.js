// Draws the last minute of the ticket office demo: a bar chart of the confirmed sales per second, and below that chart
// the Raft role of each node over time (see dashboard/timeline.js).

import { $, number, text } from '../console/dom.js';
import { color, font, sharp } from '../dashboard/canvas.js';
import { drawTimeline, LEFT } from '../dashboard/timeline.js';

const WINDOW_MILLIS = 60_000;
const TOP = 16;

export function drawHistory(state, leader) {
  const { at, nodes } = state;
  text($('f-confirmed'), number(state.confirmed));
  text($('f-rate'), number(state.salesBySecond[Math.floor(at / 1000) - 1] ?? 0));
  drawRate(state);
  const segments = new Map(nodes.map((node) => [node.id, node.roles]));
  drawTimeline({ frame: { at, peers: nodes, leader: leader?.id }, segments }, WINDOW_MILLIS);
}

function drawRate({ at, salesBySecond, failover }) {
  const { clientWidth: width, clientHeight: height } = $('rate');
  const context = sharp($('rate'), width, height);
  const x = (time) => width - ((at - time) / WINDOW_MILLIS) * (width - LEFT);
  const highest = Math.ceil(Math.max(1, ...Object.values(salesBySecond)) / 10) * 10;

  context.fillStyle = color('accent');
  context.globalAlpha = 0.45;
  for (const [second, sales] of Object.entries(salesBySecond)) {
    context.fillRect(x(second * 1000), height, x(at + 800) - width, -(sales / highest) * (height - TOP));
  }
  context.globalAlpha = 1;

  context.font = font(11);
  if (failover) {
    context.fillStyle = color('red');
    context.textAlign = 'right';
    context.fillRect(x(failover.killedAt), 0, 1.5, height);
    context.fillText(`${failover.killed.id} killed`, x(failover.killedAt) - 5, 10);
  }

  context.clearRect(0, 0, LEFT, height);
  context.fillStyle = color('muted');
  context.textAlign = 'left';
  context.fillText(`${highest}/s`, 0, TOP + 8);
  context.fillText('0', 0, height - 1);
}
