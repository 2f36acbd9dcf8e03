// The entry point of the dashboard (index.html), the demo page that shows the peers of one Raft group, their logs and
// their messages. This module receives the node's server-sent events, applies them to the state in state.js, and
// redraws the page.

import { $, number, text } from '../console/dom.js';
import { initForms } from './actions.js';
import { addEvent, addGap } from './events.js';
import { drawLog, initLog } from './log.js';
import { plural } from '../console/units.js';
import { drawPeers, showPeer } from './peers.js';
import { drawPlots, initPlots, resizePlots } from './plots.js';
import { drawRing, initRing, recolor, showSamples } from './ring.js';
import { commitOf, onEvent, onFrame, onHello, onSamples, recentLatency, recentRate, state, WINDOW_MILLIS } from './state.js';
import { listen } from './stream.js';
import { initTheme } from '../console/theme.js';
import { drawTimeline } from './timeline.js';

let leaderlessSince = null;
let retryAt = 0;
let lostAt = 0;

function draw() {
  if (!state.frame || document.hidden) {
    return;
  }
  headline();
  figures();
  drawRing();
  drawPeers();
  drawLog();
  drawTimeline(state, WINDOW_MILLIS);
  drawPlots();
}

function headline() {
  const { frame } = state;
  const up = frame.peers.filter((peer) => peer.role);
  leaderlessSince = frame.leader ? null : leaderlessSince ?? frame.at;
  const title = $('headline');
  title.classList.toggle('leaderless', !frame.leader);
  text(title, frame.leader ? `${frame.leader} leads` : up.length ? 'No leader' : 'No peer answers');
  document.title = `${title.textContent} \u2013 Pekko Raft`;
  const members = frame.members;
  const size = members ? plural(members.voters.length, 'voter') + (members.learners.length ? `, ${plural(members.learners.length, 'learner')}` : '') : '';
  const change = members?.outgoing.length ? ' A membership change is in progress.' : '';
  const silent = frame.peers.filter((peer) => !peer.role).map((peer) => peer.id);
  if (frame.leader) {
    text($('subline'), `${size}.${silent.length ? ` No reply from ${silent.join(', ')}.` : ''}${change}`);
  } else {
    const seconds = Math.max(0, Math.round((frame.at - leaderlessSince) / 1000));
    text($('subline'), `No leader for ${seconds} s. Nothing can be written until a quorum of the voters has elected a leader.`);
  }
}

function figures() {
  const { frame } = state;
  const rate = recentRate();
  const latency = recentLatency();
  text($('f-term'), number(Math.max(0, ...frame.peers.map((peer) => peer.term ?? 0))));
  text($('f-commit'), number(commitOf(frame)));
  text($('f-rate'), rate === null ? '\u2013' : number(rate >= 10 ? Math.round(rate) : Number(rate.toFixed(1))));
  text($('f-latency'), latency ? `${latency.median < 10 ? latency.median.toFixed(1) : Math.round(latency.median)} ms` : '\u2013');
}

/**
 * The handler for each type of server-sent event. state.js describes `hello`, `frame`, `samples` and `event`. `lost`
 * reports how many updates this page has missed. `full` means that the node has rejected this page because too many
 * dashboards are open, and is handled in stream.js.
 */
const handlers = {
  hello(hello) {
    onHello(hello);
    text($('group-name'), hello.group);
  },
  frame(frame) {
    onFrame(frame);
    requestAnimationFrame(draw);
  },
  samples(message) {
    onSamples(message, Date.now());
    showSamples(message);
  },
  event(event) {
    onEvent(event);
    addEvent(event);
  },
  lost: ({ count }) => addGap(count),
  full() {},
};

function onConnection(now, wait) {
  document.body.dataset.connection = now;
  text($('connection').querySelector('span'), { live: 'Live', lost: 'Disconnected', full: 'Limit reached' }[now]);
  lostAt = now === 'live' ? 0 : lostAt || Date.now();
  retryAt = Date.now() + wait;
  banner();
}

/**
 * While the page is disconnected, shows a banner with the age of the displayed state or the reason for the rejection.
 */
function banner() {
  const connection = document.body.dataset.connection;
  const isLost = connection === 'lost' || connection === 'full';
  $('banner').hidden = !isLost;
  if (isLost) {
    const next = Math.max(0, Math.ceil((retryAt - Date.now()) / 1000));
    const age = Math.round((Date.now() - lostAt) / 1000);
    text($('banner'), connection === 'full'
      ? 'The maximum number of dashboards for this node is open. This page retries automatically.'
      : `The connection to the node is lost. The displayed state is ${age} s old; next attempt ${next > 0 ? `in ${next} s` : 'now'}.`);
  }
}

window.addEventListener('resize', () => {
  resizePlots();
  draw();
});
document.addEventListener('visibilitychange', draw);
setInterval(banner, 1000);

initRing(showPeer);
initLog();
initForms();
initTheme(() => {
  recolor();
  initPlots();
  draw();
});
listen('raft/events', (type, data) => handlers[type]?.(data), onConnection);
