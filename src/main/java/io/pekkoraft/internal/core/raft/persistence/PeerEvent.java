package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;

/**
 * An event in the journal of a peer. Every event that was ever written must remain readable. So
 * don't add a field to an existing event: add a new event.
 */
public sealed interface PeerEvent {
  /** The first event that a new peer writes. */
  record PeerCreated(Incarnation incarnation) implements PeerEvent {}

  /**
   * The group {@code reportingGroup} has reported an incarnation mismatch: it knows a peer with
   * this name, but with another journal.
   */
  record IncarnationMismatch(GroupId reportingGroup) implements PeerEvent {}

  /**
   * The peer has formed or joined this group.
   *
   * @param initialConfiguration the initial configuration of the group, if this peer is one of its
   *     founders; {@link Configuration#NONE} otherwise
   */
  record GroupJoined(GroupId group, Configuration initialConfiguration) implements PeerEvent {}

  /**
   * An operator has made this peer the only member of a new group. The peer keeps its log; the
   * configurations in it are ignored.
   */
  record GroupForced(PeerIdentity identity) implements PeerEvent {}

  /**
   * The only peer of a forced group has to continue at this index, and in the term with the same
   * number. Before it serves, it replaces its whole log by a snapshot at that position.
   */
  record NewStartDue(LogIndex index) implements PeerEvent {}

  /** The peer has entered a newer term, and has not voted in it yet (§5.1). */
  record TermStarted(Term term) implements PeerEvent {}

  /** The peer has voted in this term (§5.2). */
  record VoteCast(Term term, PeerId candidate) implements PeerEvent {}

  /**
   * The peer may have promised a leader not to vote while that leader's lease lasts (thesis
   * §6.4.1). The peer must keep this promise after a restart.
   *
   * @param nanos the longest duration of such a promise, in nanoseconds
   */
  record LeasePromised(long nanos) implements PeerEvent {}

  /**
   * A batch of entries was appended to the log.
   *
   * @param first the index of the first entry
   */
  record EntriesAppended(LogIndex first, EntryBatch entries) implements PeerEvent {
    public LogIndex last() {
      return first.plus(entries.size() - 1L);
    }
  }

  /** The entries from {@code first} on were removed (§5.3). */
  record LogTruncated(LogIndex first) implements PeerEvent {}

  /**
   * A snapshot replaces the log up to {@code base} (§7). This event repeats everything that the
   * journal contains besides entries, so that older events can be deleted.
   *
   * @param leaseNanos the longest duration of a lease promise, in nanoseconds; see {@link
   *     LeasePromised}
   * @param base the position before the first remaining entry; at most the position of {@code
   *     snapshot}
   */
  record Compacted(
      PeerIdentity identity,
      Term term,
      Optional<PeerId> votedFor,
      long leaseNanos,
      SnapshotMeta snapshot,
      LogPosition base)
      implements PeerEvent {}

  /**
   * Records whether the journal has everything that the peer has acknowledged. {@link
   * PeerPersistence} repeats this event after each {@link Compacted}.
   *
   * @param journalLoss identifies the last loss of writes that the journal had detected at this
   *     time; 0 if there was none. After any other loss the peer is incomplete
   */
  record Completeness(boolean isComplete, long journalLoss) implements PeerEvent {
    /** Applies to a journal without such an event. */
    static final Completeness INITIAL = new Completeness(true, 0);
  }
}
