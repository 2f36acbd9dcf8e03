// The groups of this node as cells of a heat map.

import { $, color, number, sharp, text } from './dom.js';
import { getJson } from './api.js';

const LAG_ENTRIES = 1000; // A group is shown as lagging when a follower is that far behind.
const POLL_MILLIS = 2000;

let groups = [];
let columns = 1;
let size = 14;
let picked = null; // The name of a group.
let isVisible = true;

export function initGroups() {
  const canvas = $('groups');
  const point = (event) => {
    const box = canvas.getBoundingClientRect();
    const column = Math.floor((event.clientX - box.left) / size);
    const index = Math.floor((event.clientY - box.top) / size) * columns + column;
    pick(column < columns ? groups[index] : undefined);
  };
  canvas.addEventListener('pointermove', point);
  canvas.addEventListener('pointerdown', point);
  canvas.addEventListener('pointerleave', (event) => {
    // On a touch screen, the selection stays after the finger is lifted.
    if (event.pointerType !== 'touch') {
      pick(undefined);
    }
  });
  canvas.addEventListener('keydown', (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
    if (step !== undefined && groups.length) {
      event.preventDefault();
      const from = groups.findIndex((group) => group.group === picked);
      pick(groups[Math.min(groups.length - 1, Math.max(0, (from < 0 ? -step : from) + step))]);
    }
  });
  new IntersectionObserver(([entry]) => { isVisible = entry.isIntersecting; }).observe(canvas);
  poll();
}

async function poll() {
  if (!document.hidden && (isVisible || groups.length <= 1)) {
    try {
      groups = (await getJson('/raft/groups')).groups;
      drawGroups();
    } catch {
      // The event stream reports the lost connection.
    }
  }
  setTimeout(poll, POLL_MILLIS);
}

function kindOf(group) {
  if (!group.leader) {
    return 'none';
  }
  return group.lag >= LAG_ENTRIES ? 'lag' : group.leads ? 'here' : 'there';
}

export function drawGroups() {
  $('groups-card').hidden = groups.length < 2;
  if (groups.length < 2) {
    return;
  }
  const canvas = $('groups');
  const width = canvas.parentElement.clientWidth - 36;
  size = groups.length > 3000 ? 7 : groups.length > 400 ? (width < 500 ? 12 : 16) : 22;
  columns = Math.max(1, Math.floor(width / size));
  const height = Math.ceil(groups.length / columns) * size;
  canvas.style.height = height + 'px';
  const context = sharp(canvas, width, height);
  const colors = { none: color('red'), lag: color('amber'), here: color('accent'), there: color('line-strong') };
  groups.forEach((group, i) => {
    context.fillStyle = colors[kindOf(group)];
    context.globalAlpha = group.quiescent ? 0.55 : 1;
    context.beginPath();
    context.roundRect((i % columns) * size, Math.floor(i / columns) * size, size - 2, size - 2, size > 10 ? 3 : 1);
    context.fill();
  });
  context.globalAlpha = 1;
  const at = groups.findIndex((group) => group.group === picked);
  if (at >= 0) {
    context.strokeStyle = color('ink');
    context.lineWidth = 2;
    context.strokeRect((at % columns) * size, Math.floor(at / columns) * size, size - 2, size - 2);
  }
  describe(groups[at]);
  const count = (kind) => groups.filter((group) => kindOf(group) === kind).length;
  const led = groups.filter((group) => group.leads).length;
  const none = count('none');
  const quiescent = groups.filter((group) => group.quiescent).length;
  text($('groups-sum'), `${number(groups.length)} groups, ${number(led)} led here${quiescent ? `, ${number(quiescent)} quiescent` : ''}${none ? `, ${number(none)} without a leader` : ''}`);
}

function pick(group) {
  picked = group?.group ?? null;
  drawGroups();
}

function describe(group) {
  text($('groups-detail'), group
    ? `${group.group}: ${group.leader ? `${group.leader} leads in term ${group.term}` : `no leader known in term ${group.term}`}${group.quiescent ? ', quiescent' : ''}; committed ${number(group.commit)}`
      + (group.lag === null ? '' : `; the slowest follower is ${number(group.lag)} behind`) + `; peers on this node: ${group.localPeers.join(', ')}.`
    : 'Point at a group, or move with the arrow keys.');
}
