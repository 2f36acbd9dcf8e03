// The web console's form for inspecting stored entities. It lists persistence ids, shows the events, snapshots or
// durable state of one entity, and finds events by tag or time range. EntitiesRoute.java describes the requests.

import { $, el, redraw, text } from './dom.js';
import { getJson, keepDigits, post } from './api.js';
import { offerMore, passFocus } from './controls.js';
import { readNow } from './units.js';

/**
 * The kinds of look-up, keyed by the last segment of their path. `field` is the request field that takes the user's
 * input, and `cursor` is the request field that takes the position of the next page. `batch` is the number of items
 * that are shown at a time, and `hint` is the input's placeholder. `found` and `none` are the notes for a result with
 * and without items.
 */
const SUBJECTS = {
  list: { field: 'prefix', cursor: 'after', batch: 50, hint: 'prefix, or empty for all', found: 'Persistence ids, in no particular order.', none: 'There is no such id.' },
  events: { field: 'id', cursor: 'from', batch: 50, found: 'Events, the oldest first.', none: 'This id has no events. It may have snapshots or a durable state.' },
  snapshots: { field: 'id', cursor: 'from', batch: 5, found: 'Snapshots, the newest first.', none: 'This id has no snapshot.' },
  state: { field: 'id', batch: 1, found: 'The durable state, with its revision.', none: 'This id has no durable state.' },
  find: { field: 'tag', cursor: 'after', batch: 50, hint: 'tag, or empty for all', found: 'Events, in the order of their offsets.', none: 'There is no such event.' },
};
const MAX_BATCH_CHARACTERS = 1 << 20;
const TYPE_SEPARATOR = '|'; // Pekko's PersistenceId.DefaultSeparator
const MAX_SEARCHED_TYPES = 20;
const MAX_SUGGESTIONS_PER_TYPE = 5;
const INTRODUCTION = $('lookup-note').textContent;

let listedAt = null; // The cluster's health (`condition`) when the namespaces were last listed.
let lookups = 0; // Identifies the latest look-up, so that a late answer to an earlier one is dropped.
let field = 'prefix';
let name = ''; // The prefix, id or tag to look up. The input element would drop the line breaks of a listed id.

/** Shows the form if the cluster has an event store and the server allows reading the application's data. */
export function offerEntities({ eventStore, access, condition }) {
  $('entities-card').hidden = !eventStore;
  if ($('lookup').hidden && access.payloads) {
    clear();
  }
  $('lookup').hidden = !access.payloads;
  if (!access.payloads) {
    text($('lookup-note'), 'Entities need the admin token, which this server accepts only over HTTPS, on a loopback address, or with pekko-raft.trusted-network = on.');
  } else if (eventStore && condition !== listedAt) { // Listing reads from all groups, so repeat it only on a change.
    listedAt = condition;
    listNamespaces();
  }
}

async function listNamespaces() {
  try {
    const { namespaces } = await getJson('raft/entities/namespaces');
    redraw($('namespaces'), namespaces, (names) => names.map((value) => el('option', { value })));
    $('namespace').hidden &&= !namespaces.length;
  } catch {
    $('namespace').hidden = false; // A group is unavailable. The user can still type a name.
  }
}

function choose(action, newName) {
  field = SUBJECTS[action].field;
  name = newName;
  $('subject').value = action;
  Object.assign($('entity'), { value: name, required: field === 'id', placeholder: SUBJECTS[action].hint ?? 'persistence id' });
  $('range').hidden = $('since').disabled = $('until').disabled = action !== 'find';
}

const timeOf = (input) => (input.disabled || !input.value ? undefined : new Date(input.valueAsNumber).toISOString());

function clear() {
  lookups++;
  for (const list of [$('ids'), $('stored')]) {
    passFocus(list, $('lookup-note'));
    list.replaceChildren();
  }
  $('more').hidden = true;
  text($('lookup-note'), INTRODUCTION);
}

function lookUp() {
  clear();
  load($('subject').value, { namespace: $('namespace').value, [field]: name || undefined, since: timeOf($('since')), until: timeOf($('until')) });
}

/**
 * Loads and shows one batch of items, and offers the next batch with the More button. A batch may need many requests,
 * because the server can return an empty page for a search that has further results.
 */
async function load(action, request) {
  const { cursor, batch, found, none } = SUBJECTS[action];
  const lookup = lookups;
  const list = $(action === 'list' ? 'ids' : 'stored');
  const wanted = list.children.length + batch;
  let characters = 0;
  let page;
  text($('lookup-note'), 'Searching\u2026');
  try {
    do {
      const body = await (await post(`raft/entities/${action}`, { ...request, limit: wanted - list.children.length })).text();
      if (lookup !== lookups) {
        return;
      }
      characters += body.length;
      page = JSON.parse(body, keepDigits);
      list.append(...rowsOf(page, request));
      request = { ...request, [cursor]: page.next };
    } while ('next' in page && list.children.length < wanted && characters < MAX_BATCH_CHARACTERS);
    offerMore($('more'), list, 'next' in page && (() => load(action, request)));
    const isFound = list.children.length || 'next' in page;
    text($('lookup-note'), [isFound ? found : none, page.group && `The id belongs to group ${page.group}.`, readNow()].filter(Boolean).join(' '));
    const entered = request.prefix ?? request.id;
    if (!isFound && entered && !entered.includes(TYPE_SEPARATOR)) {
      const ids = await withEntityType(entered, request.namespace).catch(() => []);
      if (lookup === lookups) {
        const example = ids[0] ?? `Type${TYPE_SEPARATOR}${entered}`;
        $('lookup-note').append(` A persistence id usually starts with the entity's type, as in ${example}.`);
        $('ids').append(...ids.map((id) => el('li', {}, link(id, request.namespace, action === 'list' ? 'events' : action))));
      }
    }
  } catch (failure) {
    if (lookup === lookups) {
      text($('lookup-note'), failure.message);
    }
  }
}

/**
 * Returns stored persistence ids whose entity id starts with `entityId`. The store can search only by prefix, so the
 * entity types are taken from one page of all ids, which is a sample because its order is that of a hash.
 */
async function withEntityType(entityId, namespace) {
  const list = async (request) => (await (await post('raft/entities/list', { namespace, ...request })).json()).ids;
  const types = new Set((await list({})).map((id) => id.slice(0, id.indexOf(TYPE_SEPARATOR) + 1)).filter(Boolean));
  const searches = [...types].slice(0, MAX_SEARCHED_TYPES).map((type) => list({ prefix: type + entityId, limit: MAX_SUGGESTIONS_PER_TYPE }));
  return (await Promise.all(searches)).flat().sort();
}

function rowsOf({ ids, items }, request) {
  return ids ? ids.map((id) => el('li', {}, link(id, request.namespace)))
    : items.map((item) => itemRow(item, 'id' in request ? '' : link(item.id, request.namespace)));
}

function link(id, namespace, action = 'events') {
  const open = () => {
    $('namespace').value = namespace;
    choose(action, id);
    lookUp();
  };
  return el('button', { type: 'button', onclick: open }, id);
}

function itemRow({ sequenceNr, revision, timestamp, tags, payload }, entity) {
  const value = 'json' in payload ? JSON.stringify(payload.json, null, 2)
    : payload.text ?? `The payload can't be shown: ${payload.unreadable}${payload.base64 ? `\nbase64: ${payload.base64}` : ''}`;
  return el('li', {},
    el('div', {},
      el('b', { title: payload.manifest }, `${sequenceNr ?? revision} \u00b7 ${payload.manifest.replace(/.*[.$]/, '') || 'value'}`),
      el('small', {}, timestamp),
      tags.length ? el('small', {}, `tags: ${tags.join(', ')}`) : '',
      entity),
    el('pre', {}, value));
}

choose('list', '');
$('entity').addEventListener('input', () => {
  name = $('entity').value;
});
$('subject').addEventListener('change', () => {
  const action = $('subject').value;
  choose(action, action === 'find' || field === 'tag' ? '' : name);
  if (name) {
    lookUp();
  } else {
    clear();
  }
});
$('lookup').addEventListener('submit', (event) => {
  event.preventDefault();
  lookUp();
});
