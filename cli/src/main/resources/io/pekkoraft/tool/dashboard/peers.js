// The dashboard's list of peers. Each row shows the Raft state of a peer, and has buttons for actions on that peer.

import { $, attribute, el, number, text } from '../console/dom.js';
import { getJson } from '../console/api.js';
import { enable } from '../console/controls.js';
import { act, confirmed } from './actions.js';
import { TRANSITIONAL_ROLES, roleOf, state } from './state.js';

const EXPLAIN_MILLIS = 2000;

const rows = new Map();

export function drawPeers() {
  const { frame } = state;
  const list = $('peers');
  for (const [id, row] of rows) {
    if (!frame.peers.some((peer) => peer.id === id)) {
      row.item.remove();
      rows.delete(id);
    }
  }
  for (const peer of frame.peers) {
    if (!rows.has(peer.id)) {
      rows.set(peer.id, create(peer.id));
      list.append(rows.get(peer.id).item);
    }
    draw(rows.get(peer.id), peer);
  }
}

/** Opens the actions of a peer, and scrolls to them. */
export function showPeer(id) {
  const row = rows.get(id);
  if (row) {
    open(row, true);
    row.item.scrollIntoView({ block: 'nearest' });
    row.toggle.focus({ preventScroll: true });
  }
}

function button(label, name, onclick) {
  return el('button', { type: 'button', 'data-action': name, onclick }, label);
}

function create(id) {
  const row = { id, peer: null, opened: false };
  const control = (verb) => () => act(row.power, `demo/peers/${encodeURIComponent(id)}/${verb}`, undefined, DONE[verb](id));
  row.badge = el('span', { class: 'role' });
  row.isolatedBadge = el('span', { class: 'role isolated', hidden: true }, 'isolated');
  row.facts = el('div', { class: 'facts' });
  row.power = button('Stop', 'power', () => control(row.peer.role ? 'stop' : 'start')());
  row.isolate = button('Isolate', 'isolate', (e) => act(e.currentTarget, `demo/peers/${encodeURIComponent(id)}/${row.peer.isolated ? 'heal' : 'isolate'}`, undefined, DONE[row.peer.isolated ? 'heal' : 'isolate'](id)));
  row.toggle = el('button', { type: 'button', class: 'quiet', 'aria-expanded': 'false', 'aria-controls': 'more-' + id, 'aria-label': `More about ${id}`, onclick: () => open(row, !row.opened) }, 'More');
  row.restart = button('Restart', 'restart', (e) => act(e.currentTarget, `demo/peers/${encodeURIComponent(id)}/restart`, undefined, DONE.restart(id)));
  row.transfer = button('Make leader', 'transfer', (e) => act(e.currentTarget, 'raft/transfer', { to: id }, `Leadership transferred to ${id}.`));
  row.snapshot = button('Take a snapshot', 'snapshot', (e) => act(e.currentTarget, 'raft/snapshot', { peer: id }, (json) => `${id} has a snapshot up to entry ${json[id].index}.`));
  row.remove = button('Remove', 'remove', (e) => confirmed(e.currentTarget, `Remove ${id} from the group?`, (b) => act(b, 'raft/members', { remove: [id], from: state.frame.members.version }, `${id} is no longer a member of the group.`)));
  row.why = el('p', { class: 'why', 'aria-live': 'polite' });
  row.more = el('div', { class: 'more', id: 'more-' + id, hidden: true },
    el('div', { class: 'buttons' }, row.transfer, row.snapshot, row.restart, row.remove), row.why);
  row.item = el('li', { class: 'peer', 'data-peer': id },
    el('div', { class: 'peer-row' },
      el('span', { class: 'peer-id' }, id),
      el('div', { class: 'peer-main' }, row.badge, row.isolatedBadge, row.facts),
      el('div', { class: 'peer-buttons' }, row.power, row.isolate, row.toggle)),
    row.more);
  return row;
}

const DONE = {
  stop: (id) => `${id} has stopped.`,
  start: (id) => `${id} has started and caught up.`,
  restart: (id) => `${id} has restarted and caught up.`,
  isolate: (id) => `${id} is disconnected from the other peers.`,
  heal: (id) => `${id} is connected to the other peers again.`,
};

function open(row, opened) {
  row.opened = opened;
  row.more.hidden = !opened;
  row.toggle.setAttribute('aria-expanded', String(opened));
  text(row.toggle, opened ? 'Less' : 'More');
  if (opened) {
    text(row.why, '\u2026');
    explain(row);
  }
}

/**
 * Fetches and shows the node's diagnosis of the peer, which says what, if anything, keeps the peer from making
 * progress.
 */
async function explain(row) {
  row.explainedAt = Date.now();
  try {
    const explained = (await getJson('raft/explain')).peers[row.id];
    text(row.why, explained ? explained.description : `This node has no information about ${row.id}.`);
  } catch (failure) {
    text(row.why, failure.message);
  }
}

function draw(row, peer) {
  row.peer = peer;
  const role = roleOf(peer);
  const controls = state.hello?.peerControls ?? false;
  if (row.opened && Date.now() - row.explainedAt > EXPLAIN_MILLIS) {
    explain(row);
  }
  attribute(row.item, 'data-role', role);
  attribute(row.item, 'data-controls', controls);
  attribute(row.badge, 'class', `role ${role === 'leader' ? 'leader' : role === 'down' ? 'down' : TRANSITIONAL_ROLES.has(peer.role) ? 'transitional' : ''}`);
  text(row.badge, role === 'down' && !controls ? 'no reply' : role);
  row.isolatedBadge.hidden = !peer.isolated;
  text(row.facts, facts(peer));
  for (const part of [row.power, row.isolate, row.restart]) {
    part.hidden = !controls;
  }
  if (row.power.getAttribute('aria-busy') !== 'true') {
    text(row.power, peer.role ? 'Stop' : 'Start');
    attribute(row.power, 'aria-label', `${peer.role ? 'Stop' : 'Start'} ${peer.id}`);
  }
  if (row.isolate.getAttribute('aria-busy') !== 'true') {
    text(row.isolate, peer.isolated ? 'Heal' : 'Isolate');
    attribute(row.isolate, 'aria-label', `${peer.isolated ? 'Heal' : 'Isolate'} ${peer.id}`);
    enable(row.isolate, peer.role || peer.isolated);
  }
  enable(row.transfer, role === 'follower');
  enable(row.snapshot, peer.role);
  enable(row.restart, peer.role);
  enable(row.remove, state.frame.members && peer.member);
}

function facts(peer) {
  if (!peer.role) {
    return state.hello?.peerControls ? 'The peer is not running.' : 'The peer is not running, or is unreachable.';
  }
  const parts = ['term ' + peer.term, peer.votedFor ? 'voted ' + peer.votedFor : 'no vote'];
  if (peer.incarnationMismatch) {
    return 'The peer has lost its disk. Restart it with its former data, or remove it and add it again.';
  }
  const follower = state.frame.followers?.[peer.id];
  const leader = state.frame.peers.find((other) => other.id === state.frame.leader);
  if (follower && leader && leader.last > follower.match && follower.state === 'REPLICATE') {
    parts.push(`${number(leader.last - follower.match)} behind the leader`);
  }
  if (follower && follower.state !== 'REPLICATE') {
    parts.push(follower.state === 'SNAPSHOT' ? 'receiving a snapshot' : 'probed by the leader');
  }
  parts.push(`applied ${number(peer.applied)}`);
  if (peer.electionTimer) {
    parts.push(`election timeout ${peer.electionTimer.totalMillis} ms`);
  }
  return parts.join(' \u00b7 ');
}
