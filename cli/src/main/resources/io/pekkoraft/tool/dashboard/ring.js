// Draws the dashboard's peers as circles on a ring (in SVG), and animates a sample of the Raft messages between the
// peers as moving dots (on a canvas above the SVG).

import { $, attribute, number, svg, text } from '../console/dom.js';
import { calm, color, sharp } from './canvas.js';
import { plural } from '../console/units.js';
import { shorten } from './names.js';
import { TRANSITIONAL_ROLES, roleOf, state } from './state.js';

const WIDTH = 480;
const CENTER = { x: WIDTH / 2, y: 200 };
const ORBIT = 138;
const MAX_MOVING = 150;
const COLORS = {
  HEARTBEAT: 'faint', APPEND: 'accent', ACCEPT: 'accent', REJECT: 'red', PRE_VOTE: 'amber', VOTE: 'amber',
  GRANT: 'amber', REFUSE: 'red', SNAPSHOT: 'violet', TRANSFER: 'violet', OTHER: 'faint',
};
const REPLIES = new Set(['ACCEPT', 'REJECT', 'GRANT', 'REFUSE']);

const circles = new Map();
let places = new Map();
let radius = 36;
let view = { top: 0, height: 400 };
let moving = [];
let running = false;
let palette = {};
let onPick = () => {};

export function initRing(pick) {
  onPick = pick;
  $('ring-svg').append(
    svg('circle', { class: 'orbit', cx: CENTER.x, cy: CENTER.y, r: ORBIT }),
    svg('text', { class: 'middle-big', x: CENTER.x, y: CENTER.y + 2, id: 'ring-term' }),
    svg('text', { class: 'middle', x: CENTER.x, y: CENTER.y + 22, id: 'ring-quorum' }),
  );
  recolor();
}

export function recolor() {
  palette = Object.fromEntries(Object.entries(COLORS).map(([kind, name]) => [kind, color(name)]));
  palette.lost = color('red');
}

export function drawRing() {
  const { frame } = state;
  layout(frame.peers.map((peer) => peer.id));
  for (const peer of frame.peers) {
    draw(circles.get(peer.id), peer);
  }
  const voters = frame.members?.voters ?? [];
  const up = frame.peers.filter((peer) => voters.includes(peer.id) && peer.role && !peer.isolated).length;
  const term = Math.max(0, ...frame.peers.map((peer) => peer.term ?? 0));
  text($('ring-term'), term ? 'term ' + term : '');
  text($('ring-quorum'), voters.length ? `${up} of ${plural(voters.length, 'voter')} up` : '');
  attribute($('ring-svg'), 'aria-label',
    frame.peers.map((peer) => `${peer.id}: ${roleOf(peer)}${peer.isolated ? ', isolated' : ''}`).join('; '));
}

function layout(ids) {
  if (ids.length === places.size && ids.every((id) => places.has(id))) {
    return;
  }
  radius = ids.length <= 5 ? 36 : Math.max(17, 150 / ids.length);
  places = new Map(ids.map((id, i) => {
    const angle = -Math.PI / 2 + (i * 2 * Math.PI) / ids.length;
    return [id, { x: CENTER.x + ORBIT * Math.cos(angle), y: CENTER.y + ORBIT * Math.sin(angle) }];
  }));
  const heights = [...places.values()].map((place) => place.y);
  const margin = radius + 36; // Leaves room for the role labels above and below the circles.
  view = { top: Math.min(...heights) - margin, height: Math.max(...heights) - Math.min(...heights) + 2 * margin };
  $('ring-svg').setAttribute('viewBox', `0 ${view.top} ${WIDTH} ${view.height}`);
  for (const [id, circle] of circles) {
    if (!places.has(id)) {
      circle.group.remove();
      circles.delete(id);
    }
  }
  const names = shorten(ids);
  for (const [id, place] of places) {
    if (!circles.has(id)) {
      circles.set(id, create(id));
    }
    const circle = circles.get(id);
    text(circle.id, names.get(id));
    circle.group.setAttribute('transform', `translate(${place.x} ${place.y})`);
    for (const [part, more] of [['disc', 0], ['wait', 6], ['isolation', 11]]) {
      circle[part].setAttribute('r', radius + more);
    }
  }
}

function create(id) {
  const circle = {
    isolation: svg('circle', { class: 'isolation' }),
    wait: svg('circle', { class: 'wait', transform: 'rotate(-90)', pathLength: 100 }),
    disc: svg('circle', { class: 'disc' }),
    id: svg('text', { class: 'id', y: 5 }),
    sub: svg('text', { class: 'sub' }),
  };
  const pick = () => onPick(id);
  circle.group = svg('g', {
    class: 'peer-circle', tabindex: 0, role: 'button', 'data-peer': id,
    onclick: pick,
    onkeydown: (event) => {
      if (event.key === 'Enter' || event.key === ' ') {
        event.preventDefault();
        pick();
      }
    },
  }, circle.isolation, circle.wait, circle.disc, circle.id, circle.sub);
  $('ring-svg').append(circle.group);
  return circle;
}

function draw(circle, peer) {
  const role = roleOf(peer);
  const kind = role === 'leader' ? 'leader' : role === 'down' ? 'down' : TRANSITIONAL_ROLES.has(peer.role) ? 'transitional' : '';
  attribute(circle.group, 'class', `peer-circle ${kind} ${peer.isolated ? 'isolated' : ''}`);
  attribute(circle.group, 'aria-label', `${peer.id}, ${role}; show actions`);
  attribute(circle.sub, 'y', places.get(peer.id).y < CENTER.y - 60 ? -radius - 17 : radius + 27);
  text(circle.sub, peer.isolated ? `${role}, isolated` : role);
  // The arc around the circle shows the fraction of the election timeout that remained at the peer's last report.
  const timer = peer.electionTimer;
  const part = timer && timer.totalMillis > 0 ? Math.min(1, timer.remainingMillis / timer.totalMillis) : 0;
  attribute(circle.wait, 'stroke-dasharray', part > 0 ? `${(part * 100).toFixed(1)} 200` : '0 200');
  circle.wait.style.visibility = part > 0 ? 'visible' : 'hidden';
}

export function showSamples(message) {
  const { shown, total } = state.messages.perSecond;
  const elsewhere = state.frame?.peers.some((peer) => peer.role && !peer.tail);
  text($('sampled'), (total > 0
    ? `A sample: about ${number(Math.round(Math.min(shown, total)))} of ${number(Math.round(total))} messages per second, in slow motion. Some of them may not arrive.`
    : 'A sample of the messages, in slow motion.')
    + (elsewhere ? ' Messages from peers in other processes are not shown.' : ''));
  if (calm.matches || document.hidden) {
    return;
  }
  const now = performance.now();
  const spread = (state.hello?.samplesMillis ?? 100) / Math.max(1, message.samples.length);
  if (!state.frame) {
    return;
  }
  message.samples.forEach((sample, i) => {
    if (moving.length < MAX_MOVING && places.has(sample.from) && places.has(sample.to)) {
      const isDown = !state.frame.peers.find((peer) => peer.id === sample.to)?.role;
      moving.push({ ...sample, lost: sample.lost || isDown, begin: now + i * spread, takes: sample.kind === 'HEARTBEAT' ? 900 : 750 });
    }
  });
  if (!running && moving.length) {
    running = true;
    requestAnimationFrame(animate);
  }
}

function animate(now) {
  const box = $('ring').getBoundingClientRect();
  const context = sharp($('ring-canvas'), box.width, box.height);
  context.scale(box.width / WIDTH, box.height / view.height);
  context.translate(0, -view.top);
  moving = moving.filter((sample) => now < sample.begin + sample.takes);
  for (const sample of moving) {
    if (now >= sample.begin) {
      dot(context, sample, (now - sample.begin) / sample.takes);
    }
  }
  running = moving.length > 0;
  if (running) {
    requestAnimationFrame(animate);
  }
}

/**
 * Draws one message on its way from the sender's circle to the receiver's. `time` is the progress of the animation,
 * from 0 to 1. The path is curved, so that requests and replies do not overlap. A lost message stops halfway.
 */
function dot(context, sample, time) {
  const from = places.get(sample.from);
  const to = places.get(sample.to);
  if (!from || !to) {
    return;
  }
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const length = Math.hypot(dx, dy) || 1;
  const eased = time < 0.5 ? 2 * time * time : 1 - 2 * (1 - time) * (1 - time);
  const end = sample.lost ? 0.5 : 1;
  const along = radius + 8 + eased * end * (length - 2 * radius - 16);
  const side = 10 * Math.sin((along / length) * Math.PI);
  const x = from.x + (dx * along - dy * side) / length;
  const y = from.y + (dy * along + dx * side) / length;
  context.globalAlpha = sample.lost ? 1 - time : Math.min(1, 6 * (1 - time), 8 * time);
  context.beginPath();
  if (sample.lost && time > 0.6) {
    context.strokeStyle = palette.lost;
    context.lineWidth = 2;
    context.moveTo(x - 4, y - 4);
    context.lineTo(x + 4, y + 4);
    context.moveTo(x + 4, y - 4);
    context.lineTo(x - 4, y + 4);
    context.stroke();
    return;
  }
  const size = sample.kind === 'HEARTBEAT' ? 3 : Math.min(8, 4.5 + Math.log2(1 + (sample.entries ?? 0)) / 2);
  context.arc(x, y, size, 0, 2 * Math.PI);
  if (REPLIES.has(sample.kind)) {
    context.strokeStyle = palette[sample.kind];
    context.lineWidth = 1.8;
    context.stroke();
  } else {
    context.fillStyle = palette[sample.kind] ?? palette.OTHER;
    context.fill();
  }
}
