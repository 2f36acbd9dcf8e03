package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * Closes the event groups and machine groups of one node for writes, so that a standby can take
 * over without losing one. Reads go on. Thread-safe.
 *
 * <p>It is not enough that the leaders on closed nodes refuse writes. A node that was down knows
 * nothing of the closing, and could be elected when it returns. So a closed peer sends messages
 * only to the peers that were closed with it. If these are a majority, no other peer gets a quorum
 * of votes or acknowledgements.
 */
public final class WriteGate {
  private static final State OPEN = new State(Optional.empty(), List.of());

  private volatile State state = OPEN;

  private record State(Optional<String> refusal, List<PeerId> closedPeers) {}

  /**
   * @param refusal tells a client why, and an operator what to do
   * @param closedPeers the peers of all nodes that close; empty to keep in touch with all peers
   */
  public void close(String refusal, List<PeerId> closedPeers) {
    state = new State(Optional.of(refusal), closedPeers);
  }

  public void open() {
    state = OPEN;
  }

  /** Why this node's leaders accept no write; empty if they do. */
  public Optional<String> refusal() {
    return state.refusal();
  }

  public boolean maySendTo(PeerId peer) {
    var closedPeers = state.closedPeers();
    return closedPeers.isEmpty() || closedPeers.contains(peer);
  }
}
