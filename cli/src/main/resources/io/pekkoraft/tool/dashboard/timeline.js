// Draws a timeline of the Raft roles, with one row for each peer. The dashboard and the ticket office demo both use it.

import { $, attribute } from '../console/dom.js';
import { color, font, sharp } from './canvas.js';
import { plural } from '../console/units.js';
import { shorten } from './names.js';

const ROW = 22;
export const LEFT = 56;
const FOOT = 20;
const TOP = 18;

/**
 * Draws the last `windowMillis` milliseconds. `frame` has the current time (`at`), the peers and the id of the leader.
 * `segments` maps each peer id to the periods in which the peer had one role, as [{from, role, term}], oldest first.
 */
export function drawTimeline({ frame, segments }, windowMillis) {
  const canvas = $('timeline');
  const peers = frame.peers.map((peer) => peer.id);
  const names = shorten(peers);
  const width = canvas.parentElement.clientWidth - 36;
  const height = TOP + peers.length * ROW + FOOT;
  canvas.style.height = height + 'px';
  const context = sharp(canvas, width, height);
  const end = frame.at;
  const begin = end - windowMillis;
  const x = (at) => LEFT + ((Math.max(begin, at) - begin) / windowMillis) * (width - LEFT);
  const colors = { LEADER: color('accent'), CANDIDATE: color('amber'), PRE_CANDIDATE: color('amber'), RECOVERING: color('amber'), JOINING: color('amber'), FOLLOWER: color('line'), DOWN: null };
  const ink = color('ink');
  const muted = color('muted');
  const elections = [];
  context.textBaseline = 'middle';
  peers.forEach((peer, row) => {
    const y = TOP + row * ROW;
    context.fillStyle = ink;
    context.font = font(13, 600);
    context.fillText(names.get(peer), 0, y + ROW / 2);
    const list = segments.get(peer) ?? [];
    list.forEach((segment, i) => {
      const until = list[i + 1]?.from ?? end;
      if (until < begin) {
        return;
      }
      if (segment.role === 'LEADER' && segment.from >= begin) {
        elections.push(segment);
      }
      const from = x(segment.from);
      const wide = Math.max(2, x(until) - from);
      const fill = colors[segment.role];
      if (fill) {
        context.fillStyle = fill;
        const tall = segment.role === 'FOLLOWER' ? 4 : 12;
        context.beginPath();
        context.roundRect(from, y + (ROW - tall) / 2, wide, tall, segment.role === 'FOLLOWER' ? 0 : 3);
        context.fill();
      }
    });
  });
  terms(context, elections, x, muted, width);
  context.fillStyle = muted;
  context.font = font(11);
  for (let third = 0; third <= 3; third++) {
    const seconds = (third * windowMillis) / 3000;
    const ago = seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`;
    context.textAlign = third === 0 ? 'right' : third === 3 ? 'left' : 'center';
    context.fillText(third === 0 ? 'now' : `\u2212${ago}`, x(end - seconds * 1000), height - 7);
  }
  context.textAlign = 'left';
  attribute(canvas, 'aria-label', description(elections, frame));
}

/**
 * Labels each won election with its term. The latest is drawn first, so that older labels are omitted if they overlap.
 */
function terms(context, elections, x, muted, width) {
  context.font = font(11);
  context.fillStyle = muted;
  context.textAlign = 'left';
  let free = width + 8;
  for (const { from, term } of elections.sort((a, b) => b.from - a.from)) {
    const label = 'term ' + term;
    const wide = context.measureText(label).width;
    const at = Math.min(x(from), width - wide);
    if (at + wide + 8 <= free) {
      context.fillText(label, at, 8);
      free = at;
    }
  }
}

function description(elections, { leader, at: end }) {
  const now = leader ? `${leader} leads now.` : 'There is no leader now.';
  const last = elections[0];
  return `${now} ${plural(elections.length, 'election')} won in the displayed time${last ? `, the last ${Math.round((end - last.from) / 1000)} seconds ago` : ''}.`;
}
