package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the peer for a read that any peer can answer. The first attempt goes to a peer in the
 * client's actor system, which needs no network; reads take turns among several such peers, or
 * among all peers if there is none. Each further attempt goes to the next peer.
 */
final class ReadRotation {
  private final PeerTransport transport;
  private int turn;

  ReadRotation(PeerTransport transport) {
    this.transport = transport;
  }

  /**
   * @param peers at least one
   * @param previous the peer that was chosen for the read's last attempt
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
