// The states of the nodes, with buttons to kill, start, add and remove them.

const TOKEN = 'pekko-raft-token';
const CONFIRM_MILLIS = 6000;
const MIN_NODES = 3;
const $ = (id) => document.getElementById(id);
const cards = new Map();

/** Asks for the admin token. Resolves to false if the user cancels. */
function askForToken() {
  return new Promise((resolve) => {
    const dialog = $('token-dialog');
    $('token').value = '';
    $('token-form').onsubmit = () => sessionStorage.setItem(TOKEN, $('token').value.trim());
    $('token-cancel').onclick = () => dialog.close('cancel');
    dialog.onclose = () => resolve(dialog.returnValue !== 'cancel');
    dialog.returnValue = '';
    dialog.showModal();
  });
}

function post(path) {
  const token = sessionStorage.getItem(TOKEN);
  return fetch(path, { method: 'POST', headers: token ? { Authorization: `Bearer ${token}` } : {} });
}

/** Sends a request, and shows what it does and then what it has done. */
async function act(path, doing, done) {
  $('nodes-say').textContent = doing;
  try {
    let response = await post(path);
    if (response.status === 401 && await askForToken()) {
      response = await post(path);
    }
    const answer = response.status === 202 || response.status === 204 ? {} : await response.json();
    $('nodes-say').textContent = response.ok ? done(answer) : answer.detail;
  } catch {
    $('nodes-say').textContent = 'The ticket office does not answer.';
  }
  poll();
}

const kill = (id) => act(`/demo/nodes/${id}/kill`, `${id} is being killed.`,
  ({ led }) => `${id} was killed. It led ${groups(led)}.`);

const start = (id) => act(`/demo/nodes/${id}/start`, `${id} is being started.`, () => `${id} has restarted with its data.`);

const add = () => act('/demo/nodes', 'A node is being added.', ({ id }) => `${id} was added. It takes its share of the replicas.`);

const remove = (id) => act(`/demo/nodes/${id}/remove`, `${id} is being removed.`,
  () => `${id} stops when its replicas have moved to the other nodes.`);

const groups = (count) => `${count} ${count === 1 ? 'group' : 'groups'}`;

function card(id) {
  const item = document.createElement('li');
  item.className = 'node';
  item.dataset.node = id;
  item.innerHTML = '<div><span class="name"></span><span class="what"></span> <a hidden>Console</a></div>'
    + '<div class="buttons"><button type="button"></button><button type="button" class="remove" hidden>Remove</button></div>'
    + '<p class="then" hidden></p>';
  item.querySelector('.name').textContent = id;
  const [button, then] = [item.querySelector('button'), item.querySelector('.then')];
  let confirmation = null; // The timer of a pending confirmation.
  const stopConfirming = () => {
    clearTimeout(confirmation);
    confirmation = null;
    button.classList.remove('sure');
    then.hidden = true;
    paint(item, item.seen);
  };
  button.onclick = () => {
    const isConfirmed = confirmation !== null; // The node may be busy by now, and can still be killed.
    if (item.seen.state === 'up' && !isConfirmed) {
      confirmation = setTimeout(stopConfirming, CONFIRM_MILLIS);
      button.classList.add('sure');
      then.textContent = item.seen.ifKilled;
      then.hidden = false;
      button.textContent = 'Kill it';
    } else {
      stopConfirming();
      (isConfirmed ? kill : start)(id);
    }
  };
  const removal = item.querySelector('.remove');
  removal.ariaLabel = `Remove ${id}`;
  removal.onclick = () => remove(id);
  $('nodes').insertBefore(item, [...cards.values()].find((other) => other.dataset.node > id) ?? null);
  return item;
}

/** Pekko Cluster needs some seconds to notice a killed node, and more to remove it. */
function describeDown(member) {
  if (member === 'unknown') {
    return 'is down';
  }
  if (member === 'none') {
    return 'is down; Pekko Cluster has removed it';
  }
  return `is down; Pekko Cluster has not ${/unreachable|down/.test(member) ? 'removed it' : 'noticed'} yet`;
}

function describe(node) {
  if (node.state !== 'up') {
    return node.state === 'starting' ? 'is starting' : describeDown(node.member);
  }
  return `${node.replicas} replicas, leads ${groups(node.leads)}`
    + (node.withoutLeader > 0 ? `; ${node.withoutLeader} without a known leader` : '')
    + (node.member === 'up' ? '' : `; in Pekko Cluster: ${node.member}`);
}

function paint(item, node) {
  item.seen = node;
  item.dataset.state = node.state;
  item.querySelector('.what').textContent = describe(node);
  const link = item.querySelector('a');
  link.hidden = !node.console || node.state !== 'up';
  link.href = `${node.console}/console`;
  link.ariaLabel = `Console of ${node.id}`;
  const button = item.querySelector('button');
  if (!button.classList.contains('sure')) {
    button.disabled = node.state === 'starting';
    button.textContent = node.state === 'up' ? 'Kill' : 'Start';
    button.ariaLabel = `${button.textContent} ${node.id}`;
  }
}

async function poll() {
  try {
    const { nodes, moving, balanced } = await (await fetch('/demo/nodes')).json();
    for (const node of nodes) {
      if (!cards.has(node.id)) {
        cards.set(node.id, card(node.id));
      }
      paint(cards.get(node.id), node);
    }
    const up = nodes.filter((node) => node.state === 'up').map((node) => node.id);
    for (const [id, item] of cards) {
      item.querySelector('.remove').hidden = up.length <= MIN_NODES || !up.includes(id);
      if (!nodes.some((node) => node.id === id)) {
        item.remove();
        cards.delete(id);
      }
    }
    if (balanced) {
      $('moving').textContent = '';
    } else if (moving) { // Between two moves, the text stays.
      $('moving').textContent = `${moving} ${moving === 1 ? 'replica is' : 'replicas are'} moving`;
    }
  } catch {
    // The seat map reports that the server does not answer.
  }
}

export function watchNodes() {
  $('add-node').onclick = add;
  poll();
  setInterval(poll, 1000);
}
