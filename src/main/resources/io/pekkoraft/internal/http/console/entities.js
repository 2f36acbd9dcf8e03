// Lists the entities of a type, and shows the events of one.

import { $, el, redraw, text } from './dom.js';
import { getJson, keepDigits, post } from './api.js';

const PAGE = 50;

const types = new Set();
let listedAt = null; // The cluster's condition at the last listing of the types.
let lookups = 0; // Identifies the latest look-up, so that a late answer to an earlier one is dropped.

/** Shows the form only where it works. */
export function offerEntities({ eventStore, access, traffic, condition }) {
  $('entities-card').hidden = !eventStore;
  $('lookup').hidden = !access.payloads;
  if (!access.payloads) {
    text($('lookup-note'), 'This server shows entities only with an admin token. Set pekko-raft.http.admin-token on the node.');
  } else if (eventStore) {
    // Names in parentheses stand for several types, or none.
    addTypes(traffic.map(({ type }) => type).filter((type) => !type.startsWith('(')));
    if (condition !== listedAt) { // A listing wakes all groups, so it is not repeated regularly.
      listedAt = condition;
      listTypes();
    }
  }
}

function addTypes(names) {
  names.forEach((name) => types.add(name));
  const chosen = $('type').value;
  redraw($('type'), [...types].sort(), (sorted) => sorted.map((type) => el('option', { value: type, selected: type === chosen }, type)));
  if (!lookups) {
    text($('lookup-note'), types.size ? 'Look up an entity to read its events.' : 'No type is known yet.');
  }
}

async function listTypes() {
  try {
    addTypes((await getJson('raft/entities/types')).types);
  } catch {
    // A group is unavailable. The types with traffic can still be looked up.
  }
}

function lookUp() {
  const [type, entity] = [$('type').value, $('entity').value];
  lookups++;
  $('ids').replaceChildren();
  $('stored').replaceChildren();
  if (entity === '') {
    load('list', { type }, 'after', (page) => showIds(type, page));
  } else {
    load('events', { type, entity }, 'from', (page) => showEvents(type, entity, page));
  }
}

/** Shows one page, and offers the next. `cursor` names the field that continues the request. */
async function load(action, request, cursor, show) {
  const lookup = lookups;
  $('more').hidden = true;
  try {
    const response = await post(`raft/entities/${action}`, { ...request, limit: PAGE });
    const page = JSON.parse(await response.text(), keepDigits);
    if (lookup === lookups) {
      show(page);
      $('more').hidden = page.next === undefined;
      $('more').onclick = () => load(action, { ...request, [cursor]: page.next }, cursor, show);
    }
  } catch (failure) {
    if (lookup === lookups) {
      text($('lookup-note'), failure.message);
    }
  }
}

function showIds(type, { entities }) {
  const open = (id) => () => {
    $('entity').value = id;
    lookUp();
  };
  $('ids').append(...entities.map((id) => el('li', {}, el('button', { type: 'button', onclick: open(id) }, id))));
  text($('lookup-note'), $('ids').children.length ? `Entities of type ${type}, in no particular order.` : `There is no entity of type ${type}.`);
}

function showEvents(type, entity, { events, group }) {
  $('stored').append(...events.map(eventItem));
  text($('lookup-note'), $('stored').children.length
    ? `Events of ${type} ${entity}, stored in group ${group}.`
    : `${type} ${entity} has no stored events.`);
}

function eventItem(event) {
  const payload = 'event' in event ? JSON.stringify(event.event, null, 2)
    : event.text ?? `It can't be read: ${event.unreadable}\nbase64: ${event.base64}`;
  return el('li', {},
    el('div', {},
      el('b', { title: event.manifest }, `${event.sequenceNr} \u00b7 ${event.manifest.replace(/.*[.$]/, '') || 'event'}`),
      el('small', {}, event.timestamp),
      event.tags.length ? el('small', {}, `tags: ${event.tags.join(', ')}`) : ''),
    el('pre', {}, payload));
}

$('lookup').addEventListener('submit', (event) => {
  event.preventDefault();
  lookUp();
});
