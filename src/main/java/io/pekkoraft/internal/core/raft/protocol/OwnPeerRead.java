package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import org.jspecify.annotations.NullMarked;

/**
 * Marks a linearizable read that a caller offers to the peer in its own actor system, and sends to
 * the leader if that peer rejects it. A follower may answer such a read. It must redirect all other
 * linearizable reads, because their senders conclude from an answer that the peer leads.
 *
 * <p>The mark is the identity of {@link #CONSISTENCY}. Leaders and metrics therefore see an
 * ordinary linearizable read, and so does a peer on another node.
 */
@NullMarked
public final class OwnPeerRead {
  public static final ReadConsistency CONSISTENCY = new ReadConsistency.Linearizable();

  private OwnPeerRead() {}

  @SuppressWarnings("ReferenceEquality")
  public static boolean isMarked(ReadRequest<?> read) {
    return read.consistency() == CONSISTENCY;
  }
}
