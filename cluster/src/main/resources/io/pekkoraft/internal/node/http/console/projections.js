// The web console's section for projections. It lists each projection with its instances (one for each ProjectionId),
// pauses and resumes projections, and shows their failures, skipped events and the rows of their views. A view is a
// read model that a projection fills and that is kept in the event store. ProjectionStatus.java describes the data.

import { $, el, number, redraw, text } from './dom.js';
import { getJson, keepDigits, post } from './api.js';
import { messageLine, offerMore } from './controls.js';
import { UNKNOWN, age, bytes, duration, plural, readNow } from './units.js';

const PAGE = 50;
const COLORS = { running: 'healthy', waiting: 'degraded', unknown: 'degraded', failing: 'unavailable', stopped: 'unavailable' };
/**
 * The labels for a projection that has a gap, that is, has missed events of its source. `accepted` means that the
 * application or an operator has accepted the gap (see ProjectionStatus.Gap).
 */
const GAPS = {
  accepted: { text: 'a gap was accepted', color: 'degraded' },
  missed: { text: 'the projection has missed events', color: 'unavailable' },
};

let bodies = new Map(); // projection name -> the two tbody elements for its heading and for its instances
const detailsNote = messageLine($('details-note'));
let detailsOf = null; // The name of the projection whose details are shown.
let isPolling = false;
let requests = 0; // Identifies the latest request, so that a late answer to an earlier one is dropped.

/**
 * Fetches and draws the list of projections. This request is separate from the request for the cluster's status, so
 * that a Raft group that does not respond delays no other part of the page.
 */
export async function pollProjections({ eventStore, access, time }) {
  if (eventStore && !isPolling) {
    isPolling = true;
    const listing = await getJson('raft/projections').catch(() => null);
    isPolling = false;
    if (listing) {
      draw(listing, access, time);
    } else {
      text($('projections-note'), 'The list of projections could not be refreshed.');
    }
  }
}

function draw({ projections, silentGroups, silentNodes }, access, now) {
  $('projections-card').hidden = !projections.length && !silentGroups.length;
  $('projections').hidden = !projections.length;
  text($('projections-note'), [
    silentGroups.length ? `The list may be incomplete: no answer from ${plural(silentGroups.length, 'group')}.` : '',
    silentNodes.length ? `It is unknown which projection instances run on ${silentNodes.join(', ')}.` : ''].join(' ').trim());
  detailsNote.update(new Map(projections.map(({ name, state }) => [name, state])));
  if (detailsOf !== null && !silentGroups.length && !projections.some(({ name }) => name === detailsOf)) {
    clearDetails();
  }
  redraw($('projections'), projections.map(({ name }) => name), (names) => {
    // Existing rows are kept, so that their buttons can keep the focus.
    bodies = new Map(names.map((name) => [name, bodies.get(name) ?? [el('tbody', { 'data-projection': name }), el('tbody', { 'data-instances': name })]]));
    return [$('projections').tHead, ...[...bodies.values()].flat()];
  });
  for (const { name, state, view, instances, skipped, partitionOffsets, rebuild, gap, heldBack } of projections) {
    const [heading, body] = bodies.get(name);
    // The sizes and counts change all the time, so they are set separately. Redrawing the heading for each change could
    // replace a button during a click.
    redraw(heading, { name, state, gap, access, skipped, tables: view && view.tables.map((it) => it.name), hasFailed: instances.some((it) => it.lastFailure) }, headingRow);
    text(heading.querySelector('small'), [view && size(view), rebuild && rebuildText(rebuild), GAPS[gap]?.text,
      heldBack && `holds back ${plural(heldBack.events, 'deleted event')} from erasure`].filter(Boolean).join('; '));
    redraw(body, [instances.map((it) => ({ ...it, lastFailure: it.lastFailure && age(it.lastFailure.time, now) })), partitionOffsets],
      ([shown]) => [...shown.map(instanceRow), ...Object.entries(partitionOffsets).map(partitionRow)]);
  }
}

const badge = (state) => el('span', { class: `state ${COLORS[state] ?? ''}` }, state);

const rowCount = (rows) => `${number(rows)} ${rows === 1 ? 'row' : 'rows'}`;

const size = (view) => [rowCount(view.rows), bytes(view.bytes),
  ...view.tables.filter((it) => it.name).map((it) => `${rowCount(it.rows)} in ${it.name}${it.lacksEvents ? ' (has missed events)' : ''}`),
  ...view.incompleteIndexes.map((index) => `${view.failedIndexes.includes(index) ? 'failed' : 'filling'} index ${index}`)].join(', ');

function rebuildText({ progress: { state, view, instances }, waitsFor, frozen, abandonedSwitches }) {
  const lag = Math.max(0, ...instances.map((it) => it.lagMillis ?? 0));
  return [`rebuild ${state}`, view && size(view), lag && `${duration(lag)} behind`, waitsFor && `waits for ${waitsFor}`,
    frozen ? 'old rows frozen (not updated)' : abandonedSwitches && 'an attempt to switch to the new rows was abandoned'].filter(Boolean).join(', ');
}

function headingRow({ name, state, gap, access, skipped, tables, hasFailed }) {
  const button = (isOffered, label, onclick) => (isOffered ? el('button', { type: 'button', name: label, 'aria-label': `${label}: ${name}`, onclick }, label) : '');
  const tableButtons = (access.payloads ? tables ?? [] : []).filter(Boolean).map((table) => button(true, `Rows of ${table}`, () => showRows(name, table, '')));
  const heading = el('tr', {},
    el('th', { scope: 'row' }, name, el('small')),
    el('td', {}, badge(state)),
    el('td', { colspan: 4 }, el('div', { class: 'inline' },
      button(access.payloads && hasFailed, 'Failures', () => showFailures(name)),
      GAPS[gap] ? el('span', { class: `state ${GAPS[gap].color}` }, 'incomplete') : '',
      skipped ? el('span', { class: 'state degraded' }, `${number(skipped)} skipped`) : '',
      button(access.payloads && skipped, 'Skipped events', () => showSkipped(name)),
      button(access.payloads && tables?.includes(''), 'Rows', () => showRows(name, '', '')),
      button(access.changes && state !== 'paused', 'Pause', () => change('pause', name, `Paused ${name}.`)),
      button(access.changes && ['paused', 'stopped'].includes(state), 'Resume', () => change('resume', name, `Resumed ${name}.`)))));
  // A view has up to 32 named tables, so their buttons get the whole width.
  return tableButtons.length ? [heading, el('tr', { class: 'tables' }, el('td', { colspan: 6 }, el('div', { class: 'inline' }, ...tableButtons)))] : [heading];
}

function instanceRow({ key, state, nodes, offset, lagMillis, failuresInARow, lastFailure }) {
  return el('tr', {},
    el('td', {}, key),
    el('td', {}, badge(state)),
    el('td', { class: 'optional' }, nodes.join(', ') || UNKNOWN),
    el('td', { class: 'optional' }, offset ?? UNKNOWN),
    el('td', { class: 'n' }, lagMillis === 0 ? 'none' : duration(lagMillis)),
    el('td', { class: 'n' }, lastFailure ?? UNKNOWN, failuresInARow ? el('small', {}, `${number(failuresInARow)} in a row`) : ''));
}

const partitionRow = ([key, offset]) => el('tr', { class: 'optional' }, el('td', { colspan: 3 }, `partition ${key}`), el('td', { colspan: 3 }, offset));

function clearDetails(keepsSearch = false) {
  requests++;
  detailsOf = null;
  $('row-search').hidden = !keepsSearch;
  $('more-rows').hidden = true;
  $('details').replaceChildren();
  detailsNote.show();
}

/**
 * Sends a request about one projection, which may require the admin token. `show` is called with the response, and
 * returns a note for the user. The note of a change stays while `holds` is true for the states of the projections.
 */
async function send(action, name, body, show, holds) {
  if (!body.after) {
    clearDetails(action === 'rows');
  }
  detailsOf = name;
  const request = ++requests;
  try {
    const response = await post(`raft/projections/${action}?name=${encodeURIComponent(name)}`, body);
    const result = JSON.parse(await response.text(), keepDigits);
    if (request === requests) {
      detailsNote.show(holds ? show(result) : `${show(result)} ${readNow()}`, { holds });
    }
  } catch (failure) {
    if (request === requests) {
      detailsNote.show(failure.message);
    }
  }
}

const change = (action, name, note) => send(action, name, {}, () => note, (states) => (states.get(name) === 'paused') === (action === 'pause'));

function addDetail(title, subtitle, content) {
  $('details').append(el('li', {}, el('div', {}, el('b', {}, title), el('small', {}, subtitle)), el('pre', {}, content)));
}

function showFailures(name) {
  send('status', name, {}, ({ instances }) => {
    instances.filter((it) => it.lastFailure).forEach(({ key, lastFailure }) => addDetail(key, lastFailure.time, lastFailure.text));
    return `The last failures of ${name}. The log of the instance's node has the stack trace.`;
  });
}

function showSkipped(name) {
  send('skipped', name, {}, ({ count, events }) => {
    events.forEach(({ instance, offset, persistenceId, sequenceNr, reason, cause, time }) => addDetail(
      persistenceId ? `${persistenceId}, sequence number ${sequenceNr}` : `offset ${offset}`,
      time,
      reason === 'moved' ? `Instance ${instance} was set to this offset by hand.`
        : `Instance ${instance} has failed at offset ${offset} with ${cause}. The ${reason} has skipped the event.`));
    const rest = count > events.length ? ` The list is full, so it omits ${number(count - events.length)} more.` : '';
    return `The events that ${name} has skipped, oldest first.${rest}`;
  });
}

function showRows(name, table, prefix, after) {
  const title = table ? `table ${table} of ${name}` : name;
  $('row-prefix').value = prefix;
  $('row-search').onsubmit = (event) => {
    event.preventDefault();
    showRows(name, table, $('row-prefix').value);
  };
  return send('rows', name, { table, prefix, after, limit: PAGE }, ({ rows, next }) => {
    rows.forEach(({ key, value, unreadable }) => addDetail(key, '', unreadable ? `The row can't be read: ${unreadable}` : JSON.stringify(value, null, 2)));
    offerMore($('more-rows'), $('details'), next !== null && (() => showRows(name, table, prefix, next)));
    return $('details').children.length ? `Rows of ${title}, in the order of their keys.` : `${table ? `Table ${table}` : name} has no ${prefix ? 'such row. The search matches only the start of a key' : 'rows'}.`;
  });
}
