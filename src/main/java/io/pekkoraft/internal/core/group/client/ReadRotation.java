package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the peer for a read that any peer can answer, on behalf of the {@link RequestRetrier}.
 *
 * <p>The first attempt is sent to a peer in the client's actor system if there is one, which avoids
 * the network. Successive reads rotate among the local peers, or among all peers if no peer is
 * local. For a retry of a read, this class chooses the next peer in the list.
 */
final class ReadRotation {
  private final PeerTransport transport;
  private int turn;

  ReadRotation(PeerTransport transport) {
    this.transport = transport;
  }

  /**
   * Returns the peer for the next attempt of a read.
   *
   * @param peers the known peers of the group; must not be empty
   * @param previous the peer that was chosen for the read's previous attempt, or empty for the
   *     first attempt
   */
  PeerId next(List<PeerId> peers, Optional<PeerId> previous) {
    if (previous.isPresent()) {
      return peers.get((peers.indexOf(previous.get()) + 1) % peers.size());
    }
    turn = (turn + 1) % peers.size();
    for (var i = 0; i < peers.size(); i++) {
      var peer = peers.get((turn + i) % peers.size());
      if (transport.isLocal(peer)) {
        return peer;
      }
    }
    return peers.get(turn);
  }
}
