// How long the replicated and the plain shows were unavailable after a node was killed.

const $ = (id) => document.getElementById(id);
const VARIANTS = { replicated: 'Replicated', plain: 'Plain Cluster Sharding' };
const POLL_MILLIS_DURING_OUTAGE = 200;
const POLL_MILLIS = 1000;

const bars = new Map();

const seconds = (value) => `${value < 10 ? value.toFixed(2) : value.toFixed(1)} s`;

function bar(variant) {
  const item = document.createElement('div');
  item.className = 'bar';
  item.dataset.variant = variant;
  item.innerHTML = '<span class="who-is"></span><span class="long"></span>'
    + '<div class="track" aria-hidden="true"><div class="fill"></div></div><span class="more"></span>';
  item.querySelector('.who-is').textContent = VARIANTS[variant];
  $('outage').append(item);
  return item;
}

function remark(outage) {
  if (outage.state === 'ongoing') {
    return 'so far';
  }
  return outage.state === 'ended' ? '' : 'or more';
}

function more(outage) {
  const waiting = outage.state === 'ended' ? 'all' : `${outage.shows - outage.waiting} of`;
  const failed = outage.failed === 0 ? 'no sale failed' : `${outage.failed} sales failed`;
  return `${waiting} ${outage.shows} shows are available again; ${failed}`;
}

function paint(variant, outage, longest) {
  if (!bars.has(variant)) {
    bars.set(variant, bar(variant));
  }
  const item = bars.get(variant);
  item.hidden = !outage;
  if (outage) {
    item.dataset.state = outage.state;
    const long = item.querySelector('.long');
    long.textContent = seconds(outage.seconds);
    const small = document.createElement('small');
    small.textContent = ` ${remark(outage)}`;
    long.append(small);
    item.querySelector('.fill').style.width = `${100 * outage.seconds / longest}%`;
    item.querySelector('.more').textContent = more(outage);
  }
}

function note(measured) {
  if (measured.down > 1) {
    return 'Another node was down, too. Groups without a quorum are unavailable until one of these nodes starts.';
  }
  return measured.plain
    ? 'The time from the kill until the last show has sold and cancelled a seat.'
    : 'The plain shows were already unavailable, so they are not measured.';
}

function short(outage) {
  return outage ? `${outage.state === 'ended' ? '' : '> '}${seconds(outage.seconds)}` : '\u2013';
}

function paintPast(past) {
  $('past').hidden = past.length === 0;
  $('past').tBodies[0].replaceChildren(...past.slice(0, 5).map((measured) => {
    const line = document.createElement('tr');
    const when = new Date(measured.killed).toLocaleTimeString();
    for (const text of [`${measured.node}, ${when}`, short(measured.replicated), short(measured.plain)]) {
      line.insertCell().textContent = text;
    }
    return line;
  }));
}

async function poll() {
  let isOutageOngoing = false;
  try {
    const { outages: [newest, ...past] } = await (await fetch('/demo/outages')).json();
    if (newest) {
      const both = [newest.replicated, newest.plain].filter(Boolean);
      const longest = Math.max(...both.map((outage) => outage.seconds), 0.001);
      isOutageOngoing = both.some((outage) => outage.state === 'ongoing');
      $('outage-of').textContent = `${newest.node} was killed; it led ${newest.led} ${newest.led === 1 ? 'group' : 'groups'}`;
      $('outage-note').textContent = note(newest);
      Object.keys(VARIANTS).forEach((variant) => paint(variant, newest[variant], longest));
      paintPast(past);
    }
  } catch {
    // The seat map reports that the server does not answer.
  }
  setTimeout(poll, isOutageOngoing ? POLL_MILLIS_DURING_OUTAGE : POLL_MILLIS);
}

export function watchOutages() {
  poll();
}
