// The state that the dashboard displays. It is built from four types of server-sent events, which the node creates in
// DashboardMessages.java and GroupStateJson.java:
//
// - `hello` is the first event of a connection, and has the group's name and the settings for the page.
// - `frame` is a periodic update with the status of all peers. A peer that has not responded has no `role`.
// - `event` is a Raft event, such as a role change.
// - `samples` is a sample of the messages that the peers have sent.
//
// Timestamps in these events are from the node's clock, in milliseconds since 1970.

export const WINDOW_MILLIS = 180_000;
const MAX_SEGMENTS = 400;
const MAX_SAMPLES = 1200;

export const state = {
  hello: null,
  frame: null,
  entries: new Map(), // 'index/term' -> log entry
  segments: new Map(), // peer id -> [{from, role, term}], the periods in which the peer had one role and term
  // The data of the plots, with one element for each frame: time (s), committed entries per second, and latencies (ms).
  samples: { at: [], rate: [], median: [], p99: [] },
  // The numbers of sampled (`shown`) and of all Raft messages since the time `second`, and the resulting rates.
  messages: { shown: 0, total: 0, second: 0, perSecond: { shown: 0, total: 0 } },
};

/** The roles of peers that neither lead nor follow. */
export const TRANSITIONAL_ROLES = new Set(['CANDIDATE', 'PRE_CANDIDATE', 'RECOVERING', 'JOINING']);

const ROLES = { LEADER: 'leader', FOLLOWER: 'follower', CANDIDATE: 'candidate', PRE_CANDIDATE: 'pre-candidate', RECOVERING: 'recovering' };

export function roleOf(peer) {
  if (!peer.role) {
    return 'down';
  }
  if (peer.role === 'FOLLOWER' && peer.learner) {
    return 'learner';
  }
  return peer.member === false && peer.role !== 'RECOVERING' ? 'not a member' : ROLES[peer.role];
}

export function onHello(hello) {
  state.hello = hello;
}

export function onFrame(frame) {
  const before = state.frame;
  state.frame = frame;
  state.entries = new Map(frame.entries.map((entry) => [entry.index + '/' + entry.term, entry]));
  for (const peer of frame.peers) {
    segment(peer.id, frame.at, peer.role ?? 'DOWN', peer.term ?? 0);
  }
  sample(before, frame);
}

/**
 * Records a role change at its exact time. Changes for which there is no Raft event, such as the stop of a peer, are
 * recorded by `onFrame`.
 */
export function onEvent(event) {
  if (event.kind === 'RoleChanged') {
    segment(event.peer, event.at, event.role, event.term);
  }
}

function segment(peer, at, role, term) {
  if (!state.segments.has(peer)) {
    state.segments.set(peer, []);
  }
  const list = state.segments.get(peer);
  const last = list[list.length - 1];
  const same = last && last.role === role && (last.term === term || role === 'DOWN');
  if (!same && (!last || at >= last.from)) {
    list.push({ from: at, role, term });
    if (list.length > MAX_SEGMENTS) {
      list.shift();
    }
  }
}

export const commitOf = (frame) => Math.max(0, ...frame.peers.map((peer) => peer.commit ?? 0));

function sample(before, frame) {
  const { samples } = state;
  const passed = before ? (frame.at - before.at) / 1000 : 0;
  // A peer that starts to respond can raise the highest known commit index although nothing was committed, so no rate
  // is computed for such a frame.
  const answering = ({ peers }) => peers.filter((peer) => peer.role).length;
  const comparable = passed > 0 && passed < 5 && answering(frame) <= answering(before);
  const rate = comparable ? Math.max(0, commitOf(frame) - commitOf(before)) / passed : null;
  samples.at.push(frame.at / 1000);
  samples.rate.push(rate);
  const known = frame.batches.count > 0;
  samples.median.push(known ? frame.batches.median / 1000 : null);
  samples.p99.push(known ? frame.batches.p99 / 1000 : null);
  if (samples.at.length > MAX_SAMPLES) {
    Object.values(samples).forEach((list) => list.shift());
  }
}

/**
 * Returns the committed entries per second, or null if unknown. The rate is averaged over the last two seconds, so that
 * the displayed number is steady enough to read.
 */
export function recentRate() {
  const { at, rate } = state.samples;
  const end = at[at.length - 1];
  const last = rate.filter((value, i) => value !== null && at[i] > end - 2);
  return last.length ? last.reduce((a, b) => a + b) / last.length : null;
}

/** Returns the most recent commit latency in milliseconds, or null if none was measured in the last five seconds. */
export function recentLatency() {
  const { at, median, p99 } = state.samples;
  for (let i = at.length - 1; i >= 0 && at[i] > at[at.length - 1] - 5; i--) {
    if (median[i] !== null) {
      return { median: median[i], p99: p99[i] };
    }
  }
  return null;
}

export function onSamples(message, now) {
  const { messages } = state;
  if (now - messages.second >= 1000) {
    const passed = (now - messages.second) / 1000;
    messages.perSecond = passed < 3
      ? { shown: messages.shown / passed, total: messages.total / passed }
      : { shown: message.samples.length * 10, total: message.total * 10 };
    Object.assign(messages, { second: now, shown: 0, total: 0 });
  }
  messages.shown += message.samples.length;
  messages.total += message.total;
}
