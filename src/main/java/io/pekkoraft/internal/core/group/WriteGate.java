package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * Closes the replicated groups of one node for writes, so that a standby cluster (a copy of this
 * cluster for disaster recovery) can take over without losing an acknowledged write. The gate
 * applies to the groups of the event store (this library's replicated Pekko Persistence journal)
 * and to the groups of {@code ClusterRaft}. Reads continue until {@link #closeAsOutdated}. This
 * class is thread-safe.
 *
 * <p>It is not enough for the leaders on closed nodes to reject writes. A node that was down when
 * the cluster was closed may still be open when it returns, and one of its peers could be elected.
 * The caller of {@link #close} can therefore list the peers of all nodes that are closed together,
 * and the peers on this node then send messages only to the listed peers. If the listed peers are a
 * majority of their group, no peer on an open node can collect a quorum of votes or
 * acknowledgements.
 */
public final class WriteGate {
  private static final State OPEN = new State(Optional.empty(), List.of(), false);

  private volatile State state = OPEN;

  private record State(Optional<String> refusal, List<PeerId> closedPeers, boolean isOutdated) {}

  /**
   * Closes this node for writes.
   *
   * @param refusal the message with which writes are rejected. It explains the reason to the
   *     client, and what an operator can do
   * @param closedPeers the peers of all nodes that are being closed, which are the only peers to
   *     which messages may still be sent. If the list is empty, messages may be sent to all peers
   */
  public void close(String refusal, List<PeerId> closedPeers) {
    state = new State(Optional.of(refusal), closedPeers, false);
  }

  /** Like {@link #close}, but machine groups also reject reads, because a standby was promoted. */
  public void closeAsOutdated(String refusal, List<PeerId> closedPeers) {
    state = new State(Optional.of(refusal), closedPeers, true);
  }

  public Optional<String> readRefusal() {
    var now = state;
    return now.isOutdated() ? now.refusal() : Optional.empty();
  }

  public void open() {
    state = OPEN;
  }

  /**
   * Returns the reason why the leaders on this node reject writes, or empty if the gate is open.
   */
  public Optional<String> refusal() {
    return state.refusal();
  }

  public boolean maySendTo(PeerId peer) {
    var closedPeers = state.closedPeers();
    return closedPeers.isEmpty() || closedPeers.contains(peer);
  }
}
