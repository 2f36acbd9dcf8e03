// Lists persistence ids, and shows the events, snapshots and state of one, or the events of a tag or a time.

import { $, el, redraw, text } from './dom.js';
import { getJson, keepDigits, post } from './api.js';

/** For each request: the field that the user types, the field that continues it, and how much is shown at a time. */
const SUBJECTS = {
  list: { field: 'prefix', cursor: 'after', batch: 50, hint: 'prefix, or empty for all', found: 'Persistence ids, in no particular order.', none: 'There is no such id.' },
  events: { field: 'id', cursor: 'from', batch: 50, found: 'Events, the oldest first.', none: 'This id has no events. It may have snapshots or a durable state.' },
  snapshots: { field: 'id', cursor: 'from', batch: 5, found: 'Snapshots, the newest first.', none: 'This id has no snapshot.' },
  state: { field: 'id', batch: 1, found: 'The durable state, with its revision.', none: 'This id has no durable state.' },
  find: { field: 'tag', cursor: 'after', batch: 50, hint: 'tag, or empty for all', found: 'Events, in the order of their offsets.', none: 'There is no such event.' },
};
const MAX_BATCH_CHARACTERS = 1 << 20;

let listedAt = null; // The cluster's condition at the last listing of the namespaces.
let lookups = 0; // Identifies the latest look-up, so that a late answer to an earlier one is dropped.
let field = 'prefix';
let name = ''; // Kept apart from the input, which would drop the line breaks of a listed id.

/** Shows the form only where it works. */
export function offerEntities({ eventStore, access, condition }) {
  $('entities-card').hidden = !eventStore;
  $('lookup').hidden = !access.payloads;
  if (!access.payloads) {
    text($('lookup-note'), 'This server shows entities only with an admin token. Set pekko-raft.http.admin-token on the node.');
  } else if (eventStore && condition !== listedAt) { // A listing reads from all groups, so it is not repeated regularly.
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

function lookUp() {
  lookups++;
  $('ids').replaceChildren();
  $('stored').replaceChildren();
  load($('subject').value, { namespace: $('namespace').value, [field]: name || undefined, since: timeOf($('since')), until: timeOf($('until')) });
}

/** Shows one batch, and offers the next. A batch may take many pages, because a page of a search can be empty. */
async function load(action, request) {
  const { cursor, batch, found, none } = SUBJECTS[action];
  const lookup = lookups;
  const list = $(action === 'list' ? 'ids' : 'stored');
  const wanted = list.children.length + batch;
  let characters = 0;
  let page;
  $('more').hidden = true;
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
    $('more').hidden = !('next' in page);
    $('more').onclick = () => load(action, request);
    text($('lookup-note'), (list.children.length || 'next' in page ? found : none) + (page.group ? ` The id belongs to group ${page.group}.` : ''));
  } catch (failure) {
    if (lookup === lookups) {
      text($('lookup-note'), failure.message);
    }
  }
}

function rowsOf({ ids, items }, request) {
  return ids ? ids.map((id) => el('li', {}, link(id, request.namespace)))
    : items.map((item) => itemRow(item, 'id' in request ? '' : link(item.id, request.namespace)));
}

function link(id, namespace) {
  const open = () => {
    $('namespace').value = namespace;
    choose('events', id);
    lookUp();
  };
  return el('button', { type: 'button', onclick: open }, id);
}

function itemRow({ sequenceNr, revision, timestamp, tags, payload }, entity) {
  const value = 'json' in payload ? JSON.stringify(payload.json, null, 2)
    : payload.text ?? `It can't be shown: ${payload.unreadable}${payload.base64 ? `\nbase64: ${payload.base64}` : ''}`;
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
  }
});
$('lookup').addEventListener('submit', (event) => {
  event.preventDefault();
  lookUp();
});
