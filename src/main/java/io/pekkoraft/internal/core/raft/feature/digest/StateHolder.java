package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.raft.peer.PeerState;

/**
 * A peer on one disk. An entry about a state names the incarnation, so that it does not concern a
 * replacement with the same name that later replays the log.
 */
record StateHolder(PeerId peer, Incarnation incarnation) {
  static StateHolder of(PeerState state) {
    return new StateHolder(state.id(), state.incarnation());
  }
}
