// Draws the web console's table of the peers of one Raft group. The URL's fragment (#group=NAME) selects the group.
// Each row includes the peer's problems, as the command `ctl explain` reports them.

import { $, attribute, el, number, redraw, text } from './dom.js';
import { getJson } from './api.js';
import { UNKNOWN, bytes } from './units.js';

let groups = [];
let explained = null;
let asking = false;

const selected = () => groups.find(({ name }) => location.hash === `#group=${encodeURIComponent(name)}`);

export function drawGroup(status) {
  groups = status.groups;
  refresh();
}

/**
 * Redraws the table, and fetches the diagnosis of the selected group. At most one request is in flight, because a peer
 * that is down delays the response.
 */
async function refresh() {
  draw();
  const group = selected();
  if (group && !asking) {
    asking = true;
    explained = await getJson(`raft/explain?group=${encodeURIComponent(group.name)}`).catch(() => null);
    asking = false;
    draw();
  }
}

function draw() {
  const group = selected();
  $('peers-card').hidden = !group;
  for (const tile of $('groups').querySelectorAll('a')) {
    attribute(tile, 'aria-current', tile.dataset.group === group?.name);
  }
  if (group) {
    const peers = explained?.group === group.name ? explained.peers : {};
    text($('h-peers'), `Peers of ${group.name}`);
    redraw($('peers').tBodies[0], group.replicas.map((replica) => ({ ...peers[replica.peer], ...replica })), (rows) => rows.map(row));
  }
}

function row({ peer, node, problem, role, term, snapshotBytes, problems = [] }) {
  const diagnosis = problems.map((it) => (it.peer === peer ? it.text : `${it.peer} ${it.text}`)).join('; ');
  return el('tr', { 'data-peer': peer },
    el('th', { scope: 'row' }, peer),
    el('td', {}, node),
    el('td', {}, role ? el('span', { class: role === 'LEADER' ? 'state healthy' : 'state' }, role.toLowerCase().replace('_', '-')) : UNKNOWN),
    el('td', { class: 'n' }, role ? number(term) : UNKNOWN),
    el('td', { class: 'n' }, snapshotBytes ? bytes(snapshotBytes) : UNKNOWN),
    el('td', { class: problem ? 'unavailable' : 'muted' }, diagnosis || problem?.text || (role ? 'no problems found' : UNKNOWN)));
}

window.addEventListener('hashchange', () => {
  refresh();
  $('peers-card').scrollIntoView({ block: 'nearest' });
});
