// Draws the sections of the web console that describe the cluster: the summary of its health (the "verdict"), the
// totals, the nodes, the Raft groups, the replicas that are moving between nodes, and the running queries ("readers").
// `status` is the response of GET raft/cluster (see ClusterStatus.java).

import { $, attribute, el, number, redraw, text } from './dom.js';
import { UNKNOWN, age, bytes, elapsed, millis, plural } from './units.js';

const MAX_LABELED_GROUPS = 72;
const MAX_RISKS = 6;
const NEARLY_FULL = 0.9;
const MARKS = { healthy: '\u2713', degraded: '!', unavailable: '\u2715', split: '\u2715' };
const MEMBERSHIP_STATES = { member: 'healthy', joining: 'degraded', unreachable: 'degraded', evicted: 'unavailable', 'second-cluster': 'split' };

export function drawCluster(status) {
  verdict(status);
  totals(status);
  redraw($('nodes').tBodies[0], status.nodes.map((node) => withDownTime(node, status.time)), (nodes) => nodes.map(nodeRow));
  $('nodes').classList.toggle('plain', !status.nodes.some((node) => node.info));
  redraw($('evictions'), evictions(status), (lines) => lines.map((line) => el('li', {}, line)));
  redraw($('spares'), spares(status.nodes), (lines) => lines.map((line) => el('li', {}, line)));
  redraw($('groups'), status.groups, (groups) => groups.map(tile));
  $('groups').classList.toggle('dense', status.groups.length > MAX_LABELED_GROUPS);
  text($('groups-sum'), 'select a group to see its peers');
  redraw($('risks'), risks(status.problems), (lines) => lines.map((line) => el('li', {}, line)));
  $('moves-card').hidden = !status.moves.length && !status.paused;
  $('paused').hidden = !status.paused;
  redraw($('moves').tBodies[0], status.moves, (moves) => moves.map(moveRow));
  $('readers-card').hidden = !status.readers.length;
  redraw($('readers').tBodies[0], status.readers, (readers) => readers.map(readerRow));
}

function verdict(status) {
  const ofCluster = (level) => status.problems.filter(({ peer, severity }) => !peer && severity === level);
  const isReplicated = status.groups.every(({ replicas }) => new Set(replicas.map(({ node }) => node)).size > 1);
  const [first = { text: isReplicated ? 'All data is available and fully replicated.' : status.summary }, ...others] = ofCluster('error');
  attribute($('verdict'), 'class', `verdict ${status.condition}`);
  text($('mark'), MARKS[status.condition]);
  text($('headline'), first.text.replace(/\.$/, ''));
  text($('subline'), [first.advice, ...others.map(description), outlook(status)].filter(Boolean).join(' '));
  const warnings = ofCluster('warning').map(description);
  text($('warnings'), warnings.join(' '));
  $('warnings').hidden = !warnings.length;
  document.title = `${$('headline').textContent} \u2013 Pekko Raft`;
}

const description = (problem) => problem.description;

/** Returns a text that says whether reads and writes continue, and which further failures the cluster would survive. */
function outlook({ condition, groups, nodes, problems, toleratedFailures, toleratedZoneFailures }) {
  if (condition === 'split' || !groups.length || problems.some(({ kind }) => kind === 'just-started')) {
    return '';
  }
  if (condition === 'unavailable') {
    return 'A group without a quorum serves neither reads nor writes.';
  }
  const continues = groups.some((group) => group.refusesWrites) ? 'Reads continue. ' : 'Reads and writes continue. ';
  const available = condition === 'degraded' ? continues : '';
  if (nodes.length === 1) {
    return `${available}All replicas are on this one node.`;
  }
  const any = (count, noun) => (count === 1 ? `any one ${noun}` : `any ${count} ${noun}s`);
  const zones = toleratedZoneFailures > 0 ? `, or of ${any(toleratedZoneFailures, 'zone')}`
    : toleratedZoneFailures === 0 ? ', but the failure of a zone can make groups unavailable' : '';
  return available + (toleratedFailures > 0
    ? `The cluster survives the failure of ${any(toleratedFailures, 'node')}${zones}.`
    : 'If another node fails, groups can become unavailable.');
}

function total(id, value, state = '') {
  text($(id).querySelector('dd'), value);
  attribute($(id), 'class', state);
}

function totals(status) {
  const groupsIn = (id, state) => {
    const count = status.groups.filter((group) => group.state === state).length;
    total(id, number(count), count ? state : '');
  };
  const expected = status.nodes.filter((node) => node.up || node.down);
  const up = expected.filter((node) => node.up).length;
  total('t-nodes', `${up} of ${expected.length}`, up < expected.length ? 'unavailable' : '');
  groupsIn('t-unavailable', 'unavailable');
  groupsIn('t-under', 'under-replicated');
  total('t-moves', number(status.moves.length));
  if (status.archive) {
    showArchive(status.archive, status.time);
    return;
  }
  const backup = status.lastBackup;
  total('t-backup', backup ? age(backup.time, status.time) : 'None', backup ? '' : 'degraded');
  text($('t-backup').querySelector('dt'), backup ? `Last backup, ${bytes(backup.bytes)}` : 'Last backup');
  attribute($('t-backup'), 'title', backup ? `${backup.time}, ${backup.location}` : 'To take a backup, run ctl backup DIR');
}

function showDrill(drill, now) {
  $('t-drill').hidden = false;
  total('t-drill', !drill ? 'None' : drill.failure ? 'Failed' : 'Passed', drill?.failure ? 'unavailable' : '');
  text($('t-drill').querySelector('dt'), drill ? `Restore drill, ${age(drill.time, now)}` : 'Restore drill');
  attribute($('t-drill'), 'title', drill?.time ?? 'To test the archive, schedule pekko-raft backup verify --restore');
}

function showArchive({ location, newest, age: millis, problem, lastDrill }, now) {
  showDrill(lastDrill, now);
  const value = millis < 120000 ? `${Math.round(millis / 1000)} s ago` : age(newest, now);
  total('t-backup', newest ? value : 'None', newest && !problem && millis < 60000 ? '' : 'degraded');
  text($('t-backup').querySelector('dt'), newest ? `Restorable to ${newest.slice(11, 19)} UTC` : 'Restorable instant');
  attribute($('t-backup'), 'title', [newest, location, problem].filter(Boolean).join(', '));
}

const withDownTime = (node, now) => ({ ...node, downFor: node.info?.downSince && elapsed(node.info.downSince, now) });

const note = (words) => (words ? el('small', {}, words) : '');

function evictions({ nodes, time }) {
  return nodes.filter((node) => node.info?.lastEviction)
    .map(({ name, info: { lastEviction } }) => `${name} was evicted ${age(lastEviction.time, time)}, because ${lastEviction.reason}.`);
}

function nodeRow(node) {
  const { address, membership, version, appVersion } = node.info ?? {};
  const state = node.down ? 'unavailable' : { up: 'healthy', draining: 'degraded' }[node.state] ?? '';
  return el('tr', { 'data-node': node.name },
    el('th', { scope: 'row' }, node.name, el('span', { class: 'zone' }, node.zone ?? ''), note(address)),
    el('td', {}, el('span', { class: `state ${state}` }, node.state), note(node.downFor && `for ${node.downFor}`)),
    el('td', { class: 'info' }, membership ? el('span', { class: `state ${MEMBERSHIP_STATES[membership] ?? ''}` }, membership.replace('-', ' ')) : UNKNOWN),
    el('td', { class: 'info version' }, appVersion ?? (version ? '' : UNKNOWN), note(version && `Pekko Raft ${version}`)),
    el('td', { class: 'n' }, number(node.replicas)),
    el('td', { class: 'n' }, number(node.leaders)),
    el('td', { class: 'n' }, node.disk ? bytes(node.disk.dataBytes) : UNKNOWN),
    el('td', { class: 'disk' }, ...(node.disk ? diskUse(node.disk) : [UNKNOWN])));
}

function diskUse({ freeBytes, totalBytes, full }) {
  const used = 1 - freeBytes / totalBytes;
  const words = `${bytes(freeBytes)} free of ${bytes(totalBytes)}`;
  return [meter(used, words, full ? 'unavailable' : used > NEARLY_FULL ? 'degraded' : ''), el('small', {}, words)];
}

function meter(fraction, label, state = '') {
  const filled = el('i');
  filled.style.width = `${100 * fraction}%`;
  return el('span', { class: `meter ${state}`, role: 'img', 'aria-label': label, title: label }, filled);
}

/** Returns lines that explain why some nodes hold no replica. Nodes with the same reason share a line. */
function spares(nodes) {
  const reasons = new Set(nodes.map((node) => node.whyNoReplica).filter(Boolean));
  return [...reasons].map((reason) => {
    const names = nodes.filter((node) => node.whyNoReplica === reason).map((node) => node.name);
    return `${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} no replica. ${reason}`;
  });
}

function tile(group) {
  const numbered = group.placed && /^events-(\d+)$/.exec(group.name);
  const leader = group.replicas.find((replica) => replica.leader);
  const words = `${group.name}: ${group.state}, ${group.healthyReplicas} of ${plural(group.wantedReplicas, 'replica')}${leader ? `, led by ${leader.node}` : ''}`;
  return el('a', {
    class: `${ group.state}${numbered ? '' : ' named'}`,
    href: `#group=${encodeURIComponent(group.name)}`,
    title: words,
    'aria-label': words,
    'data-group': group.name,
  }, numbered ? numbered[1] : group.name);
}

function risks(problems) {
  const lines = problems.filter(({ peer, severity }) => peer && severity !== 'notice').map(description);
  return lines.length > MAX_RISKS ? [...lines.slice(0, MAX_RISKS), 'Run ctl explain to list the other problems.'] : lines;
}

function readerRow({ query, node, readers, lagMillis }) {
  const lag = lagMillis < 60_000 ? millis(lagMillis) : elapsed(new Date(0), new Date(lagMillis));
  return el('tr', {},
    el('th', { scope: 'row' }, query), el('td', {}, node), el('td', { class: 'n' }, number(readers)),
    el('td', { class: 'n' }, lagMillis ? lag : 'none'));
}

function moveRow(move) {
  return el('tr', {},
    el('th', { scope: 'row' }, move.group), el('td', {}, move.from ?? '(added)'), el('td', {}, move.to ?? '(removed)'),
    el('td', { class: 'disk' }, meter(move.progress, `${Math.round(100 * move.progress)} %`)));
}
