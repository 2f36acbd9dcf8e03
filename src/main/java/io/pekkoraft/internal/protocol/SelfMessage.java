package io.pekkoraft.internal.protocol;

import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftMessage;
import io.pekkoraft.Term;
import io.pekkoraft.internal.log.EntryList;
import io.pekkoraft.internal.membership.PeerIdentity;
import io.pekkoraft.internal.snapshot.SnapshotMeta;
import java.util.Optional;

/** A message that a peer receives from itself or from another actor of its node. */
public sealed interface SelfMessage extends RaftMessage
    permits SelfMessage.ElectionTimeout,
        SelfMessage.HeartbeatTick,
        SelfMessage.Flush,
        SelfMessage.CheckDisk,
        SelfMessage.ContinueApplying,
        SelfMessage.RetryApply,
        SelfMessage.RetryDiscovery,
        SelfMessage.PeerDown,
        SelfMessage.Recovered,
        SelfMessage.Stored,
        SelfMessage.StoreFailed,
        SnapshotProgress {
  /** Checks whether the election timer has expired (§5.2). */
  record ElectionTimeout() implements SelfMessage {}

  /** The next heartbeat of a leader is due (§5.2). */
  record HeartbeatTick() implements SelfMessage {}

  /** Ends a batch: the peer writes the changes that it has collected. */
  record Flush() implements SelfMessage {}

  /** Checks whether the current write takes too long. */
  record CheckDisk() implements SelfMessage {}

  /**
   * A {@linkplain PeerFailureDetector#watch watched} peer does not answer, has stopped or was
   * restarted.
   *
   * @param uid the uid with which the peer was watched
   * @param hasEnded whether the peer has certainly stopped. Otherwise it may only be slow or
   *     disconnected
   */
  record PeerDown(PeerId peer, long uid, boolean hasEnded) implements SelfMessage {}

  /** A peer that belongs to no group sends its discovery requests to the founders again. */
  record RetryDiscovery() implements SelfMessage {}

  /** Applies the next batch of entries. Between two batches, the peer handles other messages. */
  record ContinueApplying() implements SelfMessage {}

  /** Tries again to apply an entry that has failed. */
  record RetryApply() implements SelfMessage {}

  /**
   * The recovered state of the peer. The store sends it once, before any {@link Stored}.
   *
   * @param lease the duration of the longest lease promise of this peer that may still be valid, in
   *     nanoseconds
   * @param base the position before {@code entries}
   * @param identity the identity of the peer; empty if the journal is empty
   */
  record Recovered(
      Term term,
      Optional<PeerId> votedFor,
      long lease,
      Optional<SnapshotMeta> snapshot,
      LogPosition base,
      EntryList entries,
      Optional<PeerIdentity> identity)
      implements SelfMessage {
    /** The same state after the peer has joined a group. */
    public Recovered with(PeerIdentity joined) {
      return new Recovered(term, votedFor, lease, snapshot, base, entries, Optional.of(joined));
    }
  }

  /** The store has written all store events up to the one with the number {@code staged}. */
  record Stored(long staged) implements SelfMessage {}

  /** The store has failed, and stops. */
  record StoreFailed(Throwable cause) implements SelfMessage {}
}
