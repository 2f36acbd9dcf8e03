// Draws the ticket office demo's failover checklist: the steps by which the cluster recovers after the user has killed
// a node, each with the time since the kill. The last step is an audit, which checks that the journal contains every
// sale that was confirmed to a customer. The data is a FailoverTimeline.Report (see FailoverTimeline.java).

import { $, el, number, redraw, text } from '../console/dom.js';
import { plural } from '../console/units.js';

const list = (names) => new Intl.ListFormat('en').format([...new Set(names)].sort());

/** The texts of each step: `expected` is shown until the step is completed, and `result` afterward. */
const STEPS = {
  leader: {
    expected: 'The other nodes elect a leader.',
    result: ({ leader }) => (leader.elected ? `${leader.id} won the election for term ${leader.term}.` : `${leader.id} remained the leader, so there was no election.`),
  },
  removed: {
    expected: 'The Raft quorum downs the node, and Pekko Cluster removes it.',
    result: ({ killed }) => `${killed.id} was downed and removed from the Pekko Cluster.`,
  },
  shards: {
    expected: 'Cluster Sharding moves the killed node\'s shards to the other nodes.',
    result: ({ killed, movedShards }) => (killed.shards.length > 0
      ? `Cluster Sharding moved ${plural(killed.shards.length, 'shard')} to ${list(Object.values(movedShards))}.`
      : `${killed.id} had no shards.`),
  },
  selling: {
    expected: 'The shows recover from the journal, and sell seats again.',
    result: () => 'Every show has sold a seat again.',
  },
  audited: {
    expected: 'An audit searches the journal for each confirmed sale.',
    result: ({ audit }) => (hasFailed(audit)
      ? `The journal is missing ${number(audit.missing)} of ${number(audit.checked)} confirmed sales, and has ${plural(audit.soldTwice, 'seat')} sold twice.`
      : `No confirmed sale is missing: the journal has all ${number(audit.checked)} sales that were checked, and no seat was sold twice.`),
  },
};

const hasFailed = (audit) => audit.missing > 0 || audit.soldTwice > 0;

export function drawFailover(failover) {
  text($('failover-of'), failover ? `since the kill of ${failover.killed.id}` : 'what happens after a kill');
  redraw($('steps'), failover, () => Object.keys(STEPS).map((name) => step(name, failover)));
}

function step(name, failover) {
  const after = failover?.steps[name];
  if (after === undefined) {
    return el('li', { 'data-step': name, class: failover ? 'waiting' : '' }, el('span', {}, STEPS[name].expected));
  }
  return el('li', { 'data-step': name, class: name === 'audited' && hasFailed(failover.audit) ? 'failed' : 'done' },
    el('span', {}, STEPS[name].result(failover)),
    el('span', { class: 'after' }, `${(after / 1000).toFixed(1)} s`));
}
