// Draws the headline of the ticket office demo's page, and a card for each node with its Raft state and its Cluster
// Sharding shards. The role, term and commit index are those of the node's peer in the first of the Raft groups that
// store the demo's events. The data of a node is a NodeObserver.ObservedNode (see NodeObserver.java).

import { withToken } from '../console/api.js';
import { enable } from '../console/controls.js';
import { $, attribute, el, number, text } from '../console/dom.js';
import { act } from '../dashboard/actions.js';
import { calm } from '../dashboard/canvas.js';
import { roleOf } from '../dashboard/state.js';

const MOVE = { duration: 700, easing: 'ease-in-out' };

const cards = new Map();
const chips = new Map(); // shard id -> the shard's element, which moves between the cards of the nodes

const kill = (button, id) => act(button, `demo/nodes/${id}/kill`, undefined, `${id} was killed.`);
const start = (button, id) => act(button, `demo/nodes/${id}/start`, undefined, `${id} was started from its own disk.`);

export function drawNodes({ nodes, failover }, leader) {
  const hasQuorum = nodes.filter((node) => node.state !== 'down').length > nodes.length / 2;
  const leadership = leader ? `${leader.id} leads in term ${leader.term}` : 'Electing a leader';
  text($('headline'), hasQuorum ? leadership : 'No quorum: start a node');
  $('headline').classList.toggle('leaderless', !leader || !hasQuorum);
  text($('outage'), outage(nodes, hasQuorum));
  drawNextAction(nodes.find((node) => node.state === 'down') ?? nodes.find((node) => node.state === 'starting'), leader);
  for (const node of nodes) {
    draw(cards.get(node.id) ?? create(node.id), node);
  }
  drawShards(nodes, failover);
}

/** Returns why no show sells seats, or '' in the case of an ordinary failover, which failover.js explains. */
function outage(nodes, hasQuorum) {
  if (!hasQuorum) {
    return 'Nothing sells, because the journal needs a majority of the nodes. A node without a majority downs itself, and the demo restarts it.';
  }
  return nodes.some((node) => node.shards.length > 0) ? ''
    : 'Nothing sells until the shards run again. After the loss of their majority, the nodes first wait until no former member can still be running,'
      + ' and then form a new Pekko Cluster. That takes about half a minute.';
}

/**
 * Updates the main button, which kills the leader if all nodes are up. Otherwise the button starts the stopped node, so
 * that pressing it repeatedly cannot cost the cluster its quorum.
 */
function drawNextAction(stopped, leader) {
  const button = $('next-action');
  text(button, stopped ? `Start ${stopped.id} again` : 'Kill the leader');
  enable(button, stopped ? stopped.state === 'down' : leader);
  button.onclick = () => (stopped ? start(button, stopped.id) : kill(button, leader.id));
}

function create(id) {
  const figure = (label, value) => el('div', {}, el('dt', {}, label), value);
  const card = {
    role: el('span'),
    console: el('a', { target: '_blank', 'aria-label': `Console of ${id}` }, 'Console'),
    power: el('button', { type: 'button' }),
    term: el('dd', { class: 'term' }),
    commit: el('dd', { class: 'commit' }),
    count: el('dd'),
    shards: el('ul', { class: 'shards', 'aria-label': `Shards of ${id}` }),
  };
  card.item = el('li', { class: 'card node', 'data-node': id },
    el('div', { class: 'card-head' }, el('h2', {}, id), card.role, card.console, card.power),
    el('dl', { class: 'figures' }, figure('Term', card.term), figure('Commit index', card.commit), figure('Shards', card.count)),
    card.shards);
  $('nodes').append(card.item);
  cards.set(id, card);
  return card;
}

function draw(card, node) {
  const role = node.state === 'down' ? 'down' : roleOf(node) ?? 'starting';
  const [label, action] = node.state === 'up' ? ['Kill', kill] : ['Start', start];
  attribute(card.item, 'data-role', role);
  attribute(card.role, 'class', `role ${['leader', 'follower', 'down'].includes(role) ? role : 'transitional'}`);
  text(card.role, role);
  card.console.hidden = !node.console;
  attribute(card.console, 'href', node.console ?? '');
  card.console.onclick = (event) => {
    event.preventDefault();
    window.open(withToken(node.console), '_blank', 'noopener');
  };
  text(card.power, label);
  attribute(card.power, 'aria-label', `${label} ${node.id}`);
  enable(card.power, node.state !== 'starting');
  card.power.onclick = () => action(card.power, node.id);
  text(card.term, number(node.term));
  text(card.commit, number(node.commitIndex));
  text(card.count, number(node.shards.length));
}

/**
 * Puts each shard on the card of its node. A shard that is not running on any node stays on the card of its last node,
 * and gets the CSS class `lost`.
 */
function drawShards(nodes, failover) {
  const running = new Map(nodes.flatMap((node) => node.shards.map((shard) => [shard.id, { ...shard, node: node.id }])));
  for (const { id, shows, node } of running.values()) {
    const chip = chips.get(id) ?? el('li', { class: 'shard', title: `Shard ${id}` }, el('b', {}, id), el('span'));
    chips.set(id, chip);
    if (shows.length > 0) {
      text(chip.lastChild, shows.join(', '));
    }
    chip.classList.toggle('moved', failover?.movedShards[id] === node);
    move(chip, cards.get(node).shards);
  }
  chips.forEach((chip, id) => chip.classList.toggle('lost', !running.has(id)));
}

/** Moves a shard's element into the shard list of a node, with an animation unless the user prefers reduced motion. */
function move(chip, list) {
  const { parentElement: previous, offsetLeft: x, offsetTop: y } = chip;
  if (previous !== list) {
    list.append(chip);
    if (previous && !calm.matches) {
      chip.animate({ translate: [`${x - chip.offsetLeft}px ${y - chip.offsetTop}px`, '0 0'] }, MOVE);
    }
  }
}
