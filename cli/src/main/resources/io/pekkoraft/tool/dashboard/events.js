// The dashboard's list of Raft events, such as role changes and membership changes. The latest event is at the top.

import { $, el } from '../console/dom.js';

const MAX_EVENTS = 200;

const latest = new Map(); // peer id -> the list item and repeat count of the peer's most recent event

/**
 * Adds an event to the list. If the event repeats the peer's previous event, the existing item is counted up and moved
 * to the top instead, so that repetitions do not displace other events.
 */
export function addEvent(event) {
  const description = describe(event);
  const when = new Date(event.at);
  const last = latest.get(event.peer);
  if (last?.description === description) {
    last.count++;
    last.counter.textContent = `\u00d7${last.count}`;
    time(last.time, when);
    $('events').prepend(last.item);
    return;
  }
  const lead = event.kind === 'RoleChanged' && event.role === 'LEADER';
  const counter = el('span', { class: 'count' });
  const at = el('time');
  time(at, when);
  const item = el('li', {}, at,
    el('span', { class: 'who' }, event.peer),
    el('span', { class: event.warning ? 'warning' : lead ? 'lead' : '' }, description, ' ', counter));
  latest.set(event.peer, { description, count: 1, counter, time: at, item });
  add(item);
}

function time(element, when) {
  element.setAttribute('datetime', when.toISOString());
  element.textContent = when.toLocaleTimeString('en-GB');
}

export function addGap(count) {
  latest.clear();
  add(el('li', {}, el('span', { class: 'gap' }, `This page was too slow or disconnected, and has missed ${count} updates.`)));
}

function add(item) {
  const list = $('events');
  list.prepend(item);
  while (list.children.length > MAX_EVENTS) {
    list.lastChild.remove();
  }
}

function describe(event) {
  if (event.kind === 'ConfigurationChanged') {
    const { voters, outgoing, learners } = event.members;
    const all = `voters ${voters.join(', ') || 'none'}${outgoing.length ? ` (joint consensus with the old voters ${outgoing.join(', ')})` : ''}${learners.length ? `; learners ${learners.join(', ')}` : ''}`;
    return `${event.committed ? 'knows that this configuration is committed' : 'uses this configuration'}: ${all}`;
  }
  if (event.kind !== 'RoleChanged') {
    return event.description;
  }
  const what = {
    LEADER: 'leads',
    FOLLOWER: event.leader ? `follows ${event.leader}` : 'is waiting for a leader',
    PRE_CANDIDATE: 'becomes a pre-candidate: it has not heard from a leader, and asks whether it could win an election',
    CANDIDATE: 'becomes a candidate',
    RECOVERING: 'is reading its stored Raft state',
    JOINING: 'belongs to no group yet',
  }[event.role];
  return `${what}, term ${event.term}`;
}
